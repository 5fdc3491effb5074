/* SPDX-License-Identifier: MIT */
/* Gossip processes as their parent handles them: all that is said to them and heard of
 * them goes through shared memory. */
#include <limits.h>
#include <linux/futex.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>

#include "node/gossip_process.h"

#define WAKE_PATIENCE (5 * GN_SEC) /* for the slowest node; one that is stopped does not hold up the run */

static int open_common(const struct gn_process_setting *s, void **ret, struct gn_err *err)
{
	struct gn_gossip_common *c = calloc(1, sizeof(*c));

	if (!c)
		return gn_fail(err, -ENOMEM, "out of memory");
	c->topology = s->topology;
	c->shared = *s->shared;
	c->realtime_ahead = gn_realtime_ahead();
	*ret = c;
	return 0;
}

static bool runs_in(const struct gn_topology *t, uint32_t node)
{
	return gn_gossips(t, node);
}

/* They have the first slices. */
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

static uint32_t count_awake(const struct gn_gossip_common *c)
{
	uint32_t awake = 0;

	for (uint32_t m = 0; m < count(c); m++)
		awake += atomic_load_explicit(&gn_shared_slice(&c->shared, m)->counters.awake,
					      memory_order_relaxed);
	return awake;
}

static void wake(void *common, const struct gn_patience *patience)
{
	const struct gn_gossip_common *c = common;
	const gn_time until = gn_now() + WAKE_PATIENCE;

	wake_on(&gn_shared_control(&c->shared)->go, GN_WAKE);
	while (count_awake(c) < count(c) && gn_now() < until && gn_go_on_waiting(patience))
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

static void begin(void *common, uint32_t node, uint32_t life, gn_time born)
{
	struct gn_slice *slice = slice_of(common, node);
	struct gn_orders *o = &slice->orders;

	/* Not by the process itself: it may be made to sleep before it has done anything. */
	atomic_store_explicit(&slice->counters.informed, 0, memory_order_relaxed);
	atomic_store_explicit(&o->leave, 0, memory_order_relaxed);
	atomic_store_explicit(&o->drop_next, 0, memory_order_relaxed);
	atomic_store_explicit(&o->born, born, memory_order_relaxed);
	wake_on(&o->life, life);
}

static void send_signal(void *common, uint32_t node, pid_t pid, int signal)
{
	struct gn_orders *o = &slice_of(common, node)->orders;

	if (signal == SIGTERM)
		atomic_store_explicit(&o->leave, 1, memory_order_relaxed);
	if (signal == SIGCONT)
		atomic_store_explicit(&o->resumed, gn_now(), memory_order_relaxed);
	kill(pid, signal);
}

static void drop_next(void *common, uint32_t node, uint32_t datagrams)
{
	atomic_store_explicit(&slice_of(common, node)->orders.drop_next, datagrams, memory_order_relaxed);
}

/* The text is the node's: it may lack its end. */
static void last_words(void *common, uint32_t node, char *ret, size_t size)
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
	.runs_in = runs_in,
	.prepare = gn_gossip_prepare,
	.live = gn_gossip_live,
	.wake = wake,
	.go = go,
	.begin = begin,
	.signal = send_signal,
	.drop_next = drop_next,
	.last_words = last_words,
	.quiet = quiet,
};
