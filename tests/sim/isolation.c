/* SPDX-License-Identifier: MIT */
/*
 * Tests the checker of transactions with simulated stores. On small histories, it must agree with a search
 * through all orders, which knows nothing of dependencies: it follows Crooks and others, "Seeing is
 *Believing" (PODC 2017). On long histories, it must name the flaw of the store.
 *
 *	isolation	100,000 small histories of each model
 *	isolation long	1,000,000
 */
#include "history/transactions/isolation.h"
#include "models.h"
#include "tools/txn_store.h"

enum { TXNS_MAX = 6, KEYS_MAX = 3, LIST_MAX = 4 * TXNS_MAX };

/* ---- the search through all orders ---- */

struct state {
	struct {
		uint32_t n, values[LIST_MAX];
	} keys[KEYS_MAX];
};

struct order {
	const struct gn_history *h;
	struct gn_isolation level;
	uint32_t txns[TXNS_MAX];	   /* in the order of their commits */
	struct state states[TXNS_MAX + 1]; /* after so many of them */
};

#define EACH_OP(h, txn, step)                                                 \
	for (const struct gn_txn_step *step = (h)->steps + (txn)->first_step; \
	     step < (h)->steps + (txn)->first_step + (txn)->n_steps; step++)

static size_t key_of(const struct gn_history *h, const struct gn_txn_step *step)
{
	return (size_t)(gn_history_text(h, step->key)[1] - '0');
}

/* Apply the writes of @txn before the step @until, or all of them if that is NULL. */
static struct state apply(const struct gn_history *h, const struct gn_op *txn,
			  const struct gn_txn_step *until, struct state s)
{
	EACH_OP (h, txn, step)
		if (step->function != GN_OP_READ && (!until || step < until))
			s.keys[key_of(h, step)].values[s.keys[key_of(h, step)].n++] = step->value;
	return s;
}

static bool writes(const struct gn_history *h, const struct gn_op *txn, size_t key,
		   const struct gn_txn_step *until)
{
	return apply(h, txn, until, (struct state){ 0 }).keys[key].n;
}

static bool explains(const struct order *o, const struct gn_op *txn, const struct gn_txn_step *read,
		     uint32_t seen)
{
	const struct state s = apply(o->h, txn, read, o->states[seen]);
	const uint32_t n = s.keys[key_of(o->h, read)].n, *values = s.keys[key_of(o->h, read)].values;

	if (read->function != GN_OP_READ || txn->outcome != GN_OP_OK)
		return true;
	if (o->h->model == GN_HISTORY_RW_REGISTER)
		return read->value == (n ? values[n - 1] : GN_NO_TEXT);
	return read->n_elements == n && (!n || !memcmp(o->h->elements + read->first_element, values, 4 * n));
}

static bool must_see(const struct order *o, const struct gn_op *txn, const struct gn_op *other)
{
	return other->outcome == GN_OP_OK && other->end + 2 * o->h->clock_error < txn->start &&
	       (o->level.order == GN_REAL_TIME_ORDER || (o->level.order && other->session == txn->session));
}

/* Return whether @txn may commit after the first @n, with the snapshot of the first @seen. */
static bool fits_snapshot(const struct order *o, const struct gn_op *txn, uint32_t seen, uint32_t n)
{
	const struct gn_history *h = o->h;
	bool fits = true;

	for (const struct gn_op *other = h->ops; other < h->ops + h->n_ops; other++) {
		uint32_t at = 0;

		while (at < n && h->ops + o->txns[at] != other)
			at++;
		fits &= at < seen || !must_see(o, txn, other);
		for (size_t key = 0; seen <= at && at < n && key < KEYS_MAX; key++)
			fits &= !writes(h, txn, key, NULL) || !writes(h, other, key, NULL);
	}
	EACH_OP (h, txn, step)
		fits = fits && explains(o, txn, step, seen);
	return fits;
}

/* With read committed, each read has a snapshot of its own. After an own write, that is the latest. */
static bool may_commit(const struct order *o, const struct gn_op *txn, uint32_t n)
{
	bool may = o->level.strength == GN_READ_COMMITTED;

	if (!may) {
		for (uint32_t seen = o->level.strength == GN_SERIALIZABLE ? n : 0; !may && seen <= n; seen++)
			may = fits_snapshot(o, txn, seen, n);
		return may;
	}
	EACH_OP (o->h, txn, step) {
		bool is_explained = false;

		for (uint32_t seen = writes(o->h, txn, key_of(o->h, step), step) ? n : 0; seen <= n; seen++)
			is_explained = is_explained || explains(o, txn, step, seen);
		may &= is_explained;
	}
	return may;
}

/* @placed has a bit for each of the @n transactions in the order. Those with unknown outcomes are optional.
 */
static bool has_legal_order(struct order *o, uint32_t n, unsigned placed)
{
	bool is_complete = true;

	for (uint32_t i = 0; i < o->h->n_ops; i++) {
		const struct gn_op *txn = &o->h->ops[i];

		if (placed >> i & 1 || txn->outcome == GN_OP_FAILED)
			continue;
		is_complete &= txn->outcome == GN_OP_UNKNOWN;
		if (!may_commit(o, txn, n))
			continue;
		o->txns[n] = i;
		o->states[n + 1] = apply(o->h, txn, NULL, o->states[n]);
		if (has_legal_order(o, n + 1, placed | 1u << i))
			return true;
	}
	return is_complete;
}

/* ---- small histories ---- */

static bool is_read_by_anyone(const struct gn_history *h, const struct gn_txn_step *append)
{
	for (const struct gn_txn_step *read = h->steps; read < h->steps + h->n_steps; read++)
		for (uint32_t i = 0; read->key == append->key && i < read->n_elements; i++)
			if (h->elements[read->first_element + i] == append->value)
				return true;
	return false;
}

/* Return whether the history shows enough of the order of versions to decide a level of this @strength. */
static bool is_decidable(const struct gn_history *h, enum gn_strength strength)
{
	unsigned unread[KEYS_MAX] = { 0 }; /* a bit for each transaction */

	if (h->model == GN_HISTORY_RW_REGISTER || strength != GN_SNAPSHOT)
		return h->model == GN_HISTORY_LIST_APPEND || strength == GN_READ_COMMITTED;
	for (uint32_t i = 0; i < h->n_ops; i++)
		EACH_OP (h, &h->ops[i], step)
			if (step->function == GN_OP_APPEND && h->ops[i].outcome != GN_OP_FAILED &&
			    !is_read_by_anyone(h, step))
				unread[key_of(h, step)] |= 1u << i;
	for (size_t key = 0; key < KEYS_MAX; key++)
		if (unread[key] & (unread[key] - 1))
			return false;
	return true;
}

static bool is_ruled_out(const struct gn_txn_findings *f, enum gn_level level)
{
	for (size_t i = 0; i < f->n; i++)
		if (gn_rules_out(&f->all[i], level))
			return true;
	return false;
}

/* Return whether each dependency of a cycle connects two steps of the right kinds on one key. */
static bool is_well_formed(const struct gn_history *h, const struct gn_txn_link *links, uint32_t n)
{
	bool is = n > 1;

	for (const struct gn_txn_link *l = links; is && l < links + n; l++) {
		const struct gn_op *from = &h->ops[l->op], *to = &h->ops[links[(l + 1 - links) % n].op];

		if (l->dependency == GN_COMMIT_BEGIN)
			is = must_see(&(struct order){ h, .level.order = l->order }, to, from);
		else
			is = from != to && l->step - from->first_step < from->n_steps &&
			     l->next_step - to->first_step < to->n_steps &&
			     h->steps[l->step].key == h->steps[l->next_step].key &&
			     (h->steps[l->step].function == GN_OP_READ) == (l->dependency == GN_READ_WRITE) &&
			     (h->steps[l->next_step].function == GN_OP_READ) ==
				     (l->dependency == GN_WRITE_READ);
	}
	return is;
}

static void draw_history(struct gn_history *h, unsigned seed)
{
	struct gn_rand r;

	gn_rand_init(&r, seed, GN_RAND_SCHEDULE, 0);
	struct txn_store s = {
		.one_in = 4, .writes_per_key = LIST_MAX, .sessions = 2, .unknown_one_in = 8, .seed = seed
	};

	s.n = 2 + (uint32_t)gn_rand_below(&r, TXNS_MAX - 1);
	s.keys = 2 + (uint32_t)gn_rand_below(&r, KEYS_MAX - 1);
	s.concurrency = 1 + (uint32_t)gn_rand_below(&r, TXNS_MAX);
	s.flaws = 1u << gn_rand_below(&r, APPLIED_ABORT);
	s.flaws |= 1u << gn_rand_below(&r, 2 * FLAWS);
	generate_transactions(h, s);
	h->clock_error = gn_rand_below(&r, 8) ? 0 : 3;
	for (size_t i = 0; seed % 4 == 0 && i < h->n_ops; i++) { /* times that contradict the store's order */
		h->ops[i].start = (int64_t)gn_rand_below(&r, 40);
		h->ops[i].end = h->ops[i].start + (int64_t)gn_rand_below(&r, 20);
	}
}

/* Return whether the history rules out the @level if its first transaction has no record. */
static bool blames_part(struct gn_history part, enum gn_level level)
{
	GN_CLEANUP(gn_txn_findings_done) struct gn_txn_findings f;

	part.ops++;
	part.n_ops--;
	part.incomplete = true;
	gn_transactions_check(&part, &f);
	return is_ruled_out(&f, level);
}

static void compare_small(struct test *t, enum gn_history_model model)
{
	unsigned legal[GN_N_LEVELS] = { 0 }, blamed[GN_N_LEVELS] = { 0 }, caught[GN_N_LEVELS] = { 0 };
	unsigned missed[GN_N_LEVELS][2] = { 0 }, malformed = 0;

	for (unsigned seed = 1; seed <= (t->is_long ? 1000000 : 100000); seed++) {
		GN_CLEANUP(gn_history_done) struct gn_history h = { .model = model };
		GN_CLEANUP(gn_txn_findings_done) struct gn_txn_findings f;

		draw_history(&h, seed);
		gn_transactions_check(&h, &f);
		for (const struct gn_txn_finding *a = f.all; f.n && a < f.all + f.n; a++)
			malformed += a->kind >= GN_TXN_G0 &&
				     !is_well_formed(&h, f.links + a->first_link, a->n_links);
		for (enum gn_level l = 0; l < GN_N_LEVELS; l++) {
			if (has_legal_order(&(struct order){ &h, .level = gn_levels[l].promise }, 0, 0))
				(is_ruled_out(&f, l) || (seed % GN_N_LEVELS == l && blames_part(h, l))
					 ? blamed
					 : legal)[l]++;
			else if (is_ruled_out(&f, l))
				caught[l]++;
			else
				missed[l][is_decidable(&h, gn_levels[l].promise.strength)]++;
		}
	}
	for (enum gn_level l = 0; l < GN_N_LEVELS; l++)
		check(t, !blamed[l] && !missed[l][true] && legal[l] > 1000 && caught[l] > 1000,
		      "%s, %s: %u legal histories pass and %u are blamed; %u illegal ones are caught, %u missed, and %u undecidable",
		      gn_models[model].name, gn_levels[l].name, legal[l], blamed[l], caught[l],
		      missed[l][true], missed[l][false]);
	check(t, !malformed, "%s: %u cycles are malformed", gn_models[model].name, malformed);
}

/* ---- long histories ---- */

static const struct planted {
	enum flaw flaw;
	enum gn_level weakest; /* that is ruled out */
	enum gn_txn_anomaly kind;
	bool needs_lists;
} planted[] = {
	{ NO_FLAW, GN_N_LEVELS, GN_N_TXN_ANOMALIES, false },
	{ SNAPSHOTS, GN_LEVEL_SERIALIZABLE, GN_TXN_G2_ITEM, false },
	{ NO_CONFLICTS, GN_LEVEL_SNAPSHOT, GN_TXN_LOST_UPDATE, false },
	{ FRESH_READS, GN_LEVEL_SNAPSHOT, GN_TXN_G_SINGLE, false },
	{ FRESH_READS, GN_LEVEL_SNAPSHOT, GN_TXN_NONREPEATABLE_READ, false },
	{ FORKED_READS, GN_LEVEL_SNAPSHOT, GN_TXN_G_NONADJACENT, true },
	{ LAGGING_REPLICA, GN_LEVEL_SESSION_SNAPSHOT, GN_TXN_G_SINGLE, false },
	{ STICKY_REPLICA, GN_LEVEL_STRONG_SNAPSHOT, GN_TXN_G_SINGLE, false },
	{ APPLIED_ABORT, GN_LEVEL_READ_COMMITTED, GN_TXN_ABORTED_READ, false },
	{ HALF_READ, GN_LEVEL_READ_COMMITTED, GN_TXN_INTERMEDIATE_READ, false },
	{ MISSED_OWN_WRITE, GN_LEVEL_READ_COMMITTED, GN_TXN_INTERNAL, false },
	{ EARLY_READ, GN_LEVEL_READ_COMMITTED, GN_TXN_G1C, false },
	{ SWAPPED_WRITES, GN_LEVEL_READ_COMMITTED, GN_TXN_G0, true },
	{ SWAPPED_READ, GN_LEVEL_READ_COMMITTED, GN_TXN_INCOMPATIBLE_ORDER, true },
	{ DOUBLED_READ, GN_LEVEL_READ_COMMITTED, GN_TXN_DUPLICATED, true },
	{ INVENTING_READ, GN_LEVEL_READ_COMMITTED, GN_TXN_INVENTED, false },
};

static void catch_flaw(struct test *t, const struct planted *p, enum gn_history_model model)
{
	GN_CLEANUP(gn_history_done) struct gn_history h = { .model = model };
	GN_CLEANUP(gn_txn_findings_done) struct gn_txn_findings f;
	unsigned named = 0, wrong_levels = 0;

	generate_transactions(&h, (struct txn_store){ 5000, 1u << p->flaw, .one_in = 20, .keys = 4,
						      .writes_per_key = 32, .sessions = 5, .concurrency = 20,
						      .unknown_one_in = 20, .seed = 1 });
	gn_transactions_check(&h, &f);
	for (size_t i = 0; i < f.n; i++)
		named += f.all[i].kind == p->kind;
	for (enum gn_level l = 0; l < GN_N_LEVELS; l++)
		wrong_levels += is_ruled_out(&f, l) !=
				(p->flaw &&
				 gn_isolation_includes(gn_levels[l].promise, gn_levels[p->weakest].promise));
	check(t, !f.doubt && !wrong_levels && (named || !p->flaw),
	      "%s, flaw %s: %u of %zu anomalies name it, and %u levels are misjudged", gn_models[model].name,
	      flaw_names[p->flaw], named, f.n, wrong_levels);
}

int main(int argc, char **argv)
{
	struct test t;

	test_begin(&t, argc, argv);
	for (enum gn_history_model model = GN_HISTORY_LIST_APPEND; model <= GN_HISTORY_RW_REGISTER; model++) {
		compare_small(&t, model);
		for (const struct planted *p = planted; p < planted + GN_ARRAY_LEN(planted); p++)
			if (model == GN_HISTORY_LIST_APPEND || !p->needs_lists)
				catch_flaw(&t, p, model);
	}
	return test_end(&t);
}
