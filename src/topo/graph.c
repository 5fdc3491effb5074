/* SPDX-License-Identifier: MIT */
#include "topo/graph.h"

#include "gossipnet/protocol.h"
#include "util/util.h"

int gn_edges_add(struct gn_edges *g, uint32_t a, uint32_t b)
{
	if (g->n >= g->max)
		return -E2BIG;
	if (gn_grow(&g->e, g->n, &g->cap, sizeof(*g->e)))
		return -ENOMEM;
	g->e[g->n++] = (struct gn_edge){ a, b };
	return 0;
}

/* A set of unordered pairs: open addressing with linear probing; 0 is a free slot. */
struct pair_set {
	uint64_t *slots;
	size_t n_slots;
};

static uint64_t pair_key(uint32_t a, uint32_t b)
{
	return a < b ? (uint64_t)a << 32 | b : (uint64_t)b << 32 | a; /* never 0, because a != b */
}

static size_t pair_home(const struct pair_set *s, uint64_t key)
{
	key = (key ^ key >> 31) * UINT64_C(0x9e3779b97f4a7c15);
	return (key ^ key >> 29) & (s->n_slots - 1);
}

static int pairs_init(struct pair_set *s, size_t n)
{
	s->n_slots = 16;
	while (s->n_slots < n * 2)
		s->n_slots *= 2;
	s->slots = calloc(s->n_slots, sizeof(*s->slots));

	return s->slots ? 0 : -ENOMEM;
}

static void pairs_done(struct pair_set *s)
{
	free(s->slots);
}

static size_t pair_slot(const struct pair_set *s, uint64_t key)
{
	size_t i = pair_home(s, key);

	while (s->slots[i] && s->slots[i] != key)
		i = (i + 1) & (s->n_slots - 1);
	return i;
}

static bool pairs_have(const struct pair_set *s, uint32_t a, uint32_t b)
{
	return s->slots[pair_slot(s, pair_key(a, b))] != 0;
}

/* Add a pair. The set never grows; pairs_init() must have reserved enough room. */
static void pairs_add(struct pair_set *s, uint32_t a, uint32_t b)
{
	uint64_t key = pair_key(a, b);

	s->slots[pair_slot(s, key)] = key;
}

static void pairs_remove(struct pair_set *s, uint32_t a, uint32_t b)
{
	size_t mask = s->n_slots - 1, hole = pair_slot(s, pair_key(a, b));

	/* Move later entries of the run back so that no search stops at the hole. */
	for (size_t i = (hole + 1) & mask; s->slots[i]; i = (i + 1) & mask) {
		size_t home = pair_home(s, s->slots[i]);

		if (((i - home) & mask) >= ((i - hole) & mask)) {
			s->slots[hole] = s->slots[i];
			hole = i;
		}
	}
	s->slots[hole] = 0;
}

/* A tree with @branching 1 is a line, and one with @branching equal to @nodes is a star. */
static int make_tree(uint32_t nodes, uint32_t branching, struct gn_edges *g)
{
	int r = 0;

	for (uint32_t v = 1; !r && v < nodes; v++)
		r = gn_edges_add(g, (v - 1) / branching, v);
	return r;
}

static int make_ring(const struct gn_graph_spec *spec, struct gn_edges *g)
{
	int r = make_tree(spec->nodes, 1, g);

	return r ? r : gn_edges_add(g, spec->nodes - 1, 0);
}

static int make_grid(const struct gn_graph_spec *spec, struct gn_edges *g)
{
	int r = 0;

	for (uint32_t v = 0; !r && v < spec->nodes; v++) {
		if ((v + 1) % spec->columns && v + 1 < spec->nodes)
			r = gn_edges_add(g, v, v + 1);
		if (!r && v + spec->columns < spec->nodes)
			r = gn_edges_add(g, v, v + spec->columns);
	}
	return r;
}

static int make_full(const struct gn_graph_spec *spec, struct gn_edges *g)
{
	int r = 0;

	for (uint32_t a = 0; a < spec->nodes; a++) {
		for (uint32_t b = a + 1; !r && b < spec->nodes; b++)
			r = gn_edges_add(g, a, b);
	}
	return r;
}

/*
 * Sampler for the geometric distribution: the number of failures before a success of probability p. The
 * binary digits of a geometric variable are independent, and digit k is 1 with probability q^(2^k) / (1 +
 * q^(2^k)), where q = 1 - p. This is exact to 2^-64 and avoids a floating-point logarithm, whose last bit
 * differs between machines.
 */
struct geometric {
	uint64_t threshold[62];
	unsigned n;
};

static void geometric_init(struct geometric *geo, uint64_t probability)
{
	unsigned __int128 q =
		((unsigned __int128)(GN_PROBABILITY_ONE - probability) << 64) / GN_PROBABILITY_ONE;
	const unsigned __int128 one = (unsigned __int128)1 << 64;

	for (geo->n = 0; q && geo->n < GN_ARRAY_LEN(geo->threshold); geo->n++) {
		geo->threshold[geo->n] = (uint64_t)((q << 63) / (one + q) << 1);
		q = (q * q) >> 64;
	}
}

static uint64_t geometric_draw(const struct geometric *geo, struct gn_rand *rand)
{
	uint64_t value = 0;

	for (unsigned k = 0; k < geo->n; k++)
		value |= (uint64_t)(gn_rand_next(rand) < geo->threshold[k]) << k;
	return value;
}

/* G(n,p) by skipping over the pairs that are not drawn: Batagelj and Brandes, Phys. Rev. E 71 (2005). */
static int make_gnp(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *g)
{
	uint64_t pairs = (uint64_t)spec->nodes * (spec->nodes - 1) / 2, w = 0;
	struct geometric geo;
	uint32_t v = 1;
	int r = 0;

	if (!spec->probability)
		return 0;
	if (spec->probability == GN_PROBABILITY_ONE)
		return make_full(spec, g);
	/* Fail early if the expected edge count is far above the limit. */
	if ((unsigned __int128)pairs * spec->probability / GN_PROBABILITY_ONE / 2 > g->max)
		return -E2BIG;
	geometric_init(&geo, spec->probability);
	while (!r) {
		w += geometric_draw(&geo, rand);
		for (; v < spec->nodes && w >= v; v++)
			w -= v;
		if (v >= spec->nodes)
			break;
		r = gn_edges_add(g, (uint32_t)w, v);
		w++;
	}
	return r;
}

static int compare_edges(const void *pa, const void *pb)
{
	const struct gn_edge *a = pa, *b = pb;

	if (a->a != b->a)
		return a->a < b->a ? -1 : 1;
	return (a->b > b->b) - (a->b < b->b);
}

/* Return the pair (a, b) with a < b whose index is b (b - 1) / 2 + a. */
static struct gn_edge pair_number(uint64_t number)
{
	const uint64_t larger = GN_BISECT(v, 2, UINT64_C(1) << 32, v * (v - 1) / 2 <= number) - 1;

	return (struct gn_edge){ (uint32_t)(number - larger * (larger - 1) / 2), (uint32_t)larger };
}

/* G(n,m): a uniform sample of m distinct pairs, by Floyd's method (CACM 30(9), 1987). */
static int make_gnm(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *g)
{
	uint64_t pairs = (uint64_t)spec->nodes * (spec->nodes - 1) / 2;
	GN_CLEANUP(pairs_done) struct pair_set set = { 0 };

	if (spec->edges > g->max)
		return -E2BIG;
	int r = pairs_init(&set, spec->edges);

	for (uint64_t last = pairs - spec->edges; !r && last < pairs; last++) {
		struct gn_edge e = pair_number(gn_rand_below(rand, last + 1));

		if (pairs_have(&set, e.a, e.b))
			e = pair_number(last);
		pairs_add(&set, e.a, e.b);
		r = gn_edges_add(g, e.a, e.b);
	}
	if (!r && g->n)
		qsort(g->e, g->n, sizeof(*g->e), compare_edges);
	return r;
}

/* Start with a star of m + 1 vertices, and link each new vertex to m others, chosen in proportion to their
 * degree: Barabasi and Albert, Science 286 (1999). */
static int make_barabasi_albert(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *g)
{
	uint32_t m = (uint32_t)spec->edges;
	GN_CLEANUP(gn_free_p) uint32_t *chosen_by = calloc(spec->nodes, sizeof(*chosen_by));
	int r = chosen_by ? make_tree(m + 1, m + 1, g) : -ENOMEM;

	for (uint32_t v = m + 1; !r && v < spec->nodes; v++) {
		/* A random end of a random edge selects a vertex in proportion to its degree. */
		size_t old = g->n;

		while (!r && g->n < old + m) {
			uint64_t end = gn_rand_below(rand, old * 2);
			uint32_t target = end & 1 ? g->e[end / 2].b : g->e[end / 2].a;

			if (chosen_by[target] != v)
				r = gn_edges_add(g, target, v);
			chosen_by[target] = v;
		}
	}
	return r;
}

/* Barabasi-Albert with independent targets: each of a new vertex's m edges picks an old vertex in
 * proportion to its previous degree, so parallel edges are possible. Vertex 1 can pick only vertex 0. */
static int make_barabasi_albert_multi(const struct gn_graph_spec *spec, struct gn_rand *rand,
				      struct gn_edges *g)
{
	int r = spec->edges * (spec->nodes - 1) > g->max ? -E2BIG : 0;

	for (uint32_t v = 1; !r && v < spec->nodes; v++) {
		size_t old = g->n;

		for (uint64_t i = 0; !r && i < spec->edges; i++) {
			uint64_t end = old ? gn_rand_below(rand, old * 2) : 0;

			r = gn_edges_add(g, !old ? 0 : end & 1 ? g->e[end / 2].b : g->e[end / 2].a, v);
		}
	}
	return r;
}

/* Rewire the far end of edge @e to a vertex that is not yet a neighbor, if there is one. */
static void rewire_edge(struct gn_edge *e, struct pair_set *set, uint32_t *degree, uint32_t nodes,
			struct gn_rand *rand)
{
	uint32_t target;

	if (degree[e->a] >= nodes - 1)
		return;
	do {
		target = (uint32_t)gn_rand_below(rand, nodes);
	} while (target == e->a || pairs_have(set, e->a, target));
	pairs_remove(set, e->a, e->b);
	pairs_add(set, e->a, target);
	degree[e->b]--;
	degree[target]++;
	e->b = target;
}

/* Build a ring in which each vertex has degree / 2 neighbors on each side, then rewire it: Watts and
 * Strogatz, Nature 393 (1998). */
static int make_watts_strogatz(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *g)
{
	uint32_t n = spec->nodes;

	if ((uint64_t)n * spec->degree / 2 > g->max)
		return -E2BIG;
	GN_CLEANUP(gn_free_p) uint32_t *degree = calloc(n, sizeof(*degree));
	GN_CLEANUP(pairs_done) struct pair_set set = { 0 };
	int r = pairs_init(&set, (size_t)n * spec->degree / 2);

	if (!degree)
		r = -ENOMEM;
	for (uint32_t j = 1; j <= spec->degree / 2; j++) {
		for (uint32_t v = 0; !r && v < n; v++) {
			r = gn_edges_add(g, v, (v + j) % n);
			pairs_add(&set, v, (v + j) % n);
			degree[v] = spec->degree;
		}
	}
	for (size_t i = 0; !r && i < g->n; i++) {
		if (gn_rand_below(rand, GN_PROBABILITY_ONE) < spec->rewire)
			rewire_edge(&g->e[i], &set, degree, n, rand);
	}
	return r;
}

static void shuffle(uint32_t *v, size_t n, struct gn_rand *rand)
{
	for (size_t i = n; i > 1; i--) {
		size_t j = gn_rand_below(rand, i);
		uint32_t swap = v[i - 1];

		v[i - 1] = v[j];
		v[j] = swap;
	}
}

/* Build a uniformly random Hamiltonian cycle, which is a random connected 2-regular graph. */
static int make_random_ring(uint32_t n, struct gn_rand *rand, struct gn_edges *g)
{
	GN_CLEANUP(gn_free_p) uint32_t *order = malloc(n * sizeof(*order));
	int r = order ? 0 : -ENOMEM;

	for (uint32_t v = 0; !r && v < n; v++)
		order[v] = v;
	if (!r)
		shuffle(order, n, rand);
	for (uint32_t v = 0; !r && v < n; v++)
		r = gn_edges_add(g, order[v], order[(v + 1) % n]);
	return r;
}

/* Connect two free edge ends @u and @v that must not be linked directly, by replacing a random edge x-y
 * with u-x and v-y. Return whether a suitable edge was found. */
static bool join_by_switch(struct gn_edges *g, struct pair_set *set, struct gn_rand *rand, uint32_t u,
			   uint32_t v)
{
	enum { TRIES = 1000 };

	for (int i = 0; g->n && i < TRIES; i++) {
		struct gn_edge *e = &g->e[gn_rand_below(rand, g->n)];
		bool turned = gn_rand_next(rand) & 1;
		uint32_t x = turned ? e->b : e->a, y = turned ? e->a : e->b;

		if (u == x || v == y || pairs_have(set, u, x) || pairs_have(set, v, y))
			continue;
		if (pair_key(u, x) == pair_key(v, y))
			continue;
		pairs_remove(set, x, y);
		pairs_add(set, u, x);
		pairs_add(set, v, y);
		*e = (struct gn_edge){ u, x };
		g->e[g->n++] = (struct gn_edge){ v, y }; /* room was reserved */
		return true;
	}
	return false;
}

/*
 * Limits for exact, uniform sampling of regular graphs by rejection. One in exp((degree^2 - 1) / 4) random
 * pairings has no self-loop or parallel edge, which is frequent enough up to this degree. For a large
 * graph, rejection would take seconds, and the few edge switches that repair a pairing barely change the
 * distribution.
 */
enum { EXACT_DEGREE_MAX = 4, EXACT_NODES_MAX = 100000 };

/* Draw a free edge end uniformly from ends[i ..], and swap it into ends[i]. */
static uint32_t draw_end(uint32_t *ends, size_t i, size_t n, struct gn_rand *rand)
{
	size_t j = i + gn_rand_below(rand, n - i);
	uint32_t drawn = ends[j];

	ends[j] = ends[i];
	ends[i] = drawn;
	return drawn;
}

/* Pair the free edge ends at random. On a self-loop or parallel edge, give up if @exact, and otherwise
 * repair it with an edge switch. Return 0, or -EAGAIN if the caller must start again. */
static int pair_ends(uint32_t *ends, size_t n, bool exact, struct gn_rand *rand, struct pair_set *set,
		     struct gn_edges *g)
{
	size_t left = 0;

	for (size_t i = 0; i < n; i += 2) {
		uint32_t u = draw_end(ends, i, n, rand), v = draw_end(ends, i + 1, n, rand);
		bool good = u != v && !pairs_have(set, u, v);

		if (!good && exact)
			return -EAGAIN;
		if (!good) {
			ends[left++] = u;
			ends[left++] = v;
			continue;
		}
		pairs_add(set, u, v);
		g->e[g->n++] = (struct gn_edge){ u, v };
	}
	for (size_t i = 0; i < left; i += 2) {
		if (!join_by_switch(g, set, rand, ends[i], ends[i + 1]))
			return -EAGAIN;
	}
	return 0;
}

/* Build a simple, possibly disconnected graph in which each vertex has @degree edges. */
static int make_regular(uint32_t n, uint32_t degree, struct gn_rand *rand, struct gn_edges *g)
{
	bool exact = degree <= EXACT_DEGREE_MAX && n <= EXACT_NODES_MAX;
	size_t n_ends = (size_t)n * degree, n_edges = n_ends / 2;
	int r;

	if (n_edges > g->max)
		return -E2BIG;
	GN_CLEANUP(gn_free_p) uint32_t *ends = malloc((n_ends + 1) * sizeof(*ends));

	free(g->e);
	g->cap = n_edges + 1;
	g->e = malloc(g->cap * sizeof(*g->e));
	if (!ends || !g->e)
		return -ENOMEM;
	do {
		GN_CLEANUP(pairs_done) struct pair_set set = { 0 };

		g->n = 0;
		for (size_t i = 0; i < n_ends; i++)
			ends[i] = (uint32_t)(i / degree);
		r = pairs_init(&set, n_edges);
		if (!r)
			r = pair_ends(ends, n_ends, exact, rand, &set, g);
	} while (r == -EAGAIN);
	return r;
}

/* Build the complement of @sparse, which turns a (nodes - 1 - degree)-regular graph into a degree-regular
 * one. */
static int complement(uint32_t n, const struct gn_edges *sparse, struct gn_edges *g)
{
	GN_CLEANUP(pairs_done) struct pair_set set = { 0 };
	int r = pairs_init(&set, sparse->n);

	for (size_t i = 0; !r && i < sparse->n; i++)
		pairs_add(&set, sparse->e[i].a, sparse->e[i].b);
	for (uint32_t a = 0; a < n; a++) {
		for (uint32_t b = a + 1; !r && b < n; b++) {
			if (!pairs_have(&set, a, b))
				r = gn_edges_add(g, a, b);
		}
	}
	return r;
}

/* Return 1 if the graph is connected, 0 if not, or -ENOMEM. */
static int is_connected(uint32_t n, const struct gn_edges *g)
{
	GN_CLEANUP(gn_free_p) uint32_t *parent = malloc(n * sizeof(*parent));
	uint32_t parts = n;

	if (!parent)
		return -ENOMEM;
	for (uint32_t v = 0; v < n; v++)
		parent[v] = v;
	for (size_t i = 0; i < g->n; i++) {
		uint32_t a = gn_find_root(parent, g->e[i].a), b = gn_find_root(parent, g->e[i].b);

		parts -= a != b;
		parent[a] = b;
	}
	return parts == 1;
}

static int make_k_regular(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *g)
{
	uint32_t n = spec->nodes, degree = spec->degree;
	int r, connected = 0;

	if ((size_t)n * degree / 2 > g->max)
		return -E2BIG;
	if (degree == 2)
		return make_random_ring(n, rand, g);
	/* Random pairing rarely succeeds for a dense graph, so build its sparse complement. A dense graph
	 * is always connected. */
	if (degree > (n - 1) / 2) {
		struct gn_edges sparse = { .max = (size_t)n * n };

		r = make_regular(n, n - 1 - degree, rand, &sparse);
		if (!r)
			r = complement(n, &sparse, g);
		free(sparse.e);
		return r;
	}
	do {
		r = make_regular(n, degree, rand, g);
		if (!r)
			connected = is_connected(n, g);
	} while (!r && !connected); /* regular graphs of degree >= 3 are almost always connected */
	return r ? r : GN_MIN(connected, 0);
}

int gn_graph_make(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *ret)
{
	switch (spec->graph) {
	case GN_GRAPH_STAR:
		return make_tree(spec->nodes, spec->nodes, ret);
	case GN_GRAPH_LINE:
		return make_tree(spec->nodes, 1, ret);
	case GN_GRAPH_RING:
		return make_ring(spec, ret);
	case GN_GRAPH_GRID:
		return make_grid(spec, ret);
	case GN_GRAPH_TREE:
		return make_tree(spec->nodes, spec->branching, ret);
	case GN_GRAPH_FULL:
		return make_full(spec, ret);
	case GN_GRAPH_K_REGULAR:
		return make_k_regular(spec, rand, ret);
	case GN_GRAPH_ERDOS_RENYI:
		return spec->by_edges ? make_gnm(spec, rand, ret) : make_gnp(spec, rand, ret);
	case GN_GRAPH_BARABASI_ALBERT:
		return spec->parallel ? make_barabasi_albert_multi(spec, rand, ret)
				      : make_barabasi_albert(spec, rand, ret);
	case GN_GRAPH_WATTS_STROGATZ:
		return make_watts_strogatz(spec, rand, ret);
	case GN_GRAPHS:
		break;
	}
	return -EINVAL;
}

/* ---- Chung-Lu and k-out graphs ---- */

#define ONE_Q32 (UINT64_C(1) << 32)

/* Return (n / (i + 1))^(1 / (beta - 1)), which is at least 1. Return UINT64_MAX from 2^31 on, which would
 * need too many edges. */
static uint64_t weight_q32(const struct gn_chung_lu *model, uint32_t i)
{
	uint64_t power_q32 = GN_DECIMAL_ONE * ONE_Q32 / (model->exponent - GN_DECIMAL_ONE);
	uint64_t ratio_q32 = gn_log2_q32(model->nodes) - gn_log2_q32(i + UINT64_C(1));
	uint64_t log_q32 = (uint64_t)((unsigned __int128)power_q32 * ratio_q32 >> 32);
	uint64_t above = (log_q32 >> 32) + 1;

	if (above > 31)
		return UINT64_MAX;
	return gn_exp2_minus_q63((above << 32) - log_q32) >> (31 - above);
}

/*
 * One column of an alias table (Walker 1977; Vose 1991). A draw picks a uniform column and a uniform
 * height, and yields the column's own vertex below .own and the vertex .other above. Each vertex's total
 * area is proportional to its weight.
 */
struct column {
	uint32_t own, other;
};

static uint64_t share_q32(const uint64_t *weight, uint32_t n, unsigned __int128 total, uint32_t i)
{
	return (uint64_t)(((unsigned __int128)weight[i] * n << 32) / total);
}

/* Fill the alias table. The weights descend, so overfull columns come first and underfull columns last. */
static void fill_table(struct column *table, const uint64_t *weight, uint32_t n, unsigned __int128 total)
{
	uint32_t full = 0, last = n - 1;
	uint64_t left = share_q32(weight, n, total, 0); /* unplaced area of the overfull column */

	while (full < last) {
		uint64_t room;

		if (left < ONE_Q32) {
			/* This column is now underfull; the next one fills it up. */
			table[full] = (struct column){ (uint32_t)left, full + 1 };
			room = ONE_Q32 - left;
			left = share_q32(weight, n, total, ++full);
		} else {
			uint64_t own = GN_MIN(share_q32(weight, n, total, last), ONE_Q32 - 1);

			table[last--] = (struct column){ (uint32_t)own, full };
			room = ONE_Q32 - own;
		}
		left -= GN_MIN(room, left); /* the areas are rounded */
	}
	table[full] = (struct column){ 0, full };
}

static uint32_t draw_vertex(const struct column *table, uint32_t n, struct gn_rand *rand)
{
	uint64_t place = gn_rand_below(rand, n * ONE_Q32);
	const struct column *c = &table[place >> 32];

	return (uint32_t)place < c->own ? (uint32_t)(place >> 32) : c->other;
}

static int draw_edges(const struct column *table, uint32_t n, uint64_t mean_q32, struct gn_rand *rand,
		      struct gn_edges *g)
{
	const uint64_t ln_2_64_q32 = UINT64_C(0x2c5c85fdf4); /* 64 ln 2 */
	int r = 0;

	for (uint64_t t_q32 = 0; !r;) {
		/* Add the exponentially distributed time to the next edge. */
		t_q32 += ln_2_64_q32 - gn_ln_q32(gn_rand_next(rand) | 1);
		if (t_q32 >= mean_q32)
			break;
		uint32_t a = draw_vertex(table, n, rand), b = draw_vertex(table, n, rand);

		if (a != b)
			r = gn_edges_add(g, a, b);
	}
	return r;
}

/*
 * The Chung-Lu random graph model (PNAS 99(25), 2002), with Poisson edge counts as in Norros and Reittu
 * (Adv. Appl. Prob. 38(1), 2006).
 *
 * Edges arrive as a Poisson process with total mean W / 2. Each edge draws its two ends independently,
 * vertex i with probability w_i / W. Splitting the process by endpoints gives independent Poisson counts:
 * the unordered pair i, j can be drawn in two orders, so its mean is (W / 2) 2 (w_i / W) (w_j / W) = w_i
 * w_j / W. The distribution is therefore exact, and the time is linear in vertices and edges. Self-loops
 * are drawn and discarded.
 */
int gn_graph_make_chung_lu(const struct gn_chung_lu *model, struct gn_rand *rand, struct gn_edges *ret)
{
	uint32_t n = model->nodes;
	GN_CLEANUP(gn_free_p) uint64_t *weight = calloc(n, sizeof(*weight));
	GN_CLEANUP(gn_free_p) struct column *table = malloc(n * sizeof(*table));
	unsigned __int128 total = 0;

	if (!weight || !table)
		return -ENOMEM;
	for (uint32_t i = 0; i < n; i++) {
		weight[i] = weight_q32(model, i);
		if (weight[i] == UINT64_MAX)
			return -E2BIG;
		total += weight[i];
	}
	/* Fail early if the expected edge count is far above the limit. */
	unsigned __int128 mean_q32 = total * model->degree / (2 * GN_DECIMAL_ONE);

	if (mean_q32 >> 32 > 2 * (unsigned __int128)ret->max + 100)
		return -E2BIG;
	fill_table(table, weight, n, total);
	return draw_edges(table, n, (uint64_t)mean_q32, rand, ret);
}

/* The random k-out graph. Each vertex draws its targets with Floyd's algorithm (Bentley and Floyd, CACM
 * 30(9), 1987), which needs one random number per target. */
int gn_graph_make_k_out(uint32_t nodes, uint32_t degree, struct gn_rand *rand, struct gn_edges *ret)
{
	if ((uint64_t)nodes * degree > ret->max)
		return -E2BIG;
	/* by position among the other vertices: the last vertex that drew it, plus 1 */
	GN_CLEANUP(gn_free_p) uint32_t *drawn_by = calloc(nodes, sizeof(*drawn_by));
	int r = drawn_by ? 0 : -ENOMEM;

	for (uint32_t v = 0; !r && v < nodes; v++)
		for (uint32_t last = nodes - 1 - degree; !r && last < nodes - 1; last++) {
			uint32_t other = (uint32_t)gn_rand_below(rand, last + 1);

			if (drawn_by[other] == v + 1)
				other = last;
			drawn_by[other] = v + 1;
			r = gn_edges_add(ret, v, other + (other >= v));
		}
	return r;
}
