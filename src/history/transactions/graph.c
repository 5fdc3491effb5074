/* SPDX-License-Identifier: MIT */
#include "history/transactions/graph.h"

#include <string.h>

/* Like GN_APPEND(), but without a call or zeroing for most elements, which would dominate the hot loops. */
#define APPEND(array, n, cap) ((n) < (cap) ? &(array)[(n)++] : GN_APPEND(array, n, cap))

void gn_txn_graph_init(struct gn_txn_graph *g, uint32_t n_transactions)
{
	*g = (struct gn_txn_graph){ n_transactions, gn_alloc(n_transactions, sizeof(*g->first_edge)),
				    .n_vertices = n_transactions, .vertices_cap = n_transactions };
	(void)GN_APPEND(g->edges, g->n_edges, g->edges_cap); /* the index 0 stands for no edge */
}

void gn_txn_graph_done(struct gn_txn_graph *g)
{
	free(g->first_edge);
	free(g->edges);
}

uint32_t gn_txn_graph_add_junction(struct gn_txn_graph *g)
{
	*APPEND(g->first_edge, g->n_vertices, g->vertices_cap) = 0;
	return (uint32_t)g->n_vertices - 1;
}

void gn_txn_graph_add_edge(struct gn_txn_graph *g, uint32_t from, struct gn_txn_edge edge)
{
	if (edge.to == from)
		return;
	edge.next = g->first_edge[from];
	g->first_edge[from] = (uint32_t)g->n_edges;
	*APPEND(g->edges, g->n_edges, g->edges_cap) = edge;
}

/* ---- the cycles that a level forbids ---- */

/*
 * Snapshot isolation forbids the cycles without two read-write dependencies in a row (Cerone and Gotsman,
 * "Analysing Snapshot Isolation", 2016). A search therefore visits states: twice the vertex, plus 1 if the
 * last dependency was such a one.
 */
enum cycles { ONLY_WRITES, NO_READ_WRITE, NO_TWO_READ_WRITES, ALL_CYCLES };

/* Each pass comes after those that are weaker. */
static const struct pass {
	enum cycles cycles;
	enum gn_txn_order order;
} passes[] = {
	{ ONLY_WRITES, GN_ANY_ORDER },
	{ NO_READ_WRITE, GN_ANY_ORDER },
	{ NO_TWO_READ_WRITES, GN_ANY_ORDER },
	{ ALL_CYCLES, GN_ANY_ORDER },
	{ NO_TWO_READ_WRITES, GN_SESSION_ORDER },
	{ ALL_CYCLES, GN_SESSION_ORDER },
	{ NO_TWO_READ_WRITES, GN_REAL_TIME_ORDER },
	{ ALL_CYCLES, GN_REAL_TIME_ORDER },
};

#define NO_STATE UINT32_MAX
#define FINISHED UINT32_MAX /* the rank of a state whose component is complete */

/* The steps that the searches for shorter cycles may take in one component, and in all of them, besides two
 * for each state. */
enum { EXTRA_STEPS = 2000000, ALL_EXTRA_STEPS = 20000000 };

struct list {
	uint32_t *all;
	size_t n, cap;
};

struct search {
	const struct gn_txn_graph *g;
	struct gn_txn_findings *f;
	const struct pass *pass;
	struct list *components; /* receives them, if the pass only narrows the graph */
	uint8_t *found_in;	 /* by vertex: a bit for each pass that has reported a cycle through it */
	uint64_t steps, spare;	 /* in the current component; left of ALL_EXTRA_STEPS */

	/* For the search for components. */
	uint32_t *rank; /* by state: 0 before the visit, and FINISHED if it is left out */
	uint32_t n_ranks;
	struct list open; /* the visited states whose component is incomplete */
	struct frame {
		uint32_t state, edge, low;
	} * frames;
	size_t n_frames, frames_cap;

	/* For the search for a cycle. */
	struct visit {
		uint32_t search; /* the number of the last search that came here */
		uint32_t previous, edge;
	} * visits;		    /* by state */
	uint32_t n_searches;	    /* so far */
	struct list queue, pending; /* transactions in the order of their distance; junctions to follow */
	struct list best;	    /* the edges of the shortest cycle so far, from the last to the first */
	uint32_t best_length;
};

static void push(struct list *l, uint32_t item)
{
	*APPEND(l->all, l->n, l->cap) = item;
}

static bool is_transaction(const struct search *s, uint32_t state)
{
	return state / 2 < s->g->n_transactions;
}

/* Return the state to which @e leads from @state, or NO_STATE if the current pass may not take that edge. */
static inline uint32_t follow(const struct search *s, uint32_t state, const struct gn_txn_edge *e)
{
	const enum cycles cycles = s->pass->cycles;
	const bool is_read_write = e->dependency == GN_READ_WRITE;

	if (e->order > s->pass->order)
		return NO_STATE;
	if (cycles == NO_TWO_READ_WRITES)
		return is_read_write && state % 2 && is_transaction(s, state) ? NO_STATE
									      : 2 * e->to + is_read_write;
	const bool is_allowed = cycles == ALL_CYCLES ||
				(cycles == ONLY_WRITES ? e->dependency == GN_WRITE_WRITE : !is_read_write);

	return is_allowed ? 2 * e->to : NO_STATE;
}

/* ---- a short cycle in one component ---- */

static void keep_cycle(struct search *s, uint32_t start, uint32_t last, uint32_t edge, uint32_t length)
{
	s->best.n = 0;
	s->best_length = length;
	push(&s->best, edge);
	for (uint32_t state = last; state != start; state = s->visits[state].previous)
		push(&s->best, s->visits[state].edge);
}

/* Queue the transactions that follow the one in @from, which is @distance dependencies away from @start.
 * Return: whether a cycle was found. */
static bool expand(struct search *s, uint32_t start, uint32_t from, uint32_t distance, uint32_t lowest_rank)
{
	s->pending.n = 0;
	for (push(&s->pending, from); s->pending.n;) {
		const uint32_t state = s->pending.all[--s->pending.n];

		for (uint32_t e = s->g->first_edge[state / 2]; e; e = s->g->edges[e].next, s->steps++) {
			const uint32_t next = follow(s, state, &s->g->edges[e]);

			if (next == start) {
				keep_cycle(s, start, state, e, distance + 1);
				return true;
			}
			if (next == NO_STATE || s->rank[next] < lowest_rank || s->rank[next] == FINISHED ||
			    s->visits[next].search == s->n_searches)
				continue;
			s->visits[next] = (struct visit){ s->n_searches, state, e };
			push(is_transaction(s, next) ? &s->queue : &s->pending, next);
		}
	}
	return false;
}

/* Search breadth first for a cycle through @start that is shorter than the best one. */
static void search_from(struct search *s, uint32_t start, uint32_t lowest_rank)
{
	s->n_searches++;
	s->queue.n = 0;
	push(&s->queue, start);
	for (uint32_t i = 0, distance = 0; i < s->queue.n && distance + 1 < s->best_length; distance++)
		for (const size_t end = s->queue.n; i < end; i++)
			if (expand(s, start, s->queue.all[i], distance, lowest_rank))
				return;
}

static enum gn_txn_anomaly classify(const struct gn_txn_link *links, uint32_t n)
{
	uint32_t count[GN_COMMIT_BEGIN + 1] = { 0 };

	for (uint32_t i = 0; i < n; i++) {
		if (links[i].dependency == GN_READ_WRITE && links[(i + 1) % n].dependency == GN_READ_WRITE)
			return GN_TXN_G2_ITEM;
		count[links[i].dependency]++;
	}
	if (count[GN_READ_WRITE])
		return count[GN_READ_WRITE] == 1 ? GN_TXN_G_SINGLE : GN_TXN_G_NONADJACENT;
	return count[GN_WRITE_READ] ? GN_TXN_G1C : GN_TXN_G0;
}

/* Record the best cycle, beginning with its transaction that comes first in the history. */
static void report_cycle(struct search *s)
{
	const struct gn_txn_edge *edges = s->g->edges;
	struct gn_txn_findings *f = s->f;
	struct gn_txn_finding a = { .first_link = (uint32_t)f->n_links, .n_links = s->best_length };
	const size_t n = s->best.n;
	size_t first = 0;

	for (size_t i = 1; i < n; i++)
		first = edges[s->best.all[i]].to < edges[s->best.all[first]].to ? i : first;
	for (size_t i = n + first; i > first; i--) {
		const uint32_t from = edges[s->best.all[i % n]].to;
		const struct gn_txn_edge *e = &edges[s->best.all[(i - 1) % n]];

		if (from < s->g->n_transactions)
			*GN_APPEND(f->links, f->n_links, f->links_cap) =
				(struct gn_txn_link){ from, e->from_step, .dependency = e->dependency,
						      .order = e->order };
		f->links[f->n_links - 1].next_step = e->to_step;
		f->links[f->n_links - 1].is_unread = e->is_unread;
		a.order = GN_MAX(a.order, (enum gn_txn_order)e->order);
	}
	a.kind = classify(f->links + a.first_link, a.n_links);
	*GN_APPEND(f->all, f->n, f->cap) = a;
}

/* Report a cycle among the @n @states of a component. */
static void examine_component(struct search *s, const uint32_t *states, size_t n)
{
	const uint64_t extra = GN_MIN(s->spare, (uint64_t)EXTRA_STEPS);

	s->found_in[states[0] / 2] |= (uint8_t)(1 << (s->pass - passes));
	s->best_length = UINT32_MAX;
	s->steps = 0;
	for (size_t i = 0; i < n && s->best_length > 2 && s->steps <= 2 * n + extra; i++)
		if (is_transaction(s, states[i]))
			search_from(s, states[i], s->rank[states[0]]);
	s->spare -= GN_MIN(s->steps, extra);
	report_cycle(s);
}

/* ---- strongly connected components, by Tarjan's algorithm ---- */

static void enter(struct search *s, uint32_t state)
{
	s->rank[state] = ++s->n_ranks;
	push(&s->open, state);
	*APPEND(s->frames, s->n_frames, s->frames_cap) =
		(struct frame){ state, s->g->first_edge[state / 2], s->n_ranks };
}

static void close_component(struct search *s, uint32_t root)
{
	size_t first = s->open.n - 1;

	while (s->open.all[first] != root)
		first--;
	const size_t n = s->open.n - first;

	if (n > 1 && s->components)
		push(s->components, (uint32_t)n);
	else if (n > 1)
		examine_component(s, s->open.all + first, n);
	for (size_t i = first; i < s->open.n; i++) {
		s->rank[s->open.all[i]] = FINISHED;
		if (n > 1 && s->components)
			push(s->components, s->open.all[i] / 2);
	}
	s->open.n = first;
}

/* Follow the edges of @f up to the first that leads to an unvisited state. Return: that state, or NO_STATE.
 */
static uint32_t advance(const struct search *s, struct frame *f)
{
	struct frame at = *f;
	uint32_t next = NO_STATE;

	while (at.edge && next == NO_STATE) {
		const struct gn_txn_edge *e = &s->g->edges[at.edge];

		at.edge = e->next;
		next = follow(s, at.state, e);
		if (next != NO_STATE && s->rank[next]) {
			at.low = GN_MIN(at.low, s->rank[next]);
			next = NO_STATE;
		}
	}
	*f = at;
	return next;
}

static void find_components(struct search *s, uint32_t start)
{
	if (!s->rank[start])
		enter(s, start);
	while (s->n_frames) {
		struct frame *top = &s->frames[s->n_frames - 1];
		const uint32_t next = advance(s, top);

		if (next != NO_STATE) {
			enter(s, next);
			continue;
		}
		if (top->low == s->rank[top->state])
			close_component(s, top->state);
		if (--s->n_frames)
			top[-1].low = GN_MIN(top[-1].low, top->low);
	}
}

/* ---- the passes ---- */

/* Run the current pass within each of the @components in which no weaker pass has reported a cycle. Each
 * component is its size, followed by its vertices. */
static void run_pass(struct search *s, const struct list *components)
{
	unsigned weaker = 0;

	for (const struct pass *p = passes; p < s->pass; p++)
		weaker |= (unsigned)(p->cycles <= s->pass->cycles) << (p - passes);
	for (size_t at = 0; at < components->n; at += 1 + components->all[at]) {
		const uint32_t n = components->all[at], *vertices = &components->all[at + 1];
		unsigned found_in = 0;

		for (uint32_t i = 0; i < n; i++)
			found_in |= s->found_in[vertices[i]];
		if (found_in & weaker)
			continue;
		s->n_ranks = 0;
		for (uint32_t i = 0; i < n; i++)
			s->rank[2 * vertices[i]] = s->rank[2 * vertices[i] + 1] = 0;
		for (uint32_t i = 0; i < n; i++)
			find_components(s, 2 * vertices[i]);
		for (uint32_t i = 0; i < n; i++)
			s->rank[2 * vertices[i] + 1] = FINISHED;
	}
}

static void search_done(struct search *s)
{
	void *const arrays[] = { s->found_in, s->rank,	    s->open.all,    s->frames,
				 s->visits,   s->queue.all, s->pending.all, s->best.all };

	for (size_t i = 0; i < GN_ARRAY_LEN(arrays); i++)
		free(arrays[i]);
}

/* Store in @ret the components of the current pass, among the states whose rank is 0. Edges mostly lead to
 * later transactions, so the search stays shallow and local if it begins with those. */
static void narrow(struct search *s, struct list *ret)
{
	s->components = ret;
	s->n_ranks = 0;
	for (uint32_t v = s->g->n_transactions; v--;)
		find_components(s, 2 * v);
	memset(s->rank, 0xff, 2 * s->g->n_vertices * sizeof(*s->rank));
	s->components = NULL;
}

/* Most transactions lie on no cycle, so the components of each order narrow the search for all weaker ones.
 */
void gn_txn_graph_find_cycles(const struct gn_txn_graph *g, struct gn_txn_findings *f)
{
	const struct pass *const end = passes + GN_ARRAY_LEN(passes);
	struct list components[GN_REAL_TIME_ORDER + 1] = { 0 };
	GN_CLEANUP(search_done)
	struct search s = { g,
			    f,
			    .found_in = gn_alloc(g->n_vertices, sizeof(*s.found_in)),
			    .spare = ALL_EXTRA_STEPS,
			    .rank = gn_alloc(2 * g->n_vertices, sizeof(*s.rank)),
			    .visits = gn_alloc(2 * g->n_vertices, sizeof(*s.visits)) };

	for (s.pass = end - 1; s.pass > passes; s.pass--) {
		struct list *found = &components[s.pass->order];

		if (s.pass->cycles != ALL_CYCLES)
			continue;
		narrow(&s, found);
		for (size_t at = 0; s.pass->order != GN_ANY_ORDER && at < found->n; at += 1 + found->all[at])
			for (uint32_t i = 1; i <= found->all[at]; i++)
				s.rank[2 * found->all[at + i]] = 0;
	}
	for (; s.pass < end; s.pass++)
		run_pass(&s, &components[s.pass->order]);
	for (size_t i = 0; i < GN_ARRAY_LEN(components); i++)
		free(components[i].all);
}
