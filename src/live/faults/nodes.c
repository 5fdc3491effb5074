/* SPDX-License-Identifier: MIT */
/* Executes the actions on the processes of a node. */
#include "live/faults/injector.h"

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
static int restart(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, struct gn_err *err)
{
	const gn_time born = c->o.start + a->at;

	gn_nodes_finish(c->o.nodes, node);
	int r = gn_collector_restarted(c->o.collector, gn_member_of(c->o.topology, node), born, err);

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

/* Execute an action that does not start, stop, pause or resume the node according to the active faults. */
static int act_on_unchanged(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			    struct action_result *row, struct gn_err *err)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind == GN_FAULT_CPU || kind == GN_FAULT_MEMORY)
		return limit(c, kind, node, err);
	if (a->what == GN_ACTION_DROP_NEXT && !gn_nodes_drop_next(c->o.nodes, node, (uint32_t)a->value))
		row->note = "no effect: it does not run";
	/* Restart a process that crashed or exited normally. */
	if (a->what == GN_ACTION_RESTART && !gn_active_fault_at(c->in_force, kind, node) &&
	    gn_nodes_lacks_process(c->o.nodes, node)) {
		row->note = "";
		row->change = GN_NODE_STARTS;
		gn_nodes_kill(c->o.nodes, node);
		gn_collector_ended(c->o.collector, gn_member_of(c->o.topology, node), elapsed(c), false);
		const int r = gn_belief_log_exited(c->o.collector->beliefs, a->at,
						   gn_member_of(c->o.topology, node), err);

		return r < 0 ? r : restart(c, a, node, err);
	}
	return 0;
}

int gn_faults_act_on_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err)
{
	struct gn_nodes *n = c->o.nodes;
	const uint32_t node = a->targets[i];
	const int change = gn_active_faults_apply_node(c->in_force, a, i, &row->note);
	bool done = true;

	if (change < 0)
		return gn_fail(err, change, "out of memory");
	row->change = (enum gn_node_change)change;
	switch (row->change) {
	case GN_NODE_UNCHANGED:
		return act_on_unchanged(c, a, node, row, err);
	case GN_NODE_STOPS:
		done = a->what == GN_ACTION_LEAVE ? gn_nodes_leave(n, node) : gn_nodes_kill(n, node);
		break;
	case GN_NODE_STARTS:
		return restart(c, a, node, err);
	case GN_NODE_PAUSES:
		done = gn_nodes_pause(n, node);
		break;
	case GN_NODE_RESUMES:
		done = gn_nodes_resume(n, node);
		break;
	}
	if (!done) /* the process has already died */
		*row = (struct action_result){ row->t, "no effect: it does not run", GN_NODE_UNCHANGED };
	return 0;
}
