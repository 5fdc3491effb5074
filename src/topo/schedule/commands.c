/* SPDX-License-Identifier: MIT */
/* Plans the schedule's `run:` commands: their nodes, expected results and isolation from faults, and the
 * default program settings, which the commands of clients use too. */
#include "topo/schedule/schedule.h"

#include "topo/client.h"

#define TIMEOUT (60 * GN_SEC) /* default of the key timeout */

bool gn_planning_has_commands(const struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (uint32_t i = 0; i < p->raw->schedule.n; i++)
		if (entries[i].verb[GN_ACTION_RUN].at)
			return true;
	return false;
}

void gn_schedule_begin_commands(struct gn_schedule *s)
{
	static const char *const nothing[] = { NULL };
	struct gn_planning *p = s->p;

	if (!gn_planning_has_commands(p) && !p->raw->operations.n &&
	    !gn_clients_use(&p->t, GN_EXCHANGE_COMMAND) && !gn_clients_use(&p->t, GN_EXCHANGE_DRIVER))
		return;
	struct gn_program *none = gn_arena_alloc(&p->arena, sizeof(*none));

	p->t.commands = p->commands = gn_arena_alloc(
		&p->arena, (p->raw->schedule.n + 2 * p->raw->operations.n + 1) * sizeof(*p->commands));
	none->writable = nothing;
	/* A stored result may be opened on another machine, where the directory does not exist. */
	none->directory = p->options->network_only || p->raw->folder.bad
				  ? "/"
				  : gn_planning_directory(p, &p->raw->folder,
							  gn_planning_has_commands(p) ? p->raw->schedule.at
							  : p->raw->operations.n      ? p->raw->operations.at
										      : p->raw->clients.at);
	p->t.default_program = none;
}

/* Return the expected output text, or NULL if none is set. */
static const char *output_of(struct gn_schedule *s, const struct gn_field *output)
{
	if (output->at && !*output->text)
		gn_value_error(s->p, output->at,
			       "the key \"output\" is empty; give the text "
			       "to search for in the command's output");
	return output->at ? output->text : NULL;
}

static void plan_expect(struct gn_schedule *s, struct gn_command_plan *c)
{
	const struct gn_field *expect = &s->raw->expect;
	const struct gn_raw_expect *map = expect->items;

	c->expected = map ? GN_EXPECTED_OUTPUT : (enum gn_expected_result)expect->number;
	c->output = map ? output_of(s, &map->output) : NULL;
	c->expectation = expect->at ? gn_schedule_text(s, expect->at) : "ok";
}

static void plan_background(struct gn_schedule *s, struct gn_command_plan *c)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_raw_ready *ready = raw->ready.items;

	if (c->background && c->within)
		gn_key_error(s->p, raw->within.at,
			     "a background command cannot be retried; "
			     "remove the key \"within\" or \"background\"");
	if (!ready)
		return;
	if (!c->background)
		gn_key_error(s->p, raw->ready.at,
			     "the key \"ready\" applies only to a "
			     "background command; add \"background: true\"");
	else if (!ready->output.at == !ready->port.at)
		gn_diag_error(s->p->diag, ready->raw.loc,
			      "\"ready\" needs one of the keys \"output\" and \"port\"%s",
			      ready->port.at ? ", not both" : "");
	c->ready.output = output_of(s, &ready->output);
	c->ready.port = (uint16_t)ready->port.number;
	c->ready.timeout = ready->timeout.number;
}

/* Check that a command can be scheduled. Return false after reporting an error. */
static bool can_run(struct gn_schedule *s)
{
	const char *error = NULL;

	if (!s->p->raw)
		error = "the action \"run\" is allowed only in a "
			"topology file's schedule; use gossipnet exec";
	else if (s->p->t.ideal)
		error = "running a command requires a topology with links or a \"network\" section";
	else if (s->n_targets > s->p->limits->events)
		error = "too many commands (each counts once per node); run them in fewer nodes";
	if (error)
		gn_key_error(s->p, s->raw->verb[GN_ACTION_RUN].at, "%s", error);
	return !error;
}

void gn_schedule_run(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	struct gn_planning *p = s->p;

	if (!can_run(s))
		return;
	struct gn_command_plan *c = &p->commands[p->t.n_commands++];

	*c = (struct gn_command_plan){
		.after = s->after,
		.entry = s->entry,
		.at = raw->at.number,
		.target = gn_schedule_text(s, raw->node.at),
		.place = gn_planning_location_text(p, raw->shape.raw.loc),
		.timeout = raw->timeout.at || raw->background.number ? raw->timeout.number : TIMEOUT,
		.within = raw->within.number,
		.background = raw->background.number,
		.is_isolated = raw->isolated.at ? raw->isolated.number : raw->background.number,
		.has_isolated_key = raw->isolated.at,
	};
	plan_expect(s, c);
	plan_background(s, c);
	c->n_nodes = gn_schedule_nodes(s, &raw->node, &c->nodes);
	s->n_targets += c->n_nodes;
	gn_planning_command(p, &raw->verb[GN_ACTION_RUN], &c->argv);
	if (c->argv)
		c->command_text = gn_planning_command_text(p, &raw->verb[GN_ACTION_RUN]);
}

/* Return the time before which a command that starts may suffer from @a. @base is the earliest time at which
 * the command before @a completes. */
static gn_time threat_of(const struct gn_action *a, gn_time base)
{
	if (!a->entry || a->ends)
		return 0;
	if (a->what == GN_ACTION_CPU || a->what == GN_ACTION_MEMORY)
		return GN_NEVER;
	return a->what == GN_ACTION_KILL || a->what == GN_ACTION_LEAVE ? base + a->at : 0;
}

void gn_schedule_isolate_commands(struct gn_planning *p)
{
	const struct gn_topology *t = &p->t;
	GN_CLEANUP(gn_free_p) gn_time *until = gn_alloc(t->n_commands ? t->n_nodes : 0, sizeof(*until));
	gn_time time = 0;

	for (uint32_t i = 0, next = 0; i < t->n_commands; i++) {
		struct gn_command_plan *c = &p->commands[i];

		for (; next < t->n_actions && t->actions[next].after <= c->after; next++) {
			const struct gn_action *a = &t->actions[next];
			const gn_time threat = threat_of(a, time);

			for (uint32_t k = 0; threat && k < a->n_targets; k++)
				until[a->targets[k]] = GN_MAX(until[a->targets[k]], threat);
		}
		time += c->at;
		for (uint32_t k = 0; !c->has_isolated_key && k < c->n_nodes; k++)
			c->is_isolated |= time < until[c->nodes[k]];
		for (uint32_t k = 0; c->background && !c->has_isolated_key && k < c->n_nodes; k++)
			until[c->nodes[k]] = GN_NEVER;
	}
}
