/* SPDX-License-Identifier: MIT */
#include "report/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/reader.h"
#include "topo/schedule/selectors.h"

void gn_history_done(struct gn_history *h)
{
	for (size_t i = 0; i < h->n_interactive; i++)
		gn_actions_done(&h->interactive[i]);
	free(h->interactive);
	gn_arena_done(&h->choices);
	free(h->faults);
	free(h->changes);
	gn_paths_done(&h->ways);
	gn_topology_free(h->topology);
	*h = (struct gn_history){ 0 };
}

int gn_history_topology(const char *directory, bool live, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", directory);
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const struct gn_load_options o = { .file = file, .network_only = true, .live = live };
	const int r = file ? gn_topology_load(&o, ret, &errors) : -ENOMEM;

	return r ? gn_fail(err, r, "%s", errors.n ? errors.lines[0] : strerror(-r)) : 0;
}

/* ---- scheduled and interactive actions ---- */

struct step {
	const struct gn_action *action;
	gn_time at; /* GN_NEVER if the step waits for a command that never finished */
	uint32_t fault, index;
};

struct steps {
	struct step *of;
	size_t n, cap;
	uint32_t next_fault;
};

static void steps_done(struct steps *s)
{
	free(s->of);
}

static int add_steps(struct steps *s, const struct gn_action *actions, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		if (actions[i].selection) /* the table `choice` has what really happened */
			continue;
		if (gn_grow(&s->of, s->n, &s->cap, sizeof(*s->of)))
			return -ENOMEM;
		s->of[s->n] = (struct step){ &actions[i], actions[i].after ? GN_NEVER : actions[i].at,
					     s->next_fault + actions[i].fault, (uint32_t)s->n };
		s->n++;
	}
	s->next_fault += n;
	return 0;
}

/* Compute the times of the scheduled steps that wait for a command. */
static int resolve_step_times(struct steps *s, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step,
		r = gn_run_query(db,
				 "SELECT id, max(coalesce(ready_ns, ended_ns)) AS t FROM command GROUP BY id"
				 " HAVING t >= 0 ORDER BY id",
				 &q, err);
	size_t i = 0;

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW)
		for (; i < s->n && s->of[i].action->after <= sqlite3_column_int64(q, 0); i++)
			if (s->of[i].action->after == sqlite3_column_int64(q, 0))
				s->of[i].at = (gn_time)sqlite3_column_int64(q, 1) + s->of[i].action->at;
	return gn_run_end(db, step, err);
}

/* Convert "delay 20ms, loss 5%; by hand" to ", delay: 20ms, loss: 5%". The detail can start with a direction,
 * such as "a_to_b: ", and a value can be a map. */
static void put_values(FILE *f, const char *detail)
{
	const bool one_way = !strncmp(detail, "a_to_b: ", 8) || !strncmp(detail, "b_to_a: ", 8);
	bool in_key = true;
	int depth = 0;

	fprintf(f, one_way ? ", %.8s{" : ", %.0s", detail);
	for (const char *c = detail + (one_way ? 8 : 0); *c && *c != ';'; c++) {
		depth += (*c == '{' || *c == '[') - (*c == '}' || *c == ']');
		if (*c == ' ' && !depth && c > detail && (in_key || c[-1] == ',')) {
			fputs(in_key ? ":" : "", f);
			in_key = !in_key;
		}
		fputc(*c, f);
	}
	fputs(one_way ? "}" : "", f);
}

/* Rebuild the schedule entry for a row of the table "action", such as "set: [n1, lan], delay: 20ms". */
static char *entry_of(const char *what, const char *target, const char *detail, long long duration)
{
	const char *middle = strstr(target, " - ");
	char *text = NULL;
	size_t n = 0;
	FILE *f = open_memstream(&text, &n);

	if (!f)
		return NULL;
	if (!strcmp(what, "partition"))
		fprintf(f, "%s: %.*s", what, (int)strcspn(detail, ";"), detail);
	else if (!strcmp(what, "cut") && strrchr(detail, ']'))
		fprintf(f, "cut: %.*s], one_way: %s", (int)(strrchr(detail, ']') - detail), detail,
			strstr(detail, GN_ONE_WAY_TEXT) ? "true" : "false");
	else if (!strcmp(what, "heal"))
		fputs("heal: true", f);
	else if (middle)
		fprintf(f, "%s: [%.*s, %s]", what, (int)(middle - target), target, middle + 3);
	else
		fprintf(f, "%s: %s", what, *target ? target : "network");
	if (!strcmp(what, "set"))
		put_values(f, detail);
	if (duration)
		fprintf(f, ", for: %lldns", duration);
	if (fclose(f)) {
		free(text);
		return NULL;
	}
	return text;
}

/* An action that cannot be parsed is assumed to have had no effect. */
static int add_interactive_action(struct gn_history *h, struct steps *s, sqlite3_stmt *q)
{
	GN_CLEANUP(gn_free_p)
	char *entry =
		entry_of((const char *)sqlite3_column_text(q, 1), (const char *)sqlite3_column_text(q, 2),
			 (const char *)sqlite3_column_text(q, 3), sqlite3_column_int64(q, 4));
	struct gn_actions made;

	if (!entry ||
	    gn_grow(&h->interactive, h->n_interactive, &h->cap_interactive, sizeof(*h->interactive)))
		return -ENOMEM;
	if (gn_topology_plan_action(h->topology, entry, (gn_time)sqlite3_column_int64(q, 0), &made, NULL))
		return 0;
	h->interactive[h->n_interactive++] = made;
	return add_steps(s, made.actions, made.n);
}

static int add_interactive_actions(struct gn_history *h, struct steps *s, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	/* The table `fault` has the end of a cut, a partition or a "set". A "set" that others hid for a while
	 * has a further row for each return, and in a result without that table, it ends at the next "reset".
	 * Other faults are ended by their inverse action. A "heal" row that some cut or partition outlasts
	 * only marks the end of one partition. */
	int step,
		r = gn_run_query(
			db,
			"WITH sets AS (SELECT t_ns, detail LIKE '%by hand' AS manual FROM action WHERE what = 'set'),"
			" shown AS (SELECT t_ns, until_ns, title, max(iif(t_ns IN (SELECT t_ns FROM sets WHERE manual),"
			"   t_ns, NULL)) OVER (PARTITION BY title ORDER BY t_ns) AS began FROM fault WHERE what = 'set'"
			"   AND t_ns NOT IN (SELECT t_ns FROM sets WHERE NOT manual)),"
			" lasted AS (SELECT began, iif(count(until_ns) = count(*), max(until_ns) - began, 0) AS ns"
			"   FROM shown GROUP BY title, began)"
			" SELECT t_ns, what, coalesce(target, ''), detail, CASE what WHEN 'set' THEN coalesce("
			"  (SELECT ns FROM lasted WHERE began = a.t_ns),"
			"  (SELECT min(b.t_ns) - a.t_ns FROM action AS b WHERE b.what = 'reset'"
			"   AND b.target = a.target AND b.t_ns > a.t_ns AND b.detail LIKE '%by hand'"
			"   AND b.detail NOT LIKE '%by selector%')) ELSE (SELECT until_ns - f.t_ns FROM fault AS f"
			"   WHERE f.what = a.what AND f.t_ns = a.t_ns AND f.what IN ('cut', 'partition')) END"
			" FROM action AS a WHERE t_ns >= 0 AND what NOT IN ('reset', 'uncut', 'publish')"
			" AND NOT (what = 'heal' AND EXISTS (SELECT 1 FROM fault AS f WHERE f.t_ns <= a.t_ns"
			"   AND f.what IN ('cut', 'partition') AND coalesce(until_ns > a.t_ns, 1)))"
			" AND detail LIKE '%by hand' AND detail NOT LIKE '%no effect%'"
			" AND detail NOT LIKE '%by selector%' ORDER BY t_ns, rowid",
			&q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW)
		if (add_interactive_action(h, s, q))
			return gn_fail(err, -ENOMEM, "out of memory");
	return gn_run_end(db, step, err);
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
static int add_choice(struct gn_history *h, struct steps *s, sqlite3_stmt *q)
{
	const struct gn_topology *t = h->topology;
	const gn_time at = (gn_time)sqlite3_column_int64(q, 0);
	const int64_t entry = sqlite3_column_int64(q, 1);
	GN_CLEANUP(gn_actions_done) struct gn_actions manual = { .n = 0 };
	const struct gn_choice *choice;
	struct gn_actions made;

	if (!entry && gn_topology_plan_action(t, (const char *)sqlite3_column_text(q, 2), at, &manual, NULL))
		return 0;
	const struct gn_selection *selection = entry ? find_selection(t->actions, t->n_actions, entry)
						     : find_selection(manual.actions, manual.n, 1);

	if (gn_grow(&h->interactive, h->n_interactive, &h->cap_interactive, sizeof(*h->interactive)))
		return -ENOMEM;
	if (!selection ||
	    gn_selection_recall(t, selection, (const char *)sqlite3_column_text(q, 3), &h->choices,
				&choice) ||
	    gn_selection_plan(t, selection, choice, at, &made, NULL))
		return 0;
	h->interactive[h->n_interactive++] = made;
	return add_steps(s, made.actions, made.n);
}

static int add_choices(struct gn_history *h, struct steps *s, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(db,
				   "SELECT t_ns, entry, coalesce(text, ''), nodes FROM choice"
				   " WHERE t_ns >= 0 AND nodes IS NOT NULL ORDER BY rowid",
				   &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW)
		if (add_choice(h, s, q))
			return gn_fail(err, -ENOMEM, "out of memory");
	return gn_run_end(db, step, err);
}

/* ---- replay ---- */

static int by_time(const void *a, const void *b)
{
	const struct step *x = a, *y = b;

	if (x->at != y->at)
		return x->at < y->at ? -1 : 1;
	return (x->index > y->index) - (x->index < y->index);
}

static int note_delay(struct gn_history *h, const struct gn_active_faults *f, const struct gn_action *a,
		      uint32_t direction)
{
	struct gn_shape shape;

	if (gn_active_faults_shape(f, direction, a->fields, &shape, NULL))
		return 0;
	if (gn_grow(&h->changes, h->n_changes, &h->cap_changes, sizeof(*h->changes)))
		return -ENOMEM;
	h->changes[h->n_changes++] = (struct gn_delay_change){ a->at, shape.delay, direction };
	return 0;
}

/* Record whether the action @a started or ended a fault at @target. */
static int note_fault(struct gn_history *h, const struct gn_active_faults *f, const struct gn_action *a,
		      uint32_t target)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const struct gn_fault *now = gn_active_fault_at(f, kind, target);
	size_t i = h->n_faults;

	while (i > 0 && (h->faults[i - 1].kind != kind || h->faults[i - 1].target != target))
		i--;
	if (i > 0 && h->faults[i - 1].end == GN_NEVER) {
		if (now && now->number == h->faults[i - 1].number)
			return 0;
		h->faults[i - 1].end = a->at;
	}
	if (!now)
		return 0;
	if (gn_grow(&h->faults, h->n_faults, &h->cap_faults, sizeof(*h->faults)))
		return -ENOMEM;
	h->faults[h->n_faults++] = (struct gn_past_fault){ .begin = a->at,
							   .end = GN_NEVER,
							   .kind = kind,
							   .target = target,
							   .number = now->number,
							   .sides = now->sides };
	return 0;
}

/* Record the start of a cut or pair rule, and the end of those that the action @a has ended. */
static int note_additive(struct gn_history *h, const struct gn_active_faults *f, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	for (size_t i = 0; (a->ends || a->what == GN_ACTION_HEAL) && i < h->n_faults; i++) {
		struct gn_past_fault *past = &h->faults[i];

		if ((past->kind == GN_FAULT_CUT || past->kind == GN_FAULT_PAIR) && past->end == GN_NEVER &&
		    !gn_active_faults_has_additive(f, past->number))
			past->end = a->at;
	}
	if (a->ends || kind == GN_FAULT_PARTITION)
		return 0;
	if (gn_grow(&h->faults, h->n_faults, &h->cap_faults, sizeof(*h->faults)))
		return -ENOMEM;
	h->faults[h->n_faults++] = (struct gn_past_fault){ .begin = a->at,
							   .end = GN_NEVER,
							   .kind = kind,
							   .number = a->fault,
							   .sides = a->sides,
							   .rule = a->rule };
	return 0;
}

static int apply_step(struct gn_history *h, struct gn_active_faults *f, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const bool of_nodes = kind >= GN_FAULT_STOPPED && kind < GN_FAULT_KINDS;
	const char *note;
	int r = of_nodes || kind == GN_FAULT_KINDS ? 0 : gn_active_faults_apply(f, a, &note);

	if (r == -E2BIG) { /* the action had no effect in the run either */
		gn_active_faults_revert(f, a);
		return 0;
	}
	if (!r && (kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR))
		return note_additive(h, f, a);
	if (!r && a->what == GN_ACTION_HEAL)
		r = note_additive(h, f, a);
	for (uint32_t i = 0; r >= 0 && kind != GN_FAULT_KINDS && i < gn_action_places(a); i++) {
		const uint32_t target = gn_action_place(a, i);

		if (of_nodes)
			r = gn_active_faults_apply_node(f, a, i, &note);
		if (r >= 0)
			r = kind == GN_FAULT_SET ? note_delay(h, f, a, target) : note_fault(h, f, a, target);
	}
	return GN_MIN(r, 0);
}

static int replay(struct gn_history *h, struct steps *s)
{
	struct gn_active_faults *f = NULL;
	int r = gn_active_faults_new(h->topology, &f);

	if (s->n)
		qsort(s->of, s->n, sizeof(*s->of), by_time);
	for (size_t i = 0; !r && i < s->n && s->of[i].at != GN_NEVER; i++) {
		struct gn_action a = *s->of[i].action;

		a.at = s->of[i].at;
		a.fault = s->of[i].fault;
		r = apply_step(h, f, &a);
	}
	gn_active_faults_free(f);
	return r;
}

int gn_history_load(const char *directory, sqlite3 *db, struct gn_history *ret, struct gn_err *err)
{
	GN_CLEANUP(steps_done) struct steps steps = { 0 };
	int r = gn_history_topology(directory, gn_run_meta_int(db, "links", 0) > 0, &ret->topology, err);

	if (r)
		return r;
	if (ret->topology->n_nodes != gn_run_meta_int(db, "nodes", 0)) {
		ret->topology = gn_topology_free(ret->topology);
		return gn_fail(err, -EINVAL, "%s/topology.yaml does not belong to this run", directory);
	}
	r = ret->topology->ideal ? 0 : gn_paths_init(&ret->ways, ret->topology);
	if (!r)
		r = add_steps(&steps, ret->topology->actions, ret->topology->n_actions);
	if (!r)
		r = resolve_step_times(&steps, db, err);
	if (!r)
		r = add_interactive_actions(ret, &steps, db, err);
	if (!r)
		r = add_choices(ret, &steps, db, err);
	return r ? r : replay(ret, &steps);
}

/* ---- queries ---- */

static gn_dur delay_at(const struct gn_history *h, uint32_t direction, gn_time t)
{
	const struct gn_topology *topology = h->topology;

	for (size_t i = h->n_changes; i-- > 0;)
		if (h->changes[i].direction == direction && h->changes[i].at <= t)
			return h->changes[i].delay;
	return gn_is_pairwise(topology) ? gn_pair_shape_at(topology, direction).delay
					: topology->links[direction / 2].shape[direction % 2].delay;
}

/* Return the delay that replaced those of the links from @from to @to at the time @t, or NULL. */
static const struct gn_pair_shape *pair_delay_at(const struct gn_history *h, uint32_t from, uint32_t to,
						 gn_time t)
{
	const struct gn_pair_shape *latest = NULL;

	for (const struct gn_past_fault *f = h->faults; f < h->faults + h->n_faults && f->begin <= t; f++)
		if (f->rule && f->rule->sets_delay && t < f->end && gn_pair_rule_applies(f->rule, from, to))
			latest = &f->rule->shape;
	return latest;
}

void gn_history_path(struct gn_history *h, uint32_t from, uint32_t to, gn_time sent, struct gn_past_path *ret)
{
	ret->n = 0;
	ret->delay = ret->slowest_delay = 0;
	ret->slowest = GN_NONE;
	if (!h->topology || GN_MAX(from, to) >= h->topology->n_nodes - h->topology->hidden_switch)
		return;
	if (gn_is_pairwise(h->topology))
		ret->delay = ret->slowest_delay = delay_at(h, gn_pair_index(h->topology, from, to), sent);
	else if (gn_paths_trace(&h->ways, from, to, ret->directions, GN_ARRAY_LEN(ret->directions), &ret->n))
		ret->n = 0;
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
	switch (f->kind) {
	case GN_FAULT_PARTITION:
	case GN_FAULT_CUT:
		return gn_is_blocked(&f->sides->reach, from, to);
	case GN_FAULT_DOWN:
		for (uint32_t i = 0; i < path->n; i++)
			if (path->directions[i] / 2 == f->target)
				return true;
		return false;
	case GN_FAULT_STOPPED:
	case GN_FAULT_PAUSE:
		return f->target == from || f->target == to;
	case GN_FAULT_SET:
	case GN_FAULT_PAIR:
	case GN_FAULT_CPU:
	case GN_FAULT_MEMORY:
	case GN_FAULT_CLOCK:
	case GN_FAULT_DISK:
	case GN_FAULT_KINDS:
		break;
	}
	return false;
}

const struct gn_past_fault *gn_history_longest_fault(const struct gn_history *h, uint32_t from, uint32_t to,
						     const struct gn_past_path *path, gn_time begin,
						     gn_time end, gn_dur *ret_duration)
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
