/* SPDX-License-Identifier: MIT */
/* Conversions between true time and a node's time, in ns. They also run inside the node's programs, so they
 * use no library, except to follow a change. */
#pragma once

#include <fcntl.h>
#include <linux/futex.h>
#include <linux/random.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "live/node/faults/intercept/settings.h"

#define SECOND	    INT64_C(1000000000)
#define MILLION	    INT64_C(1000000)
#define SECONDS_MAX (INT64_MAX / SECOND / 2) /* later deadlines mean "never" */
#define TIMEOUT_MAX (INT64_MAX / 16)	     /* can be scaled without overflow */

/* The filter lets a call pass unconverted if the upper half of its first or sixth argument has this value.
 * The kernel ignores that half of an int, and unused arguments. */
#define GN_CLOCK_MARK UINT64_C(0x676e636b00000000)

/* A bit for each operation on a futex that can have a timeout. 13 is FUTEX_LOCK_PI2. */
#define FUTEX_WAITS                                                                                       \
	(1u << FUTEX_WAIT | 1u << FUTEX_WAIT_BITSET | 1u << FUTEX_LOCK_PI | 1u << FUTEX_WAIT_REQUEUE_PI | \
	 1u << 13)
#define FUTEX_WAITV_CALL  449
#define TIMERFD_SET_TICKS _IOW('T', 0, uint64_t) /* <linux/timerfd.h> conflicts with <fcntl.h> */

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

/* Return how long a clock with this drift takes to advance by @shown, rounded up. */
static inline int64_t gn_clock_true_length(int64_t drift_ppm, int64_t shown)
{
	const int64_t sum = MILLION + drift_ppm, rate = sum > 0 ? sum : 1;

	if (shown <= 0 || shown > TIMEOUT_MAX)
		return shown;
	return shown / rate * MILLION + (shown % rate * MILLION + rate - 1) / rate;
}

/* The inverse of gn_clock_true_length(). */
static inline int64_t gn_clock_shown_length(int64_t drift_ppm, int64_t actual)
{
	return actual > TIMEOUT_MAX ? actual : actual + gn_clock_gain(actual, drift_ppm);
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

/* ---- following a change of the clock ---- */

/* The state of the node's wall clock between two changes. */
struct gn_wall_clock {
	uint32_t sequence, steps;
	int64_t since, offset, drift_ppm;
};

/* Return false if the clock is changing, so that @ret is inconsistent. */
static inline bool gn_wall_clock_read(const struct gn_intercept_settings *s, struct gn_wall_clock *ret)
{
	ret->sequence = s->sequence;
	ret->steps = s->steps;
	ret->since = s->clocks[CLOCK_REALTIME].since;
	ret->offset = s->clocks[CLOCK_REALTIME].offset;
	ret->drift_ppm = s->drift_ppm;
	return !(ret->sequence & 1) && ret->sequence == s->sequence;
}

/* Wait until the clock's @sequence number is out of date. @timeout may be NULL. */
static inline void gn_clock_await_change(const struct gn_intercept_settings *s, uint32_t sequence,
					 const struct timespec *timeout)
{
	syscall(SYS_futex, &s->sequence, (long)FUTEX_WAIT, (long)sequence, timeout, 0L, 0L);
}

/* A timer was set to a deadline on the wall clock @from, and has @t left at the true time @now. Replace @t
 * with the absolute setting for the clock @to. Return: false if the timer is disarmed or never expires. */
static inline bool gn_clock_move_timer(const struct gn_wall_clock *from, const struct gn_wall_clock *to,
				       int64_t now, struct itimerspec *t)
{
	if (!is_convertible(&t->it_value) || !is_convertible(&t->it_interval) || !to_ns(&t->it_value))
		return false;
	const int64_t ahead = gn_clock_shown_length(from->drift_ppm, to_ns(&t->it_value) + now - from->since);
	const int64_t left = from->since + from->offset + ahead - to->since - to->offset;
	const int64_t at = to->since + gn_clock_true_length(to->drift_ppm, left);
	const int64_t interval = gn_clock_shown_length(from->drift_ppm, to_ns(&t->it_interval));

	t->it_value = from_ns(at > 0 ? at : 1); /* 0 would disarm the timer */
	t->it_interval = from_ns(gn_clock_true_length(to->drift_ppm, interval));
	return true;
}

/* All timerfds share one inode, so a tag tells them apart: a lock on one byte, which lasts as long as any
 * process has the timerfd, and which /proc shows. Its offset has random bits, a TID and a descriptor. */
#define TAG_FDS	    (INT64_C(1) << 20)
#define TAG_THREADS (INT64_C(1) << 22) /* PID_MAX_LIMIT */
#define TAG_TWIN    (TAG_FDS - 1)      /* as the descriptor: the timerfd only mirrors a POSIX timer */

/* Replace the tag of the timerfd @fd, or remove it if @thread is 0. Return: the new tag, or 0. */
static inline int64_t gn_timerfd_tag(int fd, pid_t thread, int number)
{
	fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_UNLCK });
	for (uint32_t salt = 0, i = 0; thread && i < 4; i++) {
		syscall(SYS_getrandom, &salt, sizeof(salt), (long)GRND_INSECURE);
		const int64_t tag = ((salt >> 12) * TAG_THREADS + thread) * TAG_FDS + number;

		if (!fcntl(fd, F_OFD_SETLK, &(struct flock){ F_WRLCK, .l_start = tag, .l_len = 1 }))
			return tag;
	}
	return 0;
}

/* Return whether any timerfd has @tag; with the @command F_OFD_GETLK, any but @fd. */
static inline bool gn_tag_exists(int fd, int command, int64_t tag)
{
	struct flock lock = { F_WRLCK, .l_start = tag, .l_len = 1 };

	return tag && !fcntl(fd, command, &lock) && lock.l_type != F_UNLCK && lock.l_start == tag;
}

static inline bool gn_timerfd_has_tag(int fd, int64_t tag)
{
	return !gn_tag_exists(fd, F_OFD_GETLK, tag) && gn_tag_exists(fd, F_GETLK, tag);
}
