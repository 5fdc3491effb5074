/* SPDX-License-Identifier: MIT */
/* `routing: ospf`: FRR's zebra, ospfd and ospf6d in each node that forwards. */
#ifndef GN_NET_OSPF_H
#define GN_NET_OSPF_H

#include "net/network.h"
#include "util/loop.h"

/* How many daemons that takes. */
uint32_t gn_ospf_daemons(const struct gn_topology *t);

/* Start them, and wait until all routers have their neighbours and routes.
 * Return: 0; 1: they run, but that has not come about, and @err says where; or -Exxx. */
int gn_ospf_start(struct gn_network *net, const struct gn_patience *patience, struct gn_err *err);

#endif
