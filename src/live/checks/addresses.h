/* SPDX-License-Identifier: MIT */
/* Reads the addresses that the nodes actually hold, for the checks. */
#pragma once

#include "judge/network.h"
#include "live/net/network.h"

/* Read a node's addresses from the kernel, except loopback and IPv6 link-local ones. @ret must be zeroed. */
int gn_held_addresses_read(const struct gn_topology *t, const struct gn_network *net, uint32_t node,
			   struct gn_held_addresses *ret, struct gn_err *err);
