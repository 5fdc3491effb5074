/* SPDX-License-Identifier: MIT */
/*
 * Linearizability of a register whose values are unique, in n log n time. This extends the zones of Gibbons
 * and Korach ("Testing shared memories", 1997) to compare-and-set.
 *
 * A write with an unknown outcome took effect if its value was seen, and can be left out otherwise. A plain
 * write, the cas operations that built on it, and the reads of their values form a *chain*. The order within
 * a chain is fixed, and nothing else can come between its operations. One chain must precede another if its
 * earliest end precedes the other's latest start. Every cycle of that relation contains a cycle of two
 * chains, so it suffices to look for such a pair.
 *
 * A rejected cas needs a moment at which the register does not hold the expected value. Most rejections have
 * one in every order of the chains. The others raced with a write, and restrict the order. For those, the
 * search looks for an order of the chains, reduced to their essential operations. It then hardly ever has to
 * go back by more than a few steps.
 */
#include "history/key.h"

struct link {
	uint32_t proof; /* an acknowledged access which proves that the value was written, or GN_NO_OP */
	uint32_t next;	/* the value with which a cas replaced it, or GN_NO_OP */
	uint32_t due;	/* of the accesses of this and later values in the chain, the one that ends first */
	uint32_t gone;	/* an access by whose end the value is overwritten in every order, or GN_NO_OP */
};

struct chain {
	uint32_t earliest, latest; /* the accesses with the earliest end and the latest start */
	uint32_t last_value;
};

struct zones {
	const struct gn_register *r;
	const struct gn_access *a;
	struct link *links; /* by value */
	struct chain *chains;
	uint32_t n_chains;
};

static int64_t end_of(const struct zones *z, uint32_t access)
{
	return access == GN_NO_OP ? GN_FOREVER : z->a[access].end;
}

static uint32_t ends_first(const struct zones *z, uint32_t a, uint32_t b)
{
	return end_of(z, b) < end_of(z, a) ? b : a;
}

/* Report a violation by up to four accesses, together with the writes and proofs of their values. Return:
 * false. */
static bool refute(const struct zones *z, uint32_t a, uint32_t b, uint32_t c, uint32_t d)
{
	uint32_t witness[12] = { a, b, c, d };

	for (size_t i = 0; i < 4; i++) {
		const struct gn_access *access = witness[i] == GN_NO_OP ? NULL : &z->a[witness[i]];

		witness[4 + i] = access && access->function == GN_OP_READ ? z->r->values[access->value].writer
									  : GN_NO_OP;
		witness[8 + i] =
			access && access->outcome == GN_OP_UNKNOWN ? z->links[access->value].proof : GN_NO_OP;
	}
	gn_register_report(
		z->r,
		(struct gn_anomaly){ .property = GN_GUARANTEE_LINEARIZABLE, .wording = GN_SAY_NO_ORDER },
		witness, GN_ARRAY_LEN(witness));
	return false;
}

/* The access @proof shows that its value was written, and with it all values on which that one was built. */
static bool link_values(struct zones *z, uint32_t proof)
{
	const struct gn_register_value *values = z->r->values;

	for (uint32_t v = z->a[proof].value; z->links[v].proof == GN_NO_OP;) {
		const uint32_t w = values[v].writer, old = z->a[w].expected;

		z->links[v].proof = proof;
		if (z->a[w].function != GN_OP_CAS)
			break;
		if (!values[old].n_writers)
			return refute(z, w, GN_NO_OP, GN_NO_OP, GN_NO_OP);
		if (z->links[old].next != GN_NO_OP)
			return refute(z, w, values[z->links[old].next].writer, GN_NO_OP, GN_NO_OP);
		z->links[old].next = v;
		v = old;
	}
	return true;
}

/* Check the order within the chain of the plain write @head. Accesses are numbered by their starts. */
static bool add_chain(struct zones *z, uint32_t head)
{
	const struct gn_register_value *values = z->r->values;
	uint32_t latest = head, last = 0, due = GN_NO_OP;

	for (uint32_t v = z->a[head].value; v != GN_NO_OP; last = v, v = z->links[v].next) {
		const uint32_t first = ends_first(z, values[v].writer, values[v].first_read);

		latest = GN_MAX(latest, values[v].writer);
		if (z->a[first].end < z->a[latest].start)
			return refute(z, latest, first, GN_NO_OP, GN_NO_OP);
		if (values[v].last_read != GN_NO_OP)
			latest = GN_MAX(latest, values[v].last_read);
	}
	for (uint32_t v = last;; v = z->a[values[v].writer].expected) {
		z->links[v].gone = due;
		due = ends_first(z, ends_first(z, values[v].writer, values[v].first_read), due);
		z->links[v].due = due;
		if (values[v].writer == head)
			break;
	}
	z->chains[z->n_chains++] = (struct chain){ due, latest, last };
	return true;
}

static bool build_chains(struct zones *z)
{
	for (uint32_t i = 0; i < z->r->n; i++)
		if (z->a[i].outcome == GN_OP_OK && !link_values(z, i))
			return false;
	for (uint32_t i = 0; i < z->r->n; i++)
		if (z->a[i].function == GN_OP_WRITE && z->links[z->a[i].value].proof != GN_NO_OP &&
		    !add_chain(z, i))
			return false;
	/* A value that no chain reached belongs to a cycle of cas operations. */
	for (uint32_t v = 0; v < z->r->n_values; v++)
		if (z->links[v].proof != GN_NO_OP && z->links[v].due == GN_NO_OP)
			return refute(z, z->r->values[v].writer, z->r->values[z->links[v].next].writer,
				      GN_NO_OP, GN_NO_OP);
	return true;
}

static bool must_precede(const struct zones *z, const struct chain *a, const struct chain *b)
{
	return z->a[a->earliest].end < z->a[b->latest].start;
}

static bool order_chains(struct zones *z)
{
	struct gn_ranked *pairs = gn_alloc(z->n_chains, sizeof(*pairs));

	for (uint32_t i = 0; i < z->n_chains; i++)
		pairs[i] = (struct gn_ranked){ z->a[z->chains[i].earliest].end, i };
	GN_CLEANUP(gn_free_p) uint32_t *order = gn_sort_ranked(pairs, z->n_chains);
	const struct chain *longest = NULL; /* of the chains so far, the one with the latest start */

	for (uint32_t i = 0, later = 0; i < z->n_chains; i++) {
		const struct chain *c = &z->chains[order[i]];

		if (longest && must_precede(z, longest, c) && must_precede(z, c, longest))
			return refute(z, longest->latest, longest->earliest, c->latest, c->earliest);
		if (!longest || c->latest > longest->latest)
			longest = c;
		while (later < z->n_chains && (later <= i || !must_precede(z, c, &z->chains[order[later]])))
			later++;
		if (later < z->n_chains)
			z->links[c->last_value].gone = z->chains[order[later]].earliest;
	}
	return true;
}

/* Return whether @a is a rejected cas that some order of the writes would contradict. */
static bool is_in_doubt(const struct zones *z, const struct gn_access *a)
{
	const struct gn_register_value *v = &z->r->values[a->expected];

	return a->outcome == GN_OP_REJECTED && v->n_writers && z->a[v->writer].start < a->start &&
	       end_of(z, z->links[a->expected].gone) > a->end;
}

/* Copy to @kept the accesses that matter for the rejections in doubt. For each value, @doubted has the one
 * that ends last, or 0. Return: the number of accesses. */
static uint32_t reduce(const struct zones *z, const uint32_t *doubted, struct gn_access *kept)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < z->r->n; i++) {
		struct gn_access a = z->a[i];
		bool matters = true;

		if (a.outcome == GN_OP_REJECTED) {
			matters = is_in_doubt(z, &a);
		} else if (a.function == GN_OP_READ) {
			matters = z->r->values[a.value].last_read == i;
		} else if (z->links[a.value].proof != GN_NO_OP) {
			a.outcome = GN_OP_OK;
			a.end = end_of(z, z->links[a.value].due);
		} else if (a.function == GN_OP_CAS) {
			/* Nobody saw its value, so it can only serve to explain a rejection. */
			a.end = z->a[doubted[a.expected]].end;
			matters = a.start <= a.end;
		}
		if (matters)
			kept[n++] = a;
	}
	return n;
}

/* Return through @ret the accesses that the search must order, if any. */
static bool check_rejections(const struct zones *z, struct gn_access **ret, uint32_t *ret_n)
{
	GN_CLEANUP(gn_free_p) uint32_t *doubted = gn_alloc(z->r->n_values, sizeof(*doubted));
	bool restricts = false;

	for (uint32_t i = 0; i < z->r->n; i++) {
		const struct gn_access *a = &z->a[i];
		const struct link *link = &z->links[a->expected];

		if (!is_in_doubt(z, a))
			continue;
		if (a->end > z->a[doubted[a->expected]].end)
			doubted[a->expected] = i;
		restricts |= link->proof != GN_NO_OP;
		const uint32_t later =
			link->next != GN_NO_OP && z->r->values[a->expected].last_read == GN_NO_OP
				? z->r->values[link->next].writer
				: z->r->values[a->expected].last_read;

		if (end_of(z, link->due) < a->start && later != GN_NO_OP && z->a[later].start > a->end)
			return refute(z, i, link->due, later, GN_NO_OP);
	}
	if (restricts) {
		*ret = gn_alloc(z->r->n, sizeof(**ret));
		*ret_n = reduce(z, doubted, *ret);
	}
	return true;
}

enum gn_finding_outcome gn_check_zones(const struct gn_register *r)
{
	struct zones z = { r, r->accesses, gn_alloc(r->n_values, sizeof(*z.links)),
			   gn_alloc(r->n_values, sizeof(*z.chains)), 0 };
	GN_CLEANUP(gn_free_p) struct gn_access *reduced = NULL;
	uint32_t n = 0;

	for (uint32_t v = 0; v < r->n_values; v++)
		z.links[v] = (struct link){ GN_NO_OP, GN_NO_OP, GN_NO_OP, GN_NO_OP };
	const bool possible = build_chains(&z) && order_chains(&z) && check_rejections(&z, &reduced, &n);

	free(z.links);
	free(z.chains);
	if (!reduced)
		return possible ? GN_FINDING_HOLDS : GN_FINDING_VIOLATED;
	const enum gn_finding_outcome outcome = gn_search_order(r, reduced, n, r->c->budget / 2);

	if (outcome == GN_FINDING_VIOLATED)
		gn_report_shrunk(r);
	return outcome;
}
