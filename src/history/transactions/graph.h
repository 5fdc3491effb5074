/* SPDX-License-Identifier: MIT */
/*
 * The graph of the dependencies between transactions, and the search for its cycles.
 *
 * The first vertices are the transactions, numbered as in h->ops. The others are junctions, which let m
 * transactions precede n others with m + n edges. The edge into a junction names the dependency, and the
 * edges out of it continue that dependency. No path through junctions may return to its transaction.
 */
#pragma once

#include "history/transactions/isolation.h"

struct gn_txn_graph {
	uint32_t n_transactions;
	uint32_t *first_edge; /* by vertex: an index in .edges, or 0 */
	size_t n_vertices, vertices_cap;
	struct gn_txn_edge {
		uint32_t to, next;	     /* .next is another edge from the same vertex, or 0 */
		uint32_t from_step, to_step; /* GN_NO_STEP at a junction, and for GN_COMMIT_BEGIN */
		uint8_t dependency, order;   /* as in struct gn_txn_link */
		bool is_unread;
	} * edges;
	size_t n_edges, edges_cap;
};

void gn_txn_graph_init(struct gn_txn_graph *g, uint32_t n_transactions);
void gn_txn_graph_done(struct gn_txn_graph *g);

uint32_t gn_txn_graph_add_junction(struct gn_txn_graph *g);

/* Add @edge, unless it would lead back to the vertex @from. */
void gn_txn_graph_add_edge(struct gn_txn_graph *g, uint32_t from, struct gn_txn_edge edge);

/* Add short cycles to @f. If the cycles of @g rule out a level, then so does one of those that are added. */
void gn_txn_graph_find_cycles(const struct gn_txn_graph *g, struct gn_txn_findings *f);
