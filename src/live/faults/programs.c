/* SPDX-License-Identifier: MIT */
/* Tracks what faults have ordered a program's supervisor to do: to start, to wipe the data first, or to
 * expect a crash. The orders and their progress are in shared memory. */
#include "live/faults/programs.h"

#include <limits.h>

#include "live/faults/files.h"
#include "live/faults/injector.h"

#define CRASH_TIMEOUT (10 * GN_SEC) /* how long `until: done` waits for an expected crash */

/* The latest action that expected a node to crash, or the first whose expectation was not met. */
struct gn_expected_crash {
	enum gn_action_what what;
	gn_time at;
	bool missed;
};

/* Return the memory shared with the supervisor of @node, or NULL if the node has no program. */
static struct gn_slice *slice_of(const struct gn_live_faults *c, uint32_t node)
{
	const struct gn_topology *t = c->o.topology;

	return t->nodes[node].program ? gn_shared_slice(&c->o.nodes->shared, gn_runner_of(t, node)) : NULL;
}

static struct gn_orders *orders_of(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_slice *slice = slice_of(c, node);

	return slice ? &slice->orders : NULL;
}

static bool has_supervisor(const struct gn_live_faults *c, uint32_t node)
{
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	return p->pid && !p->ending;
}

int gn_faults_progress(const struct gn_live_faults *c, uint32_t node)
{
	const uint64_t word = atomic_load(&slice_of(c, node)->counters.progress);

	return word >> 32 == gn_nodes_program(c->o.nodes, node)->generation ? (int)(word & INT_MAX) : -EAGAIN;
}

void gn_faults_prepare_start(struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	struct gn_slice *slice = slice_of(c, node);

	if (!slice)
		return;
	if (a->wipes) {
		gn_faults_examine_spared(c, a, node, GN_GAP_UNWIPED_FILE);
		atomic_store(&slice->orders.wipe, 1);
		gn_faults_keep_files(c, node);
	}
	/* The new supervisor needs time to start, and the program must not count as finished meanwhile. */
	atomic_store(&slice->counters.done, 0);
}

static void allocate_crashes(struct gn_live_faults *c)
{
	if (!c->crashes)
		c->crashes = gn_alloc(c->o.topology->n_nodes, sizeof(*c->crashes));
}

void gn_faults_expect_crash(struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	if (!a->expects_crash || !orders)
		return;
	allocate_crashes(c);
	if (!c->crashes[node].missed)
		c->crashes[node] = (struct gn_expected_crash){ .what = a->what, .at = a->at };
	atomic_store(&orders->expect_crash, 1);
}

void gn_faults_end_expectation(struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	if (c->crashes && orders && atomic_exchange(&orders->expect_crash, 0))
		c->crashes[node].missed = true;
}

struct gn_program_duties gn_faults_duties(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = gn_is_local(c->o.topology, node) ? orders_of(c, node) : NULL;

	return (struct gn_program_duties){ .wipe = orders && atomic_load(&orders->wipe),
					   .crash = orders && atomic_load(&orders->expect_crash),
					   .crash_since = c->crashes ? c->crashes[node].at : 0 };
}

void gn_faults_mirror_duties(struct gn_live_faults *c, uint32_t node, const struct gn_program_duties *duties)
{
	struct gn_orders *orders = orders_of(c, node);

	if (!orders)
		return;
	allocate_crashes(c);
	atomic_store(&orders->wipe, duties->wipe);
	atomic_store(&orders->expect_crash, duties->crash);
	c->crashes[node].at = duties->crash_since;
}

bool gn_faults_is_wiping(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	return orders && atomic_load(&orders->wipe) && has_supervisor(c, node);
}

bool gn_faults_is_setting_up(const struct gn_live_faults *c, uint32_t node)
{
	return gn_faults_is_wiping(c, node) ||
	       (slice_of(c, node) && has_supervisor(c, node) && gn_faults_progress(c, node) < 0 &&
		!gn_nodes_program(c->o.nodes, node)->paused);
}

bool gn_faults_await_crash(const struct gn_live_faults *c)
{
	for (uint32_t node = 0; c->crashes && node < c->o.topology->n_nodes; node++) {
		struct gn_orders *orders = orders_of(c, node);

		if (orders && atomic_load(&orders->expect_crash) && has_supervisor(c, node) &&
		    elapsed(c) < (int64_t)(c->crashes[node].at + CRASH_TIMEOUT))
			return true;
	}
	return false;
}

int gn_faults_check_crashed(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	if (!gn_is_local(c->o.topology, node))
		return 0;
	gn_faults_end_expectation(c, node);
	if (!c->crashes || !c->crashes[node].missed)
		return 0;
	return gn_fail(
		err, -ECHILD,
		"node %s: the program was expected to crash after the action \"%s\" at %.3f s, but did not",
		c->o.topology->nodes[node].name, gn_action_name(c->crashes[node].what),
		(double)c->crashes[node].at / GN_SEC);
}
