/* SPDX-License-Identifier: MIT */
#include "store/consistency/evidence.h"

#include "store/consistency/suspects.h"
#include "store/gaps.h"

enum { FEW_OPERATIONS = 10 };

static const char unconnected[] = "the history " GN_UNCONNECTED "; " GN_HISTORY_REMEDY;

static bool is_read(const struct gn_op *op)
{
	return op->function == GN_OP_READ;
}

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
static bool shrinks_after(const struct gn_checked_history *s, const struct gn_op *full)
{
	const struct gn_history *h = &s->p->h;
	const size_t size = count_members(h, full);

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (is_read(op) && op->outcome == GN_OP_OK && op->start > full->end &&
		    s->p->sources[op - h->ops].target == s->p->sources[full - h->ops].target &&
		    count_members(h, op) < size)
			return true;
	return false;
}

/* Reads that return one page of a set stay at a round size from a time on that no fault explains. */
static bool reads_one_page(const struct gn_checked_history *s)
{
	const struct gn_history *h = &s->p->h;
	const struct gn_recorded_faults *f = s->faults;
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
static bool shares_data(const struct gn_checked_history *s)
{
	for (const struct gn_anomaly *a = s->f->anomalies; a < s->f->anomalies + s->f->n_anomalies; a++)
		if (a->property == GN_GUARANTEE_NO_INVENTED && a->value)
			return gn_db_number(s->db,
					    "SELECT count(*) FROM operation JOIN client ON id = client"
					    " WHERE function != 'read' AND history != ? AND value = ?",
					    GN_ROW(gn_text(s->name),
						   gn_text(gn_history_text(&s->p->h, a->value)))) > 0;
	return false;
}

const char *gn_find_setup_error(const struct gn_checked_history *s)
{
	const struct gn_history *h = &s->p->h;
	const bool is_set = h->model == GN_HISTORY_SET;
	GN_CLEANUP(gn_free_p) bool *written = gn_alloc(h->n_texts + 1, sizeof(*written));
	/* By key: until when a read may show what the service held before the run. */
	GN_CLEANUP(gn_free_p) const struct gn_op **first = gn_alloc(h->n_texts + 1, sizeof(*first));
	bool any_read = false, any_written = false, is_proven = false;

	if (s->p->stores == GN_MIXED_STORES && s->f->n_anomalies)
		return unconnected;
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
	for (const struct gn_anomaly *a = s->f->anomalies; a < s->f->anomalies + s->f->n_anomalies; a++) {
		const struct gn_op *op = &h->ops[a->op];

		if (a->property == GN_GUARANTEE_NO_INVENTED &&
		    (!first[op->key] || op->start <= first[op->key]->end))
			return "a first read returned a value that this run had not written; start the service without data,"
			       " and check \"value\" in read";
	}
	if (s->f->of[GN_GUARANTEE_NO_LOST].count && reads_one_page(s))
		return "the reads stopped growing at a round size, without a fault; let read return all values,"
		       " not one page";
	for (size_t i = 0; i < h->n_ranges; i++)
		is_proven |= written[h->ranges[i].first] || written[h->ranges[i].last];
	for (const struct gn_op *op = h->ops; !is_set && op < h->ops + h->n_ops; op++)
		is_proven |= is_read(op) && op->outcome == GN_OP_OK && written[op->value];
	if (is_proven || !any_read)
		return NULL;
	return !any_written ? "no write was acknowledged"
			    : s->p->doubt ?: "no read returned a written value; check that the client reads what it writes";
}

/* The reads, without the final ones, or the writes of a history. */
struct activity {
	size_t sent, answered;
	int64_t first, last; /* the starts of the first and the last that were answered */
};

static struct activity activity_of(const struct gn_past_history *p, bool reads)
{
	const struct gn_history *h = &p->h;
	struct activity a = { .first = INT64_MAX, .last = INT64_MIN };

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (is_read(op) != reads || p->sources[op - h->ops].is_audit)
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
static char *doubt_reads(const struct gn_checked_history *s, int64_t run_end)
{
	const struct gn_history *h = &s->p->h;
	const struct gn_recorded_faults *f = s->faults;
	const struct activity reads = activity_of(s->p, true);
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

static char *doubt_writes(const struct gn_checked_history *s)
{
	const struct activity writes = activity_of(s->p, false);

	return doubt_number(writes, "writes") ?: gn_strdup(gn_why_unexposed(s->faults, writes.first));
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
static const char *doubt_early_rounds(const struct gn_checked_history *s, enum gn_guarantee p)
{
	static const char lag[] =
		"WITH own AS (SELECT o.* FROM operation AS o JOIN client ON id = client WHERE history = ?1 AND outcome = 'ok'),"
		" reads AS (SELECT target, key, value, t_ns, last_value(value) OVER same AS last, min(t_ns) OVER same AS began"
		"  FROM own WHERE final WINDOW same AS (PARTITION BY target, key ORDER BY t_ns"
		"  ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING))"
		" SELECT 1 FROM reads WHERE value IS NOT last AND t_ns - began >= ?2"
		" AND last IN (SELECT value FROM own WHERE function != 'read') LIMIT 1";

	if (s->p->h.model != GN_HISTORY_REGISTER ||
	    (p != GN_GUARANTEE_LINEARIZABLE && p != GN_GUARANTEE_NO_STALE_READS) ||
	    !gn_db_number(s->db, lag,
			  GN_ROW(gn_text(s->name), gn_integer(p == GN_GUARANTEE_LINEARIZABLE ? 0 : GN_SEC))))
		return NULL;
	return "a replica returned an old value in an early round of the final reads; let the clients read from it"
	       " with \"spread\", or leave it out of \"replicas\" in final";
}

/* Return why the anomalies of the history keep the property @p from being measured, or NULL. */
static const char *doubt_by_anomalies(const struct gn_checked_history *s, enum gn_guarantee p)
{
	const bool compares_reads = p >= GN_GUARANTEE_READ_YOUR_WRITES && p <= GN_GUARANTEE_NO_STALE_READS;
	bool ends_stale = false;

	for (const struct gn_anomaly *a = s->f->anomalies; a < s->f->anomalies + s->f->n_anomalies; a++)
		ends_stale |= a->property == GN_GUARANTEE_NO_STALE_READS && s->p->h.ops[a->op].final;
	/* The replica that has a value may be an old leader, which has yet to discard it. */
	if (ends_stale && p == GN_GUARANTEE_NO_LOST && !s->f->of[p].count)
		return "a replica still lacked acknowledged values at the end; raise \"timeout\" in final"
		       " if it only lags, or check \"converged\"";
	if (ends_stale && p == GN_GUARANTEE_NO_STALE_READS)
		return "a replica was still stale at the end";
	return compares_reads && s->p->h.model == GN_HISTORY_REGISTER &&
			       s->f->of[GN_GUARANTEE_NO_INVENTED].count
		       ? "the age of an invented value is unknown"
		       : NULL;
}

/* One late read of a set shows all values that should not be there. */
static bool needs_steady_reads(enum gn_history_model model, enum gn_guarantee p)
{
	return model == GN_HISTORY_SET ? p == GN_GUARANTEE_NO_STALE_READS || p == GN_GUARANTEE_NO_FLICKER
				       : p != GN_GUARANTEE_CONVERGED;
}

int gn_judge_guarantees(const struct gn_checked_history *s, const char *setup_error, struct gn_err *err)
{
	int64_t end = 0;
	int r = gn_run_observed(s->db, &end, err);
	GN_CLEANUP(gn_free_p) char *reads = doubt_reads(s, end);
	GN_CLEANUP(gn_free_p) char *writes = doubt_writes(s);
	GN_CLEANUP(gn_free_p) char *parts = doubt_parts(&s->p->h) ?: doubt_final_state(&s->p->h);

	for (enum gn_guarantee p = 0; !r && p < GN_N_GUARANTEES; p++) {
		const struct gn_finding *of = &s->f->of[p];
		const bool violated = !setup_error && of->outcome == GN_FINDING_VIOLATED;
		const char *doubt = setup_error ?: s->p->doubt;

		if (!gn_guarantee_applies(p, s->p->h.model) ||
		    (p == GN_GUARANTEE_CONVERGED && s->p->has_one_replica))
			continue;
		if (!doubt && p == GN_GUARANTEE_CONVERGED && s->p->stores == GN_SEPARATED_STORES)
			doubt = unconnected;
		if (!doubt && gn_guarantees[p].needs_final_reads)
			doubt = s->p->unread;
		if (!doubt)
			doubt = !violated	     ? of->text
				: s->p->h.incomplete ? "some operations were not recorded"
						     : NULL;
		if (!doubt)
			doubt = writes ?: needs_steady_reads(s->p->h.model, p) || s->p->unread ? reads : NULL;
		if (!doubt && needs_steady_reads(s->p->h.model, p))
			doubt = parts;
		if (!doubt)
			doubt = doubt_by_anomalies(s, p) ?: violated ? NULL : doubt_early_rounds(s, p);
		r = gn_db_execute(s->db, "INSERT INTO consistency VALUES(?, ?, ?, ?, ?, ?)",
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
