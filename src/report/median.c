/* SPDX-License-Identifier: MIT */
#include "report/median.h"

#include "store/service/requests.h"

double gn_median(int64_t *values, size_t n)
{
	gn_sort_times(values, n);
	return ((double)values[(n - 1) / 2] + (double)values[n / 2]) / 2;
}

int64_t gn_median_time(int64_t *values, size_t n)
{
	const double m = gn_median(values, n);

	return values[n / 2] == INT64_MAX ? INT64_MAX : (int64_t)(m + 0.5);
}
