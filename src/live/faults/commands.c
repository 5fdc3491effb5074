/* SPDX-License-Identifier: MIT */
#include "live/faults/commands.h"

#include "live/faults/operations.h"
#include "live/faults/programs.h"
#include "topo/schedule/selectors.h"

#define STOP_TIMEOUT  (10 * GN_SEC) /* runners kill commands that need more than a second to stop */
#define ABORT_TIMEOUT GN_SEC	    /* limit for the reports of commands that were killed */
#define RETRY_DELAY   (5 * GN_MSEC) /* while a runner's socket is full, or its node is being set up */
#define READ_BUDGET   (2 * GN_MSEC)

enum stage { STAGE_AWAITED, STAGE_READY, STAGE_WRITTEN, STAGE_NOT_CHOSEN };

struct command {
	gn_time due;	   /* GN_NEVER: not known yet, or started in all of its nodes */
	uint32_t started;  /* number of nodes in which it was started */
	uint32_t awaited;  /* number of nodes in which it has not finished */
	uint8_t *stages;   /* enum stage, indexed like the nodes of its plan */
	gn_time first_due; /* when its selectors first tried to choose; 0 before */
	bool has_chosen;
};

struct gn_live_commands {
	struct gn_live_commands_options o;
	uint32_t awaited; /* number of unfinished commands */
	gn_time tail_end; /* when the entries that follow the finished commands end */
	gn_time ended;	  /* end of the run; GN_NEVER while it is active */
	struct command of[];
};

/* ---- rows ---- */

static struct gn_value time_value(const struct gn_live_commands *c, gn_time t)
{
	return t ? gn_integer((int64_t)(t - c->o.start)) : GN_NULL;
}

static void write_row(struct gn_live_commands *c, uint32_t node, const struct gn_command_report *r)
{
	static const char *const outcomes[] = {
		[GN_COMMAND_PASSED] = "passed", [GN_COMMAND_FAILED] = "failed", [GN_COMMAND_ERROR] = "error"
	};
	const struct gn_command_plan *plan = &c->o.topology->commands[r->command];
	const bool late = !plan->background && r->ended > c->ended;

	gn_store_row(c->o.store, GN_TABLE_COMMAND,
		     GN_ROW(gn_id(r->command), gn_id(node), time_value(c, r->began), time_value(c, r->ready),
			    time_value(c, r->ended), gn_text(plan->command_text), gn_text(plan->expectation),
			    r->status < 0 ? GN_NULL : gn_integer(r->status),
			    gn_text(outcomes[late ? GN_COMMAND_ERROR : r->outcome]),
			    gn_text(late ? GN_COMMAND_UNFINISHED : r->reason.text), gn_integer(r->tries),
			    gn_text(r->output)));
}

/* Write rows for the nodes that never reported the end of a command. */
static void write_missing(struct gn_live_commands *c, uint32_t command)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[command];
	struct gn_command_report none = { .command = command, .status = -1, .outcome = GN_COMMAND_ERROR };

	if (plan->selection && !c->of[command].has_chosen) {
		gn_fail(&none.reason, 0, "no node was chosen for this command");
		write_row(c, GN_NONE, &none);
		return;
	}
	for (uint32_t i = 0; i < plan->n_nodes; i++) {
		if (c->of[command].stages[i] >= STAGE_WRITTEN)
			continue;
		none.tries = i < c->of[command].started;
		gn_fail(&none.reason, 0,
			none.tries ? GN_COMMAND_UNFINISHED : "the run ended before this command could start");
		write_row(c, plan->nodes[i], &none);
	}
}

/* ---- sequencing ---- */

static void schedule_successors(struct gn_live_commands *c, uint32_t command)
{
	const struct gn_topology *t = c->o.topology;
	/* index of the only possible successor, and this command's 1-based number */
	const uint32_t next = command + 1;
	gn_time now = gn_now();

	gn_live_faults_follow(c->o.faults, next, &now);
	c->awaited--;
	c->tail_end = GN_MAX(c->tail_end, now + t->commands[command].tail);
	if (next < t->n_commands && t->commands[next].after)
		c->of[next].due = now + t->commands[next].at;
}

static void handle_report(struct gn_live_commands *c, uint32_t node, const struct gn_command_report *report)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[report->command];
	struct command *command = &c->of[report->command];
	uint32_t i = 0;

	while (i < command->started && plan->nodes[i] != node)
		i++;
	if (i == command->started || command->stages[i] >= STAGE_WRITTEN)
		return;
	const bool is_over = command->stages[i] == STAGE_AWAITED && !--command->awaited;

	if (report->type == GN_REPORT_ENDED)
		write_row(c, node, report);
	command->stages[i] = report->type == GN_REPORT_ENDED ? STAGE_WRITTEN : STAGE_READY;
	if (is_over)
		schedule_successors(c, report->command);
}

static int read_reports(struct gn_live_commands *c, gn_time until, struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;
	int r;

	while ((r = gn_command_runners_read(c->o.runners, &node, &report, err)) > 0) {
		if (report.command < c->o.topology->n_commands)
			handle_report(c, node, &report);
		else if ((r = gn_operations_report(c->o.faults, node, &report, err)) < 0)
			return r;
		if (gn_now() > until)
			return 0;
	}
	return r;
}

/* Return when a command is due. It waits as long as the selectors of an entry before it do. */
static gn_time due_time(const struct gn_live_commands *c, uint32_t i)
{
	return c->of[i].due == GN_NEVER ? GN_NEVER : c->of[i].due + gn_live_faults_delay(c->o.faults, i);
}

static void set_due(struct gn_live_commands *c, uint32_t i, gn_time due)
{
	c->of[i].due = due == GN_NEVER ? GN_NEVER : due - gn_live_faults_delay(c->o.faults, i);
}

static void start_command(struct gn_live_commands *c, uint32_t i)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[i];
	struct command *command = &c->of[i];

	while (command->started < plan->n_nodes &&
	       (command->stages[command->started] == STAGE_NOT_CHOSEN ||
		(!gn_faults_is_setting_up(c->o.faults, plan->nodes[command->started]) &&
		 gn_command_runners_run(c->o.runners, plan->nodes[command->started], i))))
		command->started++;
	set_due(c, i, command->started < plan->n_nodes ? gn_now() + RETRY_DELAY : GN_NEVER);
}

/* Start a command with selectors in the nodes that they choose and in those that its entry names. */
static int choose_and_start(struct gn_live_commands *c, uint32_t i, struct gn_err *err)
{
	const struct gn_command_plan *plan = &c->o.topology->commands[i];
	struct command *command = &c->of[i];
	const struct gn_choice *choice;
	gn_time retry;

	if (!command->first_due)
		command->first_due = due_time(c, i);
	const int r = gn_live_faults_choose(c->o.faults, plan, command->first_due, &choice, &retry, err);

	set_due(c, i, retry);
	if (r < 0 || retry != GN_NEVER)
		return r;
	if (!choice) {
		schedule_successors(c, i);
		return 0;
	}
	for (uint32_t k = 0; k < plan->n_nodes; k++) {
		if (gn_chosen_as(c->o.topology, choice, plan->nodes[k]) ||
		    gn_selection_names(plan->selection, plan->nodes[k]))
			continue;
		command->stages[k] = STAGE_NOT_CHOSEN;
		command->awaited--;
	}
	command->has_chosen = true;
	start_command(c, i);
	return 0;
}

gn_time gn_live_commands_next(const struct gn_live_commands *c)
{
	gn_time next = GN_NEVER;

	for (uint32_t i = 0; i < c->o.topology->n_commands; i++)
		next = GN_MIN(next, due_time(c, i));
	/* A command that waits for a fault is started when that fault wakes the main loop. */
	return GN_MIN(next < gn_live_faults_pending(c->o.faults) ? next : GN_NEVER,
		      gn_operations_next(c->o.faults));
}

int gn_live_commands_due(struct gn_live_commands *c, struct gn_err *err)
{
	int r = read_reports(c, gn_now() + READ_BUDGET, err);
	const gn_time now = gn_now();
	gn_time fault = gn_live_faults_pending(c->o.faults);

	gn_operations_start_due(c->o.faults);
	for (uint32_t i = 0; r == 0 && i < c->o.topology->n_commands; i++) {
		if (c->of[i].first_due && c->of[i].due != GN_NEVER && due_time(c, i) > now + GN_CHOICE_RETRY)
			set_due(c, i, now); /* its selectors are backing off */
		if (due_time(c, i) > now || due_time(c, i) >= fault)
			continue;
		if (!c->o.topology->commands[i].selection || c->of[i].has_chosen) {
			start_command(c, i);
			continue;
		}
		r = choose_and_start(c, i, err);
		fault = gn_live_faults_pending(c->o.faults);
	}
	return r;
}

gn_time gn_live_commands_done_at(const struct gn_live_commands *c)
{
	const gn_time end = GN_MAX(c->tail_end, gn_live_faults_triggers_end(c->o.faults));

	return end == GN_NEVER ? end
			       : GN_MAX(end + gn_live_faults_delay(c->o.faults, GN_NONE),
					gn_operations_awaited_until(c->o.faults));
}

bool gn_live_commands_are_done(const struct gn_live_commands *c)
{
	const gn_time end = gn_live_commands_done_at(c);

	return !c->awaited && gn_now() >= end && gn_live_faults_pending(c->o.faults) > end;
}

/* Kill the commands that are still running after an interrupt, and record their output. */
static int abort_commands(struct gn_live_commands *c, struct gn_err *err)
{
	const gn_time deadline = gn_now() + ABORT_TIMEOUT;
	int r = 0;

	gn_command_runners_abort(c->o.runners);
	while (r >= 0 && gn_command_runners_left(c->o.runners) && gn_now() < deadline) {
		gn_wait_for(gn_command_runners_fd(c->o.runners), POLLIN, deadline);
		r = read_reports(c, deadline, err);
	}
	return r;
}

int gn_live_commands_end(struct gn_live_commands *c, gn_time ended, const struct gn_cancel_check *cancel,
			 struct gn_err *err)
{
	const gn_time deadline = gn_now() + STOP_TIMEOUT;
	int r;

	c->ended = ended;
	gn_command_runners_stop(c->o.runners);
	do
		r = read_reports(c, deadline, err);
	while (r == 0 && gn_command_runners_left(c->o.runners) && gn_now() < deadline &&
	       gn_keep_waiting(cancel));
	if (r == 0 && gn_command_runners_left(c->o.runners))
		r = abort_commands(c, err);
	for (uint32_t i = 0; r == 0 && i < c->o.topology->n_commands; i++)
		write_missing(c, i);
	return r;
}

/* ---- creation and destruction ---- */

struct gn_live_commands *gn_live_commands_new(const struct gn_live_commands_options *o)
{
	const struct gn_topology *t = o->topology;
	struct gn_live_commands *c = gn_alloc(1, sizeof(*c) + t->n_commands * sizeof(*c->of));

	*c = (struct gn_live_commands){
		.o = *o, .awaited = t->n_commands, .tail_end = o->start + t->tail, .ended = GN_NEVER
	};
	for (uint32_t i = 0; i < t->n_commands; i++) {
		const struct gn_command_plan *plan = &t->commands[i];

		c->of[i] = (struct command){ .due = plan->after ? GN_NEVER : o->start + plan->at,
					     .awaited = plan->n_nodes,
					     .stages = gn_alloc(plan->n_nodes, 1) };
	}
	return c;
}

struct gn_live_commands *gn_live_commands_free(struct gn_live_commands *c)
{
	for (uint32_t i = 0; c && i < c->o.topology->n_commands; i++)
		free(c->of[i].stages);
	free(c);
	return NULL;
}
