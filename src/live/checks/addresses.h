/* SPDX-License-Identifier: MIT */
/* The checks of addresses, subnets and VLANs: reads the addresses that the nodes actually hold, and judges
 * the checks by them and by the nodes' attachments. */
#pragma once

#include "live/net/network.h"
#include "topo/addresses.h"
#include "topo/check.h"

struct gn_held_addresses {
	struct gn_held_address {
		struct gn_ip ip;
		struct gn_attachment at;
	} * all; /* the caller frees it, even after a failure */
	size_t n, cap;
};

/* Read a node's addresses from the kernel, except loopback and IPv6 link-local ones. @ret must be zeroed. */
int gn_held_addresses_read(const struct gn_topology *t, const struct gn_network *net, uint32_t node,
			   struct gn_held_addresses *ret, struct gn_err *err);

/* Return whether the check @c holds, and otherwise set @why. @held has the addresses by node. */
bool gn_check_addressing(const struct gn_topology *t, const struct gn_check *c,
			 const struct gn_held_addresses *held, struct gn_err *why);
