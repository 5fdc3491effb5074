/* SPDX-License-Identifier: MIT */
/* Plans when a run ends, from the keys `until` and `duration` and from the schedule. */
#include "topo/schedule/schedule.h"

#define DONE_DURATION	(3600 * GN_SEC)		 /* default duration with `until: done` or `command` */
#define EXITED_DURATION (7 * 24 * 3600 * GN_SEC) /* default duration with `until: exited` */

void gn_planning_until(struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;
	const bool is_test =
		(gn_planning_has_commands(p) || (gn_planning_is_checked(p) && !raw->clients.n)) &&
		!raw->gossip.at && !raw->events.at && !raw->duration.at;

	p->t.until_informed = raw->until.number == GN_UNTIL_INFORMED;
	p->t.until_done = raw->until.at ? raw->until.number == GN_UNTIL_DONE : is_test;
	p->t.until_command = raw->until.number == GN_UNTIL_COMMAND;
	p->t.duration = (p->t.until_done || p->t.until_command) && !raw->duration.at ? DONE_DURATION
										     : raw->duration.number;
	p->t.stays_up = raw->until.number == GN_UNTIL_EXITED;
	p->t.until_done |= p->t.stays_up;
	if (p->t.stays_up && !raw->duration.at)
		p->t.duration = EXITED_DURATION;
}

void gn_schedule_extend(struct gn_schedule *s, gn_time at)
{
	gn_dur *tail = s->after ? &s->p->commands[s->after - 1].tail : &s->p->t.tail;

	*tail = GN_MAX(*tail, at);
	gn_schedule_extend_triggers(s, at);
}

void gn_schedule_settle_end(struct gn_schedule *s)
{
	struct gn_topology *t = &s->p->t;

	if (t->n_events)
		t->tail = GN_MAX(t->tail, t->events[t->n_events - 1].at);
	if (!t->until_done || gn_all_commands(t) || t->n_clients || gn_planning_has_live_checks(s->p) ||
	    gn_has_programs(t) || s->p->options->network_only)
		return;
	/* Without commands, checks or programs, the end time is known in advance, as the simulator
	 * requires. */
	t->duration = GN_MIN(t->duration, t->tail + t->gossip.period);
	while (s->n && s->drafts[s->n - 1].action.at >= t->duration)
		s->n--;
}
