/* SPDX-License-Identifier: MIT */
/* Lookups in a planned topology: the node that has an IP address, and the layer 2 network of an interface. */
#pragma once

#include "topo/ethernet.h"

struct gn_owner {
	struct gn_ip ip;
	uint32_t node;
};

/* Return the static, new and DHCP-reserved addresses that belong to exactly one node, in ascending order. The
 * caller frees the array. */
struct gn_owner *gn_owners_list(const struct gn_topology *t, uint32_t *ret_n);

/* Return the node that owns @ip, or GN_NONE. */
uint32_t gn_owners_find(const struct gn_owner *owners, uint32_t n, const struct gn_ip *ip);

/* The layer 2 network that an interface is connected to. */
struct gn_attachment {
	uint32_t index;	  /* kernel interface index */
	uint32_t segment; /* number of the broadcast domain */
	uint32_t lan;	  /* LAN of the attached switch, regardless of VLAN; GN_NONE without a switch */
	uint16_t vlan;	  /* 0 if the switch drops the interface's frames */
};

/* Store in @ret the broadcast domain, LAN and VLAN that the @k-th interface of @node is connected to.
 * The ends of its links come first. Return false if the node has no such interface. */
bool gn_attachment_of(const struct gn_topology *t, uint32_t node, uint32_t k, struct gn_attachment *ret);
