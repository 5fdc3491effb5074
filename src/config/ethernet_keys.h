/* SPDX-License-Identifier: MIT */
/* The maps within nodes and links that only `lan: ethernet` has; keys.c has the keys that lead to them. */
#ifndef GN_CONFIG_ETHERNET_KEYS_H
#define GN_CONFIG_ETHERNET_KEYS_H

#include "config/keys.h"

#define GN_VLAN_MAX 4094 /* IEEE 802.1Q, table 9-2 */

/* A link's end, or an entry of `interfaces:`. */
struct gn_raw_interface {
	struct gn_raw raw;
	struct gn_field name, ip, mac, mtu, masquerade, forward, proxy_arp, dhcp, vlan;
	struct gn_field trunk;					    /* of the first alone */
	struct gn_field parent, tunnel, local, remote, vni, bridge; /* of the second */
};

struct gn_raw_forward {
	struct gn_raw raw;
	struct gn_field port, to;
};

struct gn_raw_dhcp {
	struct gn_raw raw;
	struct gn_field first, last, gateway, dns, lease;
};

struct gn_raw_route {
	struct gn_raw raw;
	struct gn_field to, via, interface;
};

extern const struct gn_schema gn_port_schema, gn_interface_schema, gn_dhcp_schema, gn_route_schema;

#endif
