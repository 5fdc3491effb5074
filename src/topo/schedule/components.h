/* SPDX-License-Identifier: MIT */
/*
 * Computes the connected components into which faults divide the gossiping nodes (members).
 *
 * Two members are adjacent if packets get from one to the other in at least one direction. They do not if a
 * partition or a cut blocks them, or if their pair or a link on their path loses every packet, or if such a
 * link is down. Routes are static, so a detour that they do not use does not count. A running member relays
 * between the members adjacent to it, as it does for indirect probes and gossip.
 *
 * Where the plan does not determine a path, as with OSPF, DHCP and tunnels, any chain of working links
 * counts.
 */
#ifndef GN_TOPO_SCHEDULE_COMPONENTS_H
#define GN_TOPO_SCHEDULE_COMPONENTS_H

#include "topo/schedule/active_faults.h"

struct gn_components;

/* Create the state for the topology @t, which is borrowed, without any fault. Return: 0 or -ENOMEM. */
int gn_components_new(const struct gn_topology *t, struct gn_components **ret);
struct gn_components *gn_components_free(struct gn_components *c);

/* Copy the state of the links, the partition and the cuts from the active faults @f; NULL means no fault. */
void gn_components_update(struct gn_components *c, const struct gn_active_faults *f);

/* Return whether the faults are such that the components may depend on which members are running. */
bool gn_components_need_relays(const struct gn_components *c);

/**
 * gn_components_find() - group the members into connected components.
 * @absent: for each member, nonzero if it is not running and therefore relays nothing.
 * @ret: receives the component number of each member. Components are numbered in member order; if only a
 * partition with disjoint parts divides the members, the number is that of the member's side.
 */
void gn_components_find(struct gn_components *c, const uint8_t *absent, uint32_t *ret);

#endif
