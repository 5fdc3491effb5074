/* SPDX-License-Identifier: MIT */
/*
 * The nodes that restart with another IPv4 address (the schedule's key `ip`).
 *
 * The plan lists every address that a node will have, and no two nodes share one. Partitions, captures and
 * the routers of `networks:` therefore identify a node by any of them, and need no update. Each running
 * process has its own copy of /etc/hosts, so that file omits the names of such nodes, and the built-in name
 * server answers for them.
 */
#pragma once

#include "topo/addresses.h"

struct gn_new_addresses {
	struct gn_owner *all; /* without duplicates, and without the addresses that the nodes start with */
	uint32_t n;
	const char *place; /* of the first key `ip` */
	/* By node: its address since its last change, or 0. A live run maps this memory for all its
	 * processes; otherwise it is NULL. */
	_Atomic uint32_t *current;
};

/* Return NULL if no node changes its address. */
static inline struct gn_new_addresses *gn_new_addresses_of(const struct gn_topology *t)
{
	return t->ethernet ? t->ethernet->new_addresses : NULL;
}

/* Iterate over the new addresses, with the variable @o. */
#define GN_EACH_NEW_ADDRESS(o, t)                                                                          \
	for (const struct gn_owner *o = gn_new_addresses_of(t) ? (t)->ethernet->new_addresses->all : NULL; \
	     o && o < (t)->ethernet->new_addresses->all + (t)->ethernet->new_addresses->n; o++)

static inline bool gn_changes_address(const struct gn_topology *t, uint32_t node)
{
	GN_EACH_NEW_ADDRESS (o, t)
		if (o->node == node)
			return true;
	return false;
}

/* Return whether @ip is the first address of @node, or one of its new addresses. */
static inline bool gn_may_have_address(const struct gn_topology *t, uint32_t node, uint32_t ip)
{
	GN_EACH_NEW_ADDRESS (o, t)
		if (o->node == node && gn_ip_to_u32(&o->ip) == ip)
			return true;
	return ip == t->nodes[node].ip;
}

/* Like gn_node.ip, but follow the changes of a live run. */
static inline uint32_t gn_current_ip(const struct gn_topology *t, uint32_t node)
{
	const struct gn_new_addresses *a = gn_new_addresses_of(t);

	return (a && a->current ? a->current[node] : 0) ?: t->nodes[node].ip;
}

/* Return the address that @node has now in place of its planned address @ip. */
static inline struct gn_ip gn_present_address(const struct gn_topology *t, uint32_t node, struct gn_ip ip)
{
	return gn_changes_address(t, node) ? gn_ip_from_u32(gn_current_ip(t, node), ip.bits) : ip;
}

static inline bool gn_has_embedded_dns(const struct gn_topology *t)
{
	return t->nets || gn_new_addresses_of(t);
}
