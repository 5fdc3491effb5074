/* SPDX-License-Identifier: MIT */
/* Answers questions about the present status of nodes: whether they are ready, meet an awaited condition, or
 * are still changing after a manual fault. Test suites ask them, and so does the final check of readiness. */
#include <sched.h>
#include <signal.h>
#include <string.h>

#include "judge/programs.h"
#include "live/collector/states.h"
#include "live/control/entry.h"
#include "live/faults/injector.h"
#include "live/faults/programs.h"
#include "live/netlink/namespace.h"
#include "live/node/program/health.h"
#include "live/node/program/process.h"
#include "topo/states.h"
#include "util/proc.h"

const char *const gn_node_status_names[GN_NODE_STATUSES] = { "ready", "unready", "paused", "stopped",
							     "completed" };

#define STATE_PREFIX "state:"

/* ---- the status of nodes ---- */

static const struct gn_counters *counters_of(const struct gn_live_faults *c, uint32_t node)
{
	return &gn_shared_slice(&c->o.nodes->shared, gn_runner_of(c->o.topology, node))->counters;
}

static enum gn_node_status status_of(const struct gn_live_faults *c, uint32_t node)
{
	const struct gn_program *program = c->o.topology->nodes[node].program;
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	if (gn_active_faults_powered_off(c->in_force, node) || (p->type && !p->pid) ||
	    (p->ending && !gn_nodes_has_supervisor(c->o.nodes, node)))
		return GN_STATUS_STOPPED;
	if (p->paused || p->ending || !program)
		return p->paused ? GN_STATUS_PAUSED : p->ending ? GN_STATUS_UNREADY : GN_STATUS_READY;
	const unsigned progress = (unsigned)GN_MAX(gn_faults_progress(c, node), 0);
	const bool is_probed = gn_healthcheck_of(program).command || gn_program_has_ready_condition(program);

	if (progress & GN_PROGRAM_ENDED)
		return progress & GN_REACHED(GN_COMPLETED) ? GN_STATUS_COMPLETED : GN_STATUS_STOPPED;
	return progress & GN_REACHED(is_probed ? GN_HEALTHY : GN_STARTED) ? GN_STATUS_READY
									  : GN_STATUS_UNREADY;
}

static bool is_unhealthy(const struct gn_live_faults *c, uint32_t node)
{
	return (unsigned)GN_MAX(gn_faults_progress(c, node), 0) & GN_MISSED(GN_HEALTHY);
}

/* Return whether the health check of @node, if it has one, has had the time to notice a recovery. */
static bool has_current_health(const struct gn_live_faults *c, uint32_t node)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_health h = gn_health_of(t->nodes[node].program, gn_awaited_in(t, node));
	const gn_dur delay = h.has_extra_probes && !is_unhealthy(c, node) ? 0 : 2 * h.check.interval;

	return !h.check.command || elapsed(c) >= (int64_t)(c->last_action + h.check.start_period + delay);
}

/* Some servers open a new listener after each connection, so the port must stay closed for 200 ms. */
static bool has_closed_port(const struct gn_live_faults *c, uint32_t node)
{
	const unsigned port = c->o.topology->nodes[node].program->ready.port;
	GN_NETNS_GUARD home = { .fd = -1 };

	if (!port || !gn_is_local(c->o.topology, node) || gn_netns_guard_open(&home, NULL) ||
	    setns(gn_network_netns(c->o.network, node), CLONE_NEWNET))
		return false;
	for (int retries = 20; !gn_port_is_open(port); usleep(10000))
		if (!retries--)
			return true;
	return false;
}

struct gn_evidence gn_live_faults_readiness(const struct gn_live_faults *c, bool with_ports)
{
	struct gn_evidence e = { 0 };
	const int64_t stretch = gn_final_stretch((int64_t)c->last_action, elapsed(c));

	for (uint32_t v = 0; v < c->o.topology->n_nodes; v++) {
		const struct gn_node *n = &c->o.topology->nodes[v];
		const enum gn_node_status status = n->program ? status_of(c, v) : GN_STATUS_COMPLETED;
		const bool runs = status == GN_STATUS_READY || status == GN_STATUS_UNREADY;

		if (!runs &&
		    (status != GN_STATUS_STOPPED || gn_active_fault_at(c->in_force, GN_FAULT_STOPPED, v)))
			continue;
		const struct gn_crashes *crashes =
			gn_collector_crashes(c->o.collector, v, runs ? stretch : 0);
		const struct gn_final_program p = {
			.node = n,
			.status = !runs			      ? GN_FINALLY_DEAD
				  : status == GN_STATUS_READY ? GN_FINALLY_READY
							      : GN_FINALLY_UNREADY,
			.crash = crashes ? crashes->text.text : NULL,
			.crashed_while_stopping = crashes && crashes->kind == GN_CRASH_WHILE_STOPPING,
			.has_restarted = gn_collector_has_restarted(c->o.collector, v, stretch),
			.has_current_health = has_current_health(c, v),
			.is_failing = (unsigned)gn_faults_progress(c, v) & GN_PROGRAM_FAILING,
			.has_closed_port = with_ports && status == GN_STATUS_READY && !e.violation.exists &&
					   has_closed_port(c, v),
		};

		gn_examine_readiness(&p, &e);
	}
	return e;
}

bool gn_live_faults_await_readiness(const struct gn_live_faults *c)
{
	for (uint32_t v = 0; v < c->o.topology->n_nodes; v++) {
		const struct gn_program *program = c->o.topology->nodes[v].program;

		if (program && status_of(c, v) == GN_STATUS_UNREADY && !is_unhealthy(c, v) &&
		    elapsed(c) < (int64_t)(c->last_action + program->ready.timeout))
			return true;
	}
	return false;
}

static int inspect(struct gn_live_faults *c, const char *text, struct gn_acted *ret,
		   struct gn_err *err GN_UNUSED)
{
	const size_t first = strtoul(text, NULL, 10);

	gn_live_states_refresh(c->o.collector->states);
	gn_store_meta_int(c->o.store, "inspected_ns", ret->t);
	for (size_t i = 0; i < sizeof(ret->chosen) - 1 && first + i < c->o.topology->n_nodes; i++)
		ret->chosen[i] = (char)('0' + status_of(c, (uint32_t)(first + i)));
	return 0;
}

/* ---- the effect of a manual entry ---- */

/* A graceful stop takes as long as the program likes, so only a restart waits for it. */
static bool is_changing(const struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	if (!gn_nodes_has_supervisor(c->o.nodes, node))
		return false;
	if (gn_verb_stops_processes(a->what))
		return p->ending && a->what != GN_ACTION_LEAVE;
	if (gn_verb_starts_processes(a->what))
		return !p->paused && counters_of(c, node)->progress >> 32 != p->generation;
	return gn_fault_kind_of(a) == GN_FAULT_PAUSE && !c->issuer && !p->ending &&
	       counters_of(c, node)->awake == p->paused;
}

bool gn_faults_is_pending(const struct gn_live_faults *c, uint32_t plan)
{
	const struct gn_actions entry = gn_faults_plan(c, plan);

	for (uint32_t k = 0; k < entry.n && entry.actions[k].at == entry.actions->at; k++) {
		const struct gn_action *a = &entry.actions[k];

		for (size_t i = c->next; i < c->n; i++)
			if (c->queue[i].action == a && c->queue[i].waited)
				return true;
		for (uint32_t i = 0; targets_nodes(a) && i < a->n_targets; i++)
			if (is_changing(c, a, a->targets[i]))
				return true;
	}
	return false;
}

static int settle(struct gn_live_faults *c, const char *text, struct gn_acted *ret,
		  struct gn_err *err GN_UNUSED)
{
	const uint32_t plan = (uint32_t)strtoul(text, NULL, 10);

	ret->pending = plan <= c->n_manual && gn_faults_is_pending(c, plan) ? plan : 0;
	return 0;
}

/* ---- conditions ---- */

/* Set the entries of @chosen for the node, group or region @name. Return: whether it exists. */
static bool choose_named(const struct gn_topology *t, const char *name, bool *chosen)
{
	bool found = false;

	for (uint32_t i = 0; t->regions && i < t->regions->n; i++)
		for (uint32_t k = 0; !strcmp(t->regions->all[i].name, name) && k < t->regions->all[i].n_nodes;
		     k++)
			found = chosen[t->regions->all[i].nodes[k]] = true;
	if (found) /* the region's router has the same name */
		return true;
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_node *n = &t->nodes[v];

		if (!strcmp(name, n->name) || (n->group && !strcmp(name, n->group)) ||
		    (!strcmp(name, "all") && (n->program || gn_is_end_host(n->kind))))
			found = chosen[v] = true;
	}
	return found;
}

static bool meets(const struct gn_live_faults *c, uint32_t node, const char *condition)
{
	const struct gn_program *program = c->o.topology->nodes[node].program;
	const struct gn_live_states *states = c->o.collector->states;
	const enum gn_node_status status = status_of(c, node);

	if (!strncmp(condition, STATE_PREFIX, strlen(STATE_PREFIX)))
		return gn_live_states_has(states, node, condition + strlen(STATE_PREFIX));
	for (uint32_t i = 0; !strcmp(condition, "leader") && program && i < program->n_states; i++)
		if (program->states[i].leader && gn_live_states_has(states, node, program->states[i].leader))
			return true;
	return !strcmp(condition, gn_node_status_names[status]) ||
	       (status == GN_STATUS_COMPLETED && !strcmp(condition, "ready"));
}

/* Return: 1 for a condition on states, 0 for one on the status, or -EINVAL. */
static int check_condition(const struct gn_topology *t, const bool *chosen, const char *condition,
			   struct gn_err *err)
{
	const bool is_role = !strcmp(condition, "leader");

	for (int i = 0; i < GN_NODE_STATUSES; i++)
		if (!strcmp(condition, gn_node_status_names[i]))
			return 0;
	if (!is_role && strncmp(condition, STATE_PREFIX, strlen(STATE_PREFIX)))
		return gn_fail(
			err, -EINVAL,
			"await: unknown condition \"%s\"; use ready, unready, paused, stopped, completed, leader or state:VALUE",
			condition);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_program *program = chosen[v] ? t->nodes[v].program : NULL;

		if (program && (program->n_states || (!is_role && gn_healthcheck_of(program).command)))
			return 1;
	}
	return gn_fail(err, -EINVAL, "await: none of these nodes has a state; give them the key \"state\"");
}

/* Append @word to the space-separated @list, or "..." if there is no more room. */
static void append_word(char *list, size_t size, const char *word)
{
	const size_t n = strlen(list);

	if (!gn_ends_with(list, "..."))
		snprintf(list + n, size - n, "%s%s", n ? " " : "",
			 n + strlen(word) + sizeof("  ...") > size ? "..." : word);
}

/* Return whether the polls or probes of @node that decide @condition are older than @since, and ask its
 * supervisor for new ones if they are. The supervisors on agents cannot be asked. */
static bool needs_confirmation(const struct gn_live_faults *c, uint32_t node, const char *condition,
			       bool is_state, int64_t since)
{
	const struct gn_program *program = c->o.topology->nodes[node].program;
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	if (!program || c->issuer || !gn_nodes_has_supervisor(c->o.nodes, node) || p->paused)
		return false;
	const bool of_health =
		gn_has_word("ready " STATE_PREFIX "healthy", condition) && gn_healthcheck_of(program).command;

	if (!(of_health ? status_of(c, node) == GN_STATUS_READY : is_state) ||
	    (int64_t)(counters_of(c, node)->confirmed_at[of_health] - c->o.collector->start) >= since)
		return false;
	sigqueue(p->pid, GN_SIGNAL_CONFIRM, (union sigval){ .sival_int = of_health });
	return true;
}

/* @text is "SINCE COUNT NAMES CONDITION". SINCE is the time of the first answer, or "now". */
static int test_condition(struct gn_live_faults *c, const char *text, struct gn_acted *ret,
			  struct gn_err *err)
{
	const struct gn_topology *t = c->o.topology;
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(text);
	GN_CLEANUP(gn_free_p) bool *chosen = gn_alloc(t->n_nodes, sizeof(*chosen));
	GN_CLEANUP(gn_free_p) bool *is_stale = gn_alloc(t->n_nodes, sizeof(*is_stale));
	char *condition = copy, others[180] = "";
	const char *first = strsep(&condition, " "), *doubtful = NULL;
	const int64_t since = strcmp(first, "now") ? strtoll(first, NULL, 10) : ret->t;
	const long count = strtol(strsep(&condition, " ") ?: "", NULL, 10);
	long n = 0, met = 0;

	for (char *names = strsep(&condition, " "), *name; (name = strsep(&names, ","));)
		if (!choose_named(t, name, chosen))
			return gn_fail(err, -EINVAL, "await: unknown node, group or region \"%s\"", name);
	const int is_state = check_condition(t, chosen, condition ? condition : "", err);

	if (is_state < 0)
		return is_state;
	/* The refresh comes second, so that it reads the values that have been confirmed. */
	for (uint32_t v = 0; v < t->n_nodes; v++)
		is_stale[v] = chosen[v] && needs_confirmation(c, v, condition, is_state, since);
	gn_live_states_refresh(c->o.collector->states);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (!chosen[v])
			continue;
		const bool holds = meets(c, v, condition);
		GN_CLEANUP(gn_free_p)
		char *name = holds || is_state ? gn_strdup(t->nodes[v].name)
					       : gn_format("%s (%s)", t->nodes[v].name,
							   gn_node_status_names[status_of(c, v)]);

		n++;
		met += holds;
		append_word(holds ? ret->chosen : others, holds ? sizeof(ret->chosen) : sizeof(others), name);
		if (is_stale[v] && (holds || count >= 0))
			doubtful = t->nodes[v].name;
	}
	if (count >= 0 ? met != count : is_state ? !met : met < n)
		snprintf(ret->no_effect, sizeof(ret->no_effect), "it holds for %ld of %ld nodes%s%s", met, n,
			 *others ? ", and not for " : "", others);
	else if (doubtful)
		snprintf(ret->no_effect, sizeof(ret->no_effect), "no new %s of %s has confirmed it",
			 is_state ? "poll" : "health probe", doubtful);
	return 0;
}

int gn_faults_answer(struct gn_live_faults *c, const char *text, struct gn_acted *ret, struct gn_err *err)
{
	static const struct {
		const char *verb;
		int (*answer)(struct gn_live_faults *c, const char *text, struct gn_acted *ret,
			      struct gn_err *err);
	} requests[] = { { GN_SETTLE_VERB, settle },
			 { GN_AWAIT_VERB, test_condition },
			 { GN_INSPECT_VERB, inspect } };

	for (size_t i = 0; i < GN_ARRAY_LEN(requests); i++)
		if (!strncmp(text, requests[i].verb, strlen(requests[i].verb)))
			return requests[i].answer(c, text + strlen(requests[i].verb), ret, err);
	return 1;
}
