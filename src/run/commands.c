/* SPDX-License-Identifier: MIT */
#include "run/commands.h"

#define END_PATIENCE (10 * GN_SEC) /* keepers kill what takes more than a second */
#define ORDER_AGAIN  (5 * GN_MSEC) /* a keeper's socket was full */
#define READ_AT_ONCE (2 * GN_MSEC)

enum stage { STAGE_AWAITED, STAGE_READY, STAGE_WRITTEN };

struct command {
	gn_time due;	  /* GN_NEVER: not known yet, or begun in all of its nodes */
	uint32_t ordered; /* in so many */
	uint32_t awaited; /* in so many it is not over */
	uint8_t *stages;  /* by the place of the node among its own */
};

struct gn_live_commands {
	struct gn_live_commands_options o;
	uint32_t awaited; /* commands that are not over */
	gn_time through;  /* what follows the others is over then */
	gn_time ended;	  /* the run; GN_NEVER: it goes on */
	struct command of[];
};

/* ---- rows ---- */

static struct gn_value time_value(const struct gn_live_commands *c, gn_time t)
{
	return t ? gn_integer((int64_t)(t - c->o.start)) : GN_NULL;
}

static int write_row(struct gn_live_commands *c, uint32_t node, const struct gn_command_report *r,
		     struct gn_err *err)
{
	static const char *const outcomes[] = {
		[GN_COMMAND_PASSED] = "passed", [GN_COMMAND_FAILED] = "failed", [GN_COMMAND_ERROR] = "error"
	};
	const struct gn_command_plan *plan = &c->o.topology->commands[r->command];
	const bool late = !plan->background && r->ended > c->ended;

	return gn_store_row(c->o.store, GN_TABLE_COMMAND,
			    GN_ROW(gn_id(r->command), gn_id(node), time_value(c, r->began),
				   time_value(c, r->ready), time_value(c, r->ended), gn_text(plan->written),
				   gn_text(plan->expectation),
				   r->status < 0 ? GN_NULL : gn_integer(r->status),
				   gn_text(outcomes[late ? GN_COMMAND_ERROR : r->outcome]),
				   gn_text(late ? GN_COMMAND_UNFINISHED : r->reason.text),
				   gn_integer(r->tries), gn_text(r->output)),
			    err);
}

/* For the nodes that have not reported the end of a command. */
static int write_missing(struct gn_live_commands *c, uint32_t command, struct gn_err *err)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[command];
	struct gn_command_report none = { .command = command, .status = -1, .outcome = GN_COMMAND_ERROR };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < plan->n_nodes; i++) {
		if (c->of[command].stages[i] == STAGE_WRITTEN)
			continue;
		none.tries = i < c->of[command].ordered;
		gn_fail(&none.reason, 0,
			none.tries ? GN_COMMAND_UNFINISHED : "the run ended before its turn");
		r = write_row(c, plan->nodes[i], &none, err);
	}
	return r;
}

/* ---- one after the other ---- */

static int let_follow(struct gn_live_commands *c, uint32_t command, struct gn_err *err)
{
	const struct gn_topology *t = c->o.topology;
	const uint32_t next = command + 1; /* the only one that can follow it; and its own number */
	const gn_time now = gn_now();

	c->awaited--;
	c->through = GN_MAX(c->through, now + t->commands[command].tail);
	if (next < t->n_commands && t->commands[next].after)
		c->of[next].due = now + t->commands[next].at;
	return gn_live_faults_follow(c->o.faults, next, now - c->o.start, err);
}

static int take_report(struct gn_live_commands *c, uint32_t node, const struct gn_command_report *report,
		       struct gn_err *err)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[report->command];
	struct command *command = &c->of[report->command];
	uint32_t i = 0;

	while (i < command->ordered && plan->nodes[i] != node)
		i++;
	if (i == command->ordered || command->stages[i] == STAGE_WRITTEN)
		return 0;
	const bool is_over = command->stages[i] == STAGE_AWAITED && !--command->awaited;
	const int r = report->what == GN_REPORT_ENDED ? write_row(c, node, report, err) : 0;

	command->stages[i] = report->what == GN_REPORT_ENDED ? STAGE_WRITTEN : STAGE_READY;
	return r == 0 && is_over ? let_follow(c, report->command, err) : r;
}

static int take_reports(struct gn_live_commands *c, gn_time until, struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;
	int r;

	while ((r = gn_command_keepers_read(c->o.keepers, &node, &report, err)) > 0) {
		r = take_report(c, node, &report, err);
		if (r < 0 || gn_now() > until)
			break;
	}
	return r;
}

static void order(struct gn_live_commands *c, uint32_t i)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[i];
	struct command *command = &c->of[i];

	while (command->ordered < plan->n_nodes &&
	       gn_command_keepers_order(c->o.keepers, plan->nodes[command->ordered], i))
		command->ordered++;
	command->due = command->ordered < plan->n_nodes ? gn_now() + ORDER_AGAIN : GN_NEVER;
}

gn_time gn_live_commands_next(const struct gn_live_commands *c)
{
	gn_time next = GN_NEVER;

	for (uint32_t i = 0; i < c->o.topology->n_commands; i++)
		next = GN_MIN(next, c->of[i].due);
	return next;
}

int gn_live_commands_due(struct gn_live_commands *c, struct gn_err *err)
{
	const int r = take_reports(c, gn_now() + READ_AT_ONCE, err);
	const gn_time now = gn_now(), fault = gn_live_faults_next(c->o.faults);

	for (uint32_t i = 0; r == 0 && i < c->o.topology->n_commands; i++)
		if (c->of[i].due <= now && c->of[i].due < fault)
			order(c, i);
	return r;
}

bool gn_live_commands_are_done(const struct gn_live_commands *c)
{
	return !c->awaited && gn_now() >= c->through && gn_live_faults_next(c->o.faults) > c->through;
}

int gn_live_commands_end(struct gn_live_commands *c, gn_time ended, const struct gn_patience *patience,
			 struct gn_err *err)
{
	const gn_time deadline = gn_now() + END_PATIENCE;
	int r;

	c->ended = ended;
	gn_command_keepers_stop(c->o.keepers);
	do
		r = take_reports(c, deadline, err);
	while (r == 0 && gn_command_keepers_left(c->o.keepers) && gn_now() < deadline &&
	       gn_go_on_waiting(patience));
	for (uint32_t i = 0; r == 0 && i < c->o.topology->n_commands; i++)
		r = write_missing(c, i, err);
	return r;
}

/* ---- life ---- */

int gn_live_commands_new(const struct gn_live_commands_options *o, struct gn_live_commands **ret,
			 struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_live_commands *c = calloc(1, sizeof(*c) + t->n_commands * sizeof(*c->of));

	if (c)
		*c = (struct gn_live_commands){
			.o = *o, .awaited = t->n_commands, .through = o->start + t->tail, .ended = GN_NEVER
		};
	for (uint32_t i = 0; c && i < t->n_commands; i++) {
		const struct gn_command_plan *plan = &t->commands[i];

		c->of[i] = (struct command){ .due = plan->after ? GN_NEVER : o->start + plan->at,
					     .awaited = plan->n_nodes,
					     .stages = calloc(plan->n_nodes, 1) };
		if (!c->of[i].stages)
			c = gn_live_commands_free(c);
	}
	if (!c)
		return gn_fail(err, -ENOMEM, "out of memory for the schedule");
	*ret = c;
	return 0;
}

struct gn_live_commands *gn_live_commands_free(struct gn_live_commands *c)
{
	for (uint32_t i = 0; c && i < c->o.topology->n_commands; i++)
		free(c->of[i].stages);
	free(c);
	return NULL;
}
