/* SPDX-License-Identifier: MIT */
/*
 * Measures how long the nodes took to agree after each fault; gossipnet-results(5) has the definition.
 *
 * Any change of one node breaks an agreement or makes one. If the nodes agree at a checkpoint, the agreement
 * therefore began with their last change or with the end of a fault, which can bring a leader back. Only the
 * checkpoints need to be examined.
 */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "store/service/largest_part.h"

/* Faults that are scheduled for one instant start a little apart. */
#define SIMULTANEOUS ((int64_t)(50 * GN_MSEC))

struct fault_period {
	int64_t id, t, until;
};

struct judge {
	const struct gn_state_history *h;
	struct gn_largest_part *part;
	struct fault_period *faults; /* by start */
	int64_t *ends;		     /* of the faults that are not instantaneous, ascending */
	size_t n, cap, n_ends;
	bool *before, *among; /* by node: in the largest part before the fault, and at the checkpoint */
};

/* What the nodes of the largest part show at a checkpoint. */
struct finding {
	bool agree;
	const char *value; /* of the nodes that are not leaders */
	int64_t changed;   /* time of the last change */
};

/* ---- one checkpoint ---- */

static bool has_word(const char *text, const char *word)
{
	for (const char *at = text; word && *word && (at = strstr(at, word)); at++)
		if ((at == text || !isalnum((unsigned char)at[-1])) &&
		    !isalnum((unsigned char)at[strlen(word)]))
			return true;
	return false;
}

/* Return whether @value is a view from before the fault that names a node which has been lost since. */
static bool is_stale(const struct judge *j, const struct fault_period *f, const char *value)
{
	bool is_old = false, names_lost_node = false;

	for (size_t i = 0; i < j->h->n; i++) {
		const struct gn_state_holder *node = &j->h->nodes[i];
		const char *old = gn_state_before(node, f->t)->value;

		is_old |= j->among[i] && old && !strcmp(old, value);
		names_lost_node |= j->before[i] && !j->among[i] &&
				   (has_word(value, node->name) || has_word(value, node->ip));
	}
	return is_old && names_lost_node;
}

static struct finding examine(struct judge *j, const struct fault_period *f, int64_t t)
{
	struct finding found = { .changed = INT64_MIN };
	int64_t leaders = 0;

	gn_largest_part_before(j->part, t, j->among);
	for (size_t i = 0; i < j->h->n; i++) {
		const struct gn_state_change *c = gn_state_before(&j->h->nodes[i], t);

		if (!j->among[i])
			continue;
		if (!c->value || (!c->is_leader && found.value && strcmp(c->value, found.value)))
			return found;
		found.changed = GN_MAX(found.changed, c->t);
		leaders += c->is_leader;
		if (!c->is_leader)
			found.value = c->value;
	}
	found.agree = leaders == j->h->leaders && (found.value ? !is_stale(j, f, found.value) : leaders);
	return found;
}

/* ---- one fault ---- */

/* Return the time at which the observation of fault @i ends: when the next fault starts, or with the run. */
static int64_t horizon_of(const struct judge *j, size_t i)
{
	for (size_t next = i + 1; next < j->n; next++)
		if (j->faults[next].t - j->faults[i].t > SIMULTANEOUS)
			return j->faults[next].t;
	return j->h->end + 1; /* in a run that is in progress, the last change defines the end */
}

/* Examine the checkpoints of fault @i until one decides. @first_end: the first entry of j->ends to try. */
static struct finding follow(struct judge *j, size_t i, size_t first_end, int64_t *ret_checkpoint)
{
	const struct fault_period *f = &j->faults[i];
	const int64_t horizon = horizon_of(j, i);
	int64_t disagreed = INT64_MIN; /* the last checkpoint without agreement */

	gn_largest_part_before(j->part, f->t, j->before);
	for (size_t k = first_end;; k++) {
		const int64_t t = k < j->n_ends ? GN_MIN(j->ends[k], horizon) : horizon;
		struct finding found = examine(j, f, t);

		*ret_checkpoint = t;
		found.changed = GN_MAX(found.changed, disagreed);
		/* Before the fault's own end, it is too early to say that it changed nothing. */
		if (t == horizon ||
		    (found.agree && (found.changed >= f->t || (f->until > f->t && t >= f->until))))
			return found;
		if (!found.agree)
			disagreed = t;
	}
}

static int judge_fault(sqlite3 *db, struct judge *j, size_t i, size_t first_end, struct gn_err *err)
{
	const struct fault_period *f = &j->faults[i];
	int64_t checkpoint;
	const struct finding found = follow(j, i, first_end, &checkpoint);
	const bool changed = found.agree && found.changed >= f->t, is_role = j->h->leaders;
	GN_CLEANUP(gn_free_p) char *leaders = is_role ? gn_state_leaders(j->h, j->among, checkpoint) : NULL;
	const char *outcome = changed ? "agreed" : "unchanged", *value = is_role ? leaders : found.value;

	if (is_role && !leaders)
		return gn_fail(err, -ENOMEM, "out of memory");
	return gn_db_execute(db, "INSERT INTO agreement VALUES(?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(f->id), gn_text(j->h->name),
				    gn_text(found.agree ? outcome : "never"),
				    changed ? gn_integer(found.changed - f->t) : GN_NULL,
				    gn_text(found.agree ? value : NULL)),
			     err);
}

/* ---- all faults ---- */

static int compare_times(const void *pa, const void *pb)
{
	const int64_t a = *(const int64_t *)pa, b = *(const int64_t *)pb;

	return (a > b) - (a < b);
}

static int read_faults(sqlite3 *db, struct judge *j, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_db_select(db,
				   "SELECT id, t_ns, ifnull(until_ns, ?2) FROM fault"
				   " WHERE t_ns BETWEEN 0 AND ?1 ORDER BY t_ns, id",
				   GN_ROW(gn_integer(j->h->end), gn_integer(INT64_MAX)), &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		if (gn_grow(&j->faults, j->n, &j->cap, sizeof(*j->faults)))
			return gn_fail(err, -ENOMEM, "out of memory");
		j->faults[j->n++] =
			(struct fault_period){ sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1),
					       sqlite3_column_int64(q, 2) };
	}
	return gn_run_end(db, step, err);
}

static int judge_all(sqlite3 *db, struct judge *j, struct gn_err *err)
{
	int r = 0;

	for (size_t i = 0; i < j->n; i++)
		if (j->faults[i].until > j->faults[i].t)
			j->ends[j->n_ends++] = j->faults[i].until;
	qsort(j->ends, j->n_ends, sizeof(*j->ends), compare_times);
	for (size_t i = 0, first_end = 0; !r && i < j->n; i++) {
		while (first_end < j->n_ends && j->ends[first_end] - j->faults[i].t <= SIMULTANEOUS)
			first_end++;
		r = judge_fault(db, j, i, first_end, err);
	}
	return r;
}

static int judge_init(sqlite3 *db, struct judge *j, struct gn_err *err)
{
	int r = gn_largest_part_new(db, j->h, &j->part, err);

	if (!r)
		r = read_faults(db, j, err);
	if (r)
		return r;
	j->ends = calloc(j->n + 1, sizeof(*j->ends));
	j->before = calloc(j->h->n, sizeof(*j->before));
	j->among = calloc(j->h->n, sizeof(*j->among));
	if (!j->ends || !j->before || !j->among)
		return gn_fail(err, -ENOMEM, "out of memory");
	return 0;
}

static void judge_done(struct judge *j)
{
	gn_largest_part_free(j->part);
	free(j->faults);
	free(j->ends);
	free(j->before);
	free(j->among);
}

int gn_derive_agreement(sqlite3 *db, const struct gn_state_history *h, struct gn_err *err)
{
	GN_CLEANUP(judge_done) struct judge j = { .h = h };
	const int r = judge_init(db, &j, err);

	return r ? r : judge_all(db, &j, err);
}

/* ---- the end of the run ---- */

/* Return whether the nodes agree just before some change after @since, or at the end. */
static bool agree_since(struct judge *j, int64_t since)
{
	static const struct fault_period none = { 0 };
	const struct fault_period *f = j->n ? &j->faults[j->n - 1] : &none;

	gn_largest_part_before(j->part, f->t, j->before);
	for (const struct gn_state_holder *node = j->h->nodes; node < j->h->nodes + j->h->n; node++)
		for (size_t k = node->n; k-- > 0 && node->changes[k].t > since;)
			if (node->changes[k].t <= j->h->end && examine(j, f, node->changes[k].t).agree)
				return true;
	return examine(j, f, j->h->end + 1).agree;
}

static bool ever_had_value(const struct gn_state_history *h)
{
	for (size_t i = 0; i < h->n; i++)
		for (size_t k = 0; k < h->nodes[i].n; k++)
			if (h->nodes[i].changes[k].value)
				return true;
	return false;
}

/* Say why the nodes in j->among do not agree at the end. Only the nodes that have shown their state since
 * they started can prove a disagreement. */
static void explain(const struct judge *j, struct gn_judgment *ret)
{
	const struct gn_state_history *h = j->h;
	const char *value = NULL, *holder = NULL, *silent = NULL;
	int64_t leaders = 0;

	for (size_t i = 0; i < h->n; i++) {
		const struct gn_state_change *c = gn_state_before(&h->nodes[i], h->end + 1);
		const char *name = h->nodes[i].name;

		if (!j->among[i])
			continue;
		if (c->is_starting) {
			silent = name;
		} else if (!c->value) {
			gn_judge(ret, GN_CHECK_FAILED, "%s is running, but its %s has no value", name,
				 h->name);
		} else if (c->is_leader) {
			leaders++;
		} else if (!value) {
			value = c->value;
			holder = name;
		} else if (strcmp(value, c->value)) {
			gn_judge(ret, GN_CHECK_FAILED, "%s is \"%.60s\" at %s, but \"%.60s\" at %s", h->name,
				 value, holder, c->value, name);
		}
	}
	if (silent && leaders <= h->leaders)
		gn_judge(ret, GN_CHECK_UNJUDGED, "%s has not shown its %s since it started", silent, h->name);
	else if (!value && !leaders)
		gn_judge(ret, GN_CHECK_UNJUDGED, "no node with the state %s is running at the end", h->name);
	else if (leaders != h->leaders)
		gn_judge(ret, GN_CHECK_FAILED, "%s: the number of leaders is %" PRId64 " instead of %" PRId64,
			 h->name, leaders, h->leaders);
	else
		gn_judge(ret, GN_CHECK_FAILED, "%s is still \"%.60s\" at %s, which names a lost node",
			 h->name, value ? value : "", holder ? holder : "");
}

int gn_judge_agreement(sqlite3 *db, const struct gn_state_history *h, int64_t since, struct gn_judgment *ret,
		       struct gn_err *err)
{
	GN_CLEANUP(judge_done) struct judge j = { .h = h };
	const int r = judge_init(db, &j, err);
	bool divided = false;

	if (r || agree_since(&j, since))
		return r;
	for (size_t i = 0; i < h->n; i++)
		divided |= !j.among[i] && gn_state_before(&h->nodes[i], h->end + 1)->is_running;
	if (!ever_had_value(h))
		gn_judge(ret, GN_CHECK_UNJUDGED, "the state %s never had a value", h->name);
	else if (divided)
		gn_judge(ret, GN_CHECK_UNJUDGED, "the network is still divided at the end");
	else
		explain(&j, ret);
	return 0;
}
