/* SPDX-License-Identifier: MIT */
/* Conversions between true time and a node's time, in ns. They also run inside the node's programs, so they
 * use no library. */
#pragma once

#include "live/node/faults/intercept/settings.h"

#define SECOND	    INT64_C(1000000000)
#define MILLION	    INT64_C(1000000)
#define SECONDS_MAX (INT64_MAX / SECOND / 2) /* later deadlines mean "never" */
#define TIMEOUT_MAX (INT64_MAX / 16)	     /* can be scaled without overflow */

/* The filter lets a call pass unconverted if the upper half of its first or sixth argument has this value.
 * The kernel ignores that half of an int, and unused arguments. */
#define GN_CLOCK_MARK UINT64_C(0x676e636b00000000)

/* A program has the image of vdso.c in one page and the settings in the next. The word before the settings is
 * the address of the kernel's clock_gettime(), or 0. */
enum { GN_VDSO_SIZE = 4096 };

/* Return the clock whose error @id shares, or -1 for a clock of CPU time or of a device. */
static inline clockid_t gn_clock_base(clockid_t id)
{
	switch (id) {
	case CLOCK_REALTIME_COARSE:
	case CLOCK_REALTIME_ALARM:
		return CLOCK_REALTIME;
	case CLOCK_MONOTONIC_COARSE:
		return CLOCK_MONOTONIC;
	case CLOCK_BOOTTIME_ALARM:
		return CLOCK_BOOTTIME;
	case CLOCK_REALTIME:
	case CLOCK_MONOTONIC:
	case CLOCK_MONOTONIC_RAW:
	case CLOCK_BOOTTIME:
	case CLOCK_TAI:
		return id;
	default:
		return -1;
	}
}

/* Return by how much the clock @base is ahead when its true value is @now. */
static inline int64_t gn_clock_lead(const struct gn_intercept_settings *s, clockid_t base, int64_t now)
{
	return s->clocks[base].offset + gn_clock_gain(now - s->clocks[base].since, s->drift_ppm);
}

/* Return how long the node's clock takes to advance by @shown, rounded up. */
static inline int64_t gn_clock_true_length(const struct gn_intercept_settings *s, int64_t shown)
{
	const int64_t sum = MILLION + s->drift_ppm, rate = sum > 0 ? sum : 1;

	if (shown <= 0 || shown > TIMEOUT_MAX)
		return shown;
	return shown / rate * MILLION + (shown % rate * MILLION + rate - 1) / rate;
}

static inline int64_t to_ns(const struct timespec *t)
{
	return t->tv_sec * SECOND + t->tv_nsec;
}

static inline struct timespec from_ns(int64_t ns)
{
	return gn_timespec(ns > 0 ? (gn_dur)ns : 0);
}

/* Other values are passed on unchanged, so that the kernel reports the invalid ones. */
static inline bool is_convertible(const struct timespec *t)
{
	return t && t->tv_sec >= 0 && t->tv_sec < SECONDS_MAX && t->tv_nsec >= 0 && t->tv_nsec < SECOND;
}
