/* SPDX-License-Identifier: MIT */
/* Computes the path that a packet takes through a topology, exactly as in the live network: hosts and
 * routers use longest-prefix matching, and switches forward along the LAN's spanning tree. */
#pragma once

#include "topo/topology.h"

#define GN_TTL 64 /* maximum number of hosts and routers that send a packet; Linux's IPDEFTTL */

struct gn_paths {
	const struct gn_topology *t;  /* borrowed */
	struct gn_path_table *tables; /* route lookup tables by node, built on demand */
	/* Hosts and routers of LAN i, sorted by node: attachments[first_attachment[i] ..
	 * first_attachment[i + 1] - 1]. */
	struct gn_path_attachment *attachments;
	uint32_t *first_attachment;
};

/* Initialize path lookup for @t. */
void gn_paths_init(struct gn_paths *w, const struct gn_topology *t);
void gn_paths_done(struct gn_paths *w);

/**
 * gn_paths_next_link() - find the link on which node @at forwards a packet for node @to.
 * @next: the packet's next hop (a host or router) on its current LAN; updated if @at is a host or router.
 * @ttl: initially GN_TTL; decremented if @at is a host or router.
 *
 * Return: the link, or GN_NONE if the packet is dropped.
 */
uint32_t gn_paths_next_link(struct gn_paths *w, uint32_t at, uint32_t to, uint32_t *next, uint8_t *ttl);

/**
 * gn_paths_trace() - list the links that a packet crosses from node @from to a different node @to.
 * @ret: receives up to @max hops, each encoded as 2 * link index + direction (0 or 1).
 *
 * Return: the number of hops, or 0 if the path has more than @max hops or does not reach @to.
 */
uint32_t gn_paths_trace(struct gn_paths *w, uint32_t from, uint32_t to, uint32_t *ret, uint32_t max);

/* Return the node at the end of @link that is opposite to @node. */
static inline uint32_t gn_other_end(const struct gn_topology *t, uint32_t link, uint32_t node)
{
	const struct gn_link *l = &t->links[link];

	return l->node[0] == node ? l->node[1] : l->node[0];
}

/* Return whether an IPv4 address lies within prefix/bits. Both are in host byte order. */
static inline bool gn_in_prefix(uint32_t ip, uint32_t prefix, unsigned bits)
{
	return !bits || (ip ^ prefix) >> (32 - bits) == 0;
}

/* Return the node that a port belongs to. */
static inline uint32_t gn_port_node(const struct gn_topology *t, const struct gn_port *port)
{
	return t->links[port->link].node[port->end];
}

/* Return the LAN that a port of a host or router connects to. Return GN_NONE for any other port. */
static inline uint32_t gn_port_lan(const struct gn_topology *t, const struct gn_port *port)
{
	if (gn_bridges(t->nodes[gn_port_node(t, port)].kind))
		return GN_NONE;
	return t->nodes[t->links[port->link].node[!port->end]].lan;
}
