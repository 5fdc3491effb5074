/* SPDX-License-Identifier: MIT */
/* Executes the actions on a node: on its processes, limits, connections and power. */

#include "live/disks/disks.h"
#include "live/faults/clock.h"
#include "live/faults/files.h"
#include "live/faults/orders.h"
#include "live/faults/programs.h"
#include "live/net/connections.h"
#include "live/net/services/dhcp.h"
#include "live/node/triggers.h"
#include "topo/new_addresses.h"
#include "util/proc.h"
#include "util/observer.h"

static const char *name_of(const struct gn_live_faults *c, uint32_t node)
{
	return c->o.topology->nodes[node].name;
}

/* Apply a node's resource limits to its new processes. */
static int join_limits(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_node_process *p = &c->o.nodes->processes[node]; r == 0 && p; p = p->beside)
		r = p->is_shared ? 0 : gn_cgroups_join(c->o.cgroups, name_of(c, node), p->pid, err);
	return r;
}

/* Give @node, whose program is stopped, the address with which @a starts it, if @a has one. */
static int change_address(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			  struct gn_err *err)
{
	const struct gn_topology *t = c->o.topology;

	if (!a->ip || a->ip == gn_current_ip(t, node))
		return 0;
	const struct gn_interface *i = t->ethernet->setups[node].interfaces;
	const struct gn_ip ip = gn_ip_from_u32(a->ip, i->ips->bits);
	const int r = gn_network_change_address(c->o.network, i, gn_current_ip(t, node), a->ip, err);

	if (r < 0)
		return gn_wrap(err, r, "node %s", name_of(c, node));
	gn_new_addresses_of(t)->current[node] = a->ip;
	gn_store_address(c->o.store, i, &ip, "restart");
	return 0;
}

/* Restart a node as of the planned time of the action. Events planned before that time are skipped; later
 * events are published even if the new process starts late. */
static int restart(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		   const struct action_result *row, struct gn_err *err)
{
	const gn_time born = c->o.start + a->at;

	if (!c->o.nodes->processes[node].type) /* power-on also applies to a node without a process */
		return 0;
	gn_disk_exempt(c->o.support.disks, node, true);
	gn_nodes_finish(c->o.nodes, node);
	gn_disk_exempt(c->o.support.disks, node, false);
	gn_faults_prepare_start(c, a, node);
	gn_faults_expect_crash(c, a, node);
	if (c->runner)
		gn_order_runner_report_restart(c, node, a->at, row);
	else
		gn_faults_record_restart(c, node, a->at, row);
	int r = change_address(c, a, node, err)
			?: gn_nodes_restart(c->o.nodes, node, born, c->o.network, err);

	if (r == 0)
		r = join_limits(c, node, err);
	if (r == 0 && gn_active_fault_at(c->in_force, GN_FAULT_PAUSE, node))
		gn_nodes_pause(c->o.nodes, node);
	return r;
}

/* Add the anonymous memory of the process @pid and of its descendants to *@sum. */
static int add_memory(void *sum, pid_t pid)
{
	*(uint64_t *)sum += 1024 * gn_proc_status(pid, "\nRssAnon:", 10);
	gn_proc_visit_children(pid, add_memory, sum);
	return 0;
}

/* The kernel keeps the memory of a process charged to the cgroup in which it was allocated. */
static void record_uncounted_memory(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
				    int64_t t)
{
	const pid_t supervisor = gn_nodes_program(c->o.nodes, node)->pid;
	uint64_t used = 0;

	if (supervisor && c->o.topology->nodes[node].program)
		gn_proc_visit_children(supervisor, add_memory, &used);
	if (used <= a->value)
		return;
	GN_CLEANUP(gn_free_p) char *subject = gn_format("the memory limit of %s", name_of(c, node));

	gn_store_gap(c->o.store,
		     (struct gn_gap){ GN_GAP_UNCOUNTED_MEMORY, t, node, subject, .entry = a->entry });
}

static int limit(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		 struct action_result *row, struct gn_err *err)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const struct gn_fault *f = gn_active_fault_at(c->in_force, kind, node);
	const enum gn_cgroup_kind of = kind == GN_FAULT_CPU ? GN_CGROUP_CPU : GN_CGROUP_MEMORY;
	int r = 0;

	if (gn_cgroups_skips(c->o.cgroups, a)) {
		row->note = GN_NO_CGROUPS;
		gn_store_node_stat(c->o.store, node,
				   of == GN_CGROUP_CPU ? "cpu_limit_skipped" : "memory_limit_skipped", 1);
		return 0;
	}
	if (c->o.nodes->processes[node].is_shared) { /* only a manual action can name such a node */
		row->note = "it shares its process; set gossip.processes to separate";
		return 0;
	}
	for (const struct gn_node_process *p = &c->o.nodes->processes[node]; r == 0 && p; p = p->beside)
		r = gn_cgroups_limit(c->o.cgroups, of, name_of(c, node), p->pid, f ? f->value : 0,
				     a->optional, err);
	if (r || of != GN_CGROUP_MEMORY)
		return r;
	c->counts_memory = c->counts_memory ?: gn_alloc(c->o.topology->n_nodes, sizeof(*c->counts_memory));
	if (!c->counts_memory[node] && a->entry)
		record_uncounted_memory(c, a, node, row->t);
	c->counts_memory[node] = true;
	return 0;
}

static int preempt(struct gn_live_faults *c, const struct gn_action *a GN_UNUSED, uint32_t node,
		   struct action_result *row, struct gn_err *err GN_UNUSED)
{
	const struct gn_fault *f = gn_active_fault_at(c->in_force, GN_FAULT_PREEMPT, node);
	const uint64_t netns = (uint32_t)gn_network_netns(c->o.network, node);

	if (!gn_observer_ask(GN_OBSERVER_PREEMPT, netns << 32 | (f ? f->value : 0)))
		row->note = "it needs --virtual-time";
	return 0;
}

/* A held call fails when the supervisor dies, and the program must not get to see that. */
static bool kill_node(struct gn_nodes *n, uint32_t node)
{
	if (gn_triggers_hold(node))
		gn_nodes_pause(n, node);
	return gn_nodes_kill(n, node);
}

/* Start a node again whose processes no fault has stopped. */
static int replace_processes(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			     struct action_result *row, struct gn_err *err)
{
	row->note = "";
	row->replaces = true;
	row->change = GN_NODE_STARTS;
	gn_faults_end_expectation(c, node);
	kill_node(c->o.nodes, node);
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
	if (n.out_of_reach && !n.reset)
		row->note = "its connections are out of reach";
	else if (n.out_of_reach)
		snprintf(row->outcome, sizeof(row->outcome), "%u reset, %u out of reach", n.reset,
			 n.out_of_reach);
	else if (n.reset)
		snprintf(row->outcome, sizeof(row->outcome), "%u reset", n.reset);
	else
		row->note = "it has no such connection";
	return 0;
}

static int flush_arp(struct gn_live_faults *c, const struct gn_action *a GN_UNUSED, uint32_t node,
		     struct action_result *row, struct gn_err *err)
{
	const int n = gn_network_flush_neighbors(c->o.network, node, err);

	if (n < 0)
		return gn_wrap(err, n, "node %s", name_of(c, node));
	if (n)
		snprintf(row->outcome, sizeof(row->outcome), "%d removed", n);
	else
		row->note = "it has learned no neighbor";
	return 0;
}

static int drop_next(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		     struct action_result *row, struct gn_err *err GN_UNUSED)
{
	c->has_dropped_next = true;
	if (!gn_nodes_drop_next(c->o.nodes, node, (uint32_t)a->value))
		row->note = "it does not run";
	return 0;
}

static int send_signal(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		       struct action_result *row, struct gn_err *err GN_UNUSED)
{
	if (a->ends &&
	    gn_active_fault_at(c->in_force, GN_FAULT_PAUSE, node)) /* the end of the pause will do it */
		return 0;
	const int n = gn_faults_signal(c, node, (int)a->value, a->process);

	if (n <= 0)
		row->note = n ? "it does not run" : "no process matches the pattern";
	else if (a->process)
		snprintf(row->outcome, sizeof(row->outcome), "%d process%s", n, n == 1 ? "" : "es");
	return 0;
}

/* By verb: what it does to a local node, other than starting, stopping, pausing or resuming it. An operation
 * may set the note or the outcome of @row. */
static int (*const operations[GN_N_VERBS])(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
					   struct action_result *row, struct gn_err *err) = {
	[GN_ACTION_RESET_CONNECTIONS] = reset_connections,
	[GN_ACTION_SIGNAL] = send_signal,
	[GN_ACTION_FLUSH_ARP] = flush_arp,
	[GN_ACTION_DROP_NEXT] = drop_next,
	[GN_ACTION_FLIP_BIT] = gn_faults_corrupt,
	[GN_ACTION_TRUNCATE] = gn_faults_corrupt,
	[GN_ACTION_CPU] = limit,
	[GN_ACTION_MEMORY] = limit,
	[GN_ACTION_PREEMPT] = preempt,
	[GN_ACTION_OPERATION] = gn_operations_begin,
};

/* A restart of a group in which some nodes are stopped is meant for those, and spares the others. The end of
 * a fault does not kill a program that another action has already started. */
static bool replaces_running(const struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	return !a->ends && (a->wipes || a->ip || (c->o.topology->nodes[node].program && !c->revives));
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

		if (f && gn_verb_stops_gracefully(f->what) && !f->paused &&
		    gn_nodes_has_supervisor(c->o.nodes, node))
			return true;
	}
	return false;
}

static void record_missed(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			  const char *what)
{
	GN_CLEANUP(gn_free_p) char *subject = gn_format("the %s of %s", what, name_of(c, node));

	gn_store_gap(c->o.store,
		     (struct gn_gap){ GN_GAP_MISSED_FAULT, elapsed(c), node, subject,
				      "had no effect: another action had already started the node",
				      a->entry });
}

/* Execute an action that does not start, stop, pause or resume the node according to the active faults. */
static int act_on_unchanged(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			    struct action_result *row, struct gn_err *err)
{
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
	else if (a->wipes && a->ends)
		record_missed(c, a, node, "wipe");
	gn_faults_expect_crash(c, a, node);
	if (a->ip && is_stopped)
		return change_address(c, a, node, err);
	if (a->ip && a->ip != gn_current_ip(c->o.topology, node))
		record_missed(c, a, node, "new address");
	return operations[a->what] ? operations[a->what](c, a, node, row, err) : 0;
}

/* Silence @node, whose power loss has just become active, and kill its processes and commands.
 * The processes are paused first, so that they cannot react to the removal of their connections. */
static int power_off(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	struct gn_nodes *nodes = c->o.nodes;
	int r = gn_faults_switch_links(c, node, true, err);

	if (r == 0)
		r = gn_command_runners_switch_power(c->o.runners, node, false, err);
	if (r < 0)
		return r;
	for (uint32_t v = 0; v < c->o.topology->n_nodes; v++)
		if (gn_network_owner(c->o.topology, v) == node)
			gn_nodes_pause(nodes, v);
	gn_connections_forget(c->o.network, node, false, NULL); /* power-on removes what is left */
	gn_nodes_kill_leaving(nodes, node);
	gn_nodes_kill(nodes, node);
	return 0;
}

/* Reconnect @node, whose last power loss has just ended. The caller starts its processes. */
static int power_on(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	for (uint32_t v = 0; v < c->o.topology->n_nodes; v++)
		if (gn_network_owner(c->o.topology, v) == node)
			gn_nodes_finish(c->o.nodes, v);
	if (!gn_faults_is_damaging(c, node))
		gn_faults_keep_files(c, node);
	int r = gn_faults_await_files(c, node, err);

	if (r == 0)
		r = gn_connections_forget(c->o.network, node, true, err);
	if (r == 0)
		r = gn_faults_switch_links(c, node, false, err);
	return r < 0 ? r : gn_command_runners_switch_power(c->o.runners, node, true, err);
}

/* Apply @a to the active faults of its target @i. Return: whether that switches the node's power. */
static bool apply(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, struct action_result *row)
{
	const bool was_off = gn_active_faults_powered_off(c->in_force, a->targets[i]);
	const struct gn_fault *stop = gn_active_fault_at(c->in_force, GN_FAULT_STOPPED, a->targets[i]);

	if (a->what == GN_ACTION_RESTART && i == 0)
		c->revives = names_stopped_node(c, a);
	if (a->upgrade)
		gn_rolls_upgrade(c, a->targets[i], a->upgrade);
	row->was_stopped = stop;
	row->was_leaving = stop && gn_verb_stops_gracefully(stop->what);
	row->change = gn_active_faults_apply_node(c->in_force, a, i, &row->note);
	return was_off != gn_active_faults_powered_off(c->in_force, a->targets[i]);
}

int gn_faults_follow_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err)
{
	row->t = elapsed(c);
	const int r = apply(c, a, i, row)
			      ? gn_faults_switch_links(c, a->targets[i], a->what == GN_ACTION_POWER_OFF, err)
			      : 0;

	if (!gn_verbs[a->what].is_stamped_before)
		row->t = elapsed(c);
	return r;
}

int gn_faults_act_on_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err)
{
	struct gn_nodes *n = c->o.nodes;
	const uint32_t node = a->targets[i];
	const bool was_off = gn_active_faults_powered_off(c->in_force, node);
	const bool switches_power = apply(c, a, i, row);
	bool done = true;

	if (row->change == GN_NODE_STOPS)
		gn_faults_end_expectation(c, node);
	if (switches_power) {
		const int r = was_off ? power_on(c, node, err)
				      : power_off(c, node, err) ?: gn_faults_lose_data(c, a, node, err);

		if (r < 0 || !was_off)
			return r < 0 ? gn_wrap(err, r, "node %s", name_of(c, node)) : 0;
	}
	switch (row->change) {
	case GN_NODE_UNCHANGED:
		return act_on_unchanged(c, a, node, row, err);
	case GN_NODE_STOPS:
		done = gn_verb_stops_gracefully(a->what) ? gn_nodes_leave(n, node) : kill_node(n, node);
		break;
	case GN_NODE_STARTS:
		return restart(c, a, node, row, err);
	case GN_NODE_PAUSES:
		done = gn_nodes_pause(n, node);
		break;
	case GN_NODE_RESUMES:
		done = gn_nodes_resume(n, node);
		gn_faults_resume_clock(c, node);
		break;
	}
	if (!done && !a->upgrade) /* the process has already died */
		*row = (struct action_result){ .t = row->t, .note = "it does not run" };
	return 0;
}
