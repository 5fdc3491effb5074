/* SPDX-License-Identifier: MIT */
/*
 * Computes the next hops of a node: splits the network into blocks, and searches these for shortest paths.
 *
 * A node searches only the blocks that it has links in. Every other destination lies behind a cut router of
 * those blocks, and has the same next hop as that router. The destinations behind each cut router are stored
 * as spans of ranks, and are never listed singly. In a tree, the work for a node is therefore proportional to
 * the number of its routes.
 */
#include "topo/routing/next_hops.h"

#include <string.h>

#include "util/heap.h"

/* ---- blocks ---- */

struct visit {
	uint32_t number; /* position in the preorder, from 1; 0: not visited */
	uint32_t low;	 /* the lowest number that a link from the node's subtree leads to */
	uint32_t parent;
	uint32_t next_port;
};

/* Return the block of a link between the nodes @u and @v. */
static uint32_t block_of_link(const struct gn_blocks *b, uint32_t u, uint32_t v)
{
	return b->blocks[b->block_of[v]].gateway == u ? b->block_of[v] : b->block_of[u];
}

/*
 * Finds cut vertices with the low points of a depth-first search (J. Hopcroft and R. Tarjan, "Algorithm 447",
 * CACM 16(6), 1973). The search is iterative, because a line of routers is as deep as it is long.
 *
 * Visit the connected component of @root, and append its nodes to the @n nodes in @order.
 */
static void visit_component(const struct gn_topology *t, struct visit *visits, uint32_t root, uint32_t *order,
			    uint32_t *n)
{
	order[(*n)++] = root;
	visits[root] = (struct visit){ .number = *n, .low = *n, .parent = GN_NONE };
	for (uint32_t v = root; v != GN_NONE;) {
		struct visit *here = &visits[v];

		if (here->next_port == t->nodes[v].n_ports) {
			v = here->parent;
			if (v != GN_NONE)
				visits[v].low = GN_MIN(visits[v].low, here->low);
			continue;
		}
		const uint32_t peer = gn_peer_of(t, &t->ports[t->nodes[v].first_port + here->next_port++]);

		if (visits[peer].number) {
			here->low = GN_MIN(here->low, visits[peer].number);
			continue;
		}
		order[(*n)++] = peer;
		visits[peer] = (struct visit){ .number = *n, .low = *n, .parent = v };
		v = peer;
	}
}

static uint32_t add_block(struct gn_blocks *b, uint32_t gateway)
{
	b->blocks[b->n_blocks] = (struct gn_block){ .gateway = gateway, .sibling = GN_NONE };
	if (gateway != GN_NONE) {
		b->blocks[b->n_blocks].sibling = b->first_child[gateway];
		b->first_child[gateway] = b->n_blocks;
	}
	return b->n_blocks++;
}

/* Find the blocks of @t in linear time.  */
static void blocks_init(struct gn_blocks *b, const struct gn_topology *t)
{
	const size_t size = t->n_nodes + 1u;
	GN_CLEANUP(gn_free_p) struct visit *visits = gn_alloc(size, sizeof(*visits));
	uint32_t n = 0;

	*b = (struct gn_blocks){
		.blocks = gn_alloc(size, sizeof(*b->blocks)),
		.block_of = gn_alloc(size, sizeof(*b->block_of)),
		.first_child = gn_alloc(size, sizeof(*b->first_child)),
		.order = gn_alloc(size, sizeof(*b->order)),
	};

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (!visits[v].number)
			visit_component(t, visits, v, b->order, &n);
	}
	for (uint32_t i = 0; i < n; i++) {
		const uint32_t v = b->order[i], parent = visits[v].parent;
		const bool starts_block = parent == GN_NONE || (gn_forwards(t->nodes[parent].kind) &&
								visits[v].low >= visits[parent].number);

		b->first_child[v] = GN_NONE;
		b->block_of[v] = starts_block ? add_block(b, parent) : b->block_of[parent];
	}
}

static void blocks_done(struct gn_blocks *b)
{
	free(b->blocks);
	free(b->block_of);
	free(b->first_child);
	free(b->order);
}

/* ---- the search within a block ---- */

#define MIN_EDGES_TO_PRUNE 64u /* pruning does not pay off for a node with fewer edges */
#define DETOURS		   32u /* neighbors that are tried as shortcuts when pruning edges */

/* A heap entry: a switch, or in a search by delay also a router, that has not been expanded yet. */
struct gn_search_item {
	struct gn_search_label label;
	uint32_t node;
};

/* A compact copy of the port data that the search needs. */
struct gn_search_edge {
	gn_dur delay;
	uint32_t to;
	uint16_t port; /* outgoing port number */
	uint8_t kind;  /* enum gn_kind of the node .to */
	bool blocked;
};

/* The edges of one node in one block: edges[first .. first + n - 1]. The edges to hosts come first. In a
 * search by delay, the others are sorted by delay. */
struct gn_search_edges {
	uint32_t first, to_hosts, n;
};

static struct gn_search_edges *edges_in(const struct gn_search *s, uint32_t node, uint32_t block)
{
	return s->blocks->block_of[node] == block ? &s->of_member[node] : &s->of_gateway[block];
}

static bool is_better(const struct gn_search *s, const struct gn_search_label *a,
		      const struct gn_search_label *b)
{
	if (a->delay != b->delay && (s->by_delay || a->hops == b->hops))
		return a->delay < b->delay;
	if (a->hops != b->hops)
		return a->hops < b->hops;
	if (a->first != b->first)
		return a->first < b->first;
	return a->port < b->port;
}

GN_DEFINE_HEAP(heap, struct gn_search *, struct gn_search_item, h->heap[i],
	       is_better(h, &a->label, &b->label), 0)

static void heap_push(struct gn_search *s, const struct gn_search_label *label, uint32_t node)
{
	if (s->n_heap == s->cap_heap)
		gn_append_room(&s->heap, s->n_heap, &s->cap_heap, sizeof(*s->heap));
	heap_up(s, s->n_heap++, (struct gn_search_item){ *label, node });
}

/* Relax an edge: give the node at the end of @edge this label if it is better than the current one. */
static void relax(struct gn_search *s, const struct gn_search_edge *edge, const struct gn_search_label *label)
{
	struct gn_search_label *old = &s->labels[edge->to];

	if (old->settled || (old->reached && !is_better(s, label, old)))
		return;
	if (!old->reached) {
		s->touched[s->n_touched++] = edge->to;
		s->inner_left -= !gn_is_end_host(edge->kind);
	}
	*old = *label;
	old->reached = true;
	bool waits = gn_bridges(edge->kind) || (s->by_delay && gn_forwards(edge->kind));

	if (waits)
		heap_push(s, old, edge->to);
}

/* Relax the edges of a router or switch whose label is final. */
static void expand(struct gn_search *s, uint32_t node, bool hosts_only)
{
	const struct gn_node *n = &s->t->nodes[node];
	const struct gn_search_label here = s->labels[node];
	const struct gn_search_edges own = *edges_in(s, node, s->block);
	const struct gn_search_edge *edges = &s->edges[own.first];
	const uint32_t n_edges = hosts_only ? own.to_hosts : own.n;

	for (uint32_t k = 0; k < n_edges; k++, s->steps++) {
		const struct gn_search_label *known = &s->labels[edges[k].to];
		const gn_dur delay = here.delay + edges[k].delay;
		struct gn_search_label there = here;

		if (delay > s->bound && k >= own.to_hosts)
			break;
		if (edges[k].blocked || known->settled ||
		    (s->by_delay && known->reached && delay > known->delay))
			continue;
		there.delay = delay;
		there.on_lan = here.on_lan && gn_bridges(n->kind);
		there.settled = false;
		if (!gn_bridges(edges[k].kind)) {
			there.hops++;
			if (there.on_lan)
				there.first = edges[k].to;
		}
		relax(s, &edges[k], &there);
	}
}

static void leave_source(struct gn_search *s, uint32_t source)
{
	const struct gn_search_edges own = *edges_in(s, source, s->block);

	for (uint32_t k = 0; k < own.n; k++) {
		const struct gn_search_edge *edge = &s->edges[own.first + k];
		bool lan = gn_bridges(edge->kind);
		const struct gn_search_label first = {
			.delay = edge->delay,
			.hops = !lan,
			.first = lan ? 0 : edge->to,
			.port = edge->port,
			.on_lan = lan,
		};

		relax(s, edge, &first);
	}
}

/* Return the largest delay of an unexpanded router or switch, or GN_NEVER if some have not been reached. */
static gn_dur find_bound(const struct gn_search *s)
{
	gn_dur bound = 0;

	for (uint32_t i = 0; !s->inner_left && i < s->n_touched; i++) {
		const struct gn_search_label *l = &s->labels[s->touched[i]];

		if (!l->settled && !gn_is_end_host(s->t->nodes[s->touched[i]].kind))
			bound = GN_MAX(bound, l->delay);
	}
	return s->inner_left ? GN_NEVER : bound;
}

static void expand_queued(struct gn_search *s)
{
	uint32_t n = 0, next = 1;

	while (s->n_heap) {
		const struct gn_search_item at = heap_pop(s, s->n_heap--);

		if (s->labels[at.node].settled)
			continue;
		if (s->by_delay && ++n >= next) {
			s->bound = find_bound(s);
			next += s->inner_left ? 1 : n;
		}
		s->labels[at.node].settled = true;
		expand(s, at.node, false);
	}
}

/*
 * The search by hops is breadth-first. Only the switches between two hops, which are free, are processed in
 * the order of Dijkstra's algorithm. The search by delay uses Dijkstra's algorithm for all nodes. In a mesh
 * of routers, every search would examine every link. To avoid that, once all routers and switches are
 * reached, the search follows only edges to hosts and, by delay, edges that could still shorten a path.
 *
 * Label every node of @block, including its gateway, that @source can reach. @source is a member or the
 * gateway of the block. A switch as the source represents all hosts whose only link goes to that switch,
 * because their paths differ only in that link.
 */
static void search_block(struct gn_search *s, uint32_t source, uint32_t block)
{
	const struct gn_node *nodes = s->t->nodes;
	const struct gn_search_edge itself = { .to = source, .kind = nodes[source].kind };
	const struct gn_search_label start = { .on_lan = true };

	while (s->n_touched)
		s->labels[s->touched[--s->n_touched]] = (struct gn_search_label){ 0 };
	s->block = block;
	s->inner_left = s->n_inner[block];
	s->bound = GN_NEVER;
	if (gn_bridges(nodes[source].kind)) {
		relax(s, &itself, &start);
	} else {
		s->labels[source] = (struct gn_search_label){ .reached = true };
		s->touched[s->n_touched++] = source;
		s->inner_left -= !gn_is_end_host(nodes[source].kind);
		leave_source(s, source);
	}
	if (s->by_delay) {
		expand_queued(s);
		return;
	}
	for (uint32_t from = 0; from < s->n_touched || s->n_heap;) {
		expand_queued(s);
		/* The labels of all nodes at this hop count are now final. */
		const bool hosts_only = !s->inner_left;

		for (uint32_t to = s->n_touched; from < to; from++) {
			uint32_t at = s->touched[from];

			if (gn_forwards(nodes[at].kind) && at != source)
				expand(s, at, hosts_only);
		}
	}
}

/* ---- initialization ---- */

/* Return the list that the edge from @v through its port @k belongs to. */
static struct gn_search_edges *list_of_port(const struct gn_search *s, uint32_t v, uint32_t k)
{
	const uint32_t peer = gn_peer_of(s->t, &s->t->ports[s->t->nodes[v].first_port + k]);

	return edges_in(s, v, block_of_link(s->blocks, v, peer));
}

static void append_edges(struct gn_search *s, uint32_t v, bool to_hosts)
{
	const struct gn_topology *t = s->t;

	for (uint32_t k = 0; k < t->nodes[v].n_ports; k++) {
		const struct gn_port *port = &t->ports[t->nodes[v].first_port + k];
		const struct gn_link *link = &t->links[port->link];
		const uint32_t to = gn_peer_of(t, port);
		struct gn_search_edges *list = list_of_port(s, v, k);

		if (gn_is_end_host(t->nodes[to].kind) != to_hosts)
			continue;
		list->to_hosts += to_hosts;
		s->edges[list->first + list->n++] = (struct gn_search_edge){
			.delay = link->shape[port->end].delay,
			.to = to,
			.port = (uint16_t)k,
			.kind = (uint8_t)t->nodes[to].kind,
			.blocked = link->blocked,
		};
	}
}

/* Group the edges of @v by block, with a counting sort. */
static void list_edges(struct gn_search *s, uint32_t v)
{
	const struct gn_node *n = &s->t->nodes[v];
	uint32_t first = n->first_port;

	for (uint32_t k = 0; k < n->n_ports; k++)
		list_of_port(s, v, k)->n++;
	for (uint32_t b = s->blocks->first_child[v]; b != GN_NONE; b = s->blocks->blocks[b].sibling) {
		const uint32_t count = s->of_gateway[b].n;

		s->of_gateway[b] = (struct gn_search_edges){ .first = first };
		first += count;
		s->n_inner[b]++;
	}
	s->of_member[v] = (struct gn_search_edges){ .first = first };
	s->n_inner[s->blocks->block_of[v]] += !gn_is_end_host(n->kind);
	append_edges(s, v, true);
	append_edges(s, v, false);
}

static int compare_edges(const void *pa, const void *pb)
{
	const struct gn_search_edge *a = pa, *b = pb;

	return (a->delay > b->delay) - (a->delay < b->delay);
}

/*
 * Sort the edges of @v in @block by delay. Remove those that are slower than a two-edge detour, because
 * they are on no shortest path by delay. In a mesh of measured delays, this removes most edges. @nearest is
 * a scratch array by node.
 */
static void sort_and_prune(struct gn_search *s, uint32_t v, uint32_t block, gn_dur *nearest)
{
	struct gn_search_edges *own = edges_in(s, v, block);
	struct gn_search_edge *edges = &s->edges[own->first];
	const uint32_t first = own->to_hosts, n = own->n, n_detours = GN_MIN(n, first + DETOURS);

	qsort(edges + first, n - first, sizeof(*edges), compare_edges);
	if (n <= MIN_EDGES_TO_PRUNE || gn_is_end_host(s->t->nodes[v].kind))
		return;
	for (uint32_t i = first; i < n; i++)
		nearest[edges[i].to] = GN_NEVER;
	for (uint32_t i = first; i < n_detours; i++) {
		const struct gn_search_edges *next = edges_in(s, edges[i].to, block);
		const struct gn_search_edge *over = &s->edges[next->first];

		for (uint32_t k = 0; !edges[i].blocked && k < next->n; k++) {
			if (!over[k].blocked)
				nearest[over[k].to] =
					GN_MIN(nearest[over[k].to], edges[i].delay + over[k].delay);
		}
	}
	own->n = first;
	for (uint32_t i = first; i < n; i++) {
		if (edges[i].delay <= nearest[edges[i].to])
			edges[own->n++] = edges[i];
	}
}

static void prepare_for_delay(struct gn_search *s)
{
	const struct gn_blocks *b = s->blocks;
	GN_CLEANUP(gn_free_p) gn_dur *nearest = gn_alloc(s->t->n_nodes, sizeof(*nearest));

	for (uint32_t v = 0; v < s->t->n_nodes; v++)
		sort_and_prune(s, v, b->block_of[v], nearest);
	for (uint32_t i = 0; i < b->n_blocks; i++) {
		if (b->blocks[i].gateway != GN_NONE)
			sort_and_prune(s, b->blocks[i].gateway, i, nearest);
	}
}

static void search_init(struct gn_search *s, const struct gn_topology *t, const struct gn_blocks *blocks,
			bool by_delay)
{
	const size_t n = t->n_nodes + 1u;

	*s = (struct gn_search){
		.t = t,
		.blocks = blocks,
		.by_delay = by_delay,
		.labels = gn_alloc(n, sizeof(*s->labels)),
		.touched = gn_alloc(n, sizeof(*s->touched)),
		.edges = gn_alloc(t->n_ports, sizeof(*s->edges)),
		.of_member = gn_alloc(n, sizeof(*s->of_member)),
		.of_gateway = gn_alloc(blocks->n_blocks, sizeof(*s->of_gateway)),
		.n_inner = gn_alloc(blocks->n_blocks, sizeof(*s->n_inner)),
	};

	for (uint32_t v = 0; v < t->n_nodes; v++)
		list_edges(s, v);
	if (by_delay)
		prepare_for_delay(s);
}

static void search_done(struct gn_search *s)
{
	free(s->labels);
	free(s->touched);
	free(s->edges);
	free(s->of_member);
	free(s->of_gateway);
	free(s->n_inner);
	free(s->heap);
}

/* ---- next hops ---- */

struct gn_rank_span {
	uint32_t first, end;
};

/* A set of destinations: spans[first .. first + n - 1], ascending. */
struct rank_set {
	uint32_t first, n;
};

struct gn_cut_router {
	struct rank_set below; /* what the router reaches through its child blocks */
	struct rank_set all;   /* everything that it reaches, and itself */
	bool reaches_gateway;  /* it shares .all with the gateway of its block */
};

static void add_found(struct gn_next_hops *h, uint32_t first, uint32_t end, uint32_t via, uint16_t port)
{
	h->found[h->n_found++] = (struct gn_hop_range){ first, end, via, port };
}

/* Add the destinations that @source reaches in @block and in the blocks below it, and the gateway. */
static void find_in_block(struct gn_next_hops *h, uint32_t source, uint32_t block)
{
	struct gn_search *s = &h->search;
	const uint32_t gateway = h->blocks.blocks[block].gateway;

	search_block(s, source, block);
	for (uint32_t i = 1; i < s->n_touched; i++) {
		const uint32_t v = s->touched[i], rank = h->rank_of[v];
		const struct gn_search_label *l = &s->labels[v];
		const struct rank_set below = h->routers[v].below;

		if (rank != GN_NONE)
			add_found(h, rank, rank + 1, l->on_lan ? GN_NONE : l->first, l->port);
		if (v == gateway)
			continue;
		for (uint32_t k = below.first; k < below.first + below.n; k++)
			add_found(h, h->spans[k].first, h->spans[k].end, l->first, l->port);
		s->steps += below.n;
		if (source == gateway)
			h->routers[v].reaches_gateway = true;
	}
}

/* Start a new list with the destinations in the child blocks of @source. */
static void find_below(struct gn_next_hops *h, uint32_t source)
{
	h->n_found = 0;
	for (uint32_t b = h->blocks.first_child[source]; b != GN_NONE; b = h->blocks.blocks[b].sibling)
		find_in_block(h, source, b);
}

/* List all destinations that are not behind the gateway of the source's block, and the source itself. */
static void find_up_to_gateway(struct gn_next_hops *h, uint32_t source)
{
	find_below(h, source);

	h->own = h->rank_of[source];
	if (h->own != GN_NONE)
		add_found(h, h->own, h->own + 1, GN_NONE, 0);
	find_in_block(h, source, h->blocks.block_of[source]);
}

/* Sort the found ranges. If they are many, a bucket sort with .ranges as the buckets is faster. */
static void sort_found(struct gn_next_hops *h)
{
	const uint32_t n = h->p->n_addresses;
	struct gn_hop_range *buckets = h->ranges;

	if (h->n_found <= n / 16) {
		qsort(h->found, h->n_found, sizeof(*h->found), gn_compare_ids); /* by .first */
		return;
	}
	memset(buckets, 0, n * sizeof(*buckets));
	for (uint32_t i = 0; i < h->n_found; i++)
		buckets[h->found[i].first] = h->found[i];
	for (uint32_t rank = 0, i = 0; rank < n; rank++) {
		if (buckets[rank].end)
			h->found[i++] = buckets[rank];
	}
}

static int store_found(struct gn_next_hops *h, struct rank_set *ret)
{
	const struct gn_planning *p = h->p;

	sort_found(h);
	*ret = (struct rank_set){ .first = (uint32_t)h->n_spans };
	for (const struct gn_hop_range *f = h->found; f < h->found + h->n_found; f++) {
		if (ret->n && h->spans[h->n_spans - 1].end == f->first) {
			h->spans[h->n_spans - 1].end = f->end;
			continue;
		}
		*GN_APPEND(h->spans, h->n_spans, h->cap_spans) = (struct gn_rank_span){ f->first, f->end };
		ret->n++;
	}
	/* A router has two sets, and each has at most one span more than the router has routes. */
	return h->n_spans / 2 > p->limits->routes + p->t.n_nodes ? -E2BIG : 0;
}

/* Set .all of the router @v, which does not reach a gateway, and of the routers that it reaches in its
 * block. They all reach the same destinations. */
static int find_component(struct gn_next_hops *h, uint32_t v)
{
	const struct gn_search *s = &h->search;

	find_up_to_gateway(h, v);
	const int r = store_found(h, &h->routers[v].all);
	for (uint32_t i = 1; !r && i < s->n_touched; i++)
		h->routers[s->touched[i]].all = h->routers[v].all;
	return r;
}

/* Fill in the sets of all cut routers: .below from the leaves upward, and then .all from the roots. */
static int summarize_routers(struct gn_next_hops *h)
{
	const struct gn_blocks *b = &h->blocks;
	const uint32_t n = h->p->t.n_nodes;
	int r = 0;

	for (uint32_t i = n; !r && i-- > 0;) {
		const uint32_t v = b->order[i];

		find_below(h, v);
		if (h->n_found)
			r = store_found(h, &h->routers[v].below);
	}
	for (uint32_t i = 0; !r && i < n; i++) {
		const uint32_t v = b->order[i];
		struct gn_cut_router *router = &h->routers[v];

		if (b->first_child[v] == GN_NONE || router->all.n)
			continue;
		if (router->reaches_gateway)
			router->all = h->routers[b->blocks[b->block_of[v]].gateway].all;
		else
			r = find_component(h, v);
	}
	return r;
}

/* Append a range to the result, and join it to the previous one if possible. */
static void put_range(struct gn_next_hops *h, const struct gn_hop_range *range)
{
	struct gn_hop_range *last = h->n_ranges ? &h->ranges[h->n_ranges - 1] : NULL;

	if (range->first == h->own)
		return;
	if (last && last->via == range->via && last->port == range->port &&
	    last->end + (last->end == h->own) == range->first)
		last->end = range->end;
	else
		h->ranges[h->n_ranges++] = *range;
}

/* Write the sorted found ranges to the result. The destinations in @all that they do not cover get the
 * next hop of the path @rest. */
static void put_with_rest(struct gn_next_hops *h, struct rank_set all, const struct gn_search_label *rest)
{
	const struct gn_hop_range *f = h->found, *const end = f + h->n_found;
	uint32_t rank = 0;

	for (uint32_t k = all.first; k < all.first + all.n; k++) {
		const struct gn_rank_span *span = &h->spans[k];

		for (rank = GN_MAX(rank, span->first); rank < span->end;) {
			struct gn_hop_range next = { rank, span->end, rest->first, rest->port };

			if (f < end && f->first <= rank)
				next = *f++;
			else if (f < end)
				next.end = GN_MIN(next.end, f->first);
			put_range(h, &next);
			rank = GN_MAX(rank, next.end);
		}
	}
	while (f < end)
		put_range(h, f++);
}

void gn_next_hops_list(struct gn_next_hops *h, uint32_t source)
{
	const uint32_t gateway = h->blocks.blocks[h->blocks.block_of[source]].gateway;
	const struct gn_search_label *labels = h->search.labels;

	find_up_to_gateway(h, source);
	sort_found(h);
	h->n_ranges = 0;
	if (gateway != GN_NONE && labels[gateway].reached)
		put_with_rest(h, h->routers[gateway].all, &labels[gateway]);
	else
		put_with_rest(h, (struct rank_set){ 0 }, &labels[source]);
}

int gn_next_hops_init(struct gn_next_hops *h, const struct gn_planning *p, bool by_delay)
{
	const size_t n = p->t.n_nodes + 1u;

	*h = (struct gn_next_hops){
		.p = p,
		.ranges = gn_alloc(n, sizeof(*h->ranges)),
		.rank_of = gn_alloc(n, sizeof(*h->rank_of)),
		.found = gn_alloc(n, sizeof(*h->found)),
		.routers = gn_alloc(n, sizeof(*h->routers)),
	};
	blocks_init(&h->blocks, &p->t);
	search_init(&h->search, &p->t, &h->blocks, by_delay);
	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		h->rank_of[v] = GN_NONE;
	for (uint32_t i = 0; i < p->n_addresses; i++)
		h->rank_of[p->by_address[i]] = i;
	return summarize_routers(h);
}

void gn_next_hops_done(struct gn_next_hops *h)
{
	search_done(&h->search);
	blocks_done(&h->blocks);
	free(h->ranges);
	free(h->rank_of);
	free(h->found);
	free(h->routers);
	free(h->spans);
}
