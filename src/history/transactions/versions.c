/* SPDX-License-Identifier: MIT */
/* Turns the versions of one key into dependencies, and into the anomalies that need no cycle; see key.h. */
#include "history/transactions/key.h"

void gn_key_report(struct gn_key_analysis *k, enum gn_txn_anomaly kind, uint32_t value,
		   const uint32_t *witness)
{
	struct gn_txn_findings *f = k->f;
	struct gn_txn_finding a = { kind, .value = value, .first_link = (uint32_t)f->n_links };

	for (; witness[a.n_links] != GN_NO_ACCESS; a.n_links++) {
		const struct gn_key_access *x = &k->accesses[witness[a.n_links]];

		*GN_APPEND(f->links, f->n_links, f->links_cap) =
			(struct gn_txn_link){ x->op, x->step, .next_step = GN_NO_STEP };
	}
	*GN_APPEND(f->all, f->n, f->cap) = a;
}

uint32_t gn_key_explain_value(struct gn_key_analysis *k, uint32_t read, uint32_t value)
{
	const uint32_t write = gn_writer_of(k, value);

	if (write == GN_NO_ACCESS) {
		if (!k->h->incomplete)
			GN_KEY_REPORT(k, GN_TXN_INVENTED, value, read);
		return GN_NO_ACCESS;
	}
	struct gn_key_access *w = &k->accesses[write];

	if (k->h->ops[w->op].outcome != GN_OP_FAILED)
		return write;
	if (!w->is_reported)
		GN_KEY_REPORT(k, GN_TXN_ABORTED_READ, value, read, write);
	w->is_reported = true;
	return GN_NO_ACCESS;
}

static bool is_unread(const struct gn_key_analysis *k, const struct gn_key_access *x)
{
	return k->h->steps[x->step].function == GN_OP_APPEND && !x->is_observed;
}

static void add_dependency(struct gn_key_analysis *k, uint32_t from, uint32_t to,
			   enum gn_txn_dependency dependency, enum gn_txn_order order)
{
	const struct gn_key_access *a = &k->accesses[from], *b = &k->accesses[to];

	gn_txn_graph_add_edge(
		&k->graph, a->op,
		(struct gn_txn_edge){ b->op, 0, a->step, b->step, dependency, order, is_unread(k, b) });
}

/* ---- reads ---- */

/* Return whether @read saw the initial version, or the one that another transaction left behind. */
static bool reads_from_outside(struct gn_key_analysis *k, uint32_t read)
{
	const struct gn_key_access *r = &k->accesses[read];

	if (r->version == GN_NO_ACCESS)
		return false;
	const struct gn_key_access *v = &k->accesses[r->version];
	const uint32_t own = r->earlier_write != GN_NO_ACCESS ? r->earlier_write
			     : v->op == r->op		      ? r->version
							      : GN_NO_ACCESS;

	if (own != GN_NO_ACCESS && (own != r->version || own > read))
		GN_KEY_REPORT(k, GN_TXN_INTERNAL, gn_step_of(k, own)->value, read, own);
	else if (own == GN_NO_ACCESS && v->later_write != GN_NO_ACCESS)
		GN_KEY_REPORT(k, GN_TXN_INTERMEDIATE_READ, gn_step_of(k, r->version)->value, read, r->version,
			      v->later_write);
	else
		return own == GN_NO_ACCESS;
	return false;
}

static void add_reader(struct gn_key_analysis *k, uint32_t read)
{
	struct gn_key_access *r = &k->accesses[read], *v = &k->accesses[r->version];

	r->next_reader = v->first_reader;
	v->first_reader = read;
	if (r->later_write == GN_NO_ACCESS)
		return;
	if (v->updater == GN_NO_ACCESS)
		v->updater = read;
	else
		GN_KEY_REPORT(k, GN_TXN_LOST_UPDATE, GN_NO_TEXT, v->updater,
			      k->accesses[v->updater].later_write, read, r->later_write);
}

/* Take the reads of the transaction whose accesses begin at @i. Return: the access after them. A transaction
 * with a non-repeatable read becomes no reader, because its cycles would only repeat that anomaly. */
static uint32_t add_reads_of_transaction(struct gn_key_analysis *k, uint32_t i)
{
	const struct gn_key_access *all = k->accesses;
	uint32_t first = GN_NO_ACCESS;
	bool is_repeatable = true;

	for (const uint32_t op = all[i].op; all[i].op == op; i++) {
		if (!all[i].is_read || !reads_from_outside(k, i) ||
		    (first != GN_NO_ACCESS && all[i].version == all[first].version))
			continue;
		if (all[i].version < k->n) {
			add_dependency(k, all[i].version, i, GN_WRITE_READ, GN_ANY_ORDER);
			k->has_flow = true;
		}
		if (first != GN_NO_ACCESS && is_repeatable)
			GN_KEY_REPORT(k, GN_TXN_NONREPEATABLE_READ, GN_NO_TEXT, first, i);
		is_repeatable = first == GN_NO_ACCESS;
		first = GN_MIN(first, i);
	}
	if (first != GN_NO_ACCESS && is_repeatable)
		add_reader(k, first);
	return i;
}

void gn_key_add_reads(struct gn_key_analysis *k)
{
	for (uint32_t i = 0; i < k->n;)
		i = add_reads_of_transaction(k, i);
}

/* ---- writes ---- */

/* Return a new junction through which readers precede all @n @writes. */
static uint32_t add_junction(struct gn_key_analysis *k, const uint32_t *writes, uint32_t n,
			     enum gn_txn_order order)
{
	const uint32_t junction = gn_txn_graph_add_junction(&k->graph);

	for (uint32_t i = 0; i < n; i++) {
		const struct gn_key_access *w = &k->accesses[writes[i]];

		gn_txn_graph_add_edge(&k->graph, junction,
				      (struct gn_txn_edge){ w->op, 0, GN_NO_STEP, w->step, GN_READ_WRITE,
							    order, is_unread(k, w) });
	}
	return junction;
}

/* A reader that also writes must not use the junction, which may lead back to it. The first such reader gets
 * edges of its own. Any other is a lost update, and no level that allows those looks at these edges. */
void gn_key_add_successors(struct gn_key_analysis *k, uint32_t version, const uint32_t *writes, uint32_t n,
			   enum gn_txn_order order)
{
	const struct gn_key_access *v = &k->accesses[version];
	uint32_t junction = 0;

	for (uint32_t i = 0; version < k->n && i < n; i++)
		add_dependency(k, version, writes[i], GN_WRITE_WRITE, order);
	for (uint32_t read = v->first_reader; read != GN_NO_ACCESS; read = k->accesses[read].next_reader) {
		const struct gn_key_access *r = &k->accesses[read];

		if (n <= 1 || read == v->updater) {
			for (uint32_t i = 0; i < n; i++)
				add_dependency(k, read, writes[i], GN_READ_WRITE, order);
		} else if (r->later_write == GN_NO_ACCESS) {
			junction = junction ?: add_junction(k, writes, n, order);
			gn_txn_graph_add_edge(&k->graph, r->op,
					      (struct gn_txn_edge){ junction, 0, r->step, GN_NO_STEP,
								    GN_READ_WRITE, order, false });
		}
	}
}
