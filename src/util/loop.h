/* SPDX-License-Identifier: MIT */
/*
 * Event loop for file descriptors and timers. Timers use absolute CLOCK_MONOTONIC times, so stopping and
 * continuing the process does not shift the timers that expire later.
 *
 * The caller owns the descriptor and timer structs and zeroes them before their first use. It must
 * unregister them before it destroys them: gn_descriptor_watch(..., 0) before close(), and
 * gn_timer_set(..., GN_NEVER) before free(). A callback may register or unregister anything, and may run
 * the same loop recursively. An open loop must not be moved in memory.
 */
#pragma once

#include <poll.h>
#include <sys/epoll.h>

#include "util/activity.h"
#include "util/err.h"
#include "util/time.h"

struct gn_descriptor {
	int fd;					   /* not closed by the loop */
	void (*on_ready)(struct gn_descriptor *d); /* NULL: readiness only wakes the loop */
	void *context;
	/* Ready events: EPOLLIN, EPOLLOUT, EPOLLHUP, EPOLLERR. Without an on_ready() callback they stay
	 * set until the caller clears them. */
	uint32_t ready;

	/* The remaining fields are private to the loop. */
	uint32_t events; /* watched events; 0: not watched */
	/* the descriptor registered with epoll: @fd, or an eventfd if @fd is a regular file, which epoll
	 * rejects */
	int polled;
};

struct gn_timer {
	void (*on_expire)(struct gn_timer *t); /* NULL: expiry only wakes the loop */
	void *context;

	/* The loop maintains the remaining fields; callers may read them. */
	gn_time at;
	uint64_t serial; /* serial number, assigned when the timer is armed; 0: not armed */
	struct gn_timer *next;
	gn_dur interval; /* these four are for gn_timer_poll() */
	gn_time deadline;
	unsigned kinds;
	uint64_t seen;
};

struct gn_event_loop {
	int fd; /* epoll descriptor; readable when work is pending, so one loop can watch another */
	struct gn_descriptor alarm;
	/* expiry time of the timerfd, which stays readable until re-armed; GN_NEVER: disarmed */
	gn_time alarm_at;
	struct gn_timer *timers; /* armed timers, earliest first */
	struct gn_timer *parked; /* armed polls that wait for activity */
	uint64_t n_set;
	/* The batch of events from the latest epoll_wait(); those from index @next to @n_ready - 1 are not
	 * dispatched yet. */
	struct epoll_event ready[32];
	int next, n_ready;
};

/* Initializer for a loop that is not open, on which gn_event_loop_close() is safe. */
#define GN_EVENT_LOOP_NONE               \
	{                                \
		.fd = -1, .alarm.fd = -1 \
	}

/* Open the event loop. Return: 0, or -Exxx with @l set to GN_EVENT_LOOP_NONE. */
int gn_event_loop_open(struct gn_event_loop *l, struct gn_err *err);
void gn_event_loop_close(struct gn_event_loop *l);

/**
 * gn_event_loop_run_once() - wait until a descriptor is ready or a timer expires, and run the callbacks.
 * @until: latest time to return; 0: do not wait; GN_NEVER: no timeout.
 *
 * Each timer and descriptor gets at most one callback per call, and none is starved by the others. The
 * function may return without running any callback.
 */
void gn_event_loop_run_once(struct gn_event_loop *l, gn_time until);

/*
 * Watch @d for @events (EPOLLIN, EPOLLOUT or both), replacing the previous events; 0 stops watching.
 * Regular files are always ready. Return: 0, or an error of epoll_ctl(2) (-EBADF, -ENOMEM, -EMFILE,
 * -ENOSPC), in which case @d is not watched.
 */
int gn_descriptor_watch(struct gn_event_loop *l, struct gn_descriptor *d, uint32_t events);

/* Return true if the event loop has found the descriptor @d ready since the previous call. Use this for
 * descriptors that have no on_ready() callback. */
static inline bool gn_descriptor_was_ready(struct gn_descriptor *d)
{
	const bool ready = d->ready;

	d->ready = 0;
	return ready;
}

/*
 * Arm the one-shot timer @t for the time @at, replacing its previous setting; GN_NEVER disarms it. A time
 * in the past fires in the next loop iteration. Timers fire in order of time, and for equal times in the
 * order in which they were armed.
 */
void gn_timer_set(struct gn_event_loop *l, struct gn_timer *t, gn_time at);

/*
 * Arm @t to expire after @interval, for a callback that has work only after activity of these @kinds. If
 * there has been none since its last expiry, the timer skips whole intervals until there is some. The loop
 * notes GN_ACTIVITY_RECORDS for every callback but these.
 */
void gn_timer_poll(struct gn_event_loop *l, struct gn_timer *t, gn_dur interval, unsigned kinds);

/* Like gn_timer_poll(), but @t expires at @deadline at the latest. */
void gn_timer_poll_until(struct gn_event_loop *l, struct gn_timer *t, gn_dur interval, unsigned kinds,
			 gn_time deadline);

/* A cancel callback. Functions that wait a long time for something external call it repeatedly, so that
 * their caller can abort the wait. */
struct gn_cancel_check {
	bool (*wait)(void *context); /* may sleep for a few milliseconds; returns false to cancel */
	void *context;
};

/* Call the cancel callback @p, or sleep for a millisecond if @p is NULL. Return: true to keep waiting. */
bool gn_keep_waiting(const struct gn_cancel_check *p);

/* Wait for the poll(2) @events on a single descriptor, without an event loop, until the time @until (0: do
 * not block). Return: true if an event, a hang-up or an error occurred. */
bool gn_wait_for(int fd, short events, gn_time until);
