/* SPDX-License-Identifier: MIT */
/*
 * Graph generators (ring, grid, Erdos-Renyi and others). Each is a pure function of its parameters and a
 * random number generator, and uses only integer arithmetic, so every machine produces the same graph.
 * Vertices are numbered from 0 to nodes - 1.
 */
#pragma once

#include "config/keys.h"
#include "util/rand.h"

struct gn_edge {
	uint32_t a, b;
};

struct gn_edges {
	struct gn_edge *e; /* owned, released with free() */
	size_t n, cap, max;
};

/* Append an edge. Return 0, -ENOMEM, or -E2BIG if the list already has .max edges. */
int gn_edges_add(struct gn_edges *g, uint32_t a, uint32_t b);

/* Return the root of @v's tree in a union-find forest, and shorten the path to the root. */
static inline uint32_t gn_find_root(uint32_t *parent, uint32_t v)
{
	while (parent[v] != v) {
		parent[v] = parent[parent[v]];
		v = parent[v];
	}
	return v;
}

struct gn_graph_spec {
	enum gn_graph graph;
	uint32_t nodes;
	uint32_t columns;     /* grid; the last row may be shorter */
	uint32_t branching;   /* tree: vertex v's parent is (v - 1) / branching */
	uint32_t degree;      /* k-regular; Watts-Strogatz */
	bool by_edges;	      /* Erdos-Renyi: G(n,m) if true, G(n,p) if false */
	uint64_t edges;	      /* Erdos-Renyi: m; Barabasi-Albert: edges per new vertex */
	bool parallel;	      /* Barabasi-Albert: edges of a new vertex may have the same target */
	uint64_t probability; /* Erdos-Renyi: p, scaled by GN_PROBABILITY_ONE */
	uint64_t rewire;      /* Watts-Strogatz: beta, scaled by GN_PROBABILITY_ONE */
};

/**
 * gn_graph_make() - generate a graph without self-loops, and without parallel edges unless requested.
 * @ret: an empty list with .max set, which receives the edges. The caller frees ret->e even on failure.
 *
 * The caller must validate the parameters, as generate.c does. A k-regular graph is simple and connected,
 * which requires degree >= 2 or exactly 2 nodes. It is sampled uniformly up to degree 4 and 100000 nodes,
 * and almost uniformly above that (configuration model, repaired by random edge switches). Erdos-Renyi and
 * Watts-Strogatz graphs may be disconnected. All other graphs are connected by construction.
 *
 * Return: 0, -ENOMEM, or -E2BIG if the graph has more than ret->max edges.
 */
int gn_graph_make(const struct gn_graph_spec *spec, struct gn_rand *rand, struct gn_edges *ret);

/* Generate a random k-out graph: each vertex is the end .a of @degree edges, whose ends .b are distinct and
 * drawn uniformly from the other vertices. @degree must be less than @nodes. @ret and the return value are as
 * for gn_graph_make(). */
int gn_graph_make_k_out(uint32_t nodes, uint32_t degree, struct gn_rand *rand, struct gn_edges *ret);

/* Parameters of a Chung-Lu random graph with a power-law degree distribution. Vertex i has the weight
 * (expected degree) w_i = degree * (nodes / (i + 1))^(1 / (exponent - 1)). */
struct gn_chung_lu {
	uint32_t nodes;	   /* n, >= 1 */
	uint64_t degree;   /* d, the smallest weight, scaled by GN_DECIMAL_ONE */
	uint64_t exponent; /* beta, greater than 1, scaled by GN_DECIMAL_ONE */
};

/*
 * Generate a Chung-Lu graph without self-loops. The number of edges between i and j is Poisson distributed
 * with mean w_i w_j / W, where W is the sum of the weights, so a vertex may be isolated. @ret and the
 * return value are as for gn_graph_make().
 */
int gn_graph_make_chung_lu(const struct gn_chung_lu *model, struct gn_rand *rand, struct gn_edges *ret);
