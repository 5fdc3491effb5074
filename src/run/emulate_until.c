/* SPDX-License-Identifier: MIT */
/* When a live run is over: `duration` and `until`. */
#include "run/emulation.h"

#define ARRIVED_BY (2 * GN_SEC) /* after the schedule, on links without delay: what goes on has no end */

/* Programs that start later: nobody can be informed for good before. */
static bool some_are_to_come(const struct emulation *e)
{
	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		const struct gn_program *program = e->t->nodes[node].program;

		if (program && program->starts_later && program->informed && !e->nodes.processes[node].life)
			return true;
	}
	return false;
}

/* Programs that are expected to end, and have not. */
static bool some_are_at_work(const struct emulation *e)
{
	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		const struct gn_program *program = e->t->nodes[node].program;

		if (program && program->expect == GN_EXPECT_EXIT_0 &&
		    !gn_nodes_lacks_process(&e->nodes, node))
			return true;
	}
	return false;
}

gn_dur gn_emulation_longest_link(const struct emulation *e)
{
	gn_dur longest = 0;

	for (uint32_t d = 0; d < 2 * e->t->n_links; d++) {
		const struct gn_shape *s = gn_live_faults_shape(e->faults, d);

		longest = GN_MAX(longest, s->delay + s->jitter);
	}
	return longest;
}

/* The schedule is through, and what was under way has arrived: the links were empty at two ticks. Gossip goes
 * on until it is hushed. */
static bool is_done(struct emulation *e)
{
	GN_CLEANUP(gn_losses_done) struct gn_losses now = { 0 };
	const bool were_empty = e->links_empty;
	struct gn_err ignored;

	if (!gn_live_commands_are_done(e->commands) || some_are_at_work(e))
		return false;
	if (!e->through)
		e->through = gn_now();
	if (e->t->gossip.n_members || gn_now() > e->through + ARRIVED_BY + 4 * gn_emulation_longest_link(e))
		return true;
	e->links_empty = gn_losses_read(&now, e->t, e->net, &ignored) == 0 && !now.all.queued;
	return were_empty && e->links_empty;
}

bool gn_emulation_is_over(struct emulation *e, enum gn_ending *ret)
{
	if (e->interrupted)
		*ret = GN_ENDED_INTERRUPT;
	else if (e->t->until_informed && gn_collector_all_informed(&e->collector) && !some_are_to_come(e) &&
		 (!e->t->n_commands || gn_live_commands_are_done(e->commands)))
		*ret = GN_ENDED_INFORMED;
	else if (e->t->until_done && is_done(e))
		*ret = GN_ENDED_DONE;
	else if (gn_now() >= e->start && gn_now() - e->start >= e->t->duration)
		*ret = GN_ENDED_DURATION;
	else
		return false;
	return true;
}
