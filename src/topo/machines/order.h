/* SPDX-License-Identifier: MIT */
/* Orders the nodes by their distance from each other. Internal to src/topo/machines. */
#ifndef GN_TOPO_MACHINES_ORDER_H
#define GN_TOPO_MACHINES_ORDER_H

#include "topo/topology.h"

/* The gap between nodes that must be on one machine. It is less than any delay. */
enum { GN_GAP_INSEPARABLE = -1 };

struct gn_ordered_node {
	uint32_t node;
	int64_t gap; /* the shortest delay to any earlier node; INT64_MAX if there is no link */
};

/*
 * Store all nodes in @ret in the order in which Prim's algorithm adds them to a minimum spanning tree. For
 * any delay, the nodes that shorter delays connect (a single-linkage cluster) are then consecutive. Among
 * equal delays the order is depth-first, which keeps neighbors close. Return: 0 or -ENOMEM.
 */
int gn_order_nodes(const struct gn_topology *t, struct gn_ordered_node *ret);

#endif
