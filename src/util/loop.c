/* SPDX-License-Identifier: MIT */
/* Waits for descriptors and deadlines: for many in an event loop, or for one without it. The loop is an epoll
 * instance that contains one timerfd for the earliest timer. The kernel thus handles absolute deadlines, and
 * the whole loop is a single file descriptor. */
#include "util/loop.h"

#include <limits.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

static gn_time next_timer(const struct gn_event_loop *l)
{
	gn_time next = l->timers ? l->timers->at : GN_NEVER;

	for (const struct gn_timer *t = l->parked; t; t = t->next)
		next = GN_MIN(next, t->deadline);
	return next;
}

static void set_alarm(struct gn_event_loop *l, gn_time at)
{
	/* A time of zero would disarm the timerfd. */
	const struct itimerspec when = { .it_value = gn_timespec(at == GN_NEVER ? 0 : GN_MAX(at, 1)) };

	if (at == l->alarm_at)
		return;
	timerfd_settime(l->alarm.fd, TFD_TIMER_ABSTIME, &when, NULL);
	l->alarm_at = at;
}

static void unlink_timer(struct gn_event_loop *l, struct gn_timer *t)
{
	struct gn_timer **p = &l->timers;

	while (*p != t)
		p = *p ? &(*p)->next : &l->parked;
	*p = t->next;
	t->serial = 0;
}

static void link_timer(struct gn_event_loop *l, struct gn_timer *t, gn_time at)
{
	struct gn_timer **p = &l->timers;

	if (t->serial)
		unlink_timer(l, t);
	if (at != GN_NEVER) {
		while (*p && (*p)->at <= at)
			p = &(*p)->next;
		t->at = at;
		t->serial = ++l->n_set;
		t->next = *p;
		*p = t;
	}
}

void gn_timer_set(struct gn_event_loop *l, struct gn_timer *t, gn_time at)
{
	t->kinds = 0;
	link_timer(l, t, at);
	set_alarm(l, next_timer(l));
}

void gn_timer_poll_until(struct gn_event_loop *l, struct gn_timer *t, gn_dur interval, unsigned kinds,
			 gn_time deadline)
{
	gn_timer_set(l, t, GN_MIN(gn_now() + interval, deadline));
	t->interval = interval;
	t->deadline = deadline;
	t->kinds = kinds;
}

void gn_timer_poll(struct gn_event_loop *l, struct gn_timer *t, gn_dur interval, unsigned kinds)
{
	gn_timer_poll_until(l, t, interval, kinds, GN_NEVER);
}

static void park(struct gn_event_loop *l, struct gn_timer *t)
{
	t->serial = ++l->n_set;
	t->next = l->parked;
	l->parked = t;
}

/* Arm the parked timers that have work again. Return: whether there was one. @ret_kinds receives what the
 * others wait for. */
static bool resume_polls(struct gn_event_loop *l, unsigned *ret_kinds)
{
	bool any = false;

	*ret_kinds = 0;
	for (struct gn_timer *t = l->parked, *next; t; t = next) {
		uint64_t seen = t->seen;

		next = t->next;
		if (gn_activity_since(t->kinds, &seen) || gn_now() >= t->deadline) {
			const gn_dur skipped = (gn_now() - t->at) / t->interval * t->interval;

			link_timer(l, t, GN_MIN(t->at + skipped + t->interval, t->deadline));
			any = true;
		} else {
			*ret_kinds |= t->kinds;
		}
	}
	return any;
}

/* Return the first expired timer, skipping those armed after the serial number @last. Otherwise a timer
 * that re-arms itself for a time in the past would loop forever. */
static struct gn_timer *find_due(const struct gn_event_loop *l, gn_time now, uint64_t last)
{
	for (struct gn_timer *t = l->timers; t && t->at <= now; t = t->next)
		if (t->serial <= last)
			return t;
	return NULL;
}

static void on_alarm(struct gn_descriptor *alarm)
{
	struct gn_event_loop *l = alarm->context;
	const gn_time now = gn_now();
	const uint64_t last = l->n_set;

	for (struct gn_timer *t; (t = find_due(l, now, last));) {
		unlink_timer(l, t);
		const bool is_poll = t->kinds && now < t->deadline;

		if (is_poll && !gn_activity_since(t->kinds, &t->seen))
			park(l, t);
		else if (t->on_expire)
			t->on_expire(t);
		if (!is_poll)
			gn_activity_note();
	}
}

void gn_event_loop_run_once(struct gn_event_loop *l, gn_time until)
{
	unsigned kinds;

	/* No system call may come between the last look at the activity and the wait. */
	do
		set_alarm(l, until ? GN_MIN(until, next_timer(l)) : next_timer(l));
	while (resume_polls(l, &kinds));
	const bool ends_at_alarm = l->alarm_at == until;

	l->next = 0;
	l->n_ready =
		epoll_wait(l->fd, l->ready, GN_ARRAY_LEN(l->ready), until ? gn_activity_timeout(kinds) : 0);
	/* If a callback runs a nested turn, this loop ends early. Events that the nested turn did not
	 * handle are reported again by the next turn. */
	while (l->next < l->n_ready) {
		const struct epoll_event *e = &l->ready[l->next++];
		struct gn_descriptor *d = e->data.ptr;

		if (!d)
			continue;
		d->ready = e->events & (d->events | EPOLLHUP | EPOLLERR);
		const bool is_news = d != &l->alarm || ends_at_alarm;

		if (d->ready && d->on_ready)
			d->on_ready(d);
		if (is_news)
			gn_activity_note();
	}
}

/* Stop watching @d. Its pending events are dropped as well, because @d may be freed before they are
 * dispatched. */
static void unwatch(struct gn_event_loop *l, struct gn_descriptor *d)
{
	for (int i = l->next; i < l->n_ready; i++)
		if (l->ready[i].data.ptr == d)
			l->ready[i].data.ptr = NULL;
	epoll_ctl(l->fd, EPOLL_CTL_DEL, d->polled, NULL);
	if (d->polled != d->fd)
		close(d->polled);
}

/* epoll rejects regular files, which are always ready. A nonzero eventfd, also always ready, stands in for
 * them. */
static int add(struct gn_event_loop *l, struct gn_descriptor *d, struct epoll_event *e)
{
	d->polled = d->fd;
	if (!epoll_ctl(l->fd, EPOLL_CTL_ADD, d->fd, e))
		return 0;
	if (errno != EPERM)
		return -errno;
	GN_CLEANUP(gn_close_p) int always = eventfd(1, EFD_CLOEXEC);

	if (always < 0 || epoll_ctl(l->fd, EPOLL_CTL_ADD, always, e))
		return -errno;
	d->polled = gn_steal_fd(&always);
	return 0;
}

int gn_descriptor_watch(struct gn_event_loop *l, struct gn_descriptor *d, uint32_t events)
{
	struct epoll_event e = { .events = events, .data.ptr = d };
	int r = 0;

	if (events == d->events)
		return 0;
	if (!events)
		unwatch(l, d);
	else if (!d->events)
		r = add(l, d, &e);
	else if (epoll_ctl(l->fd, EPOLL_CTL_MOD, d->polled, &e))
		r = -errno;
	if (!r)
		d->events = events;
	return r;
}

int gn_event_loop_open(struct gn_event_loop *l, struct gn_err *err)
{
	*l = (struct gn_event_loop){ .fd = epoll_create1(EPOLL_CLOEXEC), .alarm_at = GN_NEVER };
	l->alarm = (struct gn_descriptor){ .fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK),
					   .on_ready = on_alarm,
					   .context = l };
	if (l->fd >= 0 && l->alarm.fd >= 0 && !gn_descriptor_watch(l, &l->alarm, EPOLLIN))
		return 0;
	int r = gn_fail(err, -errno, "cannot create the event loop: %m");

	gn_event_loop_close(l);
	return r;
}

void gn_event_loop_close(struct gn_event_loop *l)
{
	gn_close_p(&l->fd);
	gn_close_p(&l->alarm.fd);
	*l = (struct gn_event_loop)GN_EVENT_LOOP_NONE;
}

bool gn_keep_waiting(const struct gn_cancel_check *p)
{
	const struct timespec pause = gn_timespec(GN_MSEC);

	if (p)
		return p->wait(p->context);
	nanosleep(&pause, NULL);
	return true;
}

bool gn_wait_for(int fd, short events, gn_time until)
{
	struct pollfd p = { .fd = fd, .events = events };

	for (;;) {
		const gn_time now = until && until != GN_NEVER ? gn_now() : 0;
		const gn_dur left = until > now ? (until - now + GN_MSEC - 1) / GN_MSEC : 0;
		const int ms = until == GN_NEVER ? -1 : (int)GN_MIN(left, (gn_dur)INT_MAX);
		/* Not ppoll(): after SIGSTOP and SIGCONT, ppoll() restarts with the remaining timeout and
		 * so misses the deadline. */
		const int n = poll(&p, 1, ms);

		if (n > 0 || !ms || (n < 0 && errno != EINTR))
			return n > 0;
	}
}
