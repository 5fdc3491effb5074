/* SPDX-License-Identifier: MIT */
/* The logarithmic histogram in which a process counts how late its timers fire. */
#include "live/node/shared.h"

/* The first eighth of the first octave is 125 ns, so bounds are 125 * (8 .. 15) * 2^octave. */
enum { EIGHTH = 125 };

unsigned gn_lateness_bucket(gn_dur lateness)
{
	uint64_t eighths = lateness / EIGHTH;

	if (eighths < 8)
		return 0;
	unsigned octave = 60u - (unsigned)__builtin_clzll(eighths);
	unsigned bucket = 1 + 8 * octave + (unsigned)(eighths >> octave) - 8;

	return GN_MIN(bucket, GN_LATENESS_BUCKETS - 1u);
}

gn_dur gn_lateness_upper(unsigned bucket)
{
	if (bucket >= GN_LATENESS_BUCKETS - 1)
		return GN_NEVER;
	return (gn_dur)EIGHTH * (8 + bucket % 8) << bucket / 8;
}

int64_t gn_lateness_quantile(const uint64_t buckets[GN_LATENESS_BUCKETS], unsigned percent)
{
	uint64_t total = 0, below = 0;

	for (unsigned b = 0; b < GN_LATENESS_BUCKETS; b++)
		total += buckets[b];
	if (!total)
		return -1;
	for (unsigned b = 0; b < GN_LATENESS_BUCKETS; b++) {
		below += buckets[b];
		if (below * 100 >= total * percent)
			return (int64_t)gn_lateness_upper(GN_MIN(b, GN_LATENESS_BUCKETS - 2u));
	}
	return -1;
}
