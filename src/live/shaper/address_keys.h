/* SPDX-License-Identifier: MIT */
/* The addresses by which a partition tells which nodes a packet is from and for. */
#ifndef GN_LIVE_SHAPER_ADDRESS_KEYS_H
#define GN_LIVE_SHAPER_ADDRESS_KEYS_H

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

/* List the keys of all nodes. Call gn_address_keys_done() even after a failure. Return: 0 or -ENOMEM. */
int gn_address_keys_list(struct gn_address_keys *a, const struct gn_topology *t, struct gn_err *err);
void gn_address_keys_done(struct gn_address_keys *a);

/* Return whether a node of @t translates addresses. */
bool gn_has_nat(const struct gn_topology *t);

#endif
