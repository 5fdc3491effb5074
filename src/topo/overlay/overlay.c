/* SPDX-License-Identifier: MIT */
/* Builds the gossip overlay, which defines each member's peers, and finds its largest connected component. */
#include "topo/overlay/overlay.h"

#include <inttypes.h>
#include <string.h>

enum { DEFAULT_DEGREE = 4, DEFAULT_EDGES = 2 };
#define DEFAULT_CHUNG_LU_DEGREE (3 * GN_DECIMAL_ONE)

static uint64_t value_or(const struct gn_field *f, uint64_t otherwise)
{
	return f->at ? f->number : otherwise;
}

/* ---- parameter validation ---- */

static bool is_good(const struct gn_field *f)
{
	return f->at && !f->bad;
}

/* Return the degree if it is an integer below the member count. Otherwise report an error and return 0. */
static uint64_t check_degree(struct gn_planning *p, const struct gn_field *field)
{
	uint32_t n = p->t.gossip.n_members;
	uint64_t degree = field->number / GN_DECIMAL_ONE;

	if (field->number % GN_DECIMAL_ONE)
		gn_diag_error(p->diag, field->at->loc,
			      "the key \"degree\" (peers per node) must be an integer for this overlay");
	else if (degree >= n)
		gn_diag_error(p->diag, field->at->loc,
			      "degree %" PRIu64 " needs more than %u gossiping nodes", degree, n);
	else
		return degree;
	return 0;
}

static void check_k_regular(struct gn_planning *p, const struct gn_field *field)
{
	uint32_t n = p->t.gossip.n_members;
	uint64_t degree = is_good(field) ? check_degree(p, field) : 0;

	if (degree * n % 2)
		gn_diag_error(p->diag, field->at->loc,
			      "degree %" PRIu64
			      " and the node count %u are both odd; their product must be even",
			      degree, n);
	else if (degree == 1 && n > 2)
		gn_diag_error(p->diag, field->at->loc,
			      "a k-regular overlay of degree 1 can connect only two nodes");
}

static void check_watts_strogatz(struct gn_planning *p, const struct gn_field *field, struct gn_location at)
{
	if (p->t.gossip.n_members < 3)
		gn_diag_error(p->diag, at, "a watts-strogatz overlay needs at least three gossiping nodes");
	else if (is_good(field) && check_degree(p, field) % 2)
		gn_diag_error(p->diag, field->at->loc, "degree must be even in a watts-strogatz overlay");
}

static void check_erdos_renyi(struct gn_planning *p, const struct gn_raw_gossip *g, struct gn_location at)
{
	uint64_t n = p->t.gossip.n_members, pairs = n * (n - 1) / 2;

	if (!g->probability.at == !g->edges.at)
		gn_diag_error(p->diag, g->edges.at ? g->edges.at->key_loc : at,
			      "an erdos-renyi overlay needs one of the "
			      "keys \"probability\" and \"edges\"%s",
			      g->edges.at ? ", not both" : "");
	else if (g->edges.number > pairs)
		gn_diag_error(p->diag, g->edges.at->loc,
			      "too many edges: %" PRIu64 " gossiping nodes have only %" PRIu64 " pairs", n,
			      pairs);
}

static void check_rows(struct gn_planning *p, const struct gn_field *rows)
{
	uint32_t n = p->t.gossip.n_members;

	if (is_good(rows) && n % rows->number)
		gn_diag_error(p->diag, rows->at->loc,
			      "%u gossiping nodes cannot form %" PRIu64 " grid rows of equal length", n,
			      rows->number);
}

void gn_overlay_check_values(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_location at = gn_location_of(&g->overlay, &g->raw);

	switch (p->t.gossip.overlay) {
	case GN_OVERLAY_GRID:
		check_rows(p, &g->rows);
		return;
	case GN_OVERLAY_K_REGULAR:
		check_k_regular(p, &g->degree);
		return;
	case GN_OVERLAY_K_OUT:
		if (is_good(&g->degree))
			check_degree(p, &g->degree);
		return;
	case GN_OVERLAY_ERDOS_RENYI:
		check_erdos_renyi(p, g, at);
		return;
	case GN_OVERLAY_WATTS_STROGATZ:
		check_watts_strogatz(p, &g->degree, at);
		return;
	case GN_OVERLAY_NEIGHBOURS:
		if (gn_is_pairwise(&p->t))
			gn_diag_error(p->diag, at, "\"overlay: neighbours\" requires a topology with links");
		return;
	case GN_OVERLAY_FULL:
	case GN_OVERLAY_RING:
	case GN_OVERLAY_BARABASI_ALBERT:
	case GN_OVERLAY_CHUNG_LU:
	case GN_OVERLAY_FILE:
		return;
	}
}

/* ---- peer lists ---- */

static void too_many(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;

	gn_diag_error(p->diag, gn_location_of(&g->overlay, &g->raw),
		      "the overlay has more than %" PRIu64 " edges; choose a sparser one",
		      p->limits->peers / 2);
}

int gn_overlay_allocate(struct gn_planning *p, uint64_t n)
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

/* Build sorted peer lists from edges between members. Parallel edges give repeated peers. */
static int peers_from_edges(struct gn_planning *p, const struct gn_edges *g, bool directed)
{
	uint32_t n = p->t.gossip.n_members, *first;
	int r = gn_overlay_allocate(p, (directed ? 1 : 2) * (uint64_t)g->n);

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
	uint32_t n = p->t.gossip.n_members;
	struct gn_graph_spec spec = { .nodes = n };

	switch (p->t.gossip.overlay) {
	case GN_OVERLAY_RING:
		spec.graph = n == 2 ? GN_GRAPH_LINE : GN_GRAPH_RING;
		break;
	case GN_OVERLAY_GRID:
		spec.graph = GN_GRAPH_GRID;
		spec.columns = g->rows.at ? n / (uint32_t)g->rows.number : near_square_columns(n);
		break;
	case GN_OVERLAY_K_REGULAR:
		spec.graph = GN_GRAPH_K_REGULAR;
		spec.degree = whole_degree(p, g);
		break;
	case GN_OVERLAY_ERDOS_RENYI:
		spec.graph = GN_GRAPH_ERDOS_RENYI;
		spec.by_edges = g->edges.at;
		spec.edges = g->edges.number;
		spec.probability = g->probability.number;
		break;
	case GN_OVERLAY_BARABASI_ALBERT:
		spec.graph = GN_GRAPH_BARABASI_ALBERT;
		spec.parallel = true;
		spec.edges = value_or(&g->edges, DEFAULT_EDGES);
		break;
	case GN_OVERLAY_WATTS_STROGATZ:
		spec.graph = GN_GRAPH_WATTS_STROGATZ;
		spec.degree = whole_degree(p, g);
		spec.rewire = g->rewire.number;
		break;
	case GN_OVERLAY_FULL:
	case GN_OVERLAY_CHUNG_LU:
	case GN_OVERLAY_NEIGHBOURS:
	case GN_OVERLAY_FILE:
	case GN_OVERLAY_K_OUT:
		break;
	}
	return spec;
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
		return gn_graph_make_k_out(spec.nodes, whole_degree(p, g), &rand, ret);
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

	if (!counted)
		return -ENOMEM;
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
		return gn_overlay_plan_neighbors(p, at);
	if (overlay != GN_OVERLAY_FULL)
		r = plan_graph(p, raw);
	if (!r && may_be_disconnected(overlay) && !gn_diag_has_errors(p->diag))
		r = count_largest(p);
	return r || p->t.ideal || gn_diag_has_errors(p->diag) ? r : gn_overlay_check_reachable(p, at);
}
