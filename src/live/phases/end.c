/* SPDX-License-Identifier: MIT */
/* Ends a live run: decides when it is over, and then silences the nodes, takes the last measures, evaluates
 * the checks, stops the processes and reports how they ended. The steps are in the order of their
 * declarations in emulation.h. */
#include <string.h>

#include "judge/members.h"
#include "live/checks/checks.h"
#include "live/collector/states.h"
#include "live/environment/capacity.h"
#include "live/faults/operations.h"
#include "live/faults/programs.h"
#include "live/net/sysctls.h"
#include "live/node/program/process.h"
#include "live/node/shm.h"
#include "live/phases/emulation.h"
#include "live/process/pool.h"
#include "util/printable.h"

/* ---- the keys `duration` and `until` ---- */

#define SETTLE_TIMEOUT	(2 * GN_SEC) /* wait for the links to empty after the schedule, plus their delay */
#define REPEAT_INTERVAL GN_SEC

/* Return whether a program that must be informed has not started yet. */
static bool has_pending_programs(const struct emulation *e)
{
	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		const struct gn_program *program = e->t->nodes[node].program;

		if (program && program->delayed_start && program->informed &&
		    !e->nodes.processes[node].generation)
			return true;
	}
	return false;
}

/* Return whether a program that is expected to exit is still running. */
static bool has_running_programs(const struct emulation *e)
{
	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		const struct gn_program *program = e->t->nodes[node].program;

		if (program && (e->t->stays_up || program->expect == GN_EXPECT_EXIT_0) &&
		    !gn_nodes_lacks_process(&e->nodes, node))
			return true;
	}
	return false;
}

/* A run that chooses its own end must not blame a program for having had no time to become ready. */
static bool has_starting_programs(const struct emulation *e)
{
	return gn_checks_eventually(e->t, GN_EVENTUALLY_READY) && gn_live_faults_await_readiness(e->faults);
}

gn_dur gn_emulation_longest_link(const struct emulation *e)
{
	gn_dur longest = gn_live_faults_longest_path(e->faults);

	for (uint32_t d = 0; d < 2 * e->t->n_links; d++) {
		const struct gn_shape *s = gn_live_faults_shape(e->faults, d);

		longest = GN_MAX(longest, s->delay + s->jitter);
	}
	return longest;
}

/* Return whether the schedule has finished and the links were empty at two consecutive ticks. Gossip never
 * stops on its own, so a run with gossip does not wait for empty links. */
static bool is_done(struct emulation *e)
{
	GN_CLEANUP(gn_losses_done) struct gn_losses now = { 0 };
	const bool were_empty = e->links_empty;
	struct gn_err ignored;

	if (!gn_live_commands_are_done(e->commands) || has_running_programs(e) ||
	    gn_faults_await_crash(e->faults) || gn_dependencies_are_pending(e->dependencies) ||
	    has_starting_programs(e))
		return false;
	if (!e->schedule_done)
		e->schedule_done = gn_now();
	if (e->t->gossip.n_members ||
	    gn_now() > e->schedule_done + SETTLE_TIMEOUT + 4 * gn_emulation_longest_link(e))
		return true;
	e->links_empty = gn_losses_read(&now, e->t, e->net, &ignored) == 0 && !now.all.queued;
	return were_empty && e->links_empty;
}

gn_time gn_emulation_may_end_from(const struct emulation *e)
{
	if (!e->commands || !(e->t->until_done || e->t->until_informed))
		return GN_NEVER;
	const gn_time end = gn_live_commands_done_at(e->commands);

	return end > gn_now() || e->schedule_done || gn_faults_await_crash(e->faults) ? end : GN_NEVER;
}

/* With `until: exited`, an interrupt of the running network is its regular end. A further one counts only
 * after a while, because timeout(1) and sudo(8) can deliver one signal twice. */
void gn_emulation_interrupt(struct emulation *e)
{
	if (e->t->stays_up && e->start && !e->asked_to_end)
		e->asked_to_end = gn_now();
	if (e->interrupted || (e->asked_to_end && gn_now() < e->asked_to_end + REPEAT_INTERVAL))
		return;
	e->interrupted = gn_now();
}

void gn_emulation_end_test(struct emulation *e, bool was_interrupted)
{
	if (was_interrupted)
		gn_emulation_interrupt(e);
	else
		e->asked_to_end = gn_now();
}

static bool poll_control(const struct emulation *e)
{
	struct gn_run_control *c = e->o->control;

	if (!c)
		return false;
	c->start = e->start;
	const struct gn_evidence readiness = gn_live_faults_readiness(e->faults, false);

	c->is_ready =
		gn_decide(&readiness).outcome == GN_CHECK_PASSED && !gn_operations_awaited_until(e->faults);
	if (c->ends_at_crash && e->outcome.failure == GN_FAILURE_CRASH)
		c->ends = true;
	return c->ends;
}

bool gn_emulation_is_over(struct emulation *e)
{
	enum gn_ending *ret = &e->outcome.ending;

	if (e->interrupted)
		*ret = GN_ENDED_INTERRUPT;
	else if (e->asked_to_end || poll_control(e))
		*ret = GN_ENDED_DONE;
	else if (e->t->until_informed && gn_collector_all_informed(&e->collector) &&
		 !has_pending_programs(e) && !has_starting_programs(e) &&
		 (!gn_all_commands(e->t) || gn_live_commands_are_done(e->commands)))
		*ret = GN_ENDED_INFORMED;
	else if (e->t->until_done && is_done(e))
		*ret = GN_ENDED_DONE;
	else if (gn_now() >= e->start && gn_now() - e->start >= e->t->duration)
		*ret = GN_ENDED_DURATION;
	else
		return false;
	return true;
}

/* ---- the steps ---- */

/* Deadlines for the steps, counted from Ctrl-C. */
#define QUIET_BY   (100 * GN_MSEC) /* datagrams in flight arrive */
#define ENDED_BY   (150 * GN_MSEC) /* the nodes exit */
#define WRITTEN_BY (250 * GN_MSEC) /* the result is completed */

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

	for (uint32_t node = 0; !e->interrupted && node < e->t->n_nodes; node++)
		if (gn_faults_check_crashed(e->faults, node, &why) < 0)
			gn_emulation_fail(e, GN_FAILURE_SCHEDULE, why.text);
}

/* Report what the nodes lacked on this machine. */
static void report_environment(struct emulation *e)
{
	struct gn_err why;

	if (gn_sysctls_tcp_differed(e->net, &why))
		gn_emulation_warn(e, why.text);
	gn_network_record_gaps(e->net, e->store);
	if (gn_node_dirs_check_space(e->o->dir, &e->o->environment, &why) < 0)
		gn_emulation_fail(e, GN_FAILURE_DISK, why.text);
	if (gn_capacity_check_guest_memory(&e->o->environment, &why) < 0)
		gn_emulation_fail(e, GN_FAILURE_MEMORY, why.text);
}

/* Report a node that had to be killed, and thus did not take part until the end. The supervisor of a program
 * kills a program that ignores its stop signal, so the program is not to blame if that supervisor hangs. */
static void report_frozen(struct emulation *e, uint32_t node)
{
	struct gn_err why;

	if (node == GN_NONE)
		return;
	const uint32_t served = gn_gossip_pool_size_of(e->nodes.pool, node);

	gn_fail(&why, 0, "node %s: its process did not respond at the end of the run and was killed%s",
		e->t->nodes[node].name, served > 1 ? ", with the other nodes that it served" : "");
	for (uint32_t i = 0; i < GN_MAX(served, 1u); i++)
		gn_emulation_count_lost(e, node);
	gn_emulation_fail(e, e->t->nodes[node].program ? GN_FAILURE_SUPPORT : GN_FAILURE_CRASH, why.text);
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

		gn_measure_keep_worst(ret, (double)limited / (double)elapsed, 0, limited ? n->name : NULL);
		if (limited)
			e->o->role->note_throttled(e, m);
		gn_fidelity_limited(&e->monitor, node, limited);
	}
}

/* Take the final fidelity measures while the node processes are alive and their last datagrams are in
 * flight. */
static void end_monitoring(struct emulation *e)
{
	struct gn_cpu_stats machine = { 0 }; /* unknown */

	gn_measures_init(&e->measures, e->t->gossip.period);
	end_limits(e, &e->measures.of[GN_MEASURE_CPU_LIMIT]);
	gn_nodes_stop_sending(&e->nodes);
	gn_measure_shaper(&e->monitor, e->net, e->ended - e->start, &e->measures);
	if (e->o->role->get_host_load)
		e->o->role->get_host_load(e, &machine);
	gn_fidelity_end(&e->monitor, e->o->role->get_host_load ? &machine : NULL, &e->measures);
}

static int evaluate_checks(struct emulation *e, struct gn_err *err)
{
	gn_time since;
	const struct gn_active_faults *faults = gn_live_faults_in_force(e->faults, &since);
	const struct gn_checks_options o = { e->t, e->net, e->o->dir, &e->cancel, e->o->dispatcher, faults };

	gn_emulation_show(e, "checking", 0, 0);
	const int r = e->interrupted ? -EINTR : gn_checks_evaluate(&o, e->store, err);

	if (r == -EINTR)
		e->outcome.ending = GN_ENDED_INTERRUPT;
	else if (r < 0)
		e->outcome.ending = GN_ENDED_FAILURE;
	return r == -EINTR ? 0 : r;
}

void gn_emulation_end_schedule(struct emulation *e, int r)
{
	e->ended = GN_MAX(gn_now(), e->start); /* the run may have been interrupted before time zero */
	if (gn_checks_eventually(e->t, GN_EVENTUALLY_READY)) {
		const struct gn_evidence readiness = gn_live_faults_readiness(e->faults, true);

		gn_final_evidence_store(e->store, GN_EVENTUALLY_READY, &readiness);
	}
	gn_operations_end(e->faults, r == 0 && !e->interrupted && e->outcome.failure != GN_FAILURE_CRASH);
	e->o->role->serve_faults(e, false);
	gn_dependencies_end(e->dependencies, r == 0 && !e->interrupted);
	gn_emulation_show(e, "stopping", 0, 0);
}

void gn_emulation_stop_sending(struct emulation *e, int r)
{
	GN_FEATURES_DO(e->o->features, end, r < 0);
	end_monitoring(e);
	GN_FEATURES_DO(e->o->features, await_end, r < 0);
}

void gn_emulation_await_silence(struct emulation *e, gn_dur silence)
{
	e->grace_period = QUIET_BY;
	e->settled = gn_nodes_wait_idle(&e->nodes, silence, &e->cancel);
}

int gn_emulation_inspect(struct emulation *e, int r, struct gn_err *err)
{
	if (r == 0)
		r = gn_losses_read(&e->losses, e->t, e->net, err);
	if (r == 0 && e->t->n_checks)
		r = evaluate_checks(e, err);
	GN_FEATURES_DO(e->o->features, stop);
	e->grace_period = ENDED_BY;
	const int ended = gn_live_commands_end(e->commands, e->ended, &e->cancel, r == 0 ? err : NULL);

	return r < 0 ? r : ended;
}

uint32_t gn_emulation_stop_nodes(struct emulation *e)
{
	GN_FEATURES_DO(e->o->features, stop);
	e->grace_period = ENDED_BY;
	const uint32_t frozen =
		gn_nodes_stop(&e->nodes, &(struct gn_cancel_check){ gn_emulation_wait_for_exits, e });
	struct gn_err why;

	if (gn_live_faults_end_nodes(e->faults, &why) < 0)
		gn_emulation_record_failure(e, GN_FAILURE_ERROR, why.text);
	if (gn_shm_save(e->t, e->o->dir, &why) < 0)
		gn_emulation_record_failure(e, GN_FAILURE_ERROR, why.text);
	report_frozen(e, frozen);
	if (!GN_FEATURES_TRY(e->o->features, check_health, NULL))
		report_programs(e);
	GN_FEATURES_DO(e->o->features, save);
	report_survivors(e);
	report_environment(e);
	e->grace_period = WRITTEN_BY;
	return frozen;
}

int gn_emulation_finish(struct emulation *e, int r, struct gn_err *err)
{
	e->measures.of[GN_MEASURE_NODES_LOST] = e->lost;
	e->measures.of[GN_MEASURE_ACTION_LATENESS] = gn_live_faults_lateness(e->faults);
	if (r < 0)
		gn_emulation_record_failure(e, GN_FAILURE_ERROR, err ? err->text : strerror(-r));
	else if (e->outcome.failure)
		e->outcome.ending = GN_ENDED_FAILURE;
	e->grace_period = WRITTEN_BY;
	/* After an error the store may be unusable, so keep the first error message. */
	const int closed = gn_emulation_close_result(e, r == 0 ? err : NULL);

	gn_live_states_warn(e->collector.states, gn_emulation_warn, e);
	return r < 0 ? r : closed;
}
