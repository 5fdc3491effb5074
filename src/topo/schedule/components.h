/* SPDX-License-Identifier: MIT */
/*
 * Derives which nodes can reach which under the active faults, and the connected components into which that
 * divides the gossiping nodes (members).
 *
 * Packets do not get from one node to another if a partition or a cut blocks them, or if their pair or a link
 * on their path loses every packet, or if such a link is down. Routes are static, so a detour that they do
 * not use does not count; a node that fails over skips its routes through unplugged links. Where the plan
 * does not determine a path, as with spanning trees, OSPF, DHCP and tunnels, any chain of working links
 * counts. A sidecar has the reach of the owner of its network.
 *
 * Two members are adjacent if packets get from one to the other in at least one direction. A running member
 * relays between the members adjacent to it, as it does for indirect probes and gossip.
 */
#pragma once

#include "topo/schedule/active_faults.h"

struct gn_components;
struct gn_ip;

/* Create the state for the topology @t, which is borrowed, without any fault. Return: 0 or -ENOMEM. */
int gn_components_new(const struct gn_topology *t, struct gn_components **ret);
struct gn_components *gn_components_free(struct gn_components *c);

/* Copy the state of the links, the partition and the cuts from the active faults @f; NULL means no fault.
 * Return: false if the reach of the nodes has certainly not changed. */
bool gn_components_update(struct gn_components *c, const struct gn_active_faults *f);

/* The two steps of gn_components_update(), in their order: the links and pair rules, and then the partition
 * and the cuts. */
bool gn_components_update_links(struct gn_components *c, const struct gn_active_faults *f);
bool gn_components_update_cuts(struct gn_components *c, const struct gn_active_faults *f);

/* Return whether the action @a is of a kind that can change which nodes reach which. */
bool gn_may_change_reach(const struct gn_topology *t, const struct gn_action *a);

/* Return whether packets get from the host or router @from to the host or router @to. */
bool gn_components_reaches(struct gn_components *c, uint32_t from, uint32_t to);

/* Like gn_components_reaches(), for packets to the address @ip of @to or, with @is_reply, from the address
 * @ip of @from. Set the elements of @crossed, by link direction, that they may take. A topology without links
 * has none. */
bool gn_components_trace(struct gn_components *c, uint32_t from, uint32_t to, const struct gn_ip *ip,
			 bool is_reply, bool *crossed);

/* The opposite of gn_components_reaches(), for nodes that reach each other without faults. It follows no path
 * while no link has failed. */
bool gn_components_blocks(struct gn_components *c, uint32_t from, uint32_t to);

/* Return true only if exchanging the nodes @a and @b changes no result of the functions above. This lets
 * callers examine one host for a whole LAN. */
bool gn_components_are_alike(const struct gn_components *c, uint32_t a, uint32_t b);

/* Return whether the faults are such that the components may depend on which members are running. */
bool gn_components_need_relays(const struct gn_components *c);

/**
 * gn_components_find() - group the members into connected components.
 * @absent: for each member, nonzero if it is not running and therefore relays nothing.
 * @ret: receives the component number of each member. Components are numbered in member order; if only a
 * partition with disjoint parts divides the members, the number is that of the member's side.
 */
void gn_components_find(struct gn_components *c, const uint8_t *absent, uint32_t *ret);

/* Return whether a message can get from each running member to each other one, directly or through running
 * members. Unlike the components, this considers the direction of a fault. */
bool gn_components_are_connected(struct gn_components *c, const uint8_t *absent);
