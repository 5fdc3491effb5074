/* SPDX-License-Identifier: MIT */
/* Attributes the anomalies and lost writes of a run to the faults that caused them, and records them with
 * each fault's impact on the reads. The checkers find the anomalies, and evidence.h judges the guarantees.
 * The outcome is stored, so checks, the summary and hunts agree. */
#include "store/schema.h"
#include "store/consistency/evidence.h"
#include "store/consistency/isolation.h"
#include "store/consistency/suspects.h"
#include "store/gaps.h"
#include "topo/client.h"

enum { TEXTS_PER_KIND = 5 };

/* An anomaly, or a row of the table lost_write. */
struct entry {
	const struct gn_anomaly *a;
	int64_t start, end; /* of the operation that shows it */
	int64_t since;	    /* for a stale read: when the write that it missed was complete */
	int32_t target;
	uint32_t key;
	const struct gn_recorded_fault *fault; /* or NULL */
	struct gn_suspects suspects;	       /* of a stale read */
	bool is_example;
};

struct writer {
	sqlite3 *db;
	sqlite3_stmt *anomaly;
	struct gn_recorded_faults faults;
};

struct analysis {
	struct writer *w;
	const char *name;
	struct gn_past_history p;
	struct gn_findings f;
	struct entry *entries; /* one for each anomaly */
	size_t n;
};

static int compare(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

/* ---- causes ---- */

/* Stale reads come first, then lost values, and then the anomalies that may take their cause from these. */
enum group { STALE, LOST, OTHER };

static enum group group_of(const struct entry *e)
{
	if (e->a->property == GN_GUARANTEE_NO_LOST || e->a->property == GN_GUARANTEE_NO_REVOKED)
		return LOST;
	return e->a->property == GN_GUARANTEE_NO_STALE_READS ? STALE : OTHER;
}

static int compare_lags(const struct entry *x, const struct entry *y)
{
	return compare(group_of(x), group_of(y)) ?: compare(x->target, y->target) ?: compare(x->key, y->key) ?: compare(x->since, y->since);
}

static int compare_by_lag(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	return compare_lags(x, y) ?: compare(x->end, y->end);
}

/* A lag is a series of reads at which one replica missed the same write. Return the entry after that of @e.
 */
static struct entry *after_lag(struct entry *e, const struct entry *limit)
{
	return e + GN_BISECT(i, 0, limit - e, !compare_lags(e, &e[i]));
}

/* A service that lags without any fault has a usual staleness, which no fault is blamed for. */
static void blame_stale_reads(const struct gn_recorded_faults *f, struct entry *entries, struct entry *limit)
{
	const size_t standing = gn_faults_begun(f, GN_RECORDING_DELAY);
	const int64_t calm_until = standing < f->n ? f->all[standing].begin : 0;
	int64_t usual = 0;

	for (struct entry *e = entries; e < limit; e++)
		if (after_lag(e, limit)[-1].end < calm_until)
			usual = GN_MAX(usual, e->a->staleness);
	for (struct entry *e = entries, *after; e < limit; e = after) {
		after = after_lag(e, limit);
		while (e < after && e->a->staleness <= 2 * usual)
			e++;
		if (e == after)
			continue;
		const struct gn_suspects suspects = gn_suspects_find(f, e->target, e->since, e->end);

		for (; e < after; e++) {
			e->suspects = suspects;
			e->fault = suspects.only;
		}
	}
}

/* The writes from @entries up to @limit are sorted by their targets, and then by their acknowledgments. */
static void blame_losses(const struct gn_recorded_faults *f, struct entry *entries, struct entry *limit)
{
	int64_t last = 0;

	for (struct entry *e = limit; e-- > entries;) {
		if (e + 1 == limit || e[1].target != e->target || e[1].end - e->end > GN_SHORTLY)
			last = e->end;
		e->fault = gn_cause_of_loss(f, e->target, e->start, last);
	}
}

/* An anomaly whose witness has a stale read shares its cause. @stale has these reads' entries by operation.
 */
static void blame_other(struct analysis *s, struct entry *e, const struct entry *const *stale)
{
	const uint32_t *witness = s->f.witnesses + e->a->witness;
	int64_t since = INT64_MIN;

	for (uint32_t i = 0; i < e->a->n_witness; i++) {
		if (stale[witness[i]]) {
			e->fault = stale[witness[i]]->fault;
			return;
		}
		if (s->p.h.ops[witness[i]].start < e->start)
			since = GN_MAX(since, s->p.h.ops[witness[i]].start);
	}
	since = since == INT64_MIN ? e->start : since;
	e->fault = gn_suspects_find(&s->w->faults, e->target, since, e->end).only;
}

static void blame(struct analysis *s)
{
	GN_CLEANUP(gn_free_p) const struct entry **by_op = gn_alloc(s->p.h.n_ops, sizeof(*by_op));

	qsort(s->entries, s->n, sizeof(*s->entries), compare_by_lag);
	struct entry *lost = s->entries + GN_BISECT(i, 0, s->n, group_of(&s->entries[i]) < LOST);
	struct entry *others = s->entries + GN_BISECT(i, 0, s->n, group_of(&s->entries[i]) < OTHER);

	blame_stale_reads(&s->w->faults, s->entries, lost);
	blame_losses(&s->w->faults, lost, others);
	for (const struct entry *e = s->entries; e < lost; e++)
		by_op[e->a->op] = e;
	for (struct entry *e = others; e < s->entries + s->n; e++)
		blame_other(s, e, by_op);
}

/* ---- rows ---- */

static void list_anomalies(struct analysis *s)
{
	const struct gn_history *h = &s->p.h;

	s->entries = gn_alloc(s->n, sizeof(*s->entries));
	for (size_t i = 0; i < s->n; i++) {
		const struct gn_anomaly *a = &s->f.anomalies[i];
		const struct gn_op *op = &h->ops[a->op];

		s->entries[i] =
			(struct entry){ a,
					op->start,
					op->end,
					.since = a->staleness ? op->start - a->staleness - 2 * h->clock_error
							      : 0,
					.target = s->p.sources[a->op].target,
					.key = op->key,
					.is_example = s->f.of[a->property].example == i };
	}
}

/* Write what each client's reads saw of the fault @x, and make the stalest of them an example. */
static int write_read_impact(struct analysis *s, const struct gn_recorded_fault *x, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct reads {
		int64_t n, stale, staleness;
	} *of = gn_alloc(GN_CLIENT_INSTANCES_MAX + 1, sizeof(*of));
	int64_t from = x->begin, to = x->end;
	struct entry *stalest = NULL;
	int r = 0;

	for (struct entry *e = s->entries; e < s->entries + s->n; e++) {
		if (!gn_is_suspect(&s->w->faults, &e->suspects, x))
			continue;
		struct reads *own = &of[s->p.sources[e->a->op].client];

		own->stale++;
		own->staleness = GN_MAX(own->staleness, e->a->staleness);
		from = GN_MIN(from, e->start);
		to = GN_MAX(to, e->start);
		stalest = stalest && stalest->a->staleness >= e->a->staleness ? stalest : e;
	}
	if (stalest)
		stalest->is_example = true;
	for (size_t i = 0; i < s->p.h.n_ops; i++) {
		const struct gn_op *op = &s->p.h.ops[i];

		of[s->p.sources[i].client].n += op->function == GN_OP_READ && op->outcome == GN_OP_OK &&
						op->start >= from && op->start <= to;
	}
	GN_EACH_ROW (q, s->w->db, "SELECT id FROM client WHERE history = ? AND id BETWEEN 1 AND ?",
		     GN_ROW(gn_text(s->name), gn_integer(GN_CLIENT_INSTANCES_MAX)), r, err) {
		const struct reads *own = &of[sqlite3_column_int(q, 0)];

		r = gn_db_execute(s->w->db, "INSERT INTO read_impact VALUES(?, ?, ?, ?, ?)",
				  GN_ROW(gn_integer(x->id), gn_integer(own - of), gn_integer(own->n),
					 gn_integer(own->stale), gn_integer(own->staleness)),
				  err);
	}
	return r;
}

static struct gn_value fault_of(const struct entry *e)
{
	return e->fault ? gn_integer(e->fault->id) : GN_NULL;
}

static struct gn_value target_of(const struct entry *e)
{
	return e->target ? gn_integer(e->target) : GN_NULL;
}

static int write_anomaly(const struct analysis *s, const struct entry *e, int64_t id, struct gn_err *err)
{
	const struct gn_history *h = &s->p.h;
	const struct gn_anomaly *a = e->a;
	GN_CLEANUP(gn_free_p) char *text = e->is_example ? gn_anomaly_text(h, &s->f, a) : NULL;
	int r = gn_db_insert(
		s->w->anomaly,
		GN_ROW(gn_integer(id), gn_text(s->name), gn_text(gn_guarantees[a->property].anomaly),
		       gn_text(e->key ? gn_history_text(h, e->key) : NULL),
		       gn_integer(a->property == GN_GUARANTEE_NO_LOST ? e->end : e->start),
		       gn_integer(s->p.sources[a->op].client), target_of(e),
		       gn_text(a->value ? gn_history_text(h, a->value) : NULL),
		       group_of(e) == STALE ? gn_integer(a->staleness) : GN_NULL, fault_of(e), gn_text(text)),
		err);

	for (uint32_t i = 0; !r && text && i < a->n_witness; i++)
		r = gn_db_execute(
			s->w->db, "INSERT INTO witness VALUES(?, ?)",
			GN_ROW(gn_integer(id), gn_integer(s->p.sources[s->f.witnesses[a->witness + i]].row)),
			err);
	return r;
}

static int compare_by_start(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	return compare(x->start, y->start) ?: compare(x->a - y->a, 0);
}

/* @last_id is that of the last row of the table anomaly. */
static int write_anomalies(struct analysis *s, int64_t *last_id, struct gn_err *err)
{
	size_t written[GN_N_GUARANTEES] = { 0 };
	int r = 0;

	list_anomalies(s);
	blame(s);
	qsort(s->entries, s->n, sizeof(*s->entries), compare_by_start);
	for (size_t i = 0; !r && i < s->w->faults.n; i++)
		r = write_read_impact(s, &s->w->faults.all[i], err);
	for (struct entry *e = s->entries; !r && e < s->entries + s->n; e++) {
		e->is_example |= written[e->a->property]++ < TEXTS_PER_KIND;
		r = write_anomaly(s, e, ++*last_id, err);
	}
	return r;
}

static void analysis_done(struct analysis *s)
{
	gn_past_history_done(&s->p);
	gn_findings_done(&s->f);
	free(s->entries);
}

static int write_history(struct writer *w, const char *name, int64_t *last_id, struct gn_err *err)
{
	GN_CLEANUP(analysis_done) struct analysis s = { .w = w, .name = name };
	int r = gn_past_history_read(w->db, name, &s.p, err);

	if (!r)
		r = gn_faults_select(w->db, &w->faults, GN_OF_CLIENTS("history = ?"), gn_text(name), err);
	if (r)
		return r;
	if (s.p.stores == GN_SEPARATED_STORES) /* this has no effect on a result that is only being read */
		gn_db_add_gap(w->db,
			      (struct gn_gap){ GN_GAP_SEPARATE_STORES, GN_GAP_UNTIMED, GN_NONE,
					       .subject = "the default history" },
			      NULL);
	const struct gn_checked_history checked = { w->db, name, &s.p, &s.f, &w->faults };

	if (gn_is_transactional(s.p.h.model))
		return gn_derive_isolation(checked, last_id, err);
	gn_history_check(&s.p.h, GN_SEARCH_BUDGET, &s.f);
	const char *setup_error = gn_find_setup_error(&checked);

	s.n = setup_error ? 0 : s.f.n_anomalies;
	r = gn_judge_guarantees(&checked, setup_error, err);
	return r ? r : write_anomalies(&s, last_id, err);
}

static int write_lost_writes(struct writer *w, int64_t *last_id, struct gn_err *err)
{
	static const char sql[] =
		"SELECT t_ns, acknowledged_ns, target, client, value FROM lost_write ORDER BY 3, 2, rowid";
	GN_CLEANUP(gn_free_p) struct entry *entries = NULL;
	size_t n = 0, cap = 0, i = 0;
	int r = 0;

	GN_EACH_ROW (q, w->db, sql, GN_NO_ARGS, r, err)
		*GN_APPEND(entries, n, cap) =
			(struct entry){ NULL, gn_time_column(q, 0), gn_time_column(q, 1),
					.target = sqlite3_column_int(q, 2) };
	if (r || !n)
		return r;
	r = gn_faults_select(w->db, &w->faults, "SELECT DISTINCT -client FROM lost_write", GN_NULL, err);
	blame_losses(&w->faults, entries, entries + n);
	GN_EACH_ROW (q, w->db, sql, GN_NO_ARGS, r, err) {
		if (i == n)
			break;
		const struct entry *e = &entries[i++];

		r = gn_db_insert(w->anomaly,
				 GN_ROW(gn_integer(++*last_id), GN_NULL, gn_text("lost"), GN_NULL,
					gn_integer(e->end), gn_integer(sqlite3_column_int64(q, 3)),
					target_of(e), gn_text(gn_db_text(q, 4)), GN_NULL, fault_of(e),
					GN_NULL),
				 err);
	}
	return r;
}

static void writer_done(struct writer *w)
{
	sqlite3_finalize(w->anomaly);
	gn_recorded_faults_done(&w->faults);
}

int gn_derive_consistency(sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(writer_done) struct writer w = { .db = db };
	int64_t last_id = 0;

	if (!gn_db_number(db, "SELECT 1 FROM workload UNION ALL SELECT 1 FROM lost_write", GN_NO_ARGS))
		return 0;
	int r = gn_recorded_faults_read(db, &w.faults, err);

	if (!r && gn_schema_insert(db, GN_TABLE_ANOMALY, 1, &w.anomaly))
		r = gn_db_error(db, err);
	GN_EACH_OPTIONAL_ROW (q, db, GN_HISTORIES_SQL, GN_NO_ARGS)
		r = r ? r : write_history(&w, gn_db_string(q, 0), &last_id, err);
	return r ? r : write_lost_writes(&w, &last_id, err);
}
