/* SPDX-License-Identifier: MIT */
/*
 * Checks a set to which values are only added. The work for a read is proportional to its ranges, not to its
 * values.
 *
 * - A read must return only values that an add may have stored, and each only once.
 * - A read is stale if it lacks a value that was acknowledged before the read began.
 * - A value is lost if it was acknowledged, and the last final read of every replica lacks it. It is revoked
 *   if the same happens to a value that was only read. If a replica never answered at the end, the others
 *   may just lag behind it, so one of them must also hold a value that was added later.
 * - A value flickers if three reads of one replica, one after the other, have it, lack it and have it.
 * - The replicas converge if their final reads have the same values.
 */
#include "history/checker.h"

/* Operations, or GN_NO_OP. */
struct member {
	uint32_t add,
		refused; /* the first to start of the adds that may have had an effect, and of the others */
	uint32_t acknowledged; /* the first successful add to end */
	uint32_t seen;	       /* the first read to end that returned the value */
	bool repeated;	       /* several adds may have had an effect */
};

/* Visits each value of many overlapping ranges once. */
struct visits {
	uint32_t *skip;	     /* by value: 0 if it is unvisited, or else a distance to skip */
	uint32_t *by;	     /* by visited value: the read that had it */
	uint32_t *values, n; /* in the order of their visits */
};

/* A segment tree that finds the value with the lowest rank in a range. */
struct ranking {
	int64_t *ranks;	 /* by value; the value n_values stands for none */
	uint32_t *nodes; /* the leaves start at n_values */
};

struct set {
	struct gn_checker *c;
	const struct gn_history *h;
	uint32_t n_values;
	struct member *members;
	uint32_t *reads, n_reads; /* the successful ones, by end */
	struct visits first, last;
	struct ranking ranking;
};

static const struct gn_text_range *ranges_of(const struct gn_history *h, const struct gn_op *read)
{
	return read->n_ranges ? h->ranges + read->first_range : NULL;
}

static void visit_range(struct visits *v, uint32_t first, uint32_t last, uint32_t read)
{
	for (uint32_t at = first; at <= last; at += v->skip[at]) {
		if (v->skip[at]) {
			v->skip[at] += v->skip[at + v->skip[at]];
			continue;
		}
		v->skip[at] = 1;
		v->by[at] = read;
		v->values[v->n++] = at;
	}
}

static void visit_read(const struct set *s, struct visits *v, uint32_t read)
{
	const struct gn_op *op = &s->h->ops[read];

	for (uint32_t i = 0; i < op->n_ranges; i++)
		visit_range(v, ranges_of(s->h, op)[i].first, ranges_of(s->h, op)[i].last, read);
}

static void forget_visits(struct visits *v)
{
	while (v->n)
		v->skip[v->values[--v->n]] = 0;
}

static uint32_t lower(const struct set *s, uint32_t a, uint32_t b)
{
	return s->ranking.ranks[b] < s->ranking.ranks[a] ? b : a;
}

static void set_rank(struct set *s, uint32_t value, int64_t rank)
{
	uint32_t *nodes = s->ranking.nodes;

	s->ranking.ranks[value] = rank;
	for (size_t i = ((size_t)s->n_values + value) / 2; i; i /= 2) {
		const uint32_t before = nodes[i];

		nodes[i] = lower(s, nodes[2 * i], nodes[2 * i + 1]);
		if (nodes[i] == before && before != value)
			break;
	}
}

/* Return the value with the lowest rank that @read lacks, or n_values. */
static uint32_t lowest_missing(const struct set *s, uint32_t read)
{
	const struct gn_op *op = &s->h->ops[read];
	const struct gn_text_range *ranges = ranges_of(s->h, op);
	uint32_t best = s->n_values, from = 0;

	for (uint32_t i = 0; i <= op->n_ranges; i++) {
		size_t low = (size_t)s->n_values + from;
		size_t high = (size_t)s->n_values + (i < op->n_ranges ? ranges[i].first : s->n_values);

		for (; low < high; low /= 2, high /= 2) {
			if (low & 1)
				best = lower(s, best, s->ranking.nodes[low++]);
			if (high & 1)
				best = lower(s, best, s->ranking.nodes[--high]);
		}
		if (i < op->n_ranges)
			from = GN_MAX(from, ranges[i].last + 1);
	}
	return best;
}

static void report(struct set *s, enum gn_guarantee property, enum gn_wording wording, uint32_t value,
		   const uint32_t *witness, size_t n)
{
	gn_checker_report(s->c,
			  (struct gn_anomaly){ .property = property, .wording = wording, .value = value },
			  witness, n);
}

static void load_operations(struct set *s)
{
	const struct gn_op *ops = s->h->ops;
	struct gn_ranked *reads = gn_alloc(s->h->n_ops, sizeof(*reads));

	for (uint32_t v = 0; v < s->n_values; v++)
		s->members[v] = (struct member){ GN_NO_OP, GN_NO_OP, GN_NO_OP, GN_NO_OP, false };
	for (uint32_t i = 0; i < s->h->n_ops; i++) {
		if (ops[i].function == GN_OP_READ) {
			if (ops[i].outcome == GN_OP_OK)
				reads[s->n_reads++] = (struct gn_ranked){ gn_op_end(s->h, i), i };
			continue;
		}
		struct member *m = &s->members[ops[i].value];
		const bool possible = ops[i].outcome == GN_OP_OK || ops[i].outcome == GN_OP_UNKNOWN;
		uint32_t *first = possible ? &m->add : &m->refused;

		m->repeated |= possible && m->add != GN_NO_OP;
		if (*first == GN_NO_OP || ops[i].start < ops[*first].start)
			*first = i;
		if (ops[i].outcome == GN_OP_OK &&
		    (m->acknowledged == GN_NO_OP || ops[i].end < ops[m->acknowledged].end))
			m->acknowledged = i;
	}
	s->reads = gn_sort_ranked(reads, s->n_reads);
}

static bool began_by_end_of(const struct set *s, uint32_t op, uint32_t other)
{
	return op != GN_NO_OP && gn_op_start(s->h, op) <= gn_op_end(s->h, other);
}

static void find_unwritten(struct set *s)
{
	for (uint32_t i = 0; i < s->n_reads; i++)
		visit_read(s, &s->first, s->reads[i]);
	for (uint32_t i = 0; i < s->first.n; i++) {
		const uint32_t v = s->first.values[i];
		struct member *m = &s->members[v];

		m->seen = s->first.by[v];
		if (began_by_end_of(s, m->add, m->seen))
			continue;
		if (began_by_end_of(s, m->refused, m->seen))
			report(s, GN_GUARANTEE_NO_REFUSED, GN_SAY_REFUSED, v,
			       (uint32_t[]){ m->seen, m->refused }, 2);
		else if (!s->h->incomplete || m->add != GN_NO_OP || m->refused != GN_NO_OP)
			report(s, GN_GUARANTEE_NO_INVENTED, GN_SAY_INVENTED, v, &m->seen, 1);
	}
	forget_visits(&s->first);
}

static void find_duplicates(struct set *s)
{
	for (uint32_t i = 0; i < s->n_reads; i++) {
		const struct gn_op *op = &s->h->ops[s->reads[i]];
		const struct gn_text_range *ranges = ranges_of(s->h, op);

		for (uint32_t k = 1, covered = 0; k < op->n_ranges; k++) {
			covered = GN_MAX(covered, ranges[k - 1].last);
			visit_range(&s->first, ranges[k].first, GN_MIN(covered, ranges[k].last), s->reads[i]);
		}
	}
	for (uint32_t i = 0; i < s->first.n; i++) {
		const uint32_t v = s->first.values[i];

		if (!s->members[v].repeated)
			report(s, GN_GUARANTEE_NO_DUPLICATES, GN_SAY_DUPLICATED, v,
			       (uint32_t[]){ s->first.by[v], s->members[v].add }, 2);
	}
	forget_visits(&s->first);
}

/* Rank all values by their acknowledgments, or all as GN_FOREVER. */
static void rank_all(struct set *s, bool by_acknowledgment)
{
	uint32_t *nodes = s->ranking.nodes;

	s->ranking.ranks[s->n_values] = GN_FOREVER;
	for (uint32_t v = 0; v < s->n_values; v++) {
		const uint32_t add = by_acknowledgment ? s->members[v].acknowledged : GN_NO_OP;

		s->ranking.ranks[v] = add == GN_NO_OP ? GN_FOREVER : gn_op_end(s->h, add);
		nodes[(size_t)s->n_values + v] = v;
	}
	for (size_t i = s->n_values; --i;)
		nodes[i] = lower(s, nodes[2 * i], nodes[2 * i + 1]);
}

static void find_stale_reads(struct set *s)
{
	rank_all(s, true);
	for (uint32_t i = 0; i < s->n_reads; i++) {
		const uint32_t read = s->reads[i], v = lowest_missing(s, read);
		const int64_t start = gn_op_start(s->h, read);

		if (s->ranking.ranks[v] < start)
			gn_checker_report(s->c,
					  (struct gn_anomaly){ .property = GN_GUARANTEE_NO_STALE_READS,
							       .wording = GN_SAY_MISSING,
							       .value = v,
							       .staleness = start - s->ranking.ranks[v] },
					  (uint32_t[]){ read, s->members[v].acknowledged }, 2);
	}
}

/* The @n @reads are those of one replica, by end. While they are swept by start, the values that the replica
 * has returned are ranked by how late it returns them again. */
static void find_flicker(struct set *s, const uint32_t *reads, uint32_t n)
{
	struct gn_ranked *pairs = gn_alloc(n, sizeof(*pairs));

	for (uint32_t i = 0; i < n; i++) {
		pairs[i] = (struct gn_ranked){ gn_op_start(s->h, reads[i]), reads[i] };
		visit_read(s, &s->first, reads[i]);
	}
	GN_CLEANUP(gn_free_p) uint32_t *by_start = gn_sort_ranked(pairs, n);
	uint32_t n_ranked = 0;

	for (uint32_t i = n; i--;)
		visit_read(s, &s->last, by_start[i]);
	for (uint32_t i = 0, v; i < n; i++) {
		const uint32_t read = by_start[i];

		if (!began_by_end_of(s, read, reads[0]) && !began_by_end_of(s, by_start[n - 1], read))
			s->c->doubts[GN_GUARANTEE_NO_FLICKER] = NULL;
		for (; n_ranked < s->first.n; n_ranked++) {
			v = s->first.values[n_ranked];
			if (began_by_end_of(s, read, s->first.by[v]))
				break;
			set_rank(s, v, -gn_op_start(s->h, s->last.by[v]));
		}
		while (s->ranking.ranks[v = lowest_missing(s, read)] < -gn_op_end(s->h, read)) {
			report(s, GN_GUARANTEE_NO_FLICKER, GN_SAY_FLICKER, v,
			       (uint32_t[]){ read, s->first.by[v], s->last.by[v] }, 3);
			set_rank(s, v, GN_FOREVER);
		}
	}
	while (n_ranked)
		set_rank(s, s->first.values[--n_ranked], GN_FOREVER);
	forget_visits(&s->first);
	forget_visits(&s->last);
}

/* witness[1] to witness[@n] are the last final reads of the replicas. The array has room for one more. */
static void find_losses(struct set *s, uint32_t *witness, uint32_t n)
{
	const bool is_silent = n < s->c->n_replicas;
	int64_t began = GN_FOREVER;
	uint32_t newest = GN_NO_OP; /* the add that starts last among those of the remaining values */

	for (uint32_t i = 1; i <= n; i++) {
		began = GN_MIN(began, gn_op_start(s->h, witness[i]));
		visit_read(s, &s->first, witness[i]);
	}
	for (uint32_t i = 0; is_silent && i < s->first.n; i++) {
		const uint32_t add = s->members[s->first.values[i]].add;

		if (add != GN_NO_OP && (newest == GN_NO_OP || s->h->ops[add].start > s->h->ops[newest].start))
			newest = add;
	}
	witness[n + 1] = newest;
	for (uint32_t v = 0; v < s->n_values; v++) {
		const struct member *m = &s->members[v];
		const bool lost = m->acknowledged != GN_NO_OP;
		const enum gn_guarantee property = lost ? GN_GUARANTEE_NO_LOST : GN_GUARANTEE_NO_REVOKED;

		witness[0] = lost ? m->acknowledged : m->seen;
		if (s->first.skip[v] || witness[0] == GN_NO_OP)
			continue;
		if (gn_op_end(s->h, witness[0]) >= began)
			s->c->doubts[property] = "a value was still being added when the final reads began";
		else if (is_silent && (newest == GN_NO_OP || began_by_end_of(s, newest, witness[0])))
			s->c->doubts[property] =
				"the missing values may be on a replica that did not answer the final read";
		else
			report(s, property, lost ? GN_SAY_LOST : GN_SAY_REVOKED, v, witness, n + 2);
	}
	forget_visits(&s->first);
}

static void check_replicas(struct set *s)
{
	const struct gn_op *ops = s->h->ops;
	struct gn_ranked *pairs = gn_alloc(s->n_reads, sizeof(*pairs));

	for (uint32_t i = 0; i < s->n_reads; i++)
		pairs[i] = (struct gn_ranked){ gn_op_replica(&ops[s->reads[i]]), s->reads[i] };
	GN_CLEANUP(gn_free_p) uint32_t *reads = gn_sort_ranked(pairs, s->n_reads);
	GN_CLEANUP(gn_free_p) uint32_t *finals = gn_alloc(s->n_reads + 2, sizeof(*finals));
	uint32_t n_finals = 0;

	s->c->doubts[GN_GUARANTEE_NO_FLICKER] = "no replica answered three reads, one after the other";
	rank_all(s, false);
	for (uint32_t first = 0, i; first < s->n_reads; first = i) {
		uint32_t final = reads[first];

		for (i = first;
		     i < s->n_reads && gn_op_replica(&ops[reads[i]]) == gn_op_replica(&ops[reads[first]]);
		     i++)
			if (ops[reads[i]].final >= ops[final].final)
				final = reads[i];
		if (ops[final].final)
			finals[++n_finals] = final;
		find_flicker(s, reads + first, i - first);
	}
	if (n_finals)
		find_losses(s, finals, n_finals);
	else
		s->c->doubts[GN_GUARANTEE_NO_LOST] = s->c->doubts[GN_GUARANTEE_NO_REVOKED] =
			"no read at the end succeeded";
}

/* Return the first value from @from on that @read lacks. *@i is the first range that may contain @from. */
static uint32_t first_gap(const struct gn_history *h, const struct gn_op *read, uint32_t *i, uint32_t from)
{
	for (; *i < read->n_ranges && ranges_of(h, read)[*i].first <= from; ++*i)
		from = GN_MAX(from, ranges_of(h, read)[*i].last + 1);
	return from;
}

/* Return whether an add with an unknown outcome may have inserted @value only after @read. */
static bool may_be_added_after(const struct set *s, uint32_t value, uint32_t read)
{
	const struct member *m = &s->members[value];

	return m->add != GN_NO_OP && m->acknowledged == GN_NO_OP && began_by_end_of(s, read, m->seen);
}

/* Duplicates are an anomaly of their own, and make no difference here. */
static enum gn_difference compare_reads(const void *set, uint32_t read_a, uint32_t read_b,
					uint32_t *ret_value)
{
	const struct set *s = set;
	const struct gn_history *h = s->h;
	const struct gn_op *a = &h->ops[read_a], *b = &h->ops[read_b];
	enum gn_difference found = GN_READS_EQUAL;

	/* Each read has the values from @v up to its gap. */
	for (uint32_t v = 0, i = 0, k = 0, gap_a = 0, gap_b = 0;; v++) {
		gap_a = first_gap(h, a, &i, GN_MAX(v, gap_a));
		gap_b = first_gap(h, b, &k, GN_MAX(v, gap_b));
		v = GN_MIN(gap_a, gap_b);
		if (gap_a != gap_b) {
			*ret_value = v;
			if (!may_be_added_after(s, v, gap_a == v ? read_a : read_b))
				return GN_READS_DIFFER;
			found = GN_READS_RACE;
		} else if (i == a->n_ranges && k == b->n_ranges) {
			return found;
		}
	}
}

void gn_check_set(struct gn_checker *c)
{
	const size_t n = c->h->n_texts + 1;
	struct set s = {
		.c = c, .h = c->h, .n_values = (uint32_t)n, .members = gn_alloc(n, sizeof(*s.members))
	};
	GN_CLEANUP(gn_free_p) uint32_t *first = gn_alloc(3 * n + 1, sizeof(*first));
	GN_CLEANUP(gn_free_p) uint32_t *last = gn_alloc(3 * n + 1, sizeof(*last));
	GN_CLEANUP(gn_free_p) uint32_t *all = gn_alloc(c->h->n_ops, sizeof(*all));

	s.first = (struct visits){ .by = first, .values = first + n, .skip = first + 2 * n };
	s.last = (struct visits){ .by = last, .values = last + n, .skip = last + 2 * n };
	s.ranking = (struct ranking){ gn_alloc(n + 1, sizeof(*s.ranking.ranks)),
				      gn_alloc(2 * n, sizeof(*s.ranking.nodes)) };
	load_operations(&s);
	find_unwritten(&s);
	find_duplicates(&s);
	find_stale_reads(&s);
	check_replicas(&s);
	for (uint32_t i = 0; i < c->h->n_ops; i++)
		all[i] = i;
	gn_check_convergence(c, all, c->h->n_ops, compare_reads, &s);
	free(s.members);
	free(s.reads);
	free(s.ranking.ranks);
	free(s.ranking.nodes);
}
