/* SPDX-License-Identifier: MIT */
/* Measures the offset of the real-time clock from the monotonic clock. */
#include "util/time.h"

enum { READINGS = 20 };

/* Read the real-time clock between two monotonic readings, and keep the sample with the shortest interval. */
gn_dur gn_realtime_offset(void)
{
	gn_dur best = GN_NEVER, offset = 0;

	for (int i = 0; i < READINGS; i++) {
		struct timespec ts;
		gn_time before = gn_now();

		clock_gettime(CLOCK_REALTIME, &ts);
		gn_dur took = gn_now() - before;

		if (took >= best)
			continue;
		best = took;
		offset = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - (before + took / 2);
	}
	return offset;
}
