/* SPDX-License-Identifier: MIT */
/* The keys of an entry of `networks:`, at the top level of a topology and in a node. */
#ifndef GN_CONFIG_NETWORK_KEYS_H
#define GN_CONFIG_NETWORK_KEYS_H

#include "config/keys.h"

struct gn_raw_net {
	struct gn_raw raw;
	struct gn_field subnet, gateway, ip_range, reserved, ipv6, internal, mtu, domain;
};

struct gn_raw_net_port {
	struct gn_raw raw;
	struct gn_field address, aliases, priority, mac;
};

extern const struct gn_schema gn_net_schema, gn_net_port_schema;

#endif
