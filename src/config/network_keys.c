/* SPDX-License-Identifier: MIT */
#include "config/network_keys.h"

#define NET(member)  .offset = offsetof(struct gn_raw_net, member)
#define PORT(member) .offset = offsetof(struct gn_raw_net_port, member)

/* clang-format off */
static const struct gn_key net_keys[] = {
	{ "subnet", "subnet of the network, such as 172.28.0.0/16; use a list for both IPv4 and IPv6", GN_TYPE_VALUES,
	  NET(subnet), .default_note = "a free IPv4 subnet", .synonyms = "prefix cidr ipam" },
	{ "gateway", "address of the default gateway; use a list for both IPv4 and IPv6", GN_TYPE_VALUES, NET(gateway),
	  .default_note = "the first address of ip_range" },
	{ "ip_range", "part of the subnet from which automatic addresses are taken; use a list for both IPv4 and IPv6",
	  GN_TYPE_VALUES, NET(ip_range), .default_note = "the whole subnet" },
	{ "reserved", "addresses that no node gets automatically", GN_TYPE_VALUES, NET(reserved),
	  .synonyms = "aux_addresses" },
	{ "ipv6", "add a free IPv6 subnet, unless the key subnet gives one", GN_TYPE_BOOL, NET(ipv6), .max = 1,
	  .value = "false", .synonyms = "enable_ipv6" },
	{ "internal", "give the nodes no default route through this network", GN_TYPE_BOOL, NET(internal), .max = 1,
	  .value = "false" },
	{ "domain", "suffix with which a name resolves on this network only, as in db.DOMAIN", GN_TYPE_STRING,
	  NET(domain), .max = 253, .default_note = "the network's name" },
	{ "mtu", "MTU in bytes of the nodes' interfaces on this network", GN_TYPE_UINT, NET(mtu), .min = 68, .max = 65535,
	  .default_note = "that of the node" },
};
const struct gn_schema gn_net_schema = GN_SCHEMA("a network", net_keys, gn_raw_net, "{subnet: 172.28.0.0/16}");

static const struct gn_key port_keys[] = {
	{ "address", "fixed address on the network; use a list for both IPv4 and IPv6", GN_TYPE_VALUES, PORT(address),
	  .default_note = "the next free address", .synonyms = "ip ipv4_address ipv6_address" },
	{ "aliases", "further names of the node on this network", GN_TYPE_VALUES, PORT(aliases) },
	{ "priority", "a network with a higher priority gets a lower interface number", GN_TYPE_INT, PORT(priority),
	  .min = (uint64_t)INT32_MIN, .max = INT32_MAX, .value = "0" },
	{ "mac", "MAC address of the interface", GN_TYPE_STRING, PORT(mac), .max = 255,
	  .default_note = "an address that starts with 02", .synonyms = "mac_address" },
};
const struct gn_schema gn_net_port_schema =
	GN_SCHEMA("a node's network", port_keys, gn_raw_net_port, "{address: 172.28.0.5}");
/* clang-format on */
