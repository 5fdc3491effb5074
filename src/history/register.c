/* SPDX-License-Identifier: MIT */
/*
 * Checks registers, each key by itself. The cheap rules come first: a read of a value that nobody wrote, or a
 * stale read, already disproves linearizability and makes the clearest witness. Otherwise the zones decide if
 * values are unique, and the search if they are not. Clients write unique values, so that a read names its
 * write.
 */
#include "history/key.h"

/* These arrays are indexed by text. They serve all keys, each of which leaves them zeroed. */
struct scratch {
	uint32_t *numbers; /* 1 + the index in gn_register.values */
	uint32_t *refused; /* 1 + the first operation that certainly failed to write the text */
	struct gn_session_view *sessions;
};

static uint32_t number_value(struct gn_register *r, struct scratch *s, uint32_t text)
{
	if (!s->numbers[text]) {
		r->values[r->n_values] = (struct gn_register_value){ text, 0, GN_NO_OP, GN_NO_OP, GN_NO_OP };
		s->numbers[text] = ++r->n_values;
	}
	return s->numbers[text] - 1;
}

static void load_accesses(struct gn_register *r, struct scratch *s, const uint32_t *ops, size_t n)
{
	const struct gn_history *h = r->c->h;

	r->accesses[r->n++] =
		(struct gn_access){ INT64_MIN, INT64_MIN,   GN_NO_OP, number_value(r, s, h->initial),
				    0,	       GN_OP_WRITE, GN_OP_OK };
	for (size_t i = 0; i < n; i++) {
		const struct gn_op *op = &h->ops[ops[i]];
		const bool is_cas = op->function == GN_OP_CAS;
		const bool refused = op->outcome == GN_OP_FAILED || op->outcome == GN_OP_REJECTED;

		if (op->function == GN_OP_READ && op->outcome != GN_OP_OK)
			continue;
		if (refused && !s->refused[op->value])
			s->refused[op->value] = ops[i] + 1;
		if (refused && !(is_cas && op->outcome == GN_OP_REJECTED))
			continue;
		r->appends |= op->function == GN_OP_APPEND;
		r->accesses[r->n++] = (struct gn_access){
			.start = gn_op_start(h, ops[i]),
			.end = op->outcome == GN_OP_UNKNOWN ? GN_FOREVER : gn_op_end(h, ops[i]),
			.op = ops[i],
			.value = refused ? 0 : number_value(r, s, op->value),
			.expected = is_cas ? number_value(r, s, op->expected) : 0,
			.function = op->function,
			.outcome = op->outcome,
		};
	}
}

/* Leave out what a write without a record could explain: rejections, and the sight of unknown values. */
static void excuse_unrecorded(struct gn_register *r, const struct scratch *s)
{
	GN_CLEANUP(gn_free_p) bool *written = gn_alloc(r->n_values, sizeof(*written));
	uint32_t kept = 0;

	for (uint32_t i = 0; i < r->n; i++)
		written[r->accesses[i].value] |= gn_access_writes(&r->accesses[i]);
	for (uint32_t v = 0; v < r->n_values; v++)
		written[v] |= s->refused[r->values[v].text] != 0;
	for (uint32_t i = 0; i < r->n; i++) {
		struct gn_access a = r->accesses[i];

		if (a.function == GN_OP_CAS && !written[a.expected])
			a.function = GN_OP_WRITE;
		if (a.outcome != GN_OP_REJECTED && written[a.value])
			r->accesses[kept++] = a;
	}
	r->n = kept;
}

static void report_unwritten(const struct gn_register *r, const struct scratch *s,
			     const struct gn_access *read)
{
	const uint32_t text = r->values[read->value].text, refused = s->refused[text] - 1;
	const bool was_refused = refused != GN_NO_OP && gn_op_start(r->c->h, refused) <= read->end;

	gn_checker_report(r->c,
			  (struct gn_anomaly){ .property = was_refused ? GN_GUARANTEE_NO_REFUSED
								       : GN_GUARANTEE_NO_INVENTED,
					       .wording = was_refused ? GN_SAY_REFUSED : GN_SAY_INVENTED,
					       .value = text },
			  (uint32_t[]){ read->op, was_refused ? refused : GN_NO_OP }, 2);
}

/* Find the writers and readers of each value, and report the values that were read without a writer. */
static void match_values(struct gn_register *r, const struct scratch *s)
{
	GN_CLEANUP(gn_free_p) uint32_t *unexplained = gn_alloc(r->n_values, sizeof(*unexplained));
	const struct gn_access *a = r->accesses;

	for (uint32_t i = 0; i < r->n; i++) {
		struct gn_register_value *v = &r->values[a[i].value];

		if (!gn_access_writes(&a[i]))
			continue;
		r->repeats |= v->n_writers++ > 0;
		v->writer = GN_MIN(v->writer, i);
	}
	for (uint32_t i = 0; i < r->n; i++) {
		struct gn_register_value *v = &r->values[a[i].value];
		uint32_t *earliest = &unexplained[a[i].value];

		if (a[i].function != GN_OP_READ)
			continue;
		if (!v->n_writers || a[i].end < a[v->writer].start) {
			*earliest = *earliest && a[*earliest].end <= a[i].end ? *earliest : i;
			continue;
		}
		if (v->first_read == GN_NO_OP || a[i].end < a[v->first_read].end)
			v->first_read = i;
		v->last_read = i;
	}
	for (uint32_t v = 0; v < r->n_values; v++)
		if (unexplained[v])
			report_unwritten(r, s, &a[unexplained[v]]);
}

/* Every anomaly from @first on disproves linearizability. Report the earliest as such. */
static void promote_earliest(struct gn_checker *c, size_t first)
{
	const struct gn_findings *f = c->f;
	struct gn_anomaly a = f->anomalies[first];

	for (size_t i = first; i < f->n_anomalies; i++)
		if (c->h->ops[f->anomalies[i].op].start < c->h->ops[a.op].start)
			a = f->anomalies[i];
	a.property = GN_GUARANTEE_LINEARIZABLE;
	a.staleness = 0;
	*GN_APPEND(c->f->anomalies, c->f->n_anomalies, c->f->anomalies_cap) = a;
}

/* With repeated values, the wrong read of a key that is not linearizable may have seen a refused write. */
static void doubt_refusals(const struct gn_register *r, const struct scratch *s)
{
	for (const struct gn_register_value *v = r->values; v < r->values + r->n_values; v++)
		if (v->first_read != GN_NO_OP && v->text && s->refused[v->text])
			r->c->doubts[GN_GUARANTEE_NO_REFUSED] =
				"a value that was read had both an accepted and a refused write";
}

static void check_key(struct gn_register *r, struct scratch *s)
{
	struct gn_checker *c = r->c;
	const size_t n_before = c->f->n_anomalies;
	enum gn_finding_outcome outcome;

	if (r->appends && c->h->incomplete)
		return;
	if (!r->appends) {
		if (c->h->incomplete)
			excuse_unrecorded(r, s);
		match_values(r, s);
		gn_check_reads(r, s->sessions);
	}
	if (c->f->n_anomalies > n_before) {
		promote_earliest(c, n_before);
		return;
	}
	if (r->repeats || r->appends) {
		outcome = gn_search_order(r, r->accesses, r->n, c->budget / 2);
		if (outcome == GN_FINDING_VIOLATED)
			gn_report_shrunk(r);
	} else {
		outcome = gn_check_zones(r);
	}
	if (outcome == GN_FINDING_UNJUDGED)
		c->doubts[GN_GUARANTEE_LINEARIZABLE] =
			"the search for an order of the operations exceeded its budget";
}

struct key_ops {
	const struct gn_history *h;
	const uint32_t *ops;
	size_t n;
};

/* Return whether a write with an unknown outcome may have stored @value only after @read. */
static bool may_be_written_after(const struct key_ops *k, uint32_t value, uint32_t read)
{
	bool is_pending = false;

	for (size_t i = 0; i < k->n; i++) {
		const struct gn_op *op = &k->h->ops[k->ops[i]];

		if (op->function != GN_OP_READ)
			is_pending |= op->outcome == GN_OP_UNKNOWN &&
				      (op->value == value || op->function == GN_OP_APPEND);
		else if (op->final && op->outcome == GN_OP_OK && op->value == value &&
			 gn_op_end(k->h, k->ops[i]) < gn_op_start(k->h, read))
			return false;
	}
	return is_pending;
}

static enum gn_difference compare_reads(const void *key_ops, uint32_t a, uint32_t b, uint32_t *ret_value)
{
	const struct key_ops *k = key_ops;
	const uint32_t value_a = k->h->ops[a].value, value_b = k->h->ops[b].value;

	*ret_value = value_a;
	if (value_a == value_b)
		return GN_READS_EQUAL;
	return may_be_written_after(k, value_a, b) || may_be_written_after(k, value_b, a) ? GN_READS_RACE
											  : GN_READS_DIFFER;
}

/* Return the indexes of all operations, ordered by key and then by start. */
static uint32_t *order_by_key(const struct gn_history *h)
{
	GN_CLEANUP(gn_free_p) uint32_t *place = gn_alloc(h->n_texts + 2, sizeof(*place));
	struct gn_ranked *pairs = gn_alloc(h->n_ops, sizeof(*pairs));

	for (uint32_t i = 0; i < h->n_ops; i++) {
		pairs[i] = (struct gn_ranked){ h->ops[i].start, i };
		place[h->ops[i].key + 1]++;
	}
	for (size_t key = 1; key <= h->n_texts; key++)
		place[key] += place[key - 1];
	GN_CLEANUP(gn_free_p) uint32_t *by_start = gn_sort_ranked(pairs, h->n_ops);
	uint32_t *order = gn_alloc(h->n_ops, sizeof(*order));

	for (size_t i = 0; i < h->n_ops; i++)
		order[place[h->ops[by_start[i]].key]++] = by_start[i];
	return order;
}

void gn_check_registers(struct gn_checker *c)
{
	const struct gn_history *h = c->h;
	GN_CLEANUP(gn_free_p) uint32_t *order = order_by_key(h);
	struct scratch s = { gn_alloc(h->n_texts + 1, sizeof(*s.numbers)),
			     gn_alloc(h->n_texts + 1, sizeof(*s.refused)),
			     gn_alloc(h->n_texts + 1, sizeof(*s.sessions)) };

	/* gn_check_reads() withdraws these two doubts. */
	c->doubts[GN_GUARANTEE_READ_YOUR_WRITES] = "no client read a key after it had written that key";
	c->doubts[GN_GUARANTEE_MONOTONIC_READS] = "no client read a key again after it had seen a write";
	bool any_appends = false;

	for (size_t first = 0, n; first < h->n_ops; first += n) {
		const uint32_t *ops = order + first;

		for (n = 1; first + n < h->n_ops && h->ops[ops[n]].key == h->ops[ops[0]].key;)
			n++;
		struct gn_register r = { .c = c,
					 .accesses = gn_alloc(n + 1, sizeof(*r.accesses)),
					 .values =
						 gn_alloc(GN_MIN(2 * n, h->n_texts) + 1, sizeof(*r.values)) };

		load_accesses(&r, &s, ops, n);
		const size_t n_before = c->f->n_anomalies;

		check_key(&r, &s);
		if (c->f->n_anomalies > n_before)
			doubt_refusals(&r, &s);
		gn_check_convergence(c, ops, n, compare_reads, &(struct key_ops){ h, ops, n });
		any_appends |= r.appends;
		for (uint32_t v = 0; v < r.n_values; v++)
			s.numbers[r.values[v].text] = 0;
		for (size_t i = 0; i < n; i++)
			s.refused[h->ops[ops[i]].value] = 0;
		free(r.accesses);
		free(r.values);
	}
	for (size_t p = GN_GUARANTEE_READ_YOUR_WRITES; any_appends && p <= GN_GUARANTEE_NO_REFUSED; p++)
		c->doubts[p] = "with appends, a read cannot be traced to one write";
	free(s.numbers);
	free(s.refused);
	free(s.sessions);
}
