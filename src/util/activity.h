/* SPDX-License-Identifier: MIT */
/*
 * Lets gossipnet's own processes sleep instead of polling while nothing happens. The kernel for virtual time
 * counts what happens (kernel/virtual_time.h), so that an idle run jumps from one event to the next. Other
 * kernels do not, and these functions then assume that something happens all the time.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "util/time.h"

/* A set of these is called "kinds". */
enum gn_activity {
	GN_ACTIVITY_CALLS = 1 << 0,   /* a program has made a system call */
	GN_ACTIVITY_PACKETS = 1 << 1, /* a packet has been sent */
	GN_ACTIVITY_RECORDS = 1 << 2, /* a process has called gn_activity_note() */
	GN_ACTIVITY_ALWAYS = 1 << 3,  /* for a poll that waits for the time to pass */
};

/* Call this function in the kernel for virtual time, before any process is forked. */
void gn_activity_enable(void);

/* Announce a change that another process may be polling for. This takes no system call. */
void gn_activity_note(void);

/* Return whether there has been activity of these @kinds since the call that set *@seen, which starts as 0.
 */
bool gn_activity_since(unsigned kinds, uint64_t *seen);

/* Return the timeout with which epoll_wait() waits forever, unless activity of these @kinds interrupts it. */
static inline int gn_activity_timeout(unsigned kinds)
{
	return -1 - (int)kinds;
}

/* Return the interval of a poll that must go on without activity, and has @waited so far. In virtual time it
 * grows from @shortest to 1 % of the wait, so that even a year takes only about 2000 polls. */
gn_dur gn_activity_backoff(gn_dur shortest, gn_dur waited);

/* Sleep until gn_activity_since() is true. */
void gn_activity_await(unsigned kinds, uint64_t *seen);
