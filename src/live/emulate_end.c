/* SPDX-License-Identifier: MIT */
/* The steps that end a live run, in the order of their declarations in emulation.h. */
#include <string.h>

#include "live/checks/checks.h"
#include "live/emulation.h"
#include "live/faults/programs.h"
#include "live/net/sysctls.h"
#include "live/node/program/process.h"
#include "live/states.h"
#include "util/printable.h"

/* Deadlines for the steps, counted from Ctrl-C. */
#define QUIET_BY   (100 * GN_MSEC) /* datagrams in flight arrive */
#define ENDED_BY   (150 * GN_MSEC) /* the nodes exit */
#define WRITTEN_BY (250 * GN_MSEC) /* the result is completed */

/* Return how long the network must be silent before the nodes are stopped. The time is very short if no
 * link has a delay and all datagrams have been received. */
static gn_dur silence_needed(const struct emulation *e, gn_dur longest)
{
	double sent;

	if (longest || gn_is_agent(e->t) || gn_collector_missing(&e->collector, &sent) != 0)
		return longest + 30 * GN_MSEC; /* margin for scheduling the processes */
	return 10 * GN_MSEC - GN_MIN(10 * GN_MSEC, gn_now() - e->ended);
}

/* Report programs that did not meet their `expect`. This is known only after they have exited. */
static void report_programs(struct emulation *e)
{
	char message[512];
	struct gn_err why;

	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		if (!e->t->nodes[node].program || !gn_is_local(e->t, node))
			continue;
		const struct gn_node_process *p = gn_nodes_program(&e->nodes, node);

		p->type->get_error(p->common, node, message, sizeof(message));
		if (!*message)
			continue;
		gn_make_printable(message);
		gn_fail(&why, 0, "node %s: %s", e->t->nodes[node].name, message);
		gn_emulation_fail(e, GN_FAILURE_CRASH, why.text);
	}
}

/* Report programs that survived a fault with `expect: crash`, unless the run was cut short. */
static void report_survivors(struct emulation *e)
{
	struct gn_err why;

	for (uint32_t node = 0; !e->interrupted && node < e->t->n_nodes; node++) {
		if (!gn_is_local(e->t, node) || gn_faults_check_crashed(e->faults, node, &why) == 0)
			continue;
		gn_emulation_fail(e, GN_FAILURE_SCHEDULE, why.text);
	}
}

/* Report what the nodes lacked on this machine. */
static void report_environment(struct emulation *e)
{
	struct gn_err why;

	if (gn_sysctls_tcp_differed(e->net, &why))
		e->o->on_warning(e->o->context, why.text);
	if (gn_node_dirs_check_space(e->o->dir, e->o->environment.is_guest, &why) < 0)
		gn_emulation_fail(e, GN_FAILURE_DISK, why.text);
}

/* Report a node that had to be killed, and thus did not take part until the end. */
static void report_frozen(struct emulation *e, uint32_t node)
{
	struct gn_err why;

	if (node == GN_NONE)
		return;
	gn_fail(&why, 0, "node %s: its process did not respond at the end of the run and was killed",
		e->t->nodes[node].name);
	gn_emulation_count_lost(e, node);
	gn_emulation_fail(e, GN_FAILURE_CRASH, why.text);
}

/* A throttled node's links are excluded from the delay check, because a datagram may have waited after it was
 * timestamped. */
void gn_emulation_note_throttled(struct emulation *e, uint32_t runner)
{
	const uint32_t node = e->t->gossip.members[runner];
	const struct gn_node *n = &e->t->nodes[node];

	if (gn_is_agent(e->t)) {
		gn_dispatcher_send(e->o->dispatcher, 0, GN_MESSAGE_THROTTLED, &runner, sizeof(runner));
		return;
	}
	e->collector.lifetimes[runner].limited = true;
	if (n->program) /* it may run beside the gossip process */
		e->collector.lifetimes[gn_runner_of(e->t, node)].limited = true;
	for (uint32_t i = 0; i < n->n_ports; i++) {
		const struct gn_port *port = &e->t->ports[n->first_port + i];

		gn_delays_change(&e->collector.delays, 2 * port->link + port->end, 0);
	}
}

/* Lift the CPU limits at the end of the run, so that all nodes respond promptly. @ret: the largest
 * fraction of the run for which a node was throttled. */
static void end_limits(struct emulation *e, struct gn_measure *ret)
{
	const gn_dur elapsed = e->ended - e->start;

	for (uint32_t m = 0; elapsed && m < e->t->gossip.n_runners; m++) {
		const uint32_t node = e->t->gossip.members[m];
		const struct gn_node *n = &e->t->nodes[node];

		/* A program beside a gossip process has been handled with that process. */
		if (!gn_is_local(e->t, node) || (m >= e->t->gossip.n_members && gn_gossips(e->t, node)))
			continue;
		const gn_dur limited = gn_cgroups_end_cpu(e->cgroups, n->name);
		const double fraction = (double)limited / (double)elapsed;

		if (!(fraction <= ret->value))
			*ret = (struct gn_measure){ .value = fraction, .detail = limited ? n->name : NULL };
		if (limited)
			gn_emulation_note_throttled(e, m);
		gn_fidelity_limited(&e->monitor, node, limited);
	}
}

/* Take the final fidelity measures while the node processes are alive and their last datagrams are in
 * flight. */
static void end_monitoring(struct emulation *e)
{
	struct gn_cpu_stats machine = { 0 }; /* unknown */

	gn_measures_init(&e->measures, e->t->gossip.period);
	if (!gn_is_agent(e->t))
		e->measures.of[GN_MEASURE_ACTION_LATENESS] = gn_live_faults_lateness(e->faults);
	end_limits(e, &e->measures.of[GN_MEASURE_CPU_LIMIT]);
	gn_nodes_stop_sending(&e->nodes);
	gn_measure_shaper(e->net, e->ended - e->start, &e->shaper_rate, &e->measures);
	if (e->o->get_host_load)
		e->o->get_host_load(e->o->context, &machine);
	gn_fidelity_end(&e->monitor, e->o->get_host_load ? &machine : NULL, &e->measures);
}

/* Wait for the clients' requests in flight and for their read-back, while the programs still run. @r is the
 * result of the run so far. */
static int end_clients(struct emulation *e, int r, enum gn_ending *ending, struct gn_err *err)
{
	while (r == 0 && !e->interrupted && !gn_clients_are_done(e->clients)) {
		gn_event_loop_run_once(&e->loop, gn_now() + GN_WAIT_INTERVAL);
		r = gn_clients_collect(e->clients, gn_now() + GN_TICK, err);
		if (r == 0 && !gn_is_agent(e->t))
			r = gn_collector_drain(&e->collector, gn_now() + GN_DRAIN_BUDGET, err);
		r = GN_MIN(r, 0);
		if (e->interrupted)
			*ending = GN_ENDED_INTERRUPT;
	}
	const int ended = gn_clients_end(e->clients, &e->measures, r == 0 ? err : NULL);

	if (gn_clients_failed(e->clients))
		gn_emulation_record_failure(e, GN_FAILURE_SUPPORT,
					    "a client's process died or stopped responding");
	return r < 0 ? r : ended;
}

static int evaluate_checks(struct emulation *e, enum gn_ending *ending, struct gn_err *err)
{
	const struct gn_checks_options o = { e->t, e->net, e->o->dir, &e->cancel, e->o->dispatcher };

	gn_emulation_show(e, "checking", 0, 0);
	const int r = e->interrupted ? -EINTR : gn_checks_evaluate(&o, e->store, err);

	if (r == -EINTR)
		*ending = GN_ENDED_INTERRUPT;
	else if (r < 0)
		*ending = GN_ENDED_FAILURE;
	return r == -EINTR ? 0 : r;
}

void gn_emulation_end_schedule(struct emulation *e, int r)
{
	if (!gn_is_agent(e->t)) {
		e->o->on_faults(e->o->context, NULL);
		gn_dependencies_end(e->dependencies, r == 0 && !e->interrupted);
	}
	e->ended = GN_MAX(gn_now(), e->start); /* the run may have been interrupted before time zero */
	gn_emulation_show(e, "stopping", 0, 0);
}

int gn_emulation_stop_sending(struct emulation *e, int r, const char *split, enum gn_ending *ending,
			      struct gn_err *err)
{
	gn_usage_end(e->usage, e->ended);
	if (r == 0 && !e->interrupted)
		gn_clients_finish(e->clients, e->ended, split);
	end_monitoring(e);
	return end_clients(e, r, ending, err);
}

void gn_emulation_await_silence(struct emulation *e, gn_dur longest_link)
{
	e->grace_period = QUIET_BY;
	e->settled = gn_nodes_wait_idle(&e->nodes, silence_needed(e, longest_link), &e->cancel);
}

int gn_emulation_inspect(struct emulation *e, int r, enum gn_ending *ending, struct gn_err *err)
{
	if (r == 0)
		r = gn_losses_read(&e->losses, e->t, e->net, err);
	if (r == 0 && e->t->n_checks)
		r = evaluate_checks(e, ending, err);
	gn_live_capture_stop(e->capture, e->settled && !e->losses.all.queued);
	gn_usage_await_last_sample(e->usage);
	e->grace_period = ENDED_BY;
	const int ended = gn_live_commands_end(e->commands, e->ended, &e->cancel, r == 0 ? err : NULL);

	return r < 0 ? r : ended;
}

uint32_t gn_emulation_stop_nodes(struct emulation *e)
{
	gn_usage_await_last_sample(e->usage);
	e->grace_period = ENDED_BY;
	const uint32_t frozen = gn_nodes_stop(&e->nodes, &e->cancel);

	report_frozen(e, frozen);
	report_programs(e);
	report_survivors(e);
	report_environment(e);
	e->grace_period = WRITTEN_BY;
	return frozen;
}

int gn_emulation_finish(struct emulation *e, int r, enum gn_ending ending, struct gn_outcome *ret,
			struct gn_err *err)
{
	struct gn_outcome outcome = { .ending = ending };

	e->measures.of[GN_MEASURE_NODES_LOST] =
		(struct gn_measure){ .value = e->lost, .detail = e->lost_node };
	if (r < 0)
		gn_emulation_record_failure(e, GN_FAILURE_ERROR, err ? err->text : strerror(-r));
	else if (e->failure)
		outcome.ending = GN_ENDED_FAILURE;
	e->grace_period = WRITTEN_BY;
	/* After an error the store may be unusable, so keep the first error message. */
	const int closed = gn_emulation_close_result(e, &outcome, r == 0 ? err : NULL);

	gn_live_states_warn(e->collector.states, e->o->on_warning, e->o->context);
	if (gn_usage_failure(e->usage))
		e->o->on_warning(e->o->context, gn_usage_failure(e->usage));
	if (r == 0)
		r = closed;
	if (r == 0)
		*ret = outcome;
	return r;
}
