/* SPDX-License-Identifier: MIT */
/* Limits the rate of ssh connections, because login nodes lock out clients that connect too often. */
#include "remote/machine/machine.h"

gn_dur gn_throttle_take(struct gn_throttle *t, gn_time now)
{
	const gn_dur min_interval = t->min_interval ? t->min_interval : GN_THROTTLE_MIN_INTERVAL;
	const gn_dur max_interval = t->max_interval ? t->max_interval : GN_THROTTLE_MAX_INTERVAL;

	if (now < t->last + t->interval) {
		t->last += t->interval;
		t->interval = GN_MAX(GN_MIN(2 * t->interval, max_interval), min_interval);
		return t->last - now;
	}
	for (; t->interval > min_interval && t->last + t->interval <= now; t->interval /= 2)
		t->last += t->interval;
	t->interval = GN_MAX(t->interval, min_interval);
	t->last = now;
	return 0;
}
