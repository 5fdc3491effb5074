/* SPDX-License-Identifier: MIT */
/* What follows from a plan for DHCP, DNS and OSPF. */
#ifndef GN_TOPO_SERVICES_H
#define GN_TOPO_SERVICES_H

#include "topo/ethernet.h"
#include "topo/topology.h"

enum { GN_HOSTS_LINE = GN_IP_TEXT + 2 * GN_NODE_NAME_MAX + 4 };

/* The interfaces of hosts and routers, node by node. @i: the one before, or NULL. Return: NULL behind the
 * last. */
const struct gn_interface *gn_next_interface(const struct gn_topology *t, const struct gn_interface *i);

bool gn_serves_dhcp(const struct gn_setup *s);

/* A line of hosts(5), where a group's name stands for all of its members. */
const char *gn_hosts_line(const struct gn_node *n, const struct gn_ip *ip, char buf[GN_HOSTS_LINE]);

/* Those of @all fixed addresses, or of each node's first of a family. The caller's; NULL without memory. */
char *gn_hosts_text(const struct gn_topology *t, bool all);

#endif
