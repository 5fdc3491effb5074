/* SPDX-License-Identifier: MIT */
/* The planning steps of `networks:` and of the nodes' names. Each returns 0, -ENOMEM or -E2BIG. */
#ifndef GN_TOPO_NETWORKS_PLANNING_H
#define GN_TOPO_NETWORKS_PLANNING_H

#include "config/network_keys.h"
#include "topo/networks/networks.h"
#include "topo/planning.h"

/* Return the first key `networks` of the topology or its nodes, or NULL. */
const struct gn_yaml *gn_planning_find_networks(const struct gn_planning *p);

int gn_planning_nets(struct gn_planning *p);	      /* the networks, their routers and their ports */
int gn_planning_net_addresses(struct gn_planning *p); /* subnets, gateways and the ports' addresses */
int gn_planning_net_links(struct gn_planning *p);     /* requires the regions of the nodes */
int gn_planning_naming(struct gn_planning *p);	      /* `hostname`, `aliases` and `hosts` */

/* If the entry @l of `links:` is between hosts and the router of a network or region, keep it for
 * gn_planning_net_links(), which applies it to the hosts' links, and return true. */
bool gn_planning_defer_access(struct gn_planning *p, const struct gn_raw_link *l,
			      const struct gn_shape shape[2]);

/* Validate and copy the names in @f. Return NULL if out of memory, which is recorded in the diagnostics. */
const char *const *gn_planning_aliases(struct gn_planning *p, const struct gn_field *f);

/* Allocate a zeroed array that lives as long as the topology. Record a failure in the diagnostics. */
static inline void *gn_planning_array(struct gn_planning *p, size_t n, size_t size)
{
	void *memory = gn_arena_alloc(&p->arena, n * size + 1);

	p->diag->no_memory |= !memory;
	return memory;
}

#endif
