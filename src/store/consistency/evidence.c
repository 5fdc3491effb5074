/* SPDX-License-Identifier: MIT */
#include "store/consistency/evidence.h"

#include "history/checker.h"
#include "store/consistency/suspects.h"
#include "store/gaps.h"

enum { FEW_OPERATIONS = 10, FEW_CONFLICTS = 30 };

#define UNREAD_KEY "key %s was written, but no replica answered its read at the end"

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

/* Return whether the first list that was not empty had a value which the run had not begun to append. */
static bool begins_with_data(const struct gn_history *h)
{
	GN_CLEANUP(gn_free_p) bool *is_appended = gn_alloc(h->n_texts + 1, sizeof(*is_appended));
	const struct gn_txn_step *first = NULL;
	int64_t read_at = INT64_MAX;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		for (uint32_t i = op->first_step; op->end < read_at && i < op->first_step + op->n_steps;
		     i++) {
			if (!h->steps[i].n_elements)
				continue;
			first = &h->steps[i];
			read_at = op->end;
		}
	}
	for (const struct gn_op *op = h->ops; first && op < h->ops + h->n_ops; op++)
		for (uint32_t i = op->first_step; i < op->first_step + op->n_steps; i++)
			if (h->steps[i].function == GN_OP_APPEND && op->start <= read_at + 2 * h->clock_error)
				is_appended[h->steps[i].value] = true;
	for (uint32_t i = 0; first && !h->incomplete && i < first->n_elements; i++)
		if (!is_appended[h->elements[first->first_element + i]])
			return true;
	return false;
}

/* gossipnet itself empties the table in PostgreSQL. */
static const char *find_old_lists(const struct gn_checked_history *s)
{
	if (gn_db_number(s->db, "SELECT 1 FROM client WHERE history = ? AND kind = 'sql'",
			 GN_ROW(gn_text(s->name))) ||
	    !begins_with_data(&s->p->h))
		return NULL;
	return "a first read returned a value that this run had not appended; start the service without data";
}

const char *gn_find_setup_error(const struct gn_checked_history *s)
{
	const struct gn_history *h = &s->p->h;
	const bool is_set = h->model == GN_HISTORY_SET;
	GN_CLEANUP(gn_free_p) bool *written = gn_alloc(h->n_texts + 1, sizeof(*written));
	/* By key: until when a read may show what the service held before the run. */
	GN_CLEANUP(gn_free_p) const struct gn_op **first = gn_alloc(h->n_texts + 1, sizeof(*first));
	bool any_read = false, any_written = false, is_proven = false;

	if (s->p->stores == GN_MIXED_STORES &&
	    (s->f->n_anomalies || s->f->of[GN_GUARANTEE_STRICT_SERIALIZABLE].count))
		return unconnected;
	if (gn_is_transactional(h->model))
		return find_old_lists(s);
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

/* A transaction counts as a read if it changes nothing. */
static bool only_reads(const struct gn_history *h, const struct gn_op *op)
{
	for (uint32_t i = 0; op->function == GN_OP_TXN && i < op->n_steps; i++)
		if (h->steps[op->first_step + i].function != GN_OP_READ)
			return false;
	return is_read(op) || op->function == GN_OP_TXN;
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
		if (only_reads(h, op) != reads || p->sources[op - h->ops].is_audit)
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

static char *doubt_number(const struct gn_history *h, struct activity a, const char *what)
{
	const char *remedy = gn_is_transactional(h->model)
				     ? "; raise the rate or the duration"
				     : "; raise their \"weight\", the rate or the duration";

	if (a.answered < FEW_OPERATIONS)
		return gn_format("only %zu of the %d %s that are needed succeeded%s", a.answered,
				 FEW_OPERATIONS, what, a.sent < 2 * FEW_OPERATIONS ? remedy : "");
	return a.answered < a.sent / 10 ? gn_format("only %zu of %zu %s succeeded", a.answered, a.sent, what)
					: NULL;
}

static bool is_tried_during(const struct gn_history *h, const struct gn_recorded_fault *x, bool reads)
{
	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (only_reads(h, op) == reads && !op->final && op->start <= x->end && op->end >= x->begin)
			return true;
	return false;
}

/* A service may refuse reads during a fault, but they must have been tried, and must succeed again. */
static char *doubt_reads(const struct gn_checked_history *s, int64_t run_end)
{
	const struct gn_history *h = &s->p->h;
	const struct gn_recorded_faults *f = s->faults;
	const struct activity reads = activity_of(s->p, true);
	char *few = doubt_number(h, reads, "reads");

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

	return doubt_number(&s->p->h, writes, "writes")
		       ?: gn_strdup(gn_why_unexposed(s->faults, writes.first));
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

/* Return for each transaction whether it committed, and began and ended while another that committed was
 * using one of its keys, and one of the two changed that key. The transactions in the queue of a driver also
 * overlap, but none overtakes another. The caller frees the array. */
static bool *find_contended(const struct gn_past_history *p)
{
	const struct gn_history *h = &p->h;
	struct gn_ranked *pairs = gn_alloc(h->n_ops, sizeof(*pairs));
	/* By key, until when it is in use: for reads, and for changes. */
	GN_CLEANUP(gn_free_p) int64_t(*busy)[2] = gn_alloc(h->n_texts + 1, sizeof(*busy));
	bool *is_contended = gn_alloc(h->n_ops, sizeof(*is_contended));
	uint32_t n = 0;

	for (uint32_t i = 0; i < h->n_ops; i++)
		if (h->ops[i].outcome == GN_OP_OK && !h->ops[i].final && !p->sources[i].is_audit)
			pairs[n++] = (struct gn_ranked){ h->ops[i].start, i };
	GN_CLEANUP(gn_free_p) uint32_t *by_start = gn_sort_ranked(pairs, n);

	for (const uint32_t *i = by_start; i < by_start + n; i++) {
		const struct gn_op *op = &h->ops[*i];
		const struct gn_txn_step *first = &h->steps[op->first_step], *end = first + op->n_steps;

		for (const struct gn_txn_step *step = first; step < end; step++)
			is_contended[*i] |= op->end + 2 * h->clock_error <
					    GN_MAX(busy[step->key][1],
						   step->function == GN_OP_READ ? 0 : busy[step->key][0]);
		for (const struct gn_txn_step *step = first; step < end; step++) {
			int64_t *until = &busy[step->key][step->function != GN_OP_READ];

			*until = GN_MAX(*until, op->end);
		}
	}
	return is_contended;
}

struct commits {
	size_t writers, contended;
};

/* Count among the committed transactions that began in a period. */
static struct commits count_commits(const struct gn_history *h, const bool *is_contended, int64_t from,
				    int64_t to)
{
	struct commits n = { 0 };

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (op->start < from || op->start > to)
			continue;
		n.writers += op->outcome == GN_OP_OK && !only_reads(h, op);
		n.contended += is_contended[op - h->ops];
	}
	return n;
}

/* Transactions that run one after another keep every level, whatever the database does. A service may refuse
 * transactions during a fault, but those that it commits then must meet each other too. */
static char *doubt_contention(const struct gn_checked_history *s)
{
	static const char remedy[] =
		"raise the rate or the duration, lower \"keys\", run more of them at once, or add jitter to the links";
	GN_CLEANUP(gn_free_p) bool *is_contended = find_contended(s->p);
	const struct gn_history *h = &s->p->h;
	struct commits n = count_commits(h, is_contended, INT64_MIN, INT64_MAX);

	if (n.contended < FEW_CONFLICTS)
		return gn_format(
			"only %zu committed transactions overtook another on a key, and %d are needed; %s",
			n.contended, FEW_CONFLICTS, remedy);
	for (const struct gn_recorded_fault *x = s->faults->all; x < s->faults->all + s->faults->n; x++) {
		n = count_commits(h, is_contended, x->begin, x->end);
		if (n.writers >= 3 * FEW_CONFLICTS && !n.contended)
			return gn_format(
				"no committed transaction overtook another on a key during \"%s\"; %s",
				x->title, remedy);
		if (!count_commits(h, is_contended, x->begin, INT64_MAX).contended)
			return gn_format(
				"no committed transaction overtook another on a key after the start of \"%s\"",
				x->title);
	}
	return NULL;
}

/* The transactions have turned to other lists, so only a final read can show that an old one has lost a
 * value. */
static char *doubt_final_lists(const struct gn_history *h)
{
	GN_CLEANUP(gn_free_p) bool *is_known = gn_alloc(h->n_texts + 1, sizeof(*is_known));

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (op->final && op->outcome == GN_OP_OK && op->n_steps)
			is_known[h->steps[op->first_step].key] = true;
	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		for (uint32_t i = op->first_step; op->outcome == GN_OP_OK && i < op->first_step + op->n_steps;
		     i++)
			if (h->steps[i].function == GN_OP_APPEND && !is_known[h->steps[i].key])
				return gn_format(UNREAD_KEY, gn_history_text(h, h->steps[i].key));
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
			return gn_format(UNREAD_KEY, gn_history_text(h, op->key));
	return NULL;
}

/*
 * The early rounds of the final reads are not in the history. Return why they cast doubt on the property @p
 * of registers or lists, or NULL: a replica returned another value before it returned one that had been
 * acknowledged. A lag of less than a second leaves a limit on the staleness alone.
 */
static const char *doubt_early_rounds(const struct gn_checked_history *s, enum gn_guarantee p)
{
	static const char lag[] =
		"WITH own AS (SELECT target, value, t_ns, function, final, ifnull(key, substr(value, 1, instr(value, ',['))) AS key"
		"  FROM operation JOIN client ON id = client WHERE history = ?1 AND outcome = 'ok'),"
		" reads AS (SELECT target, key, value, t_ns, function, last_value(value) OVER same AS last, min(t_ns) OVER same AS began"
		"  FROM own WHERE final WINDOW same AS (PARTITION BY target, key ORDER BY t_ns"
		"  ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING))"
		" SELECT 1 FROM reads WHERE value IS NOT last AND t_ns - began >= ?2"
		" AND (function = 'txn' OR last IN (SELECT value FROM own WHERE function != 'read')) LIMIT 1";
	const bool is_real_time = p == GN_GUARANTEE_LINEARIZABLE || p >= GN_GUARANTEE_STRONG_SNAPSHOT;

	if (s->p->h.model == GN_HISTORY_SET || (!is_real_time && p != GN_GUARANTEE_NO_STALE_READS) ||
	    !gn_db_number(s->db, lag, GN_ROW(gn_text(s->name), gn_integer(is_real_time ? 0 : GN_SEC))))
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
	GN_CLEANUP(gn_free_p) char *parts = gn_is_transactional(s->p->h.model) ? doubt_contention(s) : doubt_parts(&s->p->h) ?: doubt_final_state(&s->p->h);
	GN_CLEANUP(gn_free_p)
	char *lists = gn_is_transactional(s->p->h.model) ? doubt_final_lists(&s->p->h) : NULL;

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
			doubt = s->p->unread ?: lists;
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
