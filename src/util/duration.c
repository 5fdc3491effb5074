/* SPDX-License-Identifier: MIT */
#include "util/duration.h"

#include <stdio.h>

#include "util/time.h"

/* Return the number of decimals for four significant digits: 1.234, 12.34, 123.4. */
static int decimals(double value)
{
	return value < 9.9995 ? 3 : value < 99.995 ? 2 : 1;
}

const char *gn_duration(char out[GN_NUMBER_MAX], int64_t ns)
{
	if (ns == INT64_MAX)
		snprintf(out, GN_NUMBER_MAX, "-");
	else if (ns < 1000000 && ns > -1000000)
		snprintf(out, GN_NUMBER_MAX, "%.1f us", (double)ns / 1e3);
	else if (ns < 1000000000 && ns > -1000000000)
		snprintf(out, GN_NUMBER_MAX, "%.1f ms", (double)ns / 1e6);
	else if (ns > (int64_t)GN_DAY)
		snprintf(out, GN_NUMBER_MAX, "%.3f d", (double)ns / GN_DAY);
	else
		snprintf(out, GN_NUMBER_MAX, "%.*f s", decimals((double)ns / 1e9), (double)ns / 1e9);
	return out;
}

const char *gn_duration_short(char out[GN_NUMBER_MAX], int64_t ns)
{
	if (ns < 1000000)
		snprintf(out, GN_NUMBER_MAX, "%.4g us", (double)ns / 1e3);
	else if (ns < 1000000000)
		snprintf(out, GN_NUMBER_MAX, "%.4g ms", (double)ns / 1e6);
	else if (ns < (int64_t)GN_HOUR)
		snprintf(out, GN_NUMBER_MAX, "%.4g s", (double)ns / 1e9);
	else if (ns < (int64_t)(2 * GN_DAY))
		snprintf(out, GN_NUMBER_MAX, "%.4g h", (double)ns / GN_HOUR);
	else
		snprintf(out, GN_NUMBER_MAX, "%.4g d", (double)ns / GN_DAY);
	return out;
}
