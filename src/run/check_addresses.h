/* SPDX-License-Identifier: MIT */
/* The addresses that nodes have now, by DHCP too, and the checks that need no packet. */
#ifndef GN_RUN_CHECK_ADDRESSES_H
#define GN_RUN_CHECK_ADDRESSES_H

#include "net/network.h"
#include "topo/attachment.h"
#include "topo/check.h"

struct gn_held_addresses {
	struct gn_held_address {
		struct gn_ip ip;
		struct gn_attachment at;
	} * all; /* for free(), also after a failure */
	size_t n, cap;
};

/* Ask the kernel; those of the loopback and link-local ones of IPv6 do not count. @ret: zeros. */
int gn_held_addresses_read(const struct gn_topology *t, const struct gn_network *net, uint32_t node,
			   struct gn_held_addresses *ret, struct gn_err *err);

/* Each says whether the check holds, and in @why what was found instead. @held: by node. */
bool gn_check_address(const struct gn_topology *t, const struct gn_check *c,
		      const struct gn_held_addresses *held, struct gn_err *why);
bool gn_check_network(const struct gn_topology *t, const struct gn_check *c,
		      const struct gn_held_addresses *held, struct gn_err *why);
bool gn_check_vlan(const struct gn_topology *t, const struct gn_check *c, struct gn_err *why);

#endif
