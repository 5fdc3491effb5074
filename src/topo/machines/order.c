/* SPDX-License-Identifier: MIT */
/* Orders the nodes so that those with short delays between them are consecutive. */
#include "link/pair_rules.h"
#include "topo/container.h"
#include "topo/machines/distances.h"
#include "topo/names.h"
#include "util/heap.h"

struct order_edge {
	uint32_t to, next; /* edges are numbered from 1, and 0 ends a list */
	int64_t delay;
};

struct order_vertex {
	uint32_t edges;
	uint32_t slot; /* in the heap, from 1; 0 before the vertex is reached, and GN_NONE once it is ordered
			*/
	int64_t gap;
	uint64_t priority; /* the higher one wins among equal gaps */
};

struct order_graph {
	const struct gn_topology *t;
	struct gn_transit transit;
	struct order_vertex *vertices;
	struct order_edge *edges;
	size_t n_edges, cap_edges;
	uint32_t *heap, n_heap;
	uint64_t offers;
};

/* ---- the graph, whose edges connect the nodes that exchange frames directly ---- */

static void join(struct order_graph *g, uint32_t a, uint32_t b, int64_t delay)
{
	for (int end = 0; end < 2 && a != b; end++) {
		uint32_t *first = &g->vertices[end ? b : a].edges;

		*GN_APPEND(g->edges, g->n_edges, g->cap_edges) =
			(struct order_edge){ end ? a : b, *first, delay };
		*first = (uint32_t)g->n_edges;
	}
}

/* Instead of all pairs of ports, join each port with the nearest sender and the nearest receiver. Those edges
 * connect every pair without a longer delay than the pair's own, so they give the same clusters. */
static void join_across(struct order_graph *g, uint32_t node)
{
	const struct gn_topology *t = g->t;
	const struct gn_port *first = &t->ports[t->nodes[node].first_port], *in = NULL, *out = NULL;
	const struct gn_port *end = first + t->nodes[node].n_ports;
	const gn_dur *delay = g->transit.links;
	bool has_trunk = false;

	for (const struct gn_port *p = first; p < end; p++) {
		if (t->links[p->link].blocked)
			continue;
		if (!in || delay[gn_outgoing_direction(p) ^ 1] < delay[gn_outgoing_direction(in) ^ 1])
			in = p;
		if (gn_bridges(t->nodes[gn_peer_of(t, p)].kind))
			has_trunk = true;
		else if (!out || delay[gn_outgoing_direction(p)] < delay[gn_outgoing_direction(out)])
			out = p;
	}
	for (const struct gn_port *p = first; out && !t->hidden_switch && p < end; p++) {
		const uint32_t peer = gn_peer_of(t, p);

		if (!t->links[p->link].blocked)
			join(g, peer, gn_peer_of(t, out),
			     delay[gn_outgoing_direction(p) ^ 1] + delay[gn_outgoing_direction(out)]);
		if (!gn_bridges(t->nodes[peer].kind))
			join(g, gn_peer_of(t, in), peer,
			     delay[gn_outgoing_direction(in) ^ 1] + delay[gn_outgoing_direction(p)]);
	}
	/* Such a switch receives only broadcasts, which should stay on one machine if the whole LAN does. */
	if (in && !has_trunk && !t->nodes[node].pinned_to)
		join(g, node, gn_peer_of(t, in), GN_GAP_INSEPARABLE);
}

/* The hosts of a class are as close to each other as to any class. See offer_classes() for the rest. */
static void join_class(struct order_graph *g, uint32_t c)
{
	const struct gn_matrix *m = g->t->matrix;
	const gn_dur *paths = g->transit.paths;
	gn_dur least = GN_NEVER;

	for (uint32_t d = 0; d < m->n_classes; d++)
		least = GN_MIN(least, GN_MIN(paths[c * m->n_classes + d], paths[d * m->n_classes + c]));
	for (uint32_t v = m->first[c] + 1; v < m->first[c + 1]; v++)
		join(g, v - 1, v, least);
}

static void join_rule(struct order_graph *g, const struct gn_pair_rule *r)
{
	uint32_t first = GN_NONE;

	for (int end = 0; end < 2; end++)
		for (uint32_t v = r->first[end]; v < r->first[end] + r->count[end]; v++)
			if (gn_pair_rule_includes(r, end, v))
				join(g, first = first == GN_NONE ? v : first, v,
				     gn_transit_of_path(&r->shape));
}

/* A named volume is a directory on one machine, so all containers that mount it must run there. */
static void join_volumes(struct order_graph *g)
{
	GN_CLEANUP(gn_names_done) struct gn_names names = { 0 };

	for (uint32_t v = 0; v < g->t->n_nodes; v++) {
		const struct gn_program *program = g->t->nodes[v].program;

		for (uint32_t i = 0; program && program->container && i < program->container->n_volumes;
		     i++) {
			const struct gn_volume *volume = &program->container->volumes[i];
			const struct gn_name name = { .text = volume->source, .first = v, .count = 1 };

			if (volume->type != GN_VOLUME_MANAGED || !volume->source)
				continue;
			const struct gn_name *first = gn_names_add(&names, &name);

			if (first)
				join(g, first->first, v, GN_GAP_INSEPARABLE);
		}
	}
}

static void add_edges(struct order_graph *g)
{
	const struct gn_topology *t = g->t;

	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (g->transit.is_hop[d])
			join(g, t->links[d / 2].node[0], t->links[d / 2].node[1], g->transit.links[d]);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_is_bypassed_switch(t, v) && t->nodes[v].n_ports)
			join_across(g, v);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		join(g, v, gn_network_owner(t, v), GN_GAP_INSEPARABLE);
	for (uint32_t c = 0; t->hidden_switch && c < t->matrix->n_classes; c++)
		join_class(g, c);
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_SET && gn_pair_rule_replaces_delay(t->actions[i].rule))
			join_rule(g, t->actions[i].rule);
	join_volumes(g);
}

/* ---- Prim's algorithm ---- */

static bool precedes(const struct order_graph *g, uint32_t a, uint32_t b)
{
	const struct order_vertex *x = &g->vertices[a], *y = &g->vertices[b];

	return x->gap != y->gap ? x->gap < y->gap : x->priority > y->priority;
}

GN_DEFINE_HEAP(heap, struct order_graph *, uint32_t, h->heap[i], precedes(h, *a, *b),
	       h->vertices[h->heap[i]].slot = (uint32_t)i + 1)

/* Offer an edge to @v. Leaves come first, so that a router's hosts precede the next router. */
static void offer(struct order_graph *g, uint32_t v, int64_t delay)
{
	struct order_vertex *x = &g->vertices[v];

	if (x->slot == GN_NONE || (x->slot && delay > x->gap))
		return;
	x->gap = delay;
	x->priority = ++g->offers | (uint64_t)(g->t->nodes[v].n_ports == 1) << 63;
	heap_up(g, x->slot ? x->slot - 1 : g->n_heap++, v);
}

static uint32_t take_nearest(struct order_graph *g)
{
	const uint32_t nearest = heap_pop(g, g->n_heap--);

	g->vertices[nearest].slot = GN_NONE;
	return nearest;
}

/* The edges between the first hosts of the classes are not stored, because there can be millions. */
static void offer_classes(struct order_graph *g, uint32_t host)
{
	const struct gn_matrix *m = g->t->matrix;
	const uint32_t c = gn_class_of(m, host), n = m->n_classes;

	for (uint32_t d = n; host == m->first[c] && d--;)
		offer(g, m->first[d], GN_MIN(g->transit.paths[c * n + d], g->transit.paths[d * n + c]));
}

void gn_order_by_distance(const struct gn_topology *t, struct gn_ordered_node *ret)
{
	struct order_graph g = { .t = t,
				 .vertices = gn_alloc(t->n_nodes, sizeof(*g.vertices)),
				 .heap = gn_alloc(t->n_nodes, sizeof(*g.heap)) };

	gn_transit_init(&g.transit, t);
	add_edges(&g);
	for (uint32_t i = 0, start = 0; i < t->n_nodes; i++) {
		while (!g.n_heap)
			offer(&g, start++, INT64_MAX);
		const uint32_t v = take_nearest(&g);

		ret[i] = (struct gn_ordered_node){ v, g.vertices[v].gap };
		if (t->hidden_switch && v != t->n_nodes - 1)
			offer_classes(&g, v);
		for (uint32_t e = g.vertices[v].edges; e; e = g.edges[e - 1].next)
			offer(&g, g.edges[e - 1].to, g.edges[e - 1].delay);
	}
	gn_transit_done(&g.transit);
	free(g.vertices);
	free(g.edges);
	free(g.heap);
}
