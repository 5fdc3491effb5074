/* SPDX-License-Identifier: MIT */
/* Executes the actions on the processes of a node. */
#include "live/faults/orders.h"
#include "live/faults/power.h"
#include "live/faults/programs.h"
#include "live/net/connections.h"

static const char *name_of(const struct gn_live_faults *c, uint32_t node)
{
	return c->o.topology->nodes[node].name;
}

/* Apply a node's resource limits to its new processes. */
static int join_limits(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_node_process *p = &c->o.nodes->processes[node]; r == 0 && p; p = p->beside)
		r = gn_cgroups_join(c->o.cgroups, name_of(c, node), p->pid, err);
	return r;
}

/* Restart a node as of the planned time of the action. Events planned before that time are skipped; later
 * events are published even if the new process starts late. */
static int restart(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		   const struct action_result *row, struct gn_err *err)
{
	const gn_time born = c->o.start + a->at;

	if (!c->o.nodes->processes[node].type) /* power-on also applies to a node without a process */
		return 0;
	gn_nodes_finish(c->o.nodes, node);
	gn_faults_prepare_start(c, a, node);
	int r = gn_faults_expect_crash(c, a, node, err);

	if (r == 0 && c->runner)
		gn_order_runner_report_restart(c, node, a->at, row);
	else if (r == 0)
		r = gn_faults_record_restart(c, node, a->at, row, err);
	if (r == 0)
		r = gn_nodes_restart(c->o.nodes, node, born, c->o.network, err);
	if (r == 0)
		r = join_limits(c, node, err);
	if (r == 0 && gn_active_fault_at(c->in_force, GN_FAULT_PAUSE, node))
		gn_nodes_pause(c->o.nodes, node);
	return r;
}

static int limit(struct gn_live_faults *c, enum gn_fault_kind kind, uint32_t node, struct gn_err *err)
{
	const struct gn_fault *f = gn_active_fault_at(c->in_force, kind, node);
	const enum gn_cgroup_kind of = kind == GN_FAULT_CPU ? GN_CGROUP_CPU : GN_CGROUP_MEMORY;
	int r = 0;

	for (const struct gn_node_process *p = &c->o.nodes->processes[node]; r == 0 && p; p = p->beside)
		r = gn_cgroups_limit(c->o.cgroups, of, name_of(c, node), p->pid, f ? f->value : 0, err);
	return r;
}

/* Start a node again whose processes no fault has stopped. */
static int replace_processes(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			     struct action_result *row, struct gn_err *err)
{
	row->note = "";
	row->replaces = true;
	row->change = GN_NODE_STARTS;
	gn_faults_end_expectation(c, node);
	gn_nodes_kill(c->o.nodes, node);
	return restart(c, a, node, row, err);
}

static int reset_connections(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			     struct action_result *row, struct gn_err *err)
{
	const struct gn_connection_filter filter = { a->peers, a->n_peers, (uint16_t)a->value };
	struct gn_reset_counts n;
	const int r = gn_connections_reset(c->o.network, node, &filter, &n, err);

	if (r < 0)
		return gn_wrap(err, r, "node %s", name_of(c, node));
	if (n.out_of_reach)
		snprintf(row->outcome, sizeof(row->outcome), "%u reset, %u out of reach", n.reset,
			 n.out_of_reach);
	else if (n.reset)
		snprintf(row->outcome, sizeof(row->outcome), "%u reset", n.reset);
	else
		row->note = "no effect: it has no such connection";
	return 0;
}

/* A restart of a group in which some nodes are stopped is meant for those, and spares the others. The end of
 * a fault does not kill a program that another action has already started. */
static bool replaces_running(const struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	return !a->ends && (a->wipes || (c->o.topology->nodes[node].program && !c->revives));
}

static bool names_stopped_node(const struct gn_live_faults *c, const struct gn_action *a)
{
	for (const uint32_t *v = a->targets; v < a->targets + a->n_targets; v++)
		if (gn_active_fault_at(c->in_force, GN_FAULT_STOPPED, *v) ||
		    (gn_is_local(c->o.topology, *v) && gn_nodes_lacks_process(c->o.nodes, *v)))
			return true;
	return false;
}

bool gn_faults_must_wait(const struct gn_live_faults *c, const struct gn_action *a)
{
	for (uint32_t i = 0; a->what == GN_ACTION_RESTART && i < a->n_targets; i++) {
		const uint32_t node = a->targets[i];
		const struct gn_fault *f = gn_active_fault_at(c->planned, GN_FAULT_STOPPED, node);

		if (f && f->what == GN_ACTION_LEAVE && !f->paused &&
		    gn_nodes_has_supervisor(c->o.nodes, node))
			return true;
	}
	return false;
}

/* Execute an action that does not start, stop, pause or resume the node according to the active faults. */
static int act_on_unchanged(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			    struct action_result *row, struct gn_err *err)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const bool is_stopped = gn_active_fault_at(c->in_force, GN_FAULT_STOPPED, node);

	if (a->what == GN_ACTION_RESTART && !is_stopped &&
	    (replaces_running(c, a, node) || gn_nodes_lacks_process(c->o.nodes, node)))
		return replace_processes(c, a, node, row, err);
	if (a->what == GN_ACTION_KILL && row->was_leaving && gn_nodes_has_supervisor(c->o.nodes, node)) {
		gn_nodes_kill_leaving(c->o.nodes, node);
		row->note = "";
	}
	if (a->wipes && is_stopped) /* the wipe happens when the other fault ends */
		gn_faults_prepare_start(c, a, node);
	const int r = gn_faults_expect_crash(c, a, node, err);

	if (r < 0)
		return r;
	if (gn_cgroups_skips(c->o.cgroups, a))
		row->note = "no effect: this user cannot create cgroups";
	else if (kind == GN_FAULT_CPU || kind == GN_FAULT_MEMORY)
		return limit(c, kind, node, err);
	if (a->what == GN_ACTION_RESET_CONNECTIONS)
		return reset_connections(c, a, node, row, err);
	if ((a->what == GN_ACTION_DROP_NEXT && !gn_nodes_drop_next(c->o.nodes, node, (uint32_t)a->value)) ||
	    (a->what == GN_ACTION_SIGNAL && !gn_faults_signal(c, node, (int)a->value)))
		row->note = "no effect: it does not run";
	return 0;
}

/* Apply @a to the active faults of its target @i. Return: whether that switches the node's power, or -ENOMEM.
 */
static int apply(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, struct action_result *row,
		 struct gn_err *err)
{
	const bool was_off = gn_active_faults_powered_off(c->in_force, a->targets[i]);
	const struct gn_fault *stop = gn_active_fault_at(c->in_force, GN_FAULT_STOPPED, a->targets[i]);

	if (a->what == GN_ACTION_RESTART && i == 0)
		c->revives = names_stopped_node(c, a);
	row->was_stopped = stop;
	row->was_leaving = stop && stop->what == GN_ACTION_LEAVE;
	const int change = gn_active_faults_apply_node(c->in_force, a, i, &row->note);

	if (change < 0)
		return gn_fail(err, change, "out of memory");
	row->change = (enum gn_node_change)change;
	return was_off != gn_active_faults_powered_off(c->in_force, a->targets[i]);
}

int gn_faults_follow_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err)
{
	row->t = elapsed(c);
	int r = apply(c, a, i, row, err);

	if (r > 0)
		r = gn_faults_switch_links(c, a->targets[i], a->what == GN_ACTION_POWER_OFF, err);
	if (!is_stamped_before(a))
		row->t = elapsed(c);
	return r;
}

int gn_faults_act_on_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err)
{
	struct gn_nodes *n = c->o.nodes;
	const uint32_t node = a->targets[i];
	const bool was_off = gn_active_faults_powered_off(c->in_force, node);
	const int switches_power = apply(c, a, i, row, err);
	bool done = true;

	if (switches_power < 0)
		return switches_power;
	if (row->change == GN_NODE_STOPS)
		gn_faults_end_expectation(c, node);
	if (switches_power) {
		const int r = (was_off ? gn_faults_power_on : gn_faults_power_off)(c, node, err);

		if (r < 0 || !was_off)
			return r < 0 ? gn_wrap(err, r, "node %s", name_of(c, node)) : 0;
	}
	switch (row->change) {
	case GN_NODE_UNCHANGED:
		return act_on_unchanged(c, a, node, row, err);
	case GN_NODE_STOPS:
		done = a->what == GN_ACTION_LEAVE ? gn_nodes_leave(n, node) : gn_nodes_kill(n, node);
		break;
	case GN_NODE_STARTS:
		return restart(c, a, node, row, err);
	case GN_NODE_PAUSES:
		done = gn_nodes_pause(n, node);
		break;
	case GN_NODE_RESUMES:
		done = gn_nodes_resume(n, node);
		break;
	}
	if (!done) /* the process has already died */
		*row = (struct action_result){ .t = row->t, .note = "no effect: it does not run" };
	return 0;
}
