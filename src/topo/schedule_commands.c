/* SPDX-License-Identifier: MIT */
/* Commands of the schedule, and the end of a run that waits for them. */
#include "topo/schedule.h"

#define TIMEOUT	      (60 * GN_SEC)   /* the key's default */
#define DONE_DURATION (3600 * GN_SEC) /* the default with `until: done` */

/* ---- the end ---- */

bool gn_planning_has_commands(const struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (uint32_t i = 0; i < p->raw->schedule.n; i++)
		if (entries[i].verb[GN_VERB_RUN].at)
			return true;
	return false;
}

void gn_planning_until(struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;
	const bool is_test = (gn_planning_has_commands(p) || raw->checks.at) && !raw->gossip.at &&
			     !raw->events.at && !raw->duration.at;

	p->t.until_informed = raw->until.number == GN_UNTIL_INFORMED;
	p->t.until_done = raw->until.at ? raw->until.number == GN_UNTIL_DONE : is_test;
	p->t.duration = p->t.until_done && !raw->duration.at ? DONE_DURATION : raw->duration.number;
}

void gn_schedule_lasts(struct gn_schedule *s, gn_time at)
{
	gn_dur *tail = s->after ? &s->p->commands[s->after - 1].tail : &s->p->t.tail;

	*tail = GN_MAX(*tail, at);
}

void gn_schedule_settle_end(struct gn_schedule *s)
{
	struct gn_topology *t = &s->p->t;

	if (t->n_events)
		t->tail = GN_MAX(t->tail, t->events[t->n_events - 1].at);
	if (!t->until_done || t->n_commands || s->p->raw->checks.n || gn_has_programs(t) ||
	    s->p->options->network_only)
		return;
	/* All times are known, and so is the end: the simulator needs no more. */
	t->duration = GN_MIN(t->duration, t->tail + t->gossip.period);
	while (s->n && s->drafts[s->n - 1].action.at >= t->duration)
		s->n--;
}

/* ---- commands ---- */

int gn_schedule_begin_commands(struct gn_schedule *s)
{
	static const char *const nothing[] = { NULL };
	struct gn_planning *p = s->p;

	if (!gn_planning_has_commands(p))
		return 0;
	struct gn_program *none = gn_arena_alloc(&p->arena, sizeof(*none));

	p->t.commands = p->commands = gn_arena_alloc(&p->arena, p->raw->schedule.n * sizeof(*p->commands));
	if (!none || !p->commands)
		return -ENOMEM;
	none->writable = nothing;
	/* A result is looked at on other machines, too. */
	none->folder = p->options->network_only || p->raw->folder.bad
			       ? "/"
			       : gn_planning_folder(p, &p->raw->folder, p->raw->schedule.at);
	p->t.no_program = none;
	return none->folder || gn_report_has_mistakes(p->report) ? 0 : -ENOMEM;
}

/* Return: NULL if none is written. */
static const char *output_of(struct gn_schedule *s, const struct gn_field *output)
{
	if (output->at && !*output->text)
		gn_mistake_at(s->p->report, output->at->place, "output is empty: write the text to look for");
	return output->at ? output->text : NULL;
}

static void plan_expect(struct gn_schedule *s, struct gn_command_plan *c)
{
	const struct gn_field *expect = &s->raw->expect;
	const struct gn_raw_expect *map = expect->items;

	c->wanted = map ? GN_WANTED_OUTPUT : (enum gn_wanted)expect->number;
	c->output = map ? output_of(s, &map->output) : NULL;
	c->expectation = expect->at ? gn_schedule_text(s, expect->at) : "ok";
}

static void plan_background(struct gn_schedule *s, struct gn_command_plan *c)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_raw_ready *ready = raw->ready.items;

	if (c->background && c->within)
		gn_mistake_at(
			s->p->report, raw->within.at->key_place,
			"a command in the background is not tried again: leave within or background out");
	if (!ready)
		return;
	if (!c->background)
		gn_mistake_at(s->p->report, raw->ready.at->key_place,
			      "ready is for a command that goes on: add background: true");
	else if (!ready->output.at == !ready->port.at)
		gn_mistake_at(s->p->report, ready->raw.place, "ready needs one of output and port%s",
			      ready->port.at ? ", not both" : "");
	c->ready.output = output_of(s, &ready->output);
	c->ready.port = (uint16_t)ready->port.number;
	c->ready.timeout = ready->timeout.number;
}

static const char *place_text(struct gn_planning *p, struct gn_place at)
{
	char text[GN_PLACE_TEXT];

	return gn_arena_format(&p->arena, "%s", gn_place_text(p->report, at, text));
}

/* Return: false after a mistake. */
static bool can_run(struct gn_schedule *s)
{
	const char *wrong = NULL;

	if (!s->p->raw)
		wrong = "run is for a file's schedule: use gossipnet exec";
	else if (s->p->t.ideal)
		wrong = "a command needs a network that can be run: give the topology links";
	else if (s->n_targets > s->p->limits->events)
		wrong = "too many commands, each counted once for every node of it: take fewer nodes";
	if (wrong)
		gn_mistake_at(s->p->report, s->raw->verb[GN_VERB_RUN].at->key_place, "%s", wrong);
	return !wrong;
}

int gn_schedule_run(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	struct gn_planning *p = s->p;

	if (!can_run(s))
		return 0;
	struct gn_command_plan *c = &p->commands[p->t.n_commands++];

	*c = (struct gn_command_plan){
		.after = s->after,
		.at = raw->at.number,
		.target = gn_schedule_text(s, raw->node.at),
		.place = place_text(p, raw->shape.raw.place),
		.timeout = raw->timeout.at || raw->background.number ? raw->timeout.number : TIMEOUT,
		.within = raw->within.number,
		.background = raw->background.number,
	};
	plan_expect(s, c);
	plan_background(s, c);
	int r = gn_schedule_nodes(s, &raw->node, &c->nodes, &c->n_nodes);

	s->n_targets += c->n_nodes;
	if (!r)
		r = gn_planning_command(p, &raw->verb[GN_VERB_RUN], &c->words);
	if (r || !c->words)
		return r;
	c->written = gn_planning_command_text(p, &raw->verb[GN_VERB_RUN]);
	return c->written && c->target && c->place && c->expectation ? 0 : -ENOMEM;
}
