/* SPDX-License-Identifier: MIT */
/* The distances between nodes, in emulated delay, on which a placement is based. */
#pragma once

#include "topo/topology.h"

/*
 * How much real transit the emulated delays can absorb.
 *
 * A frame is sent to the next machine at once, together with its departure time, so the transit must fit into
 * the shortest delay of its link direction. A frame that bypasses a switch goes from the machine before the
 * switch straight to that of the receiving host or router, within the delays of both links.
 */
struct gn_transit {
	/* The shortest delay at any time of the schedule, by link direction (2 * link + the sender's end). */
	gn_dur *links;
	gn_dur *paths; /* likewise by gn_pair_index(), if the topology has a hidden switch */
	bool *is_hop;  /* by link direction: frames travel between the machines of the link's two nodes */
};

/* Return whether unicast frames bypass @node; see live/shaper/user/switches.h. */
static inline bool gn_is_bypassed_switch(const struct gn_topology *t, uint32_t node)
{
	return !t->ethernet && gn_bridges(t->nodes[node].kind) && !t->nodes[node].shared;
}

/* Return the link direction that leaves through @port. Its lowest bit inverted gives the other direction. */
static inline uint32_t gn_outgoing_direction(const struct gn_port *port)
{
	return 2 * port->link + port->end;
}

void gn_transit_init(struct gn_transit *x, const struct gn_topology *t);
void gn_transit_done(struct gn_transit *x);
/* Return the shortest delay of @s. A distribution has long tails, so its first percentile counts. */
gn_dur gn_transit_of_path(const struct gn_pair_shape *s);

/* The gap between nodes that must be on one machine. It is less than any delay. */
enum { GN_GAP_INSEPARABLE = -1 };

struct gn_ordered_node {
	uint32_t node;
	int64_t gap; /* the shortest delay to any earlier node; INT64_MAX if there is no link */
};

/*
 * Store all nodes in @ret in the order in which Prim's algorithm adds them to a minimum spanning tree. For
 * any delay, the nodes that shorter delays connect (a single-linkage cluster) are then consecutive. Among
 * equal delays the order is depth-first, which keeps neighbors close.
 */
void gn_order_by_distance(const struct gn_topology *t, struct gn_ordered_node *ret);
