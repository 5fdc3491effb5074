/* SPDX-License-Identifier: MIT */
/* Maps addresses to nodes, so that a partition can tell which nodes a packet is from and for. */
#pragma once

#include "topo/topology.h"

/*
 * The hash key that identifies a node: an IPv6 address; or zeros except for an IPv4 address; or zeros
 * except for the index of a host's interface. Every packet at that interface is
 * from or for the host, including broadcasts and packets with an address that other nodes also use.
 */
struct gn_address_key {
	uint32_t zeros[2], interface, ipv4; /* @ipv4 is in network byte order */
};

struct gn_address_keys {
	struct gn_address_key *keys;
	uint32_t *nodes; /* the node that each key identifies */
	uint32_t n;
};

/* List the keys of all nodes. */
void gn_address_keys_list(struct gn_address_keys *a, const struct gn_topology *t);
void gn_address_keys_done(struct gn_address_keys *a);

/* A hash table of fixed capacity from addresses to numbers, for the lookups that each packet needs. */
struct gn_address_map {
	struct gn_address_entry *entries;
	uint32_t mask; /* the number of entries, a power of two, minus 1 */
};

/* Create an empty table for up to @n keys. */
void gn_address_map_init(struct gn_address_map *m, uint32_t n);
/* Create the table from each key of gn_address_keys_list() to its node. */
void gn_address_map_of_nodes(struct gn_address_map *m, const struct gn_topology *t);
void gn_address_map_done(struct gn_address_map *m);

/* Add a key, or replace its value. @value must not be GN_NONE. */
void gn_address_map_put(struct gn_address_map *m, struct gn_address_key key, uint32_t value);

/* Return the value of @key, or GN_NONE. */
uint32_t gn_address_map_get(const struct gn_address_map *m, struct gn_address_key key);
