/* SPDX-License-Identifier: MIT */
#include "run/faults.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "control/entry.h"
#include "run/hand_taps.h"
#include "run/publish.h"
#include "topo/in_force.h"

/* Processes for nodes that are to be restarted are made so long ahead, some at a time, and
 * none right before an action. */
#define PREPARE_AHEAD	(3 * GN_SEC)
#define PREPARE_AT_ONCE (15 * GN_MSEC)
#define PREPARE_ROOM	(30 * GN_MSEC)

struct queued {
	const struct gn_action *action;
	gn_time at; /* ns after the run's start */
	bool by_hand;
};

struct gn_live_faults {
	struct gn_live_faults_options o;
	/* By time, those of one moment in the order in which they came. */
	struct queued *queue;
	size_t n, cap, next;
	struct gn_actions *hands; /* own the actions by hand */
	size_t n_hands, cap_hands;
	uint32_t next_fault; /* numbers for theirs */
	struct gn_in_force *in_force;
	struct gn_shape *shapes; /* what the links were told, by direction; NULL: nothing was ever set */
	bool set_by_hand;	 /* so the file's values need not go together with those in force */
	struct gn_err why_not;	 /* the last one had no effect */
	bool has_cut;		 /* a link was down, or the network parted */
	struct gn_measure lateness;
	struct gn_hand_taps taps;
};

static int64_t elapsed(const struct gn_live_faults *c)
{
	return (int64_t)(gn_now() - c->o.start);
}

/* ---- links ---- */

static uint32_t directions(const struct gn_topology *t)
{
	return 2 * t->n_links;
}

static int copy_shapes(struct gn_live_faults *c, struct gn_err *err)
{
	const struct gn_topology *t = c->o.topology;

	c->shapes = malloc((directions(t) + 1) * sizeof(*c->shapes));
	if (!c->shapes)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t d = 0; d < directions(t); d++)
		c->shapes[d] = t->links[d / 2].shape[d % 2];
	return 0;
}

const struct gn_shape *gn_live_faults_shape(const struct gn_live_faults *c, uint32_t direction)
{
	return c->shapes ? &c->shapes[direction] : &c->o.topology->links[direction / 2].shape[direction % 2];
}

static bool is_about_shapes(const struct gn_action *a)
{
	return a->what == GN_ACTION_SET || a->what == GN_ACTION_RESET;
}

/* What the directions of a set or reset get by it. Return: 0; -EINVAL: the values do not go together. */
static int find_shapes(const struct gn_live_faults *c, const struct gn_action *a, struct gn_shape *ret,
		       struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++)
		r = gn_in_force_shape(c->in_force, a->targets[i], a->fields, &ret[i], err);
	return r;
}

/* All targets get their values, or none does. @ret_note: why it had no effect, or unchanged. */
static int set_shapes(struct gn_live_faults *c, const struct gn_action *a, const char **ret_note,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_shape *shapes = malloc((a->n_targets + 1) * sizeof(*shapes));
	struct gn_err why = { "" };
	int r = shapes ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	if (r == 0 && !c->shapes)
		r = copy_shapes(c, err);
	if (r == 0 && find_shapes(c, a, shapes, &why) < 0) {
		if (!c->set_by_hand)
			return gn_fail(err, -EINVAL, "%s", why.text);
		/* What somebody sets by hand does not end the run. */
		gn_fail(&c->why_not, -EINVAL, "no effect: %s", why.text);
		*ret_note = c->why_not.text;
		gn_in_force_withdraw(c->in_force, a);
		return 0;
	}
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++)
		gn_delays_change(&c->o.collector->delays, a->targets[i], (gn_time)elapsed(c));
	if (r == 0)
		r = gn_network_shape(c->o.network, a->targets, a->n_targets, shapes, err);
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++)
		c->shapes[a->targets[i]] = shapes[i];
	if (r == 0)
		c->o.collector->fields_set |= a->fields;
	return r;
}

/* Of a down or an up: each link as what lasts there has it. */
static int cut_links(struct gn_live_faults *c, const struct gn_action *a, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) uint32_t *links = malloc((a->n_targets + 1) * sizeof(*links));
	int r = links ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	for (int down = 0; r == 0 && down < 2; down++) {
		uint32_t n = 0;

		for (uint32_t i = 0; i < a->n_targets; i++)
			if (down == (gn_in_force_at(c->in_force, GN_FAULT_DOWN, a->targets[i]) != NULL))
				links[n++] = a->targets[i];
		if (n)
			r = gn_network_down(c->o.network, links, n, down, err);
	}
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++)
		r = gn_network_pull(c->o.network, a->targets[i],
				    gn_in_force_is_pulled(c->in_force, a->targets[i]), err);
	c->o.collector->nodes_drop |= a->value != 0;
	return r;
}

static int act_on_network(struct gn_live_faults *c, const struct gn_action *a, const char **ret_note,
			  struct gn_err *err)
{
	if (gn_in_force_take(c->in_force, a, ret_note) < 0)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (is_about_shapes(a))
		return set_shapes(c, a, ret_note, err);
	c->has_cut = true;
	if (gn_fault_kind_of(a) == GN_FAULT_DOWN)
		return cut_links(c, a, err);
	const struct gn_fault *partition = gn_in_force_at(c->in_force, GN_FAULT_PARTITION, 0);

	return gn_network_partition(c->o.network, partition ? partition->part : NULL, err);
}

/* ---- nodes ---- */

/* What has come of an action, at one of its nodes or in the network. */
struct done {
	int64_t t;
	const char *note; /* why it had no effect, or "" */
	enum gn_node_change change;
};

static const char *name_of(const struct gn_live_faults *c, uint32_t node)
{
	return c->o.topology->nodes[node].name;
}

static uint32_t member_of(const struct gn_live_faults *c, uint32_t node)
{
	return c->o.topology->nodes[node].member;
}

/* What limits the node limits its new processes as well. */
static int join_limits(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_node_process *p = &c->o.nodes->processes[node]; r == 0 && p; p = p->beside)
		r = gn_cgroups_join(c->o.cgroups, name_of(c, node), p->pid, err);
	return r;
}

/* What was to be published before the action's time is past, for the node and for us; what is due from then
 * on is not, however late the new process is. */
static int restart(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, struct gn_err *err)
{
	const gn_time born = c->o.start + a->at;

	gn_nodes_finish(c->o.nodes, node);
	int r = gn_collector_restarted(c->o.collector, member_of(c, node), born, err);

	if (r == 0)
		r = gn_nodes_restart(c->o.nodes, node, born, c->o.network, err);
	if (r == 0)
		r = join_limits(c, node, err);
	if (r == 0 && gn_in_force_at(c->in_force, GN_FAULT_PAUSE, node))
		gn_nodes_pause(c->o.nodes, node);
	return r;
}

static int limit(struct gn_live_faults *c, enum gn_fault_kind kind, uint32_t node, struct gn_err *err)
{
	const struct gn_fault *f = gn_in_force_at(c->in_force, kind, node);
	const enum gn_cgroup_kind of = kind == GN_FAULT_CPU ? GN_CGROUP_CPU : GN_CGROUP_MEMORY;
	int r = 0;

	for (const struct gn_node_process *p = &c->o.nodes->processes[node]; r == 0 && p; p = p->beside)
		r = gn_cgroups_limit(c->o.cgroups, of, name_of(c, node), p->pid, f ? f->value : 0, err);
	return r;
}

/* What is to be done though no fault has begun or ended the node's process. */
static int act_on_same(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, struct done *row,
		       struct gn_err *err)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind == GN_FAULT_CPU || kind == GN_FAULT_MEMORY)
		return limit(c, kind, node, err);
	if (a->what == GN_ACTION_DROP_NEXT && !gn_nodes_drop_next(c->o.nodes, node, (uint32_t)a->value))
		row->note = "no effect: it does not run";
	/* It has died by itself, or has done its work. */
	if (a->what == GN_ACTION_RESTART && !gn_in_force_at(c->in_force, kind, node) &&
	    gn_nodes_lacks_process(c->o.nodes, node)) {
		row->note = "";
		row->change = GN_NODE_STARTS;
		gn_nodes_kill(c->o.nodes, node);
		gn_collector_ended(c->o.collector, member_of(c, node), elapsed(c), false);
		const int r = gn_opinions_gone(c->o.collector->opinions, a->at, member_of(c, node), err);

		return r < 0 ? r : restart(c, a, node, err);
	}
	return 0;
}

/* The @i-th of an action's nodes. */
static int act_on_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, struct done *row,
		       struct gn_err *err)
{
	struct gn_nodes *n = c->o.nodes;
	const uint32_t node = a->targets[i];
	const int change = gn_in_force_act(c->in_force, a, i, &row->note);
	bool done = true;

	if (change < 0)
		return gn_fail(err, change, "out of memory");
	row->change = (enum gn_node_change)change;
	switch (row->change) {
	case GN_NODE_SAME:
		return act_on_same(c, a, node, row, err);
	case GN_NODE_ENDS:
		done = a->what == GN_ACTION_LEAVE ? gn_nodes_leave(n, node) : gn_nodes_kill(n, node);
		break;
	case GN_NODE_STARTS:
		return restart(c, a, node, err);
	case GN_NODE_SLEEPS:
		done = gn_nodes_pause(n, node);
		break;
	case GN_NODE_WAKES:
		done = gn_nodes_resume(n, node);
		break;
	}
	if (!done) /* it has died by itself */
		*row = (struct done){ row->t, "no effect: it does not run", GN_NODE_SAME };
	return 0;
}

static bool is_about_nodes(const struct gn_action *a)
{
	return a->what >= GN_ACTION_KILL;
}

/* ---- one action ---- */

/* The rows are written when all of it has been done: that takes time. */
static int write_rows(struct gn_live_faults *c, const struct queued *q, const struct done *rows,
		      struct gn_err *err)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_action *a = q->action;
	const uint32_t n = is_about_nodes(a) ? a->n_targets : 1;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < n; i++) {
		const char *parts[] = { a->detail, rows[i].note, q->by_hand ? "by hand" : "" };
		GN_CLEANUP(gn_free_p) char *detail = gn_strdup("");

		for (size_t k = 0; k < GN_ARRAY_LEN(parts) && detail; k++) {
			char *more = gn_format("%s%s%s", detail, *detail && *parts[k] ? "; " : "", parts[k]);

			free(detail);
			detail = more;
		}
		if (!detail)
			return gn_fail(err, -ENOMEM, "out of memory");
		r = gn_store_action(c->o.store, rows[i].t, gn_action_name(a->what),
				    is_about_nodes(a) ? t->nodes[a->targets[i]].name : a->target, detail,
				    err);
	}
	return r;
}

/* Does it end a fault, or do others hear of it at once? */
static bool is_dated_before(const struct gn_action *a)
{
	return a->what == GN_ACTION_UP || a->what == GN_ACTION_HEAL || a->what == GN_ACTION_RESTART ||
	       a->what == GN_ACTION_RESUME || a->what == GN_ACTION_LEAVE;
}

/* The whole network, or, of an action on nodes, the @i-th of its targets. */
static int carry_out_one(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, struct done *row,
			 struct gn_err *err)
{
	if (!is_about_nodes(a))
		return act_on_network(c, a, &row->note, err);
	return act_on_node(c, a, i, row, err);
}

/* Members that keep a table of one another will notice. A new process counts from the moment that was
 * planned. */
static int note_truth(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, const struct done *row,
		      struct gn_err *err)
{
	struct gn_opinions *o = c->o.collector->opinions;
	const gn_time t = row->change == GN_NODE_STARTS ? a->at : (gn_time)row->t;

	if (!o)
		return 0;
	return is_about_nodes(a)
		       ? gn_presence_act(&o->presence, c->in_force, a, a->targets[i], row->change, t, err)
		       : gn_presence_part(&o->presence, c->in_force, t, err);
}

/* One that was ended counts no more, whether or not its process has gone by now. Takes
 * time: all signals come first. */
static void count_out(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, const struct done *row)
{
	if ((a->what == GN_ACTION_KILL || a->what == GN_ACTION_LEAVE) && !*row->note)
		gn_collector_ended(c->o.collector, member_of(c, a->targets[i]), row->t, false);
}

/* A fault holds for certain between the times of its row and of its remedy's: that of the one is taken
 * afterwards, that of the other before. */
static int carry_out(struct gn_live_faults *c, const struct gn_action *a, struct done *rows,
		     struct gn_err *err)
{
	const uint32_t n = is_about_nodes(a) ? a->n_targets : 1;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < n; i++) {
		rows[i] = (struct done){ .t = elapsed(c), .note = "" };
		r = carry_out_one(c, a, i, &rows[i], err);
		if (!is_dated_before(a))
			rows[i].t = elapsed(c);
	}
	for (uint32_t i = 0; r == 0 && i < n; i++) {
		count_out(c, a, i, &rows[i]);
		r = note_truth(c, a, i, &rows[i], err);
	}
	return r == 0 ? gn_collector_forget(c->o.collector, rows[n - 1].t, err) : r;
}

static void take_lateness(struct gn_live_faults *c, const struct gn_action *a, const struct done *rows)
{
	const uint32_t last = is_about_nodes(a) ? a->n_targets - 1 : 0;
	const double late = (double)rows[last].t - (double)a->at;

	if (!(late <= c->lateness.value)) /* also when none is known yet */
		c->lateness = (struct gn_measure){ .value = late, .detail = gn_action_name(a->what) };
}

struct gn_measure gn_live_faults_lateness(const struct gn_live_faults *c)
{
	return c->lateness;
}

/* What follows a command has its turn, and no time to miss; unless it is a while after it, for processes. */
static bool has_time(const struct gn_live_faults *c, const struct gn_action *a)
{
	return !a->after || (a->at && c->o.topology->gossip.n_runners);
}

/* @ret_t: not NULL for what is done by hand, which has no time of its own. */
static int act(struct gn_live_faults *c, const struct queued *q, int64_t *ret_t, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct done *rows = calloc(q->action->n_targets + 1u, sizeof(*rows));
	struct gn_action timed = *q->action;

	if (!rows)
		return gn_fail(err, -ENOMEM, "out of memory");
	timed.at = q->at;
	int r = carry_out(c, &timed, rows, err);

	if (r < 0)
		return r;
	if (ret_t)
		*ret_t = rows[0].t;
	else if (has_time(c, q->action))
		take_lateness(c, &timed, rows);
	return write_rows(c, q, rows, err);
}

/* ---- events that are not published ---- */

static int look_at_event(struct gn_live_faults *c, uint32_t e, gn_time now, struct gn_err *err)
{
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;

	if (!gn_collector_is_lost(c->o.collector, e, now) ||
	    !gn_collector_event(c->o.collector, e, &plan, text))
		return 0;
	GN_CLEANUP(gn_free_p)
	char *detail =
		gn_format("event %u%s%s; its origin is dead", e + 1, *plan.label ? ": " : "", plan.label);

	return gn_store_action(c->o.store, (int64_t)plan.at, "unpublished",
			       c->o.topology->nodes[plan.node].name, detail ? detail : "", err);
}

/* At the end: until then an origin that sleeps may still wake up. */
static int look_at_events(struct gn_live_faults *c, struct gn_err *err)
{
	const int64_t now = elapsed(c);
	struct gn_event_plan plan;
	int r = 0;

	for (uint32_t e = 0; r == 0 && e < gn_collector_end_of_events(c->o.collector); e++)
		if (gn_collector_event(c->o.collector, e, &plan, NULL) && (int64_t)plan.at <= now)
			r = look_at_event(c, e, (gn_time)now, err);
	return r;
}

/* What the schedule kept from passing, if it ever did. */
static int write_drops(struct gn_live_faults *c, struct gn_err *err)
{
	uint64_t partition = 0, down = 0;
	int r = c->has_cut ? gn_network_cut_drops(c->o.network, &partition, &down, err) : 0;

	if (r == 0 && c->has_cut)
		r = gn_store_meta_int(c->o.store, "partition_drops", (int64_t)partition, err);
	if (r == 0 && c->has_cut)
		r = gn_store_meta_int(c->o.store, "down_drops", (int64_t)down, err);
	return r;
}

int gn_live_faults_end(struct gn_live_faults *c, struct gn_err *err)
{
	int r = look_at_events(c, err);

	return r == 0 ? write_drops(c, err) : r;
}

/* ---- the queue ---- */

/* In its place among what is still to come, behind those of the same moment. */
static int enqueue(struct gn_live_faults *c, struct queued q)
{
	if (gn_grow(&c->queue, c->n, &c->cap, sizeof(*c->queue)))
		return -ENOMEM;
	size_t i = c->n++;

	for (; i > c->next && c->queue[i - 1].at > q.at; i--)
		c->queue[i] = c->queue[i - 1];
	c->queue[i] = q;
	return 0;
}

int gn_live_faults_follow(struct gn_live_faults *c, uint32_t command, gn_time t, struct gn_err *err)
{
	for (uint32_t i = 0; i < c->o.topology->n_actions; i++) {
		const struct gn_action *a = &c->o.topology->actions[i];

		if (a->after == command && enqueue(c, (struct queued){ a, t + a->at, false }))
			return gn_fail(err, -ENOMEM, "out of memory for the schedule");
	}
	return 0;
}

gn_time gn_live_faults_next(const struct gn_live_faults *c)
{
	return c->next < c->n ? c->o.start + c->queue[c->next].at : GN_NEVER;
}

int gn_live_faults_due(struct gn_live_faults *c, struct gn_err *err)
{
	int r = 0;

	while (r == 0 && gn_live_faults_next(c) <= gn_now()) {
		const struct queued *q = &c->queue[c->next++];

		r = act(c, q, NULL, err);
		if (r < 0)
			return gn_wrap(err, r, "%s", gn_action_name(q->action->what));
	}
	return r;
}

/* One of the nodes that are to be restarted before @until gets its next process, if one lacks it. Return: 1:
 * it has it now; 0: none lacks it; -Exxx. */
static int prepare_one(struct gn_live_faults *c, gn_time until, struct gn_err *err)
{
	int r = 0;

	for (size_t i = c->next; r == 0 && i < c->n && c->o.start + c->queue[i].at < until; i++) {
		const struct gn_action *a = c->queue[i].action;

		for (uint32_t k = 0; r == 0 && a->what == GN_ACTION_RESTART && k < a->n_targets; k++)
			r = gn_nodes_prepare(c->o.nodes, a->targets[k], c->o.network, err);
	}
	return r;
}

int gn_live_faults_prepare(struct gn_live_faults *c, struct gn_err *err)
{
	const gn_time end = gn_now() + PREPARE_AT_ONCE;
	int r = 1;

	gn_hand_taps_look(&c->taps);
	while (r > 0 && gn_now() < end && gn_live_faults_next(c) > gn_now() + PREPARE_ROOM)
		r = prepare_one(c, gn_now() + PREPARE_AHEAD, err);
	return r < 0 ? r : 0;
}

/* ---- by hand ---- */

/* Do the values of all that is due at @now go together with those in force, one action after the other? */
static int check_shapes(struct gn_live_faults *c, const struct gn_actions *made, gn_time now,
			struct gn_err *err)
{
	const char *note;
	int r = 0;
	uint32_t n = 0;

	for (; r == 0 && n < made->n && made->actions[n].at <= now; n++) {
		const struct gn_action *a = &made->actions[n];
		GN_CLEANUP(gn_free_p) struct gn_shape *shapes = malloc((a->n_targets + 1) * sizeof(*shapes));

		if (!is_about_shapes(a))
			continue;
		if (!shapes || gn_in_force_take(c->in_force, a, &note) < 0)
			r = gn_fail(err, -ENOMEM, "out of memory");
		else
			r = find_shapes(c, a, shapes, err);
	}
	for (uint32_t i = 0; i < n; i++)
		if (is_about_shapes(&made->actions[i]))
			gn_in_force_withdraw(c->in_force, &made->actions[i]);
	return r;
}

/* What is due at @now is done, the rest waits: of a churn that is all. -EINVAL says that nothing was done; if
 * something was, what undoes it comes all the same. */
static int act_now(struct gn_live_faults *c, const struct gn_actions *made, gn_time now, int64_t *ret_t,
		   struct gn_err *err)
{
	int r = check_shapes(c, made, now, err);
	bool done = false;

	for (uint32_t i = 0; i < made->n && (r == 0 || done); i++) {
		const struct queued q = { &made->actions[i], made->actions[i].at, true };

		if (q.action->at > now) {
			if (enqueue(c, q))
				r = gn_fail(err, -ENOMEM, "out of memory");
		} else if (r == 0) {
			r = act(c, &q, ret_t, err);
			done |= r == 0;
			c->set_by_hand |= r == 0 && is_about_shapes(q.action);
		}
	}
	return r == -EINVAL && done ? -EIO : r;
}

int gn_live_faults_by_hand(struct gn_live_faults *c, const char *text, int64_t *ret_t, struct gn_err *err)
{
	const int64_t now = elapsed(c);
	const size_t verb = strlen(GN_PUBLISH_VERB), captures = strlen(GN_CAPTURE_VERB);
	struct gn_actions made;

	*ret_t = now;
	if (now < 0)
		return gn_fail(err, -EINPROGRESS, "the run has not begun yet");
	if (!strncmp(text, GN_PUBLISH_VERB, verb))
		return gn_publish_by_hand(c->o.nodes, c->o.network, text + verb, err);
	if (!strncmp(text, GN_CAPTURE_VERB, captures))
		return gn_hand_taps_add(&c->taps, c->o.network, c->o.topology, text + captures, c->o.start,
					(uint64_t *)ret_t, err);
	int r = gn_topology_act(c->o.topology, text, (gn_time)now, &made, err);

	if (r < 0)
		return r;
	if (gn_grow(&c->hands, c->n_hands, &c->cap_hands, sizeof(*c->hands))) {
		gn_actions_done(&made);
		return gn_fail(err, -ENOMEM, "out of memory");
	}
	for (uint32_t i = 0; i < made.n; i++)
		made.actions[i].fault += c->next_fault;
	c->next_fault += made.n;
	c->hands[c->n_hands++] = made; /* what is in the queue points into it */
	return act_now(c, &made, (gn_time)now, ret_t, err);
}

/* ---- life ---- */

int gn_live_faults_new(const struct gn_live_faults_options *o, struct gn_live_faults **ret,
		       struct gn_err *err)
{
	struct gn_live_faults *c = calloc(1, sizeof(*c));
	int r = 0;

	if (!c)
		return gn_fail(err, -ENOMEM, "out of memory");
	c->o = *o;
	c->lateness.value = NAN;
	c->next_fault = o->topology->n_actions;
	r = gn_in_force_new(o->topology, &c->in_force);
	if (r == 0)
		r = gn_live_faults_follow(c, 0, 0, err);
	if (r) {
		gn_live_faults_free(c);
		return gn_fail(err, r, "out of memory for the schedule");
	}
	*ret = c;
	return 0;
}

struct gn_live_faults *gn_live_faults_free(struct gn_live_faults *c)
{
	if (!c)
		return NULL;
	gn_hand_taps_done(&c->taps);
	for (size_t i = 0; i < c->n_hands; i++)
		gn_actions_done(&c->hands[i]);
	free(c->hands);
	free(c->queue);
	free(c->shapes);
	gn_in_force_free(c->in_force);
	free(c);
	return NULL;
}
