/* SPDX-License-Identifier: MIT */
/* The main process's side of the gossip processes. It controls them through signals and shared memory. */
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/syscall.h>
#include <linux/futex.h>

#include "live/node/gossip/process.h"

/* limit for the slowest node, so that a stopped one cannot block the run */
#define WAKE_TIMEOUT (5 * GN_SEC)

static int open_common(const struct gn_process_setting *s, void **ret, struct gn_err *err GN_UNUSED)
{
	struct gn_gossip_common *c = gn_alloc(1, sizeof(*c));

	c->topology = s->topology;
	c->shared = *s->shared;
	c->realtime_ahead = gn_realtime_offset();
	*ret = c;
	return 0;
}

/* Return the number of gossip processes. They use the first slices of the shared memory. */
static uint32_t count(const struct gn_gossip_common *c)
{
	return c->topology->gossip.by_programs ? 0 : c->topology->gossip.n_members;
}

static struct gn_slice *slice_of(const struct gn_gossip_common *c, uint32_t node)
{
	return gn_shared_slice(&c->shared, c->topology->nodes[node].member);
}

static void wake_on(_Atomic uint32_t *futex, uint32_t value)
{
	atomic_store_explicit(futex, value, memory_order_release);
	syscall(SYS_futex, futex, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

static bool are_awake(const struct gn_gossip_common *c)
{
	for (uint32_t m = 0; m < count(c); m++)
		if (gn_is_local(c->topology, c->topology->gossip.members[m]) &&
		    !atomic_load_explicit(&gn_shared_slice(&c->shared, m)->counters.awake,
					  memory_order_relaxed))
			return false;
	return true;
}

static void wake(void *common, const struct gn_cancel_check *cancel)
{
	const struct gn_gossip_common *c = common;
	const gn_time until = gn_now() + WAKE_TIMEOUT;

	wake_on(&gn_shared_control(&c->shared)->go, GN_WAKE);
	while (!are_awake(c) && gn_now() < until && gn_keep_waiting(cancel))
		;
}

static void go(void *common, gn_time start)
{
	const struct gn_gossip_common *c = common;
	struct gn_control *control = gn_shared_control(&c->shared);

	atomic_store_explicit(&control->start, start, memory_order_relaxed);
	atomic_store_explicit(&control->realtime_ahead, c->realtime_ahead, memory_order_relaxed);
	wake_on(&control->go, GN_GO);
}

static void begin(void *common, uint32_t node, uint32_t generation, gn_time born)
{
	struct gn_slice *slice = slice_of(common, node);
	struct gn_orders *o = &slice->orders;

	/* The parent resets these fields, because the new process may be paused before it first runs. */
	atomic_store_explicit(&slice->counters.informed, 0, memory_order_relaxed);
	atomic_store_explicit(&slice->counters.due, gn_now(), memory_order_relaxed);
	o->is_interrupted = false;
	atomic_store_explicit(&o->leave, 0, memory_order_relaxed);
	atomic_store_explicit(&o->drop_next, 0, memory_order_relaxed);
	atomic_store_explicit(&o->restarted_at, born, memory_order_relaxed);
	wake_on(&o->generation, generation);
}

/* A node measures a stall when it ends. One that lasts until a pause or a kill would go unnoticed. */
static void count_stall(const struct gn_gossip_common *c, struct gn_slice *slice)
{
	const struct gn_control *control = gn_shared_control(&c->shared);
	const gn_time start = control->start, due = slice->counters.due, resumed = slice->orders.resumed;
	const gn_time since = GN_MAX(GN_MAX(start, due), resumed), now = gn_now();

	if (start && !control->ended && now > since && now - since > slice->counters.stalled)
		slice->counters.stalled = now - since;
}

static void send_signal(void *common, uint32_t node, pid_t pid, int signal)
{
	const struct gn_gossip_common *c = common;
	struct gn_orders *o = &slice_of(c, node)->orders;

	if (!o->is_interrupted && gn_is_local(c->topology, node))
		count_stall(c, slice_of(c, node));
	o->is_interrupted = signal != SIGCONT;
	if (signal == SIGTERM)
		atomic_store_explicit(&o->leave, 1, memory_order_relaxed);
	if (signal == SIGCONT)
		atomic_store_explicit(&o->resumed, gn_now(), memory_order_relaxed);
	if (pid)
		kill(pid, signal);
}

static void drop_next(void *common, uint32_t node, uint32_t datagrams)
{
	atomic_store_explicit(&slice_of(common, node)->orders.drop_next, datagrams, memory_order_relaxed);
}

/* The node wrote the failure message, so it may lack the terminating NUL. */
static void get_error(void *common, uint32_t node, char *ret, size_t size)
{
	const struct gn_counters *c = &slice_of(common, node)->counters;

	snprintf(ret, size, "%.*s", (int)sizeof(c->failure), c->failure);
}

static uint64_t quiet(void *common)
{
	const struct gn_gossip_common *c = common;
	struct gn_control *control = gn_shared_control(&c->shared);
	uint64_t received = 0;

	if (!atomic_load_explicit(&control->ended, memory_order_relaxed))
		atomic_store_explicit(&control->ended, gn_now(), memory_order_relaxed);
	atomic_store_explicit(&control->quiet, 1, memory_order_relaxed);
	for (uint32_t m = 0; m < count(c); m++)
		received += atomic_load_explicit(&gn_shared_slice(&c->shared, m)->counters.datagrams_received,
						 memory_order_relaxed);
	return received;
}

const struct gn_process_type gn_gossip_process = {
	.waits_for_go = true,
	.open = open_common,
	.close = free,
	.runs_in = gn_gossips,
	.prepare = gn_gossip_prepare,
	.run = gn_gossip_main,
	.wake = wake,
	.go = go,
	.begin = begin,
	.signal = send_signal,
	.drop_next = drop_next,
	.get_error = get_error,
	.quiet = quiet,
};
