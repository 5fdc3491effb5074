/* SPDX-License-Identifier: MIT */
/*
 * Checks the histories of a run, attributes their anomalies and the lost writes to the faults, and fills the
 * tables consistency, anomaly, witness and read_impact. The checkers know nothing of faults, so this file
 * also decides whether a history is evidence enough about the run. The outcome is stored, so checks, the
 * summary and hunts agree.
 *
 * Missing evidence prevents a pass, but does not hide a violation: load and clock errors only widen the
 * intervals of operations, and a missing record only removes constraints. Only a history that points to an
 * error in the setup, such as data from an earlier run, is unjudged as a whole.
 */
#include "history/check.h"
#include "store/schema.h"
#include "store/consistency/histories.h"
#include "store/consistency/suspects.h"
#include "topo/client.h"

enum { TEXTS_PER_KIND = 5, FEW_OPERATIONS = 10 };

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

static bool is_read(const struct gn_op *op)
{
	return op->function == GN_OP_READ;
}

/* ---- evidence ---- */

static size_t count_members(const struct gn_history *h, const struct gn_op *read)
{
	size_t n = 0;

	for (uint32_t i = read->first_range; i < read->first_range + read->n_ranges; i++)
		n += h->ranges[i].last - h->ranges[i].first + 1;
	return n;
}

static size_t count_acknowledged(const struct gn_history *h, int64_t before)
{
	size_t n = 0;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		n += !is_read(op) && op->outcome == GN_OP_OK && op->start < before;
	return n;
}

/* Return whether the server of the read @full returned fewer values later. */
static bool shrinks_after(const struct analysis *s, const struct gn_op *full)
{
	const struct gn_history *h = &s->p.h;
	const size_t size = count_members(h, full);

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (is_read(op) && op->outcome == GN_OP_OK && op->start > full->end &&
		    s->p.sources[op - h->ops].target == s->p.sources[full - h->ops].target &&
		    count_members(h, op) < size)
			return true;
	return false;
}

/* Reads that return one page of a set stay at a round size from a time on that no fault explains. */
static bool reads_one_page(const struct analysis *s)
{
	const struct gn_history *h = &s->p.h;
	const struct gn_recorded_faults *f = &s->w->faults;
	size_t size = 0, least_final = SIZE_MAX;
	const struct gn_op *full = NULL; /* the first read of that size */

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (!is_read(op) || op->outcome != GN_OP_OK)
			continue;
		const size_t n = count_members(h, op);

		if (!full || n > size || (n == size && op->end < full->end))
			full = op;
		size = GN_MAX(size, n);
		least_final = op->final ? GN_MIN(least_final, n) : least_final;
	}
	if (!full || size < FEW_OPERATIONS || (size % 10 && size & (size - 1)) || least_final != size ||
	    count_acknowledged(h, INT64_MAX) < count_acknowledged(h, full->end) + FEW_OPERATIONS ||
	    shrinks_after(s, full))
		return false;
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (count_acknowledged(h, x->begin - GN_SHORTLY) <= size &&
		    size <= count_acknowledged(h, x->end))
			return false;
	return true;
}

/* Return whether the first invented value is one that a client of another history has sent. */
static bool shares_data(const struct analysis *s)
{
	for (const struct gn_anomaly *a = s->f.anomalies; a < s->f.anomalies + s->f.n_anomalies; a++)
		if (a->property == GN_GUARANTEE_NO_INVENTED && a->value)
			return gn_db_number(s->w->db,
					    "SELECT count(*) FROM operation JOIN client ON id = client"
					    " WHERE function != 'read' AND history != ? AND value = ?",
					    GN_ROW(gn_text(s->name),
						   gn_text(gn_history_text(&s->p.h, a->value)))) > 0;
	return false;
}

/* Return why the history says nothing for or against the service, or NULL. */
static const char *find_setup_error(const struct analysis *s)
{
	const struct gn_history *h = &s->p.h;
	const bool is_set = h->model == GN_HISTORY_SET;
	GN_CLEANUP(gn_free_p) bool *written = gn_alloc(h->n_texts + 1, sizeof(*written));
	/* By key: until when a read may show what the service held before the run. */
	GN_CLEANUP(gn_free_p) const struct gn_op **first = gn_alloc(h->n_texts + 1, sizeof(*first));
	bool any_read = false, any_written = false, is_proven = false;

	if (shares_data(s))
		return "a read returned a value of another history; put $KEY into the requests, or give the clients the same \"history\"";
	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (!is_read(op))
			written[op->value] = true;
		if (op->outcome != GN_OP_OK)
			continue;
		*(is_read(op) ? &any_read : &any_written) = true;
		if (is_read(op) == is_set && (!first[op->key] || op->end < first[op->key]->end))
			first[op->key] = op;
	}
	for (const struct gn_anomaly *a = s->f.anomalies; a < s->f.anomalies + s->f.n_anomalies; a++) {
		const struct gn_op *op = &h->ops[a->op];

		if (a->property == GN_GUARANTEE_NO_INVENTED &&
		    (!first[op->key] || op->start <= first[op->key]->end))
			return "a first read returned a value that this run had not written; start the service without data,"
			       " and check \"value\" in read";
	}
	if (s->f.of[GN_GUARANTEE_NO_LOST].count && reads_one_page(s))
		return "the reads stopped growing at a round size, without a fault; let read return all values,"
		       " not one page";
	for (size_t i = 0; i < h->n_ranges; i++)
		is_proven |= written[h->ranges[i].first] || written[h->ranges[i].last];
	for (const struct gn_op *op = h->ops; !is_set && op < h->ops + h->n_ops; op++)
		is_proven |= is_read(op) && op->outcome == GN_OP_OK && written[op->value];
	if (is_proven || !any_read)
		return NULL;
	return !any_written ? "no write was acknowledged"
			    : s->p.doubt ?: "no read returned a written value; check that the client reads what it writes";
}

/* The reads, without the final ones, or the writes of a history. */
struct activity {
	size_t sent, answered;
	int64_t first, last; /* the starts of the first and the last that were answered */
};

static struct activity activity_of(const struct gn_history *h, bool reads)
{
	struct activity a = { .first = INT64_MAX, .last = INT64_MIN };

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (is_read(op) != reads)
			continue;
		a.sent += !op->final;
		if (op->outcome != GN_OP_OK && op->outcome != GN_OP_REJECTED)
			continue;
		a.answered += !op->final;
		a.first = GN_MIN(a.first, op->start);
		a.last = GN_MAX(a.last, op->start);
	}
	return a;
}

static char *doubt_number(struct activity a, const char *what)
{
	if (a.answered < FEW_OPERATIONS)
		return gn_format(
			"only %zu of the %d %s that are needed succeeded%s", a.answered, FEW_OPERATIONS, what,
			a.sent < 2 * FEW_OPERATIONS ? "; raise their \"weight\", the rate or the duration"
						    : "");
	return a.answered < a.sent / 10 ? gn_format("only %zu of %zu %s succeeded", a.answered, a.sent, what)
					: NULL;
}

static bool is_tried_during(const struct gn_history *h, const struct gn_recorded_fault *x, bool reads)
{
	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (is_read(op) == reads && !op->final && op->start <= x->end && op->end >= x->begin)
			return true;
	return false;
}

/* A service may refuse reads during a fault, but they must have been tried, and must succeed again. */
static char *doubt_reads(const struct analysis *s, int64_t run_end)
{
	const struct gn_history *h = &s->p.h;
	const struct gn_recorded_faults *f = &s->w->faults;
	const struct activity reads = activity_of(h, true);
	char *few = doubt_number(reads, "reads");

	for (const struct gn_recorded_fault *x = f->all; !few && x < f->all + f->n; x++) {
		const bool is_long = GN_MIN(x->end, run_end) - x->begin >= (int64_t)GN_SEC;

		if (is_long && !is_tried_during(h, x, true))
			return gn_format("no read was sent during \"%s\"", x->title);
		/* A replica that is cut off has nothing to miss without a write. */
		if (is_long && !gn_verb_is_on_nodes(x->what) && !is_tried_during(h, x, false))
			return gn_format("no write was sent during \"%s\"", x->title);
		if (reads.last < x->begin)
			return gn_format("no read succeeded after the start of \"%s\"", x->title);
	}
	return few;
}

static char *doubt_writes(const struct analysis *s)
{
	const struct activity writes = activity_of(&s->p.h, false);

	return doubt_number(writes, "writes") ?: gn_strdup(gn_why_unexposed(&s->w->faults, writes.first));
}

/* A function or a key that never works was not tested, however well the others do. It counts once the others'
 * rate of success would have given it ten answers. */
static char *doubt_parts(const struct gn_history *h)
{
	enum { FUNCTIONS = GN_OP_CAS + 1 }; /* those of a register */
	/* By key and function. The key 0 stands for all keys. */
	GN_CLEANUP(gn_free_p) struct part {
		uint32_t sent, answered;
	}(*parts)[FUNCTIONS] = gn_alloc(h->n_texts + 1, sizeof(*parts));
	uint64_t sent = 0, answered = 0;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		const bool is_answered = op->outcome == GN_OP_OK || op->outcome == GN_OP_REJECTED;

		if (!op->key || op->final || op->function >= FUNCTIONS)
			continue;
		parts[0][op->function].sent++;
		parts[0][op->function].answered += is_answered;
		parts[op->key][op->function].sent++;
		parts[op->key][op->function].answered += is_answered;
		answered += is_answered;
	}
	for (uint32_t key = 1; key <= h->n_texts; key++)
		for (size_t f = 0; f < FUNCTIONS; f++)
			sent += parts[key][f].answered ? parts[key][f].sent : 0;
	for (uint32_t key = 0; answered && key <= h->n_texts; key++)
		for (size_t f = 0; f < FUNCTIONS; f++)
			if (!parts[key][f].answered && parts[key][f].sent * answered >= FEW_OPERATIONS * sent)
				return gn_format("no %s%s%s succeeded in %u attempts", gn_op_function_name(f),
						 key ? " of key " : "", gn_history_text(h, key),
						 parts[key][f].sent);
	return NULL;
}

/* A store that answers with errors for the registers that it has lost shows no anomaly. */
static char *doubt_final_state(const struct gn_history *h)
{
	GN_CLEANUP(gn_free_p) bool *is_known = gn_alloc(h->n_texts + 1, sizeof(*is_known));
	bool was_tried = false;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		was_tried |= op->final;
		is_known[op->key] |= op->final && op->outcome == GN_OP_OK;
	}
	for (const struct gn_op *op = h->ops; was_tried && op < h->ops + h->n_ops; op++)
		if (op->key && !is_read(op) && op->outcome == GN_OP_OK && !is_known[op->key])
			return gn_format("key %s was written, but no replica answered its read at the end",
					 gn_history_text(h, op->key));
	return NULL;
}

/*
 * The early rounds of the final reads are not in the history. Return why they cast doubt on the property @p
 * of registers, or NULL: a replica returned another value before it returned one that had been acknowledged.
 * A lag of less than a second leaves a limit on the staleness alone.
 */
static const char *doubt_early_rounds(const struct analysis *s, enum gn_guarantee p)
{
	static const char lag[] =
		"WITH own AS (SELECT o.* FROM operation AS o JOIN client ON id = client WHERE history = ?1 AND outcome = 'ok'),"
		" reads AS (SELECT target, key, value, t_ns, last_value(value) OVER same AS last, min(t_ns) OVER same AS began"
		"  FROM own WHERE final WINDOW same AS (PARTITION BY target, key ORDER BY t_ns"
		"  ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING))"
		" SELECT 1 FROM reads WHERE value IS NOT last AND t_ns - began >= ?2"
		" AND last IN (SELECT value FROM own WHERE function != 'read') LIMIT 1";

	if (s->p.h.model != GN_HISTORY_REGISTER ||
	    (p != GN_GUARANTEE_LINEARIZABLE && p != GN_GUARANTEE_NO_STALE_READS) ||
	    !gn_db_number(s->w->db, lag,
			  GN_ROW(gn_text(s->name), gn_integer(p == GN_GUARANTEE_LINEARIZABLE ? 0 : GN_SEC))))
		return NULL;
	return "a replica returned an old value in an early round of the final reads; let the clients read from it"
	       " with \"spread\", or leave it out of \"replicas\" in final";
}

/* Return why the anomalies of the history keep the property @p from being measured, or NULL. */
static const char *doubt_by_anomalies(const struct analysis *s, enum gn_guarantee p)
{
	const bool compares_reads = p >= GN_GUARANTEE_READ_YOUR_WRITES && p <= GN_GUARANTEE_NO_STALE_READS;
	bool ends_stale = false;

	for (const struct gn_anomaly *a = s->f.anomalies; a < s->f.anomalies + s->f.n_anomalies; a++)
		ends_stale |= a->property == GN_GUARANTEE_NO_STALE_READS && s->p.h.ops[a->op].final;
	/* The replica that has a value may be an old leader, which has yet to discard it. */
	if (ends_stale && p == GN_GUARANTEE_NO_LOST && !s->f.of[p].count)
		return "a replica still lacked acknowledged values at the end; raise \"timeout\" in final"
		       " if it only lags, or check \"converged\"";
	if (ends_stale && p == GN_GUARANTEE_NO_STALE_READS)
		return "a replica was still stale at the end";
	return compares_reads && s->p.h.model == GN_HISTORY_REGISTER &&
			       s->f.of[GN_GUARANTEE_NO_INVENTED].count
		       ? "the age of an invented value is unknown"
		       : NULL;
}

/* One late read of a set shows all values that should not be there. */
static bool needs_steady_reads(enum gn_history_model model, enum gn_guarantee p)
{
	return model == GN_HISTORY_SET ? p == GN_GUARANTEE_NO_STALE_READS || p == GN_GUARANTEE_NO_FLICKER
				       : p != GN_GUARANTEE_CONVERGED;
}

static int write_properties(const struct analysis *s, const char *setup_error, struct gn_err *err)
{
	int64_t end = 0;
	int r = gn_run_observed(s->w->db, &end, err);
	GN_CLEANUP(gn_free_p) char *reads = doubt_reads(s, end);
	GN_CLEANUP(gn_free_p) char *writes = doubt_writes(s);
	GN_CLEANUP(gn_free_p) char *parts = doubt_parts(&s->p.h) ?: doubt_final_state(&s->p.h);

	for (enum gn_guarantee p = 0; !r && p < GN_N_GUARANTEES; p++) {
		const struct gn_finding *of = &s->f.of[p];
		const bool violated = !setup_error && of->outcome == GN_FINDING_VIOLATED;
		const char *doubt = setup_error ?: s->p.doubt;

		if (!gn_guarantee_applies(p, s->p.h.model) ||
		    (p == GN_GUARANTEE_CONVERGED && s->p.has_one_replica))
			continue;
		if (!doubt && gn_guarantees[p].needs_final_reads)
			doubt = s->p.unread;
		if (!doubt)
			doubt = !violated	    ? of->text
				: s->p.h.incomplete ? "some operations were not recorded"
						    : NULL;
		if (!doubt)
			doubt = writes ?: needs_steady_reads(s->p.h.model, p) || s->p.unread ? reads : NULL;
		if (!doubt && needs_steady_reads(s->p.h.model, p))
			doubt = parts;
		if (!doubt)
			doubt = doubt_by_anomalies(s, p) ?: violated ? NULL : doubt_early_rounds(s, p);
		r = gn_db_execute(s->w->db, "INSERT INTO consistency VALUES(?, ?, ?, ?, ?, ?)",
				  GN_ROW(gn_text(s->name), gn_text(gn_guarantees[p].name),
					 gn_text(violated ? "violated"
						 : doubt  ? "unjudged"
							  : "holds"),
					 gn_integer(violated ? (int64_t)of->count : 0),
					 gn_text(violated ? of->text : doubt), gn_text(doubt)),
				  err);
	}
	return r;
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

		of[s->p.sources[i].client].n +=
			is_read(op) && op->outcome == GN_OP_OK && op->start >= from && op->start <= to;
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
	gn_history_check(&s.p.h, GN_SEARCH_BUDGET, &s.f);
	const char *setup_error = find_setup_error(&s);

	s.n = setup_error ? 0 : s.f.n_anomalies;
	r = write_properties(&s, setup_error, err);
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
