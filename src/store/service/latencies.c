/* SPDX-License-Identifier: MIT */
/* Computes order statistics of latencies and other times. */
#include "store/service/requests.h"

int gn_compare_times(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

void gn_sort_times(int64_t *values, size_t n)
{
	qsort(values, n, sizeof(*values), gn_compare_times);
}

size_t gn_sorted_latencies(const struct gn_past_request *requests, size_t n, int64_t *ret)
{
	size_t found = 0;

	for (size_t i = 0; i < n; i++)
		if (requests[i].outcome == GN_PAST_OK)
			ret[found++] = requests[i].ended - requests[i].sent;
	gn_sort_times(ret, found);
	return found;
}

int64_t gn_lower_median(int64_t *values, size_t n)
{
	gn_sort_times(values, n);
	return n ? gn_percentile(values, n, GN_P50) : 0;
}
