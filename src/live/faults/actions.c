/* SPDX-License-Identifier: MIT */
/* Executes one action and records it. In a distributed run, the agents execute and the coordinator records.
 */
#include "live/faults/clock.h"
#include "live/faults/disk.h"
#include "live/faults/files.h"
#include "live/shaper/shaper.h"

/* ---- recording ---- */

/* Write the rows of an action. This is slow, so it happens after the action has reached all targets. */
static void write_rows(struct gn_live_faults *c, const struct queued *q, const struct action_result *rows)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_action *a = q->action;

	for (uint32_t i = 0; i < rows_of(a); i++) {
		const bool has_note = *rows[i].note;
		const char *parts[] = { a->detail, rows[i].outcome, rows[i].note,
					!a->choice     ? ""
					: a->choice->n ? "by selector"
						       : "by trigger",
					q->manual ? "by hand" : "" };
		struct gn_string text;
		FILE *f = gn_string_begin(&text);

		for (size_t k = 0, n = 0; k < GN_ARRAY_LEN(parts); k++)
			if (*parts[k])
				fprintf(f, "%s%s%s", n++ ? "; " : "",
					parts[k] == rows[i].note ? "no effect: " : "", parts[k]);
		GN_CLEANUP(gn_free_p) char *detail = gn_string_finish(&text);

		gn_store_action(c->o.store, rows[i].t, gn_action_name(a->what),
				targets_nodes(a) ? t->nodes[a->targets[i]].name : a->target, detail,
				has_note ? GN_ACTION_HAD_NO_EFFECT : GN_ACTION_APPLIED);
	}
}

/* Return the time @t of @a, but not before the last action on its kind of fault. One machine can end a short
 * fault before another has started it. */
static int64_t in_sequence(struct gn_live_faults *c, const struct gn_action *a, int64_t t)
{
	int64_t *last = &c->last_of_kind[gn_fault_kind_of(a)];

	*last = GN_MAX(*last, t);
	return *last;
}

/* Return why @a did nothing according to @row, or NULL. */
static const char *why_futile(const struct gn_action *a, const struct action_result *row)
{
	return gn_did_nothing(a, row->note) ? row->note : row->futile;
}

/* Record an action in the tables `fault` and `fault_node`. */
static void log_fault(struct gn_live_faults *c, const struct gn_action *a, const struct action_result *rows)
{
	GN_CLEANUP(gn_free_p) uint32_t *nodes = gn_alloc(a->n_targets, sizeof(*nodes));
	struct gn_executed_action e = { .action = a,
					.t = in_sequence(c, a, rows[0].t),
					.nodes = nodes,
					.disrupts = a->what == GN_ACTION_RESTART };

	for (uint32_t i = 0; targets_nodes(a) && i < a->n_targets; i++)
		if (!why_futile(a, &rows[i]) && !(e.disrupts && rows[i].was_stopped && !a->wipes))
			nodes[e.n_nodes++] = a->targets[i];
	const gn_time t = (gn_time)GN_MAX(e.t, (int64_t)0);

	for (uint32_t i = 0; targets_nodes(a) && i < a->n_targets; i++)
		if (!why_futile(a, &rows[i]))
			gn_last_fault_on_node(&c->last_fault, a, a->targets[i], rows[i].change, t);
	if (!targets_nodes(a) && !rows->futile)
		gn_last_fault_on_network(&c->last_fault, a, c->in_force, t);
	if (a->what != GN_ACTION_LOAD)
		c->last_action = t;
	gn_fault_log_add(c->log, &e);
}

/* Tell the user who waits for the manual action @a where it had no effect. */
static void add_to_reply(struct gn_live_faults *c, const struct gn_action *a,
			 const struct action_result *rows)
{
	for (uint32_t i = 0; i < rows_of(a); i++) {
		const char *reason = why_futile(a, &rows[i]);
		const char *target = targets_nodes(a) ? c->o.topology->nodes[a->targets[i]].name : a->target;

		c->reply_has_effect |= !reason;
		if (reason && !*c->reply->no_effect)
			snprintf(c->reply->no_effect, sizeof(c->reply->no_effect), "%.100s: %s",
				 target && *target ? target : "the network", reason);
	}
}

/* A coordinator cannot wait for its agents' counters here, and reads them only at the end of the run. */
static int log_no_effect(struct gn_live_faults *c, const struct queued *q, const struct action_result *rows,
			 struct gn_err *err)
{
	const struct gn_action *a = q->action;
	const struct gn_timed_action e = { a, rows[0].t, q->manual != NULL };
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	struct gn_fault_hits hits;
	const bool is_cleanup = q->manual && a->what == GN_ACTION_HEAL; /* as after each test of a suite */
	bool wholly = true;

	if (c->reply && q->manual && q->plan == c->n_manual && !a->ends)
		add_to_reply(c, a, rows);
	gn_no_effect_executed(&c->futile, c->in_force, &e);
	for (uint32_t i = 0; i < rows_of(a); i++)
		wholly &= why_futile(a, &rows[i]) != NULL;
	for (uint32_t i = 0; i < rows_of(a); i++)
		if (why_futile(a, &rows[i]) && !is_cleanup)
			gn_no_effect_add(&c->futile, &e, targets_nodes(a) ? a->targets[i] : GN_NONE,
					 why_futile(a, &rows[i]), wholly);
	if (c->issuer || (kind != GN_FAULT_CUT && kind != GN_FAULT_PARTITION && !(a->rule && a->rule->port)))
		return 0;
	const int r = gn_network_fault_hits(c->o.network, &hits, err);

	if (r == 0)
		gn_no_effect_count_drops(&c->futile, c->in_force, hits.partition, hits.met);
	return r;
}

/* Record the true state, with which membership beliefs are compared. A restart counts from its planned
 * time. All changes that are planned for one instant count from the time of the first. Several
 * machines have no common first change, so there all changes count from their planned time. */
static void record_true_state(struct gn_live_faults *c, const struct gn_action *a,
			      const struct action_result *rows)
{
	struct gn_belief_log *o = c->o.collector->beliefs;

	if (!o)
		return;
	for (uint32_t i = 0; i < rows_of(a); i++)
		if (rows[i].replaces)
			gn_belief_log_exited(o, a->at, gn_member_of(c->o.topology, a->targets[i]));
	if (c->instant_planned != a->at) {
		c->instant_planned = a->at;
		c->instant_recorded =
			c->issuer || gn_verb_starts_processes(a->what) ? a->at : (gn_time)rows[0].t;
	}
	const gn_time t = c->instant_recorded;

	for (uint32_t i = 0; targets_nodes(a) && i < a->n_targets; i++)
		gn_presence_act(&o->presence, c->in_force, a, a->targets[i], rows[i].change, t);
	gn_presence_repartition(&o->presence, targets_nodes(a) && !gn_switches_power(a) ? NULL : c->in_force,
				t);
}

void gn_faults_stop_counting(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			     const struct action_result *row)
{
	if (gn_verb_stops_processes(a->what) && !*row->note)
		gn_collector_ended(c->o.collector, gn_member_of(c->o.topology, a->targets[i]), row->t, false);
}

/* Return whether an action has a deadline that it can miss. An action that follows a command has one only
 * if it has an offset and the topology has node processes. */
static bool has_deadline(const struct gn_live_faults *c, const struct gn_action *a)
{
	return !a->after || (a->at && c->o.topology->gossip.n_runners);
}

void gn_faults_record_lateness(struct gn_live_faults *c, const struct queued *q, int64_t t)
{
	const double late = (double)t - (double)q->at;

	if (has_deadline(c, q->action) && !(late <= c->lateness.value)) /* also true if the value is NAN */
		c->lateness = (struct gn_measure){ .value = late, .detail = gn_action_name(q->action->what) };
}

void gn_faults_record_restart(struct gn_live_faults *c, uint32_t node, gn_time at,
			      const struct action_result *row)
{
	const uint32_t member = gn_member_of(c->o.topology, node);

	if (row->replaces)
		gn_collector_ended(c->o.collector, member, row->t, false);
	gn_collector_restarted(c->o.collector, member, c->o.start + at);
}

static int record(struct gn_live_faults *c, const struct queued *q, const struct action_result *rows,
		  struct gn_err *err)
{
	struct gn_action timed = *q->action;

	timed.at = q->at;
	record_true_state(c, &timed, rows);
	write_rows(c, q, rows);
	const int r = log_no_effect(c, q, rows, err);

	if (r)
		return r;
	log_fault(c, q->action, rows);
	gn_faults_watch_packets(c, q, rows[0].t);
	return 0;
}

int gn_faults_record_reported(struct gn_live_faults *c, const struct queued *q, struct action_result *rows,
			      int64_t *ret_t, struct gn_err *err)
{
	struct gn_action timed = *q->action;
	struct action_result own = { .t = (int64_t)q->at, .note = "" };
	int r = 0;

	timed.at = q->at;
	for (uint32_t i = 0; r == 0 && targets_nodes(&timed) && i < timed.n_targets; i++) {
		r = gn_faults_follow_node(c, &timed, i, &own, err);
		rows[i].was_stopped = own.was_stopped;
	}
	if (!targets_nodes(&timed)) {
		r = gn_faults_act_on_network(c, &timed, &own, err);
		rows[0].t = in_sequence(c, &timed, rows[0].t);
		rows[0].futile = own.futile;
	}
	if (ret_t)
		*ret_t = rows[0].t;
	return r < 0 ? r : record(c, q, rows, err);
}

/* ---- executing ---- */

int gn_faults_check_targets(struct gn_live_faults *c, const struct gn_action *a, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && (a->clock || a->disk) && !a->ends && i < a->n_targets; i++) {
		if (!gn_is_local(c->o.topology, a->targets[i]))
			continue;
		if (a->what == GN_ACTION_CLOCK)
			r = gn_faults_check_clock(c, a, a->targets[i], err);
		else if (a->what == GN_ACTION_DISK)
			r = gn_faults_check_disk(c, a, a->targets[i], err);
	}
	return r;
}

/* All targets are checked before the first one changes, so that the fault hits all of them or none. */
static int change_settings(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, int64_t t,
			   struct gn_err *err)
{
	uint32_t first = 0;

	while (!gn_is_local(c->o.topology, a->targets[first]))
		first++;
	if (i == first && gn_faults_check_targets(c, a, err) < 0)
		return -EINVAL;
	if (a->what == GN_ACTION_CLOCK) {
		gn_faults_change_clock(c, a, a->targets[i], t);
		return 0;
	}
	gn_faults_change_disk(c, a, a->targets[i], t);
	return gn_faults_update_space(c, a->targets[i], err);
}

/* A fault is timestamped after it is injected and before it is cleared, so it is certainly active between
 * the times of the two rows. */
int gn_faults_execute(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
		      struct action_result *row, struct gn_err *err)
{
	*row = (struct action_result){ .t = elapsed(c), .note = "" };
	int r = a->what == GN_ACTION_CLOCK || a->what == GN_ACTION_DISK
			? change_settings(c, a, i, row->t, err)
			: 0;

	if (r == 0)
		r = targets_nodes(a) ? gn_faults_act_on_node(c, a, i, row, err)
				     : gn_faults_act_on_network(c, a, row, err);
	if (!gn_verbs[a->what].is_stamped_before)
		row->t = elapsed(c);
	return r;
}

int gn_faults_act(struct gn_live_faults *c, const struct queued *q, int64_t *ret_t, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct action_result *rows = gn_alloc(q->action->n_targets + 1u, sizeof(*rows));
	struct gn_action timed = *q->action;
	const uint32_t n = rows_of(&timed);
	int r = 0;

	timed.at = q->at;
	for (uint32_t i = 0; r == 0 && i < n; i++)
		r = gn_faults_execute(c, &timed, i, &rows[i], err);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < n; i++) /* this is slow, so all signals are sent first */
		gn_faults_stop_counting(c, &timed, i, &rows[i]);
	if (ret_t)
		*ret_t = rows[0].t;
	else
		gn_faults_record_lateness(c, q, rows[n - 1].t);
	gn_collector_forget(c->o.collector, rows[n - 1].t);
	return record(c, q, rows, err);
}
