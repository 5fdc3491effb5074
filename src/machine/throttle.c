/* SPDX-License-Identifier: MIT */
#include "machine/throttle.h"

#include "util/util.h"

gn_dur gn_throttle_take(struct gn_throttle *t, gn_time now)
{
	const gn_dur smallest = t->smallest ? t->smallest : GN_THROTTLE_SMALLEST;
	const gn_dur largest = t->largest ? t->largest : GN_THROTTLE_LARGEST;

	if (now < t->last + t->interval) {
		t->last += t->interval;
		t->interval = GN_MAX(GN_MIN(2 * t->interval, largest), smallest);
		return t->last - now;
	}
	for (; t->interval > smallest && t->last + t->interval <= now; t->interval /= 2)
		t->last += t->interval;
	t->interval = GN_MAX(t->interval, smallest);
	t->last = now;
	return 0;
}
