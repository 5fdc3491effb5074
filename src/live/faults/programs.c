/* SPDX-License-Identifier: MIT */
#include "live/faults/programs.h"

#include <signal.h>

#include "live/faults/injector.h"
#include "live/node/program/process.h"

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

bool gn_faults_signal(struct gn_live_faults *c, uint32_t node, int signal)
{
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	return has_supervisor(c, node) && !p->type->is_done(p->common, node) &&
	       sigqueue(p->pid, GN_SIGNAL_FORWARD, (union sigval){ .sival_int = signal }) == 0;
}

void gn_faults_prepare_start(struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	struct gn_slice *slice = slice_of(c, node);

	if (!slice)
		return;
	if (a->wipes)
		atomic_store(&slice->orders.wipe, 1);
	/* The new supervisor needs time to start, and the program must not count as finished meanwhile. */
	atomic_store(&slice->counters.done, 0);
}

static int allocate_crashes(struct gn_live_faults *c, struct gn_err *err)
{
	if (!c->crashes)
		c->crashes = calloc(c->o.topology->n_nodes, sizeof(*c->crashes));
	return c->crashes ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}

int gn_faults_expect_crash(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			   struct gn_err *err)
{
	struct gn_orders *orders = orders_of(c, node);

	if (!a->expects_crash || !orders)
		return 0;
	if (allocate_crashes(c, err) < 0)
		return -ENOMEM;
	if (!c->crashes[node].missed)
		c->crashes[node] = (struct gn_expected_crash){ .what = a->what, .at = a->at };
	atomic_store(&orders->expect_crash, 1);
	return 0;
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

int gn_faults_mirror_duties(struct gn_live_faults *c, uint32_t node, const struct gn_program_duties *duties,
			    struct gn_err *err)
{
	struct gn_orders *orders = orders_of(c, node);

	if (!orders || allocate_crashes(c, err) < 0)
		return orders ? -ENOMEM : 0;
	atomic_store(&orders->wipe, duties->wipe);
	atomic_store(&orders->expect_crash, duties->crash);
	c->crashes[node].at = duties->crash_since;
	return 0;
}

bool gn_faults_is_wiping(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	return orders && atomic_load(&orders->wipe) && has_supervisor(c, node);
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
