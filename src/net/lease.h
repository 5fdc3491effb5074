/* SPDX-License-Identifier: MIT */
/* What DHCP says, put into a node. */
#ifndef GN_NET_LEASE_H
#define GN_NET_LEASE_H

#include "net/udhcpc.h"

/* Give an interface the address and gateway of @now, in place of those of @before. */
int gn_network_lease(const struct gn_network *net, const struct gn_interface *i,
		     const struct gn_lease *before, const struct gn_lease *now, struct gn_err *err);

/* For processes that enter the node from now on. @server: of family 0: nobody. */
int gn_network_nameserver(const struct gn_network *net, uint32_t node, const struct gn_ip *server,
			  struct gn_err *err);

#endif
