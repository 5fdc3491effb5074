/* SPDX-License-Identifier: MIT */
/* Decides when a live run ends, according to the keys `duration` and `until`. */
#include "live/emulation.h"
#include "live/faults/programs.h"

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
	    gn_faults_await_crash(e->faults) || gn_dependencies_are_pending(e->dependencies))
		return false;
	if (!e->schedule_done)
		e->schedule_done = gn_now();
	if (e->t->gossip.n_members ||
	    gn_now() > e->schedule_done + SETTLE_TIMEOUT + 4 * gn_emulation_longest_link(e))
		return true;
	e->links_empty = gn_losses_read(&now, e->t, e->net, &ignored) == 0 && !now.all.queued;
	return were_empty && e->links_empty;
}

/* With `until: exited`, an interrupt of the running network is its regular end. A further one counts only
 * after a while, because timeout(1) and sudo(8) can deliver one signal twice. */
void gn_emulation_interrupt(struct emulation *e)
{
	if (e->t->stays_up && e->start && !e->asked_to_end)
		e->asked_to_end = gn_now();
	if (e->interrupted || (e->asked_to_end && gn_now() < e->asked_to_end + REPEAT_INTERVAL))
		return;
	e->interrupted_at = gn_now();
	e->interrupted = true;
}

bool gn_emulation_is_over(struct emulation *e, enum gn_ending *ret)
{
	if (e->interrupted)
		*ret = GN_ENDED_INTERRUPT;
	else if (e->asked_to_end)
		*ret = GN_ENDED_DONE;
	else if (e->t->until_informed && gn_collector_all_informed(&e->collector) &&
		 !has_pending_programs(e) && (!e->t->n_commands || gn_live_commands_are_done(e->commands)))
		*ret = GN_ENDED_INFORMED;
	else if (e->t->until_done && is_done(e))
		*ret = GN_ENDED_DONE;
	else if (gn_now() >= e->start && gn_now() - e->start >= e->t->duration)
		*ret = GN_ENDED_DURATION;
	else
		return false;
	return true;
}
