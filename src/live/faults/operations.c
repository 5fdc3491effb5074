/* SPDX-License-Identifier: MIT */
/*
 * Performs and undoes the user's operations through the nodes' command runners. The fault ends when its last
 * command has, so this file executes the ending action instead of the queue. A runner reports by command, and
 * one undo would reverse two runs, so an operation is in progress at most once in a node.
 */
#include "live/faults/operations.h"

#include "live/faults/injector.h"
#include "live/faults/programs.h"
#include "topo/operation.h"
#include "util/printable.h"

#define UNDO_PAUSE   (500 * GN_MSEC)
#define START_RETRY  (5 * GN_MSEC) /* while a runner's socket is full, or its node is being set up */
#define DONE_TIMEOUT (60 * GN_SEC) /* how long `until: done` waits for the repetitions of an undo */

/* An operation in progress in one node. Its times count from the start of the run. */
struct gn_open_operation {
	struct gn_open_operation *next;
	struct gn_action action;
	uint32_t node, attempts; /* of the undo */
	int64_t began;
	bool undoes;
	gn_time due;	     /* of the next command; GN_NEVER while one runs */
	struct gn_err error; /* of the last command */
};

#define EACH_OPEN(o, c) for (struct gn_open_operation *o = (c)->operations; o; o = o->next)

static uint32_t command_of(const struct gn_live_faults *c, const struct gn_open_operation *o)
{
	return gn_operation_command(c->o.topology, o->action.operation, o->undoes);
}

static gn_time undo_time(const struct gn_open_operation *o)
{
	return o->action.at + o->action.value;
}

int gn_operations_begin(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			struct action_result *row, struct gn_err *err GN_UNUSED)
{
	struct gn_open_operation **last = &c->operations,
				 new = { .action = *a, .node = node, .began = row->t };

	if (a->ends)
		return 0;
	while (*last && ((*last)->node != node || (*last)->action.operation != a->operation))
		last = &(*last)->next;
	if (*last) {
		row->note = "that operation is still in progress";
		new.action.targets = &node;
		new.action.n_targets = 1;
		gn_active_faults_revert(c->in_force, &new.action);
	} else {
		*last = gn_memdup(&new, sizeof(new));
	}
	return 0;
}

gn_time gn_operations_next(const struct gn_live_faults *c)
{
	gn_time next = GN_NEVER;

	EACH_OPEN (o, c)
		next = GN_MIN(next, o->due);
	return next == GN_NEVER ? next : c->o.start + next;
}

void gn_operations_start_due(struct gn_live_faults *c)
{
	EACH_OPEN (o, c) {
		if (o->due > (gn_time)elapsed(c))
			continue;
		const bool has_started = !gn_faults_is_setting_up(c, o->node) &&
					 gn_command_runners_run(c->o.runners, o->node, command_of(c, o));

		o->due = has_started ? GN_NEVER : (gn_time)elapsed(c) + START_RETRY;
	}
}

static void write_line(struct gn_live_faults *c, uint32_t node, const char *stream, char *line)
{
	gn_make_printable(line);
	gn_store_row(c->o.store, GN_TABLE_OUTPUT,
		     GN_ROW(gn_id(node), gn_integer(elapsed(c)), gn_text(stream), gn_text(line)));
}

/* Store the output and the outcome of a command, and set o->error. */
static void record_report(struct gn_live_faults *c, struct gn_open_operation *o, struct gn_command_report *r)
{
	const char *last = "";
	struct gn_err note;

	for (char *rest = r->output, *line; (line = strtok_r(rest, "\n", &rest)); last = line)
		write_line(c, o->node, "operation", line);
	if (r->status > 0) /* the runner's reason may suggest keys that an operation lacks */
		gn_fail(&r->reason, 0, "the command exited with status %d", r->status);
	gn_fail(&o->error, 0, "%s%s%.120s%s", r->reason.text, *last ? " (" : "", last, *last ? ")" : "");
	gn_make_printable(o->error.text);
	gn_fail(&note, 0, "%s %s: %s", o->undoes ? "undo of" : "operation", o->action.detail,
		r->outcome ? r->reason.text : "succeeded");
	write_line(c, o->node, "gossipnet", note.text);
}

static void record_failed_run(struct gn_live_faults *c, const struct gn_open_operation *o, const char *why)
{
	GN_CLEANUP(gn_free_p)
	char *target = gn_format("%s in %s", o->action.detail, c->o.topology->nodes[o->node].name);

	gn_no_effect_record(&c->futile,
			    (struct gn_futile_action){ GN_GAP_FAILED_OPERATION, o->began, o->action.entry,
						       o->node, "operation", target, why });
}

/* End the fault in the node of *@link, and remove that operation from the list. */
static int finish(struct gn_live_faults *c, struct gn_open_operation **link, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_open_operation *o = *link;
	GN_CLEANUP(gn_free_p) char *detail = gn_format("end of %s", o->action.detail);
	struct gn_action end = o->action;

	*link = o->next;
	end.ends = true;
	end.targets = &o->node;
	end.n_targets = 1;
	end.detail = detail;
	return gn_faults_act(c, &(struct queued){ .action = &end, .at = (gn_time)elapsed(c) },
			     &(int64_t){ 0 }, err);
}

int gn_operations_report(struct gn_live_faults *c, uint32_t node, struct gn_command_report *r,
			 struct gn_err *err)
{
	struct gn_open_operation **link = &c->operations, *o;

	while ((o = *link) && (o->node != node || o->due != GN_NEVER || command_of(c, o) != r->command))
		link = &o->next;
	if (!o)
		return 0;
	record_report(c, o, r);
	if (c->have_operations_ended)
		return 0;
	if (r->status == GN_STATUS_NOT_FOUND || r->status == GN_STATUS_NOT_EXECUTABLE)
		return gn_fail(
			err, -ENOEXEC,
			"%s: cannot execute this command in %s: %s; correct it, or install its program",
			c->o.topology->commands[r->command].place, c->o.topology->nodes[node].name,
			o->error.text);
	if (!o->undoes && r->outcome && !o->action.may_fail)
		record_failed_run(c, o, o->error.text);
	else if (!o->undoes)
		gn_no_effect_hit(&c->futile, o->action.entry);
	if (o->undoes ? !r->outcome : !o->action.operation->has_undo)
		return finish(c, link, err);
	o->due = o->undoes ? (gn_time)elapsed(c) + UNDO_PAUSE : undo_time(o);
	o->attempts += o->undoes;
	o->undoes = true;
	return 0;
}

gn_time gn_operations_awaited_until(const struct gn_live_faults *c)
{
	gn_time until = 0;

	EACH_OPEN (o, c)
		until = GN_MAX(until, c->o.start + undo_time(o) + DONE_TIMEOUT +
					      2 * c->o.topology->commands[command_of(c, o)].timeout);
	return until;
}

void gn_operations_end(struct gn_live_faults *c, bool is_complete)
{
	struct gn_err why;

	c->have_operations_ended = true;
	EACH_OPEN (o, c) {
		if (!o->undoes && is_complete)
			record_failed_run(c, o, GN_COMMAND_UNFINISHED);
		if (!is_complete || !o->action.operation->has_undo ||
		    undo_time(o) >= GN_MIN((gn_time)elapsed(c), c->o.topology->duration))
			continue;
		gn_fail(&why, 0, "the undo of %s in %s, due at %.2f s, never succeeded: %s", o->action.detail,
			c->o.topology->nodes[o->node].name, (double)undo_time(o) / GN_SEC,
			o->attempts ? o->error.text : GN_COMMAND_UNFINISHED "; raise the duration");
		gn_store_meta(c->o.store, "failed_undo", why.text);
		c->o.on_missed(c->o.context, why.text);
	}
	gn_no_effect_conclude(&c->futile, GN_GAP_FAILED_OPERATION);
}

void gn_operations_done(struct gn_live_faults *c)
{
	for (struct gn_open_operation *o; (o = c->operations); free(o))
		c->operations = o->next;
}
