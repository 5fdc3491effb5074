/* SPDX-License-Identifier: MIT */
/* Lists a node's next hop for every destination, as ranges of destinations in address order. */
#pragma once

#include "topo/plan/planning.h"
#include "topo/topology.h"

/*
 * A network splits into blocks at its cut routers, the routers whose removal would disconnect it. A block
 * is a biconnected component, or several of them that meet at hosts or switches. A shortest path between
 * two nodes of a block stays within the block.
 *
 * The blocks form a rooted forest. Each node is a member of exactly one block. A block is attached to a
 * router, its gateway, which is a member of the parent block. Each link belongs to one block.
 */
struct gn_block {
	uint32_t gateway; /* GN_NONE for a root block */
	uint32_t sibling; /* the next block with the same gateway, or GN_NONE */
};

struct gn_blocks {
	struct gn_block *blocks;
	uint32_t n_blocks;
	uint32_t *block_of;    /* by node */
	uint32_t *first_child; /* by node: the first block whose gateway it is, or GN_NONE */
	uint32_t *order;       /* all nodes, each after the gateway of its block */
};

/* The best path found so far from the source to a node. */
struct gn_search_label {
	gn_dur delay;
	uint32_t hops;
	uint32_t first; /* the first host or router entered; 0 while only switches have been crossed */
	uint16_t port;	/* outgoing port of the source */
	bool on_lan;	/* the path crosses no router and stays in the LAN behind the port */
	bool reached;
	bool settled; /* the node has been popped from the heap and expanded */
};

/*
 * The search for the shortest paths from one node within one block of the network. Paths are compared by hop
 * count (hosts and routers entered; switches are free), then by delay, then by the node ID of the first hop.
 * `routes: delay` swaps the first two criteria. Only routers forward.
 */
struct gn_search {
	const struct gn_topology *t;	/* borrowed */
	const struct gn_blocks *blocks; /* borrowed */
	bool by_delay;
	/* The result of the last search. */
	struct gn_search_label *labels; /* by node */
	uint32_t *touched; /* labeled nodes, the source first; in a search by hops, ordered by hop count */
	uint32_t n_touched;
	uint64_t steps; /* edges examined by all searches */
	/* Private. */
	struct gn_search_edge *edges;
	struct gn_search_edges *of_member;  /* by node: its edges in its own block */
	struct gn_search_edges *of_gateway; /* by block: the edges of its gateway */
	uint32_t *n_inner;		    /* by block: number of routers and switches, with the gateway */
	uint32_t block;			    /* the block being searched */
	uint32_t inner_left;		    /* number of its routers and switches that have no label yet */
	gn_dur bound; /* by delay: no unexpanded router or switch is farther than this */
	struct gn_search_item *heap;
	size_t n_heap, cap_heap;
};

/* The destinations with the ranks first .. end - 1, and their next hop. A rank is the index of an address
 * among all addresses in use. */
struct gn_hop_range {
	uint32_t first, end;
	uint32_t via; /* GN_NONE: the destinations are on the LAN behind the port */
	uint16_t port;
};

struct gn_next_hops {
	const struct gn_planning *p; /* borrowed */
	/* The result of gn_next_hops_list(): ascending, disjoint and as long as possible. The source's own
	 * rank can be in the interior of a range, but is never at either end. */
	struct gn_hop_range *ranges;
	uint32_t n_ranges;
	uint32_t own; /* the rank of the source, or GN_NONE for a switch */
	struct gn_search search;
	/* Private. */
	struct gn_blocks blocks;
	uint32_t *rank_of;	    /* by node */
	struct gn_hop_range *found; /* ranges before they are joined */
	uint32_t n_found;
	struct gn_cut_router *routers; /* by node */
	struct gn_rank_span *spans;
	size_t n_spans, cap_spans;
};

/* Return 0, or -E2BIG if the topology needs more routes than its limit. Call gn_next_hops_done()
 * even after a failure. */
int gn_next_hops_init(struct gn_next_hops *h, const struct gn_planning *p, bool by_delay);
void gn_next_hops_done(struct gn_next_hops *h);

/* List the next hops of @source; see search_block() for a switch. */
void gn_next_hops_list(struct gn_next_hops *h, uint32_t source);
