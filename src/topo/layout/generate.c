/* SPDX-License-Identifier: MIT */
/* Plans `generate:`: validates the parameters of a graph model, and creates its nodes and links. */
#include "topo/graph.h"
#include "topo/layout/layout.h"

/* Report keys that the graph model does not accept, and required keys that are missing. */
static void check_keys(struct gn_planning *p, const struct gn_raw_generate *g)
{
	const struct gn_schema *s = &gn_generate_schema;
	const char *graph = g->graph.text;
	const unsigned bit = 1u << g->graph.number;

	for (size_t i = 0; i < s->n; i++) {
		const struct gn_key *k = &s->keys[i];
		const struct gn_field *f = gn_field_of(g, k);

		if (f == &g->graph)
			continue;
		if (f->at && !(k->graphs & bit))
			gn_key_error(p, f->at, "the %s graph does not accept the key \"%s\"", graph, k->name);
		if (!f->at && k->needed & bit)
			gn_diag_error(p->diag, g->shape.raw.loc, "the %s graph needs the key \"%s\"", graph,
				      k->name);
	}
}

/* Require exactly one of two keys. */
static void check_either(struct gn_planning *p, const struct gn_raw_generate *g, const struct gn_field *a,
			 const struct gn_field *b, const char *names)
{
	if (!a->at == !b->at)
		gn_diag_error(p->diag, b->at ? b->at->key_loc : g->shape.raw.loc,
			      "the %s graph needs one of %s%s", g->graph.text, names,
			      a->at ? ", not both" : "");
}

static void need_at_least(struct gn_planning *p, const struct gn_raw_generate *g, unsigned least)
{
	if (g->nodes.at && g->nodes.number < least)
		gn_value_error(p, g->nodes.at, "a %s graph needs at least %u nodes", g->graph.text, least);
}

static uint64_t tree_nodes(const struct gn_raw_generate *g, uint64_t max)
{
	uint64_t level = 1, all = 1;

	for (uint64_t d = 0; d < g->depth.number && all <= max; d++) {
		level *= g->branching.number;
		all += level;
	}
	return all;
}

static void check_k_regular(struct gn_planning *p, const struct gn_raw_generate *g)
{
	const unsigned n = (unsigned)g->nodes.number, degree = (unsigned)g->degree.number;

	if (!g->degree.at || !g->nodes.at)
		return;
	if (degree >= n)
		gn_value_error(p, g->degree.at, "a graph with \"degree: %u\" needs more than %u nodes",
			       degree, n);
	else if (n % 2 && degree % 2)
		gn_value_error(p, g->degree.at,
			       "\"degree\" and \"nodes\" are both odd; in a "
			       "k-regular graph, their product must be even");
	else if (degree == 1 && n > 2)
		gn_value_error(p, g->degree.at, "a k-regular graph of degree 1 can connect only two nodes");
}

static void check_erdos_renyi(struct gn_planning *p, const struct gn_raw_generate *g)
{
	uint64_t pairs = g->nodes.number * (g->nodes.number - 1) / 2;

	check_either(p, g, &g->probability, &g->edges, "probability and edges");
	if (g->edges.at && g->nodes.at && g->edges.number > pairs)
		gn_value_error(p, g->edges.at, "too many edges: %u nodes have only %llu pairs",
			       (unsigned)g->nodes.number, (unsigned long long)pairs);
}

static void check_watts_strogatz(struct gn_planning *p, const struct gn_raw_generate *g)
{
	if (!g->degree.at || !g->nodes.at)
		return;
	if (g->degree.number % 2)
		gn_value_error(p, g->degree.at, "degree must be even in a watts-strogatz graph");
	else if (g->degree.number >= g->nodes.number)
		gn_value_error(p, g->degree.at, "a graph with \"degree: %u\" needs more than %u nodes",
			       (unsigned)g->degree.number, (unsigned)g->nodes.number);
}

static void check_graph(struct gn_planning *p, const struct gn_raw_generate *g)
{
	switch ((enum gn_graph)g->graph.number) {
	case GN_GRAPH_STAR:
	case GN_GRAPH_LINE:
	case GN_GRAPH_FULL:
		need_at_least(p, g, 2);
		return;
	case GN_GRAPH_RING:
		need_at_least(p, g, 3);
		return;
	case GN_GRAPH_TREE:
		check_either(p, g, &g->nodes, &g->depth, "nodes and depth");
		return;
	case GN_GRAPH_K_REGULAR:
		check_k_regular(p, g);
		return;
	case GN_GRAPH_ERDOS_RENYI:
		check_erdos_renyi(p, g);
		return;
	case GN_GRAPH_BARABASI_ALBERT:
		if (g->edges.at && g->nodes.at && g->edges.number >= g->nodes.number)
			gn_value_error(p, g->edges.at,
				       "a barabasi-albert graph with \"edges: %u\" needs more than %u nodes",
				       (unsigned)g->edges.number, (unsigned)g->nodes.number);
		return;
	case GN_GRAPH_WATTS_STROGATZ:
		check_watts_strogatz(p, g);
		return;
	case GN_GRAPH_GRID:
	case GN_GRAPHS:
		return;
	}
}

static uint64_t count_nodes(const struct gn_raw_generate *g, uint64_t max)
{
	if (g->graph.number == GN_GRAPH_GRID)
		return g->rows.number * g->columns.number;
	if (g->graph.number == GN_GRAPH_TREE && g->depth.at)
		return tree_nodes(g, max);
	return g->nodes.number;
}

/* Create the nodes of each valid graph, and record their range in p->generated. */
void gn_generate_nodes(struct gn_planning *p)
{
	const struct gn_raw_generate *graphs = p->raw->generate.items;

	p->generated = gn_alloc(p->raw->generate.n, sizeof(*p->generated));
	for (uint32_t i = 0; i < p->raw->generate.n; i++) {
		const struct gn_raw_generate *g = &graphs[i];
		struct gn_raw raw = g->shape.raw;
		size_t before = gn_diag_count(p->diag);

		if (!raw.bad)
			check_keys(p, g);
		if (!raw.bad && gn_diag_count(p->diag) == before)
			check_graph(p, g);
		raw.bad |= gn_diag_count(p->diag) != before;
		uint64_t n = raw.bad ? 1 : count_nodes(g, p->limits->nodes);

		p->generated[i].first = p->t.n_nodes;
		gn_planning_add_group(p, &raw, &g->name, n, false, (enum gn_kind)g->kind.number);
		p->generated[i].count = p->t.n_nodes - p->generated[i].first;
		for (uint32_t v = p->generated[i].first; p->nodes && v < p->t.n_nodes; v++)
			p->nodes[v].pinned_to = g->machine.text;
	}
}

static int add_edges(struct gn_planning *p, const struct gn_raw_generate *g, const struct gn_edges *edges,
		     uint32_t first)
{
	struct gn_shape shape[2];
	int r = 0;

	if (!gn_shape_decode(p->reader, &g->shape, NULL, NULL, shape))
		return 0;
	for (size_t i = 0; !r && i < edges->n; i++)
		r = gn_planning_add_link(p, first + edges->e[i].a, first + edges->e[i].b, shape,
					 g->shape.raw.loc);
	return r;
}

static int generate_links(struct gn_planning *p, const struct gn_raw_generate *g, uint32_t number)
{
	const struct gn_graph_spec spec = {
		.graph = (enum gn_graph)g->graph.number,
		.nodes = p->generated[number].count,
		.columns = (uint32_t)g->columns.number,
		.branching = (uint32_t)g->branching.number,
		.degree = (uint32_t)g->degree.number,
		.by_edges = g->edges.at,
		.edges = g->edges.number,
		.probability = g->probability.number,
		.rewire = g->rewire.number,
	};
	struct gn_edges edges = { .max = p->limits->links };
	struct gn_rand rand;

	gn_rand_init(&rand, p->t.seed, GN_RAND_TOPOLOGY, number);
	int r = gn_graph_make(&spec, &rand, &edges);

	if (r == -E2BIG)
		gn_diag_error(p->diag, g->shape.raw.loc, "the topology has more than %u links",
			      p->limits->links);
	if (!r)
		r = add_edges(p, g, &edges, p->generated[number].first);
	free(edges.e);
	return r;
}

int gn_generate_links(struct gn_planning *p)
{
	const struct gn_raw_generate *graphs = p->raw->generate.items;
	int r = 0;

	for (uint32_t i = 0; !r && i < p->raw->generate.n; i++) {
		if (p->generated[i].count &&
		    p->generated[i].count == count_nodes(&graphs[i], p->limits->nodes))
			r = generate_links(p, &graphs[i], i);
	}
	return r;
}
