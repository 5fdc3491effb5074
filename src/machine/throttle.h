/* SPDX-License-Identifier: MIT */
/* Pauses between connections: a login node locks out who connects too often. */
#ifndef GN_MACHINE_THROTTLE_H
#define GN_MACHINE_THROTTLE_H

#include "util/time.h"

#define GN_THROTTLE_SMALLEST GN_MSEC
#define GN_THROTTLE_LARGEST  (32768 * GN_MSEC)

/* Zeros are a throttle with the bounds above. */
struct gn_throttle {
	gn_dur smallest, largest;
	gn_dur interval; /* that must pass after @last; 0: there was no connection yet */
	gn_time last;
};

/* Count a connection that is wanted at @now. One that comes too early doubles the interval; each interval
 * that has passed quietly halves it. Return: how long it must wait. */
gn_dur gn_throttle_take(struct gn_throttle *t, gn_time now);

#endif
