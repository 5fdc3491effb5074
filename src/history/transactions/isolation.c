/* SPDX-License-Identifier: MIT */
/* Divides the steps of the transactions by key, adds the order of their times, and searches for cycles. */
#include "history/checker.h"
#include "history/transactions/key.h"

/* ---- keys ---- */

/* The steps of the history, without the reads that have no result. */
struct steps_by_key {
	struct placed_step {
		uint32_t step, op;
	} * all;
	uint32_t *end; /* by key; its steps begin where those of the key before it end */
	uint32_t most; /* of one key */
};

static void steps_by_key_done(struct steps_by_key *s)
{
	free(s->all);
	free(s->end);
}

#define EACH_ACCESS(h, op, step)                                                    \
	for (uint32_t op = 0; op < (h)->n_ops; op++)                                \
		for (uint32_t step = (h)->ops[op].first_step;                       \
		     step < (h)->ops[op].first_step + (h)->ops[op].n_steps; step++) \
			if ((h)->steps[step].function != GN_OP_READ || (h)->ops[op].outcome == GN_OP_OK)

static struct steps_by_key divide_steps(const struct gn_history *h)
{
	struct steps_by_key s = { gn_alloc(h->n_steps, sizeof(*s.all)),
				  gn_alloc(h->n_texts + 1, sizeof(*s.end)), 0 };

	EACH_ACCESS (h, op, step)
		s.end[h->steps[step].key]++;
	for (uint32_t key = 0, before = 0; key <= h->n_texts; key++) {
		const uint32_t n = s.end[key];

		s.most = GN_MAX(s.most, n);
		s.end[key] = before;
		before += n;
	}
	EACH_ACCESS (h, op, step)
		s.all[s.end[h->steps[step].key]++] = (struct placed_step){ step, op };
	return s;
}

/* Link each access to the nearest writes of its transaction. */
static void link_writes(struct gn_key_access *all, uint32_t n)
{
	for (uint32_t i = 1; i < n; i++)
		if (all[i].op == all[i - 1].op)
			all[i].earlier_write = all[i - 1].is_read ? all[i - 1].earlier_write : i - 1;
	for (uint32_t i = n; --i;)
		if (all[i].op == all[i - 1].op)
			all[i - 1].later_write = all[i].is_read ? all[i].later_write : i;
}

/* Make the @n @steps the accesses of @k. Return: false if a value does not identify its write. */
static bool load_key(struct gn_key_analysis *k, const struct placed_step *steps, uint32_t n)
{
	static const struct gn_key_access unlinked = { .op = GN_NO_OP,
						       .earlier_write = GN_NO_ACCESS,
						       .later_write = GN_NO_ACCESS,
						       .first_reader = GN_NO_ACCESS,
						       .updater = GN_NO_ACCESS };

	for (k->n = 0; k->n < n; k->n++) {
		const struct gn_txn_step *step = &k->h->steps[steps[k->n].step];
		struct gn_key_access *x = &k->accesses[k->n];

		*x = unlinked;
		x->step = steps[k->n].step;
		x->op = steps[k->n].op;
		x->is_read = step->function == GN_OP_READ;
		if (x->is_read)
			continue;
		if (gn_writer_of(k, step->value) != GN_NO_ACCESS ||
		    (step->function == GN_OP_WRITE && step->value == k->h->initial)) {
			k->f->doubt = gn_repeated_write_text(k->h, x->op, step);
			return false;
		}
		k->writer_of[step->value] = k->n;
	}
	k->accesses[n] = unlinked;
	link_writes(k->accesses, n);
	return true;
}

/* Return: false if a key cannot be analyzed. */
static bool for_each_key(struct gn_key_analysis *k, const struct steps_by_key *s,
			 void (*analyze)(struct gn_key_analysis *k))
{
	for (uint32_t key = 0, first = 0; key <= k->h->n_texts; first = s->end[key++]) {
		if (first == s->end[key])
			continue;
		if (!load_key(k, s->all + first, s->end[key] - first))
			return false;
		analyze(k);
	}
	return true;
}

/* ---- the order of sessions and of real time ---- */

struct commit {
	int64_t end;
	uint32_t group; /* the session, or 0 for real time */
};

static void add_order_edge(struct gn_txn_graph *g, uint32_t from, uint32_t to, enum gn_txn_order order)
{
	gn_txn_graph_add_edge(
		g, from,
		(struct gn_txn_edge){ to, 0, GN_NO_STEP, GN_NO_STEP, GN_COMMIT_BEGIN, order, false });
}

/* Each commit is a junction that leads to the next one of its group, and to the transactions that begin
 * between the two. The @n @acknowledged transactions are sorted by their groups, and then by their ends. */
static void add_order(struct gn_key_analysis *k, const uint32_t *acknowledged, uint32_t n,
		      enum gn_txn_order order)
{
	GN_CLEANUP(gn_free_p) struct commit *commits = gn_alloc(n, sizeof(*commits));
	const struct gn_history *h = k->h;
	const bool by_session = order == GN_SESSION_ORDER;
	const uint32_t first = (uint32_t)k->graph.n_vertices;

	for (uint32_t i = 0; i < n; i++) {
		const uint32_t op = acknowledged[i], junction = gn_txn_graph_add_junction(&k->graph);

		commits[i] = (struct commit){ gn_op_end(h, op), by_session ? h->ops[op].session : 0 };
		add_order_edge(&k->graph, op, junction, order);
		if (i && commits[i - 1].group == commits[i].group)
			add_order_edge(&k->graph, junction - 1, junction, order);
	}
	for (uint32_t op = 0; op < h->n_ops; op++) {
		const uint32_t group = by_session ? h->ops[op].session : 0;
		const int64_t start = gn_op_start(h, op);

		if (!k->is_committed[op] || (by_session && !group))
			continue;
		const uint32_t before = GN_BISECT(
			i, 0, n,
			commits[i].group < group || (commits[i].group == group && commits[i].end < start));

		if (before && commits[before - 1].group == group)
			add_order_edge(&k->graph, first + before - 1, op, order);
	}
}

/* Return: the number of acknowledged transactions. */
static uint32_t add_orders(struct gn_key_analysis *k)
{
	const struct gn_history *h = k->h;
	struct gn_ranked *pairs = gn_alloc(h->n_ops, sizeof(*pairs));
	uint32_t n = 0;

	for (uint32_t op = 0; op < h->n_ops; op++)
		if (h->ops[op].outcome == GN_OP_OK)
			pairs[n++] = (struct gn_ranked){ gn_op_end(h, op), op };
	GN_CLEANUP(gn_free_p) uint32_t *by_end = gn_sort_ranked(pairs, n);

	pairs = gn_alloc(n, sizeof(*pairs));
	for (uint32_t i = 0; i < n; i++)
		pairs[i] = (struct gn_ranked){ h->ops[by_end[i]].session, by_end[i] };
	GN_CLEANUP(gn_free_p) uint32_t *by_session = gn_sort_ranked(pairs, n);

	add_order(k, by_end, n, GN_REAL_TIME_ORDER);
	add_order(k, by_session, n, GN_SESSION_ORDER);
	return n;
}

/* ---- the whole history ---- */

static void key_analysis_done(struct gn_key_analysis *k)
{
	gn_txn_graph_done(&k->graph);
	free(k->is_committed);
	free(k->writer_of);
	free(k->accesses);
	free(k->scratch);
}

void gn_transactions_check(const struct gn_history *h, struct gn_txn_findings *ret)
{
	const struct gn_key_model *model =
		h->model == GN_HISTORY_LIST_APPEND ? &gn_list_model : &gn_register_model;
	GN_CLEANUP(steps_by_key_done) struct steps_by_key steps = divide_steps(h);
	GN_CLEANUP(key_analysis_done)
	struct gn_key_analysis k = { h,
				     ret,
				     .is_committed = gn_alloc(h->n_ops, sizeof(*k.is_committed)),
				     .writer_of = gn_alloc(h->n_texts + 1, sizeof(*k.writer_of)),
				     .accesses = gn_alloc(steps.most + 1, sizeof(*k.accesses)),
				     .scratch = gn_alloc(steps.most + 1, sizeof(*k.scratch)) };

	*ret = (struct gn_txn_findings){ 0 };
	gn_txn_graph_init(&k.graph, (uint32_t)h->n_ops);
	for (size_t op = 0; op < h->n_ops; op++)
		k.is_committed[op] = h->ops[op].outcome == GN_OP_OK;
	if (!for_each_key(&k, &steps, model->find_commits))
		return;
	for_each_key(&k, &steps, model->analyze);
	const uint32_t acknowledged = add_orders(&k);

	gn_txn_graph_find_cycles(&k.graph, ret);
	ret->doubt = gn_strdup(!acknowledged   ? "no transaction committed"
			       : !k.has_flow   ? "no transaction read a value that another had written"
			       : h->incomplete ? "some transactions were not recorded"
					       : NULL);
}

static uint64_t rank_as_example(const struct gn_txn_findings *f, const struct gn_txn_finding *a)
{
	return (uint64_t)a->n_links << 32 | f->links[a->first_link].op;
}

void gn_txn_findings_tally(const struct gn_txn_findings *f, struct gn_txn_tally ret[GN_N_TXN_TALLIES])
{
	for (size_t i = 0; i < f->n; i++) {
		struct gn_txn_tally *t = &ret[gn_txn_tally_of(&f->all[i])];

		if (!t->count++ || rank_as_example(f, &f->all[i]) < rank_as_example(f, t->example))
			t->example = &f->all[i];
	}
}

void gn_txn_findings_done(struct gn_txn_findings *f)
{
	free(f->all);
	free(f->links);
	free(f->doubt);
	*f = (struct gn_txn_findings){ 0 };
}
