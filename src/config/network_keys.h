/* SPDX-License-Identifier: MIT */
/* The schemas and decoded forms of the maps that configure nodes' interfaces, routes and `networks:`. */
#pragma once

#include "config/keys.h"

/* ---- `lan: ethernet` ---- */

#define GN_VLAN_MAX 4094 /* IEEE 802.1Q, table 9-2 */

/* The settings of one network interface, as decoded from a topology file. They come from the key `a:` or
 * `b:` of a link (one for each end), or from an entry of a node's `interfaces:` list. */
struct gn_raw_interface {
	struct gn_raw raw;
	struct gn_field name, ip, mac, mtu, masquerade, forward, proxy_arp, dhcp, vlan;
	struct gn_field trunk;					    /* ports only */
	struct gn_field parent, tunnel, local, remote, vni, bridge; /* entries of `interfaces:` only */
};

struct gn_raw_forward {
	struct gn_raw raw;
	struct gn_field port, to;
};

struct gn_raw_nat {
	struct gn_raw raw;
	struct gn_field mapping, filtering, timeout, hairpin;
};

/* The choices of `mapping` and `filtering`, in the order of enum gn_nat_behavior. */
extern const char *const gn_nat_behaviors[];

struct gn_raw_dhcp {
	struct gn_raw raw;
	struct gn_field first, last, gateway, dns, lease;
};

struct gn_raw_route {
	struct gn_raw raw;
	struct gn_field to, via, interface, metric, from, src;
};

/* Return whether the route makes its node fail over; see struct gn_setup. */
static inline bool gn_raw_route_fails_over(const struct gn_raw_route *r)
{
	return r->metric.at || r->from.at;
}

extern const struct gn_schema gn_port_schema, gn_interface_schema, gn_dhcp_schema, gn_route_schema;

/* ---- `networks:`, at the top level and in a node ---- */

struct gn_raw_net {
	struct gn_raw raw;
	struct gn_field subnet, gateway, ip_range, reserved, ipv6, internal, mtu, domain;
};

struct gn_raw_net_port {
	struct gn_raw raw;
	struct gn_field address, aliases, priority, mac;
};

extern const struct gn_schema gn_net_schema, gn_net_port_schema;
