/* SPDX-License-Identifier: MIT */
/*
 * How much real transit the emulated delays can absorb. Internal to src/topo/machines.
 *
 * A frame is sent to the next machine at once, together with its departure time, so the transit must fit into
 * the shortest delay of its link direction. A frame that bypasses a switch goes from the machine before the
 * switch straight to that of the receiving host or router, within the delays of both links.
 */
#ifndef GN_TOPO_MACHINES_TRANSIT_H
#define GN_TOPO_MACHINES_TRANSIT_H

#include "topo/topology.h"

struct gn_transit {
	/* The shortest delay at any time of the schedule, by link direction (2 * link + the sender's end). */
	gn_dur *links;
	gn_dur *paths; /* likewise by gn_pair_index(), if the topology has a hidden switch */
	bool *is_hop;  /* by link direction: frames travel between the machines of the link's two nodes */
};

/* Return: 0 or -ENOMEM. Call gn_transit_done() in either case. */
int gn_transit_init(struct gn_transit *x, const struct gn_topology *t);
void gn_transit_done(struct gn_transit *x);

/* Return the shortest delay of @s. A distribution has long tails, so its first percentile counts. */
gn_dur gn_transit_of_path(const struct gn_pair_shape *s);

/* Return whether unicast frames bypass @node; see live/shaper/user/switches.h. */
static inline bool gn_is_bypassed_switch(const struct gn_topology *t, uint32_t node)
{
	return !t->ethernet && gn_bridges(t->nodes[node].kind) && !t->nodes[node].shared;
}

/* Return the link direction that leaves through @port. Its lowest bit inverted gives the other direction. */
static inline uint32_t gn_outgoing(const struct gn_port *port)
{
	return 2 * port->link + port->end;
}

#endif
