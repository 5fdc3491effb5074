/* SPDX-License-Identifier: MIT */
#include "report/past.h"

#include <string.h>

#include "store/actions.h"
#include "topo/load/load.h"
#include "topo/schedule/selectors.h"

void gn_past_done(struct gn_past *h)
{
	for (size_t i = 0; i < h->n_interactive; i++)
		gn_actions_done(&h->interactive[i]);
	free(h->interactive);
	gn_arena_done(&h->choices);
	free(h->faults);
	free(h->changes);
	gn_paths_done(&h->ways);
	gn_topology_free(h->topology);
	*h = (struct gn_past){ 0 };
}

int gn_past_topology(const char *directory, bool live, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", directory);
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const struct gn_load_options o = { .file = file, .network_only = true, .live = live };
	const int r = gn_topology_load(&o, ret, &errors);

	return r ? gn_fail(err, r, "%s", errors.n ? errors.lines[0] : strerror(-r)) : 0;
}

/* ---- scheduled and interactive actions ---- */

struct step {
	const struct gn_action *action;
	gn_time at; /* GN_NEVER if the step waits for a command that never finished */
	uint32_t fault, index;
	gn_time requested; /* when the user asked for a manual step; otherwise GN_NEVER */
	bool is_end;	   /* the step ends the fault of its action */
};

struct steps {
	struct gn_past *history;
	struct step *of;
	size_t n, cap;
	uint32_t next_fault;
};

static void add_steps(struct steps *s, const struct gn_action *actions, uint32_t n, gn_time requested)
{
	for (const struct gn_action *a = actions; a < actions + n; a++) {
		const struct step step = { a, a->after ? GN_NEVER : a->at, s->next_fault + a->fault,
					   (uint32_t)s->n, .requested = requested };

		if (!a->selection) /* otherwise, the table `choice` has what really happened */
			*GN_APPEND(s->of, s->n, s->cap) = step;
	}
	s->next_fault += n;
}

/* Compute the times of the scheduled steps that wait for a command. */
static int resolve_step_times(struct steps *s, sqlite3 *db, struct gn_err *err)
{
	size_t i = 0;
	int r = 0;

	GN_EACH_ROW (q, db,
		     "SELECT id, max(coalesce(ready_ns, ended_ns)) AS t FROM command GROUP BY id"
		     " HAVING t >= 0 ORDER BY id",
		     GN_NO_ARGS, r, err)
		for (; i < s->n && s->of[i].action->after <= sqlite3_column_int64(q, 0); i++)
			if (s->of[i].action->after == sqlite3_column_int64(q, 0))
				s->of[i].at = (gn_time)sqlite3_column_int64(q, 1) + s->of[i].action->at;
	return r;
}

/* Take over actions that were planned during the run. */
static void add_planned(struct steps *s, struct gn_actions planned, gn_time requested)
{
	struct gn_past *h = s->history;

	*GN_APPEND(h->interactive, h->n_interactive, h->cap_interactive) = planned;
	add_steps(s, planned.actions, planned.n, requested);
}

/* An entry that cannot be planned is assumed to have had no effect. */
static void add_manual_entry(void *steps, const struct gn_manual_entry *entry)
{
	struct steps *s = steps;
	struct gn_actions made;

	if (gn_topology_plan_action(s->history->topology, entry->text, (gn_time)entry->planned, &made, NULL))
		return;
	for (uint32_t i = 0; i < made.n; i++)
		made.actions[i].at += (gn_dur)(entry->t - entry->planned);
	add_planned(s, made, (gn_time)entry->planned);
}

/* Cancel or end the manual steps that were requested before a GN_CLEAR_ENTRY, which took effect at @t. */
static void clear_steps(struct steps *s, gn_time requested, gn_time t)
{
	for (size_t i = 0, n = s->n; i < n; i++) {
		const struct step step = s->of[i];

		if (step.requested > requested)
			continue;
		s->of[i].requested = GN_NEVER;
		if (step.at > t)
			s->of[i].at = GN_NEVER;
		else if (gn_action_lasts(step.action))
			*GN_APPEND(s->of, s->n, s->cap) =
				(struct step){ step.action, t, step.fault, UINT32_MAX, GN_NEVER, true };
	}
}

/* ---- entries with selectors ---- */

/* Return the selection of the scheduled entry at the position @entry, or NULL. */
static const struct gn_selection *find_selection(const struct gn_action *actions, uint32_t n, int64_t entry)
{
	for (uint32_t i = 0; i < n; i++)
		if (actions[i].entry == entry)
			return actions[i].selection;
	return NULL;
}

/* Plan a row of the table `choice` again. A row that does not fit the topology is ignored. */
static void add_choice(struct gn_past *h, struct steps *s, sqlite3_stmt *q)
{
	const struct gn_topology *t = h->topology;
	const gn_time at = (gn_time)sqlite3_column_int64(q, 0);
	const int64_t entry = sqlite3_column_int64(q, 1);
	GN_CLEANUP(gn_actions_done) struct gn_actions manual = { .n = 0 };
	const struct gn_choice *choice;
	struct gn_actions made;

	if (!entry && gn_topology_plan_action(t, gn_db_text(q, 2), at, &manual, NULL))
		return;
	const struct gn_selection *selection = entry ? find_selection(t->actions, t->n_actions, entry)
						     : find_selection(manual.actions, manual.n, 1);

	if (selection && !gn_selection_recall(t, selection, gn_db_text(q, 3), &h->choices, &choice) &&
	    !gn_selection_plan(t, selection, choice, at, &made, NULL))
		add_planned(s, made, entry ? GN_NEVER : at);
}

/* ---- replay ---- */

static int by_time(const void *a, const void *b)
{
	const struct step *x = a, *y = b;

	if (x->at != y->at)
		return x->at < y->at ? -1 : 1;
	return (x->index > y->index) - (x->index < y->index);
}

static void note_delay(struct gn_past *h, const struct gn_active_faults *f, const struct gn_action *a,
		       uint32_t direction)
{
	struct gn_shape shape;

	if (gn_active_faults_shape(f, direction, a->fields, &shape, NULL) == 0)
		*GN_APPEND(h->changes, h->n_changes, h->cap_changes) =
			(struct gn_delay_change){ a->at, shape.delay, direction };
}

/* Record whether the action @a started or ended a fault at @target. */
static void note_fault(struct gn_past *h, const struct gn_active_faults *f, const struct gn_action *a,
		       uint32_t target)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const struct gn_fault *now = gn_active_fault_at(f, kind, target);
	size_t i = h->n_faults;

	while (i > 0 && (h->faults[i - 1].kind != kind || h->faults[i - 1].target != target))
		i--;
	if (i > 0 && h->faults[i - 1].end == GN_NEVER) {
		if (now && now->number == h->faults[i - 1].number)
			return;
		h->faults[i - 1].end = a->at;
	}
	if (!now)
		return;
	*GN_APPEND(h->faults, h->n_faults, h->cap_faults) = (struct gn_past_fault){ .begin = a->at,
										    .end = GN_NEVER,
										    .kind = kind,
										    .target = target,
										    .number = now->number,
										    .sides = now->sides };
}

/* Record the start of a cut or pair rule, and the end of those that the action @a has ended. */
static void note_additive(struct gn_past *h, const struct gn_active_faults *f, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	for (size_t i = 0; (a->ends || a->what == GN_ACTION_HEAL) && i < h->n_faults; i++) {
		struct gn_past_fault *past = &h->faults[i];

		if ((past->kind == GN_FAULT_CUT || past->kind == GN_FAULT_PAIR) && past->end == GN_NEVER &&
		    !gn_active_faults_has_additive(f, past->number))
			past->end = a->at;
	}
	if (a->ends || kind == GN_FAULT_PARTITION)
		return;
	*GN_APPEND(h->faults, h->n_faults, h->cap_faults) = (struct gn_past_fault){ .begin = a->at,
										    .end = GN_NEVER,
										    .kind = kind,
										    .number = a->fault,
										    .sides = a->sides,
										    .rule = a->rule };
}

static void apply_step(struct gn_past *h, struct gn_active_faults *f, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const bool of_nodes = gn_verb_is_on_nodes(a->what),
		   adds = kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR;
	const char *note;

	if (!of_nodes && gn_active_faults_apply(f, a, &note)) { /* it had no effect in the run either */
		gn_active_faults_revert(f, a);
		return;
	}
	if (adds || a->what == GN_ACTION_HEAL)
		note_additive(h, f, a);
	for (uint32_t i = 0; !adds && kind != GN_FAULT_NONE && i < gn_action_places(a); i++) {
		if (of_nodes)
			gn_active_faults_apply_node(f, a, i, &note);
		(kind == GN_FAULT_SET ? note_delay : note_fault)(h, f, a, gn_action_place(a, i));
	}
}

static void replay(struct gn_past *h, struct steps *s)
{
	struct gn_active_faults *f = gn_active_faults_new(h->topology);

	if (s->n)
		qsort(s->of, s->n, sizeof(*s->of), by_time);
	for (size_t i = 0; i < s->n && s->of[i].at != GN_NEVER; i++) {
		struct gn_action a = s->of[i].is_end ? gn_action_end(s->of[i].action, 0) : *s->of[i].action;

		a.at = s->of[i].at;
		a.fault = s->of[i].fault;
		apply_step(h, f, &a);
	}
	gn_active_faults_free(f);
}

int gn_past_load(const char *directory, sqlite3 *db, struct gn_past *ret, struct gn_err *err)
{
	struct steps steps = { .history = ret };
	int r = gn_past_topology(directory, gn_run_meta_int(db, "links", 0) > 0, &ret->topology, err);

	if (r)
		return r;
	if (ret->topology->n_nodes != gn_run_meta_int(db, "nodes", 0)) {
		ret->topology = gn_topology_free(ret->topology);
		return gn_fail(err, -EINVAL, "%s/topology.yaml does not belong to this run", directory);
	}
	if (!ret->topology->ideal)
		gn_paths_init(&ret->ways, ret->topology);
	add_steps(&steps, ret->topology->actions, ret->topology->n_actions, GN_NEVER);
	r = resolve_step_times(&steps, db, err);
	if (!r)
		r = gn_run_manual_entries(db, add_manual_entry, &steps, err);
	GN_EACH_ROW (q, db,
		     "SELECT t_ns, entry, coalesce(text, ''), nodes FROM choice"
		     " WHERE t_ns >= 0 AND nodes IS NOT NULL ORDER BY rowid",
		     GN_NO_ARGS, r, err)
		add_choice(ret, &steps, q);
	GN_EACH_ROW (q, db, "SELECT planned_ns, t_ns FROM manual_entry WHERE text = ? ORDER BY rowid",
		     GN_ROW(gn_text(GN_CLEAR_ENTRY)), r, err)
		clear_steps(&steps, (gn_time)sqlite3_column_int64(q, 0), (gn_time)sqlite3_column_int64(q, 1));
	if (!r)
		replay(ret, &steps);
	free(steps.of);
	return r;
}

/* ---- queries ---- */

static gn_dur delay_at(const struct gn_past *h, uint32_t direction, gn_time t)
{
	const struct gn_topology *topology = h->topology;

	for (size_t i = h->n_changes; i-- > 0;)
		if (h->changes[i].direction == direction && h->changes[i].at <= t)
			return h->changes[i].delay;
	return gn_is_pairwise(topology) ? gn_pair_shape_at(topology, direction).delay
					: topology->links[direction / 2].shape[direction % 2].delay;
}

/* Return the delay that replaced those of the links from @from to @to at the time @t, or NULL. */
static const struct gn_pair_shape *pair_delay_at(const struct gn_past *h, uint32_t from, uint32_t to,
						 gn_time t)
{
	const struct gn_pair_shape *latest = NULL;

	for (const struct gn_past_fault *f = h->faults; f < h->faults + h->n_faults && f->begin <= t; f++)
		if (gn_pair_rule_replaces_delay(f->rule) && t < f->end &&
		    gn_pair_rule_applies(f->rule, from, to))
			latest = &f->rule->shape;
	return latest;
}

void gn_past_find_path(struct gn_past *h, uint32_t from, uint32_t to, gn_time sent, struct gn_past_path *ret)
{
	ret->n = 0;
	ret->delay = ret->slowest_delay = 0;
	ret->slowest = GN_NONE;
	if (!h->topology || GN_MAX(from, to) >= h->topology->n_nodes - h->topology->hidden_switch)
		return;
	if (gn_is_pairwise(h->topology))
		ret->delay = ret->slowest_delay = delay_at(h, gn_pair_index(h->topology, from, to), sent);
	else
		ret->n = gn_paths_trace(&h->ways, from, to, ret->directions, GN_ARRAY_LEN(ret->directions));
	const struct gn_pair_shape *pair = pair_delay_at(h, from, to, sent);

	if (pair)
		ret->delay = ret->slowest_delay = pair->delay;
	for (uint32_t i = 0; !pair && i < ret->n; i++) {
		const gn_dur delay = delay_at(h, ret->directions[i], sent);

		ret->delay += delay;
		if (delay > ret->slowest_delay) {
			ret->slowest = ret->directions[i];
			ret->slowest_delay = delay;
		}
	}
}

static bool obstructs(const struct gn_past_fault *f, uint32_t from, uint32_t to,
		      const struct gn_past_path *path)
{
	for (uint32_t i = 0; f->kind == GN_FAULT_DOWN && i < path->n; i++)
		if (path->directions[i] / 2 == f->target)
			return true;
	if (f->kind == GN_FAULT_STOPPED || f->kind == GN_FAULT_PAUSE)
		return f->target == from || f->target == to;
	return f->sides && gn_is_blocked(&f->sides->reach, from, to);
}

const struct gn_past_fault *gn_past_longest_fault(const struct gn_past *h, uint32_t from, uint32_t to,
						  const struct gn_past_path *path, gn_time begin, gn_time end,
						  gn_dur *ret_duration)
{
	const struct gn_past_fault *longest = NULL;

	*ret_duration = 0;
	if (!h->topology || GN_MAX(from, to) >= h->topology->n_nodes)
		return NULL;
	for (size_t i = 0; i < h->n_faults && h->faults[i].begin < end; i++) {
		const struct gn_past_fault *f = &h->faults[i];
		const gn_time first = GN_MAX(f->begin, begin), last = GN_MIN(f->end, end);

		if (last > first && last - first > *ret_duration && obstructs(f, from, to, path)) {
			*ret_duration = last - first;
			longest = f;
		}
	}
	return longest;
}
