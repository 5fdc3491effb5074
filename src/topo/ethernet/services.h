/* SPDX-License-Identifier: MIT */
/* Helpers that derive the configuration of DHCP, DNS and OSPF services from a planned topology. */
#ifndef GN_TOPO_ETHERNET_SERVICES_H
#define GN_TOPO_ETHERNET_SERVICES_H

#include "topo/ethernet/ethernet.h"
#include "topo/topology.h"

/* Iterate over the interfaces of all hosts and routers, node by node. Pass NULL as @i to get the first
 * interface. Return NULL after the last one. */
const struct gn_interface *gn_next_interface(const struct gn_topology *t, const struct gn_interface *i);

bool gn_serves_dhcp(const struct gn_setup *s);

#endif
