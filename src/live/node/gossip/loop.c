/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/loop.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include "live/node/gossip/stepper.h"
#include "util/heap.h"

/* The most turns for timers, and for inputs, in one iteration. Thus neither can starve the other. */
enum { TURNS = 64 };

/* The period over which the loop compares its turns with gn_loop_config.batch_interval. */
#define LOAD_WINDOW (20 * GN_MSEC)

#define SIGNALS UINT64_MAX /* the epoll data of gn_loop_config.signals */

struct timer {
	gn_time at;
	struct gn_loop_member *member;
};

struct gn_loop {
	struct gn_loop_config config;
	struct gn_stepper *stepper;
	int epoll;
	bool lacks_pwait2;
	gn_time window_began;
	uint32_t turns; /* in the current window */
	bool is_loaded;
	uint32_t n_running;
	struct timer *timers; /* a heap with an entry for each running member */
	struct gn_loop_member members[];
};

GN_DEFINE_HEAP(timers, struct gn_loop *, struct timer, h->timers[i], a->at < b->at,
	       h->timers[i].member->position = (uint32_t)i)

/* ---- setup ---- */

int gn_loop_new(const struct gn_topology *t, uint32_t n, struct gn_loop **ret, struct gn_err *err)
{
	struct gn_loop *l = gn_alloc(1, sizeof(*l) + n * sizeof(*l->members));

	l->epoll = -1;
	l->timers = gn_alloc(n, sizeof(*l->timers));
	for (uint32_t i = 0; i < n; i++)
		l->members[i] = (struct gn_loop_member){ .socket = -1, .position = GN_NONE };
	const int r = gn_stepper_new(t, l->members, n, &l->stepper, err);

	if (r)
		gn_loop_free(l);
	else
		*ret = l;
	return r;
}

void gn_loop_free(struct gn_loop *l)
{
	gn_stepper_free(l->stepper);
	gn_close_p(&l->epoll);
	free(l->timers);
	free(l);
}

struct gn_loop_member *gn_loop_members(struct gn_loop *l)
{
	return l->members;
}

/* Without a handler, a wait restarts after SIGSTOP and SIGCONT with its remaining timeout and ends late. With
 * a handler it returns EINTR, and the timeout is computed again. */
static void on_continue(int signal GN_UNUSED)
{
}

/* Wait for at most @timeout, which may be GN_NEVER. Return: the number of events, or -1 with errno set. */
static int wait_for_events(struct gn_loop *l, struct epoll_event events[TURNS], gn_dur timeout)
{
	const struct timespec left = gn_timespec(timeout), *limit = timeout == GN_NEVER ? NULL : &left;

	if (!timeout)
		return epoll_wait(l->epoll, events, TURNS, 0);
#ifdef SYS_epoll_pwait2
	if (!l->lacks_pwait2)
		return (int)syscall(SYS_epoll_pwait2, l->epoll, events, TURNS, limit, NULL, 0);
#endif
	const int n = ppoll(&(struct pollfd){ .fd = l->epoll, .events = POLLIN }, 1, limit, NULL);

	return n > 0 ? epoll_wait(l->epoll, events, TURNS, 0) : n;
}

int gn_loop_open(struct gn_loop *l, const struct gn_loop_config *config, struct gn_err *err)
{
	struct epoll_event events[TURNS] = { { .events = EPOLLIN, .data.u64 = SIGNALS } };

	l->config = *config;
	gn_stepper_configure(l->stepper, config);
	signal(SIGCONT, on_continue);
	l->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (l->epoll < 0 || epoll_ctl(l->epoll, EPOLL_CTL_ADD, config->signals, events) < 0)
		return gn_fail(err, -errno, "cannot create the epoll instance of a gossip process: %m");
	/* Linux before 5.11 lacks the call, and a container's filter may forbid it. */
	l->lacks_pwait2 = wait_for_events(l, events, 1) < 0 && errno != EINTR;
	return 0;
}

void gn_loop_warm_up(struct gn_loop *l, struct gn_loop_member *m)
{
	gn_stepper_warm_up(l->stepper, m);
}

void gn_loop_set_start(struct gn_loop *l, gn_time start)
{
	gn_stepper_set_start(l->stepper, start);
}

/* ---- the members that get turns ---- */

/* Store @timer at the index @i of the heap, and restore the order. */
static void place(struct gn_loop *l, uint32_t i, struct timer timer)
{
	if (i && timer.at < l->timers[(i - 1) / 2].at)
		timers_up(l, i, timer);
	else
		timers_down(l, l->n_running, i, timer);
}

static void update_timer(struct gn_loop *l, struct gn_loop_member *m)
{
	const gn_time at = gn_stepper_next_timer(l->stepper, m);

	atomic_store_explicit(&m->slice->counters.due, at, memory_order_relaxed);
	place(l, m->position, (struct timer){ at, m });
}

/* Add or remove the descriptors of @m. No protocol has both TCP messages and streams. Return: 0 or -errno. */
static int watch(struct gn_loop *l, const struct gn_loop_member *m, int operation)
{
	const int fds[] = { [GN_FROM_SOCKET] = m->socket,
			    [GN_FROM_IPC] = m->ipc ? m->ipc->fd : -1,
			    [GN_FROM_CONNECTIONS] = m->tcp	 ? gn_tcp_fd(m->tcp)
						    : m->streams ? gn_streams_fd(m->streams)
								 : -1 };
	int r = 0;

	for (uint64_t source = 0; source < GN_ARRAY_LEN(fds); source++) {
		struct epoll_event e = { .events = EPOLLIN,
					 .data.u64 = source << 32 | (uint32_t)(m - l->members) };

		if (fds[source] >= 0 && epoll_ctl(l->epoll, operation, fds[source], &e) < 0)
			r = -errno;
	}
	return r;
}

void gn_loop_suspend(struct gn_loop *l, struct gn_loop_member *m)
{
	if (m->position == GN_NONE)
		return;
	watch(l, m, EPOLL_CTL_DEL);
	if (m->position < --l->n_running)
		place(l, m->position, l->timers[l->n_running]);
	m->position = GN_NONE;
}

int gn_loop_resume(struct gn_loop *l, struct gn_loop_member *m, struct gn_err *err)
{
	if (m->position != GN_NONE)
		return 0;
	m->position = l->n_running++;
	update_timer(l, m);
	const int r = watch(l, m, EPOLL_CTL_ADD);

	return r ? gn_fail(err, r, "cannot watch the sockets of the node: %s", strerror(-r)) : 0;
}

int gn_loop_begin(struct gn_loop *l, struct gn_loop_member *m, struct gn_err *err)
{
	return gn_stepper_begin(l->stepper, m, err) ?: gn_loop_resume(l, m, err);
}

int gn_loop_end(struct gn_loop *l, struct gn_loop_member *m, bool is_killed, struct gn_err *err)
{
	gn_loop_suspend(l, m);
	return gn_stepper_end(l->stepper, m, is_killed, err);
}

/* ---- running ---- */

/* A member that has a new order takes no further step, as if its process had received a signal. */
static int take_turn(struct gn_loop *l, struct gn_loop_member *m, enum gn_input_source source,
		     struct gn_loop_member **ret_failed, struct gn_err *err)
{
	if (m->order && atomic_load_explicit(m->order, memory_order_relaxed) != m->obeyed) {
		m->obeyed = GN_NONE;
		gn_loop_suspend(l, m);
	}
	if (m->position == GN_NONE)
		return 0;
	const int r = gn_stepper_take_turn(l->stepper, m, source, err);

	l->turns++;
	update_timer(l, m);
	if (r)
		*ret_failed = m;
	return r;
}

static gn_time next_timer(const struct gn_loop *l)
{
	return l->n_running ? l->timers[0].at : GN_NEVER;
}

static void measure_load(struct gn_loop *l, gn_time now)
{
	if (now < l->window_began + LOAD_WINDOW)
		return;
	l->is_loaded = l->turns * l->config.batch_interval > now - l->window_began;
	l->window_began = now;
	l->turns = 0;
}

/* Return: the number of events, or -1 with errno set. */
static int await_events(struct gn_loop *l, bool may_sleep, struct epoll_event events[TURNS])
{
	const gn_time now = gn_now(), next = may_sleep ? GN_MAX(next_timer(l), now) : now;

	if (l->config.current)
		atomic_store_explicit(l->config.current, GN_NONE, memory_order_relaxed);
	measure_load(l, now);
	if (!l->is_loaded)
		return wait_for_events(l, events, next == GN_NEVER ? GN_NEVER : next - now);
	const struct timespec interval = gn_timespec(l->config.batch_interval);
	const int n = wait_for_events(l, events, 0);

	if (!n && next > now)
		nanosleep(&interval, NULL);
	return n;
}

int gn_loop_iterate(struct gn_loop *l, bool may_sleep, struct gn_loop_member **ret_failed, struct gn_err *err)
{
	struct epoll_event events[TURNS];
	const gn_time now = gn_now();
	int r = 0;

	*ret_failed = NULL;
	for (unsigned i = 0; !r && i < TURNS && next_timer(l) <= now; i++)
		r = take_turn(l, l->timers[0].member, GN_FROM_TIMERS, ret_failed, err);
	if (r)
		return r;
	const int n = await_events(l, may_sleep, events);

	if (n < 0)
		return errno == EINTR ? 0 : gn_fail(err, -errno, "cannot wait for gossip datagrams: %m");
	if (gn_stepper_await_start(l->stepper)) /* the timers that are due at the start come first */
		return 0;
	bool is_signaled = false;

	for (int i = 0; i < n; i++)
		is_signaled |= events[i].data.u64 == SIGNALS;
	for (int i = 0; !r && i < n; i++) {
		const uint64_t data = events[i].data.u64;

		if (data != SIGNALS)
			r = take_turn(l, &l->members[(uint32_t)data], data >> 32, ret_failed, err);
	}
	return r ?: is_signaled;
}

int gn_loop_run(struct gn_loop *l, gn_time start, struct gn_err *err)
{
	struct gn_loop_member *failed;

	gn_loop_set_start(l, start);
	int r = gn_loop_begin(l, l->members, err);

	while (!r)
		r = gn_loop_iterate(l, true, &failed, err);
	const int ended = gn_loop_end(l, l->members, r < 0, r < 0 ? NULL : err);

	return r < 0 ? r : ended;
}
