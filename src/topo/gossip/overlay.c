/* SPDX-License-Identifier: MIT */
/* Builds the gossip overlay, which defines each member's peers. If it is disconnected, only the members of
 * its largest component are marked as counted. */
#include <inttypes.h>
#include <string.h>

#include "topo/gossip/gossip.h"

/* ---- `overlay: neighbours`: the members at the other end of a member's links, or on its LANs ---- */

/* Collects the neighbors of one member, without duplicates. */
struct neighbors {
	struct gn_planning *p;
	uint32_t *seen; /* by member: 1 + the last member that collected it */
	uint32_t *out;	/* NULL to count only */
	uint32_t n;
	uint32_t self;
};

static void add_neighbor(struct neighbors *c, uint32_t node)
{
	uint32_t m = c->p->nodes[node].member;

	if (m == GN_NONE || m == c->self || c->seen[m] == c->self + 1)
		return;
	c->seen[m] = c->self + 1;
	if (c->out)
		c->out[c->n] = m;
	c->n++;
}

/* Collect the members at the other end of a link or on the same LAN, and return their number. */
static uint32_t collect_neighbors(struct neighbors *c, uint32_t member)
{
	const struct gn_topology *t = &c->p->t;
	const struct gn_node *n = &t->nodes[t->gossip.members[member]];

	c->self = member;
	c->n = 0;
	for (uint32_t k = 0; k < n->n_ports; k++) {
		uint32_t other = gn_peer_of(t, &t->ports[n->first_port + k]);

		if (!gn_bridges(t->nodes[other].kind)) {
			add_neighbor(c, other);
			continue;
		}
		const struct gn_lan *lan = &c->p->lans[t->nodes[other].lan];

		for (uint32_t i = 0; i < lan->n_members; i++)
			add_neighbor(c, c->p->lan_members[lan->first_member + i]);
	}
	return c->n;
}

static void report_isolated(struct gn_planning *p, const struct gn_location at, uint32_t member,
			    uint32_t count)
{
	const char *name = p->nodes[p->members[member]].name;

	if (count == 1)
		gn_diag_error(p->diag, at,
			      "%s has no neighbor that gossips; link it to one, or choose another overlay",
			      name);
	else
		gn_diag_error(p->diag, at,
			      "%s and %u other nodes have no neighbor that gossips; "
			      "link them, or choose another overlay",
			      name, count - 1);
}

/* Return a cheap upper bound on the number of peer entries: the ports plus the squared size of each LAN. */
static uint64_t most_pairs(const struct gn_planning *p)
{
	uint64_t n = p->t.n_ports;

	for (uint32_t i = 0; i < p->t.n_lans; i++)
		n += (uint64_t)p->lans[i].n_members * p->lans[i].n_members;
	return n;
}

static void too_many(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;

	gn_diag_error(p->diag, gn_location_of(&g->overlay, &g->raw),
		      "the overlay has more than %" PRIu64 " edges; choose a sparser one",
		      p->limits->peers / 2);
}

/* Allocate the adjacency lists of the gossip overlay (the peers that each node may contact), with @n
 * entries in total. Return 0, -ENOMEM, or -E2BIG after reporting that @n exceeds the size limit. */
static int overlay_allocate(struct gn_planning *p, uint64_t n)
{
	if (n > p->limits->peers) {
		too_many(p);
		return -E2BIG;
	}
	p->first_peer = calloc(p->t.gossip.n_members + 1u, sizeof(*p->first_peer));
	p->peers = malloc((n + 1) * sizeof(*p->peers));
	if (!p->first_peer || !p->peers)
		return -ENOMEM;
	p->t.gossip.first_peer = p->first_peer;
	p->t.gossip.peers = p->peers;
	return 0;
}

/* Build the gossip overlay in which the peers of each gossiping node are its neighbors in the network. If
 * a node has no neighbor, report an error at the file position @at. */
static int overlay_plan_neighbors(struct gn_planning *p, struct gn_location at)
{
	uint32_t n = p->t.gossip.n_members, isolated = 0, example = 0;
	GN_CLEANUP(gn_free_p) uint32_t *seen = gn_alloc(n, sizeof(*seen));
	struct neighbors c = { .p = p, .seen = seen };
	uint64_t bound = most_pairs(p), total = 0;
	int r;

	for (uint32_t m = 0; bound <= p->limits->peers && m < n; m++) {
		uint32_t found = collect_neighbors(&c, m);

		total += found;
		if (!found && !isolated++)
			example = m;
	}
	r = overlay_allocate(p, bound <= p->limits->peers ? total : bound);
	if (r)
		return r;
	if (isolated)
		report_isolated(p, at, example, isolated);
	memset(seen, 0, n * sizeof(*seen));
	for (uint32_t m = 0; m < n; m++) {
		c.out = p->peers + p->first_peer[m];
		p->first_peer[m + 1] = p->first_peer[m] + collect_neighbors(&c, m);
		qsort(c.out, c.n, sizeof(*c.out), gn_compare_ids);
	}
	return 0;
}

enum { DEFAULT_DEGREE = 4, DEFAULT_EDGES = 2 };
#define DEFAULT_CHUNG_LU_DEGREE (3 * GN_DECIMAL_ONE)

static uint64_t value_or(const struct gn_field *f, uint64_t otherwise)
{
	return f->at ? f->number : otherwise;
}

/* ---- peer lists ---- */

/* Build sorted peer lists from edges between members. Parallel edges give repeated peers. */
static int peers_from_edges(struct gn_planning *p, const struct gn_edges *g, bool directed)
{
	uint32_t n = p->t.gossip.n_members, *first;
	int r = overlay_allocate(p, (directed ? 1 : 2) * (uint64_t)g->n);

	if (r)
		return r;
	first = p->first_peer;
	for (size_t i = 0; i < g->n; i++) {
		first[g->e[i].a]++;
		first[g->e[i].b] += !directed;
	}
	for (uint32_t m = 0, sum = 0; m <= n; m++)
		sum = first[m] += sum;
	/* first[m] is now the end of m's slice, and moves down to its start as the slice is filled. */
	for (size_t i = 0; i < g->n; i++) {
		p->peers[--first[g->e[i].a]] = g->e[i].b;
		if (!directed)
			p->peers[--first[g->e[i].b]] = g->e[i].a;
	}
	for (uint32_t m = 0; m < n; m++)
		qsort(p->peers + first[m], first[m + 1] - first[m], sizeof(*p->peers), gn_compare_ids);
	return 0;
}

static void remove_repeated_peers(struct gn_planning *p)
{
	uint32_t *first = p->first_peer, kept = 0;

	for (uint32_t m = 0; m < p->t.gossip.n_members; m++) {
		uint32_t *peers = p->peers + first[m];
		const uint32_t n = gn_sort_unique_ids(peers, first[m + 1] - first[m]);

		memmove(p->peers + kept, peers, n * sizeof(*peers));
		first[m] = kept;
		kept += n;
	}
	first[p->t.gossip.n_members] = kept;
}

/* ---- models ---- */

static uint32_t near_square_columns(uint32_t n)
{
	uint32_t rows = 1;

	while ((rows + 1ull) * (rows + 1ull) <= n)
		rows++;
	return (n + rows - 1) / rows;
}

uint64_t gn_overlay_default(const struct gn_planning *p, const char *key)
{
	const uint32_t n = p->t.gossip.n_members;
	const bool degree = !strcmp(key, "degree");

	switch (p->t.gossip.overlay) {
	case GN_OVERLAY_GRID:
		return n / near_square_columns(n);
	case GN_OVERLAY_K_REGULAR:
	case GN_OVERLAY_K_OUT:
		return degree ? GN_MIN(n - 1, (uint32_t)DEFAULT_DEGREE) * GN_DECIMAL_ONE : 0;
	case GN_OVERLAY_WATTS_STROGATZ:
		return degree ? (n > DEFAULT_DEGREE ? DEFAULT_DEGREE : 2) * GN_DECIMAL_ONE : 0;
	case GN_OVERLAY_CHUNG_LU:
		return degree ? DEFAULT_CHUNG_LU_DEGREE : 0;
	case GN_OVERLAY_BARABASI_ALBERT:
		return DEFAULT_EDGES;
	default:
		return 0;
	}
}

static uint32_t whole_degree(const struct gn_planning *p, const struct gn_raw_gossip *g)
{
	return (uint32_t)(value_or(&g->degree, gn_overlay_default(p, "degree")) / GN_DECIMAL_ONE);
}

static struct gn_graph_spec spec_of(const struct gn_planning *p, const struct gn_raw_gossip *g)
{
	static const enum gn_graph graph_of[GN_OVERLAY_K_OUT + 1] = {
		[GN_OVERLAY_RING] = GN_GRAPH_RING,
		[GN_OVERLAY_GRID] = GN_GRAPH_GRID,
		[GN_OVERLAY_K_REGULAR] = GN_GRAPH_K_REGULAR,
		[GN_OVERLAY_ERDOS_RENYI] = GN_GRAPH_ERDOS_RENYI,
		[GN_OVERLAY_BARABASI_ALBERT] = GN_GRAPH_BARABASI_ALBERT,
		[GN_OVERLAY_WATTS_STROGATZ] = GN_GRAPH_WATTS_STROGATZ,
	};
	const uint32_t n = p->t.gossip.n_members;
	const enum gn_graph graph = graph_of[p->t.gossip.overlay];

	return (struct gn_graph_spec){
		.graph = graph == GN_GRAPH_RING && n == 2 ? GN_GRAPH_LINE : graph,
		.nodes = n,
		.columns = g->rows.at ? n / (uint32_t)g->rows.number : near_square_columns(n),
		.degree = whole_degree(p, g),
		.by_edges = g->edges.at,
		.edges = value_or(&g->edges, DEFAULT_EDGES),
		.parallel = true,
		.probability = g->probability.number,
		.rewire = g->rewire.number,
	};
}

static int make_edges(struct gn_planning *p, const struct gn_raw_gossip *g, struct gn_edges *ret)
{
	const struct gn_chung_lu chung_lu = {
		.nodes = p->t.gossip.n_members,
		.degree = value_or(&g->degree, DEFAULT_CHUNG_LU_DEGREE),
		.exponent = g->exponent.number,
	};
	const struct gn_graph_spec spec = spec_of(p, g);
	struct gn_rand rand;

	gn_rand_init(&rand, p->t.seed, GN_RAND_OVERLAY, 0);
	if (p->t.gossip.overlay == GN_OVERLAY_FILE)
		return gn_overlay_read_pairs(p, &g->file, ret);
	if (p->t.gossip.overlay == GN_OVERLAY_K_OUT)
		return gn_graph_make_k_out(spec.nodes, spec.degree, &rand, ret);
	if (p->t.gossip.overlay == GN_OVERLAY_CHUNG_LU)
		return gn_graph_make_chung_lu(&chung_lu, &rand, ret);
	return gn_graph_make(&spec, &rand, ret);
}

/* In a k-out overlay, a protocol that is built on connections gets the peers that each member dials, and
 * learns of the others when they dial. Any other protocol would never contact those others, and so miss the
 * members that nobody dials. It gets both kinds of peers instead. */
static int plan_graph(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	const bool k_out = p->t.gossip.overlay == GN_OVERLAY_K_OUT;
	const bool dials = gn_stream_use_of(p->t.gossip.protocol) == GN_STREAMS_ALWAYS;
	struct gn_edges edges = { .max = p->limits->peers / 2 };
	int r = make_edges(p, g, &edges);

	if (r == -E2BIG)
		too_many(p);
	if (!r)
		r = peers_from_edges(p, &edges, k_out && dials);
	if (!r && k_out) /* two members may dial each other */
		remove_repeated_peers(p);
	free(edges.e);
	return r;
}

/* ---- largest component ---- */

/* Set parent[m] to the lowest-numbered member of m's connected component. */
static void find_components(const struct gn_gossip *g, uint32_t *parent)
{
	for (uint32_t m = 0; m < g->n_members; m++)
		parent[m] = m;
	for (uint32_t m = 0; m < g->n_members; m++) {
		for (uint32_t i = g->first_peer[m]; i < g->first_peer[m + 1]; i++) {
			uint32_t a = gn_find_root(parent, m), b = gn_find_root(parent, g->peers[i]);

			parent[GN_MAX(a, b)] = GN_MIN(a, b);
		}
	}
	for (uint32_t m = 0; m < g->n_members; m++)
		parent[m] = gn_find_root(parent, m);
}

/* If the overlay is disconnected, mark the members of its largest component. */
static int count_largest(struct gn_planning *p)
{
	struct gn_gossip *g = &p->t.gossip;
	uint32_t n = g->n_members, best = 0;
	GN_CLEANUP(gn_free_p) uint32_t *component = malloc(n * sizeof(*component));
	GN_CLEANUP(gn_free_p) uint32_t *size = calloc(n, sizeof(*size));

	if (!component || !size)
		return -ENOMEM;
	find_components(g, component);
	for (uint32_t m = 0; m < n; m++)
		size[component[m]]++;
	for (uint32_t m = 0; m < n; m++)
		best = size[m] > size[best] ? m : best;
	if (size[best] == n)
		return 0;
	uint8_t *counted = gn_arena_alloc(&p->arena, n);

	for (uint32_t m = 0; m < n; m++)
		counted[m] = component[m] == best;
	g->counted = counted;
	g->n_counted = size[best];
	return 0;
}

/* Return whether an overlay type can be disconnected. The other types are connected by construction. */
static bool may_be_disconnected(enum gn_overlay overlay)
{
	return overlay == GN_OVERLAY_ERDOS_RENYI || overlay == GN_OVERLAY_WATTS_STROGATZ ||
	       overlay == GN_OVERLAY_CHUNG_LU || overlay == GN_OVERLAY_FILE || overlay == GN_OVERLAY_K_OUT;
}

int gn_planning_overlay(struct gn_planning *p)
{
	const struct gn_raw_gossip *raw = p->raw->gossip.items;
	enum gn_overlay overlay = p->t.gossip.overlay;
	const struct gn_location at = raw->overlay.at ? raw->overlay.at->loc
				      : raw->on.at    ? raw->on.at->loc
						      : gn_planning_start(p);
	int r = 0;

	if (overlay == GN_OVERLAY_NEIGHBOURS)
		return overlay_plan_neighbors(p, at);
	if (overlay != GN_OVERLAY_FULL)
		r = plan_graph(p, raw);
	if (!r && may_be_disconnected(overlay) && !gn_diag_has_errors(p->diag))
		r = count_largest(p);
	if (!r && !p->t.ideal && !gn_diag_has_errors(p->diag))
		gn_overlay_check_reachable(p, at);
	return r;
}
