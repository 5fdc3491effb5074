/* SPDX-License-Identifier: MIT */
/* Lookup of a cluster member by its IPv4 address. */
#pragma once

#include "topo/topology.h"

struct gn_addresses {
	const struct gn_topology *topology; /* borrowed */
	/* member indexes sorted by IP address; NULL if they are already in that order */
	uint32_t *by_ip;
};

/* A gossip process keeps the table until it exits. Any other owner frees a->by_ip. */
void gn_addresses_init(struct gn_addresses *a, const struct gn_topology *t);

/* Return the member with the IPv4 address @ip (host byte order), or GN_NONE. */
uint32_t gn_addresses_find(const struct gn_addresses *a, uint32_t ip);

/* Return the IPv4 address of @member in host byte order. */
static inline uint32_t gn_address_of(const struct gn_topology *t, uint32_t member)
{
	return t->nodes[t->gossip.members[member]].ip;
}
