/* SPDX-License-Identifier: MIT */
#include "config/network_keys.h"

#include "util/time.h"

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define WORD(type, member)  GN_TYPE_STRING, FIELD(type, member), .max = 255
#define OF(type)	    (1u << GN_INTERFACE_##type)
#define TUNNELS		    (OF(VXLAN) | OF(IPIP) | OF(GRE))

static const char *const tunnels[] = { "vxlan", "ipip", "gre", NULL };
const char *const gn_nat_behaviors[] = { "endpoint-independent", "address-dependent",
					 "address-and-port-dependent", NULL };

/* clang-format off */
static const struct gn_key forward_keys[] = {
	{ "port", "incoming port to forward: 8080/tcp, 53/udp, or a number for both protocols", WORD(gn_raw_forward, port),
	  .required = true, .synonyms = "protocol from" },
	{ "to", "destination address, optionally with a different port: 10.0.1.2 or 10.0.1.2:80", WORD(gn_raw_forward, to),
	  .required = true },
};
static const struct gn_schema forward_schema =
	GN_SCHEMA("forward", forward_keys, gn_raw_forward, "{port: 8080/tcp, to: 10.0.1.2:80}");

static const struct gn_key nat_keys[] = {
	{ "mapping", "which UDP destinations see the same external port of an inside socket (RFC 4787)", GN_TYPE_CHOICE,
	  FIELD(gn_raw_nat, mapping), .choices = gn_nat_behaviors, .value = "endpoint-independent", .synonyms = "type kind" },
	{ "filtering", "which outside senders may use a UDP mapping (RFC 4787)", GN_TYPE_CHOICE,
	  FIELD(gn_raw_nat, filtering), .choices = gn_nat_behaviors, .value = "address-and-port-dependent" },
	{ "timeout", "time after its last outbound packet at which a UDP mapping expires", GN_TYPE_DURATION,
	  FIELD(gn_raw_nat, timeout), .min = GN_SEC, .max = 24 * 3600 * GN_SEC, .value = "2m", .synonyms = "lifetime" },
	{ "hairpin", "let inside hosts reach each other's UDP mappings at the external address", GN_TYPE_BOOL,
	  FIELD(gn_raw_nat, hairpin), .max = 1, .value = "true", .synonyms = "hairpinning loopback reflection" },
};
static const struct gn_schema nat_schema =
	GN_SCHEMA("masquerade", nat_keys, gn_raw_nat, "{filtering: address-dependent, timeout: 30s}");

static const struct gn_key dhcp_keys[] = {
	{ "first", "first address of the DHCP pool", WORD(gn_raw_dhcp, first), .default_note = "the middle of the subnet",
	  .synonyms = "range pool start from" },
	{ "last", "last address of the DHCP pool", WORD(gn_raw_dhcp, last),
	  .default_note = "the last address before one that is in use", .synonyms = "end to" },
	{ "gateway", "default gateway announced to DHCP clients, or none", WORD(gn_raw_dhcp, gateway),
	  .default_note = "the DHCP server if it forwards packets, otherwise the server's gateway", .synonyms = "router" },
	{ "dns", "DNS server announced to DHCP clients, or none", WORD(gn_raw_dhcp, dns),
	  .default_note = "the DHCP server if it has dns enabled, otherwise the server's nameserver",
	  .synonyms = "nameserver" },
	{ "lease", "DHCP lease time", GN_TYPE_DURATION, FIELD(gn_raw_dhcp, lease), .min = 120 * GN_SEC,
	  .max = 7 * 24 * 3600 * GN_SEC, .value = "60m" },
};
const struct gn_schema gn_dhcp_schema = GN_SCHEMA("dhcp", dhcp_keys, gn_raw_dhcp, "{first: 10.0.1.100, last: 10.0.1.199}");

#define INTERFACE_KEYS \
	{ "ip", "IP addresses of the interface, such as 10.0.1.2/24 and fd00::2/64, or dhcp, or none", GN_TYPE_VALUES, \
	  FIELD(gn_raw_interface, ip), .default_note = "the next free address", .kinds = GN_WITH_ADDRESS, \
	  .synonyms = "address addresses ipv4 ipv6 ip6 netmask" }, \
	{ "mac", "MAC address of the interface", WORD(gn_raw_interface, mac), \
	  .default_note = "an address that starts with 02", .kinds = GN_WITH_ADDRESS, .types = ~(OF(IPIP) | OF(GRE)) }, \
	{ "mtu", "MTU of the interface in bytes", GN_TYPE_UINT, FIELD(gn_raw_interface, mtu), .min = 68, .max = 65535, \
	  .default_note = "the link's MTU" }, \
	{ "masquerade", "apply source NAT to outgoing IPv4 packets, using the address of the interface", GN_TYPE_BOOL, \
	  FIELD(gn_raw_interface, masquerade), .max = 1, .inner = &nat_schema, .value = "false", .kinds = GN_WITH_ADDRESS, \
	  .synonyms = "nat snat" }, \
	{ "forward", "ports to forward to other nodes (destination NAT)", GN_TYPE_MAPS_OR_MAP, \
	  FIELD(gn_raw_interface, forward), .inner = &forward_schema, .kinds = GN_WITH_ADDRESS, .synonyms = "dnat ports" }, \
	{ "proxy_arp", "answer ARP requests for addresses that the node has a route to", GN_TYPE_BOOL, \
	  FIELD(gn_raw_interface, proxy_arp), .max = 1, .value = "false", .kinds = GN_WITH_ADDRESS }, \
	{ "dhcp", "run a DHCP server on the interface; a DHCP client uses ip: dhcp", GN_TYPE_BOOL, \
	  FIELD(gn_raw_interface, dhcp), .max = 1, .inner = &gn_dhcp_schema, .value = "false", .kinds = GN_WITH_ADDRESS, \
	  .types = ~(OF(IPIP) | OF(GRE)) }

static const struct gn_key port_keys[] = {
	{ "name", "name of the interface", GN_TYPE_NAME, FIELD(gn_raw_interface, name),
	  .default_note = "eth0, eth1, ... in the order of the links" },
	INTERFACE_KEYS,
	{ "vlan", "switch ports only: the VLAN of untagged frames", GN_TYPE_UINT, FIELD(gn_raw_interface, vlan), .min = 1,
	  .max = GN_VLAN_MAX, .default_note = "1, or none on a trunk port", .kinds = 1u << GN_SWITCH,
	  .synonyms = "access pvid native tag" },
	{ "trunk", "switch ports only: the VLANs that the port carries as tagged frames", GN_TYPE_VALUES,
	  FIELD(gn_raw_interface, trunk), .kinds = 1u << GN_SWITCH, .synonyms = "vlans tagged" },
};
const struct gn_schema gn_port_schema =
	GN_SCHEMA("a link's port (a or b)", port_keys, gn_raw_interface, "{ip: 10.0.1.2/24}");

static const struct gn_key interface_keys[] = {
	{ "name", "name of the interface", GN_TYPE_NAME, FIELD(gn_raw_interface, name), .required = true },
	{ "vlan", "create a VLAN interface with this tag on the parent interface", GN_TYPE_UINT,
	  FIELD(gn_raw_interface, vlan), .min = 1, .max = GN_VLAN_MAX, .types = OF(VLAN) },
	{ "tunnel", "create a tunnel endpoint of this type", GN_TYPE_CHOICE, FIELD(gn_raw_interface, tunnel),
	  .choices = tunnels, .synonyms = "type kind mode" },
	{ "bridge", "create a bridge of these interfaces of the node", GN_TYPE_REFERENCES, FIELD(gn_raw_interface, bridge),
	  .types = OF(BRIDGE) },
	{ "parent", "the underlying interface of the VLAN or tunnel", GN_TYPE_NAME, FIELD(gn_raw_interface, parent),
	  .types = OF(VLAN) | TUNNELS, .needed = OF(VLAN), .synonyms = "link dev" },
	{ "local", "the local IPv4 address of the tunnel", WORD(gn_raw_interface, local), .types = TUNNELS,
	  .needed = OF(IPIP) | OF(GRE) },
	{ "remote", "the remote IPv4 address of the tunnel; vxlan accepts a list", GN_TYPE_VALUES,
	  FIELD(gn_raw_interface, remote), .types = TUNNELS, .needed = TUNNELS },
	{ "vni", "the VXLAN network identifier", GN_TYPE_UINT, FIELD(gn_raw_interface, vni), .max = (1u << 24) - 1,
	  .types = OF(VXLAN), .needed = OF(VXLAN), .synonyms = "id" },
	INTERFACE_KEYS,
};
const struct gn_schema gn_interface_schema =
	GN_SCHEMA("an interface", interface_keys, gn_raw_interface, "{name: eth0.10, parent: eth0, vlan: 10}");

static const struct gn_key route_keys[] = {
	{ "to", "destination network, such as 10.0.2.0/24, or a single address", WORD(gn_raw_route, to), .required = true,
	  .synonyms = "network destination dst prefix" },
	{ "via", "address of the next-hop router", WORD(gn_raw_route, via),
	  .default_note = "none, the destination is directly connected", .synonyms = "gateway gw nexthop" },
	{ "interface", "outgoing interface of the route", GN_TYPE_NAME, FIELD(gn_raw_route, interface),
	  .default_note = "the interface in the subnet of via", .synonyms = "dev" },
	{ "metric", "among the routes to one destination whose interface has a carrier, the lowest metric wins",
	  GN_TYPE_UINT, FIELD(gn_raw_route, metric), .max = INT32_MAX, .default_note = "0 for IPv4, 1024 for IPv6",
	  .synonyms = "priority preference cost distance" },
	{ "from", "use the route only for packets from this address or network, as with ip rule", WORD(gn_raw_route, from),
	  .default_note = "any source", .synonyms = "table rule" },
	{ "src", "source address for sockets that are not bound to one, as with ip route", WORD(gn_raw_route, src),
	  .default_note = "an address of the interface", .synonyms = "prefsrc" },
};
const struct gn_schema gn_route_schema = GN_SCHEMA("a route", route_keys, gn_raw_route, "{to: 10.0.2.0/24, via: 10.0.1.1}");
/* clang-format on */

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

static const struct gn_key node_network_keys[] = {
	{ "address", "fixed address on the network; use a list for both IPv4 and IPv6", GN_TYPE_VALUES, PORT(address),
	  .default_note = "the next free address", .synonyms = "ip ipv4_address ipv6_address" },
	{ "aliases", "further names of the node on this network", GN_TYPE_VALUES, PORT(aliases) },
	{ "priority", "a network with a higher priority gets a lower interface number", GN_TYPE_INT, PORT(priority),
	  .min = (uint64_t)INT32_MIN, .max = INT32_MAX, .value = "0" },
	{ "mac", "MAC address of the interface", GN_TYPE_STRING, PORT(mac), .max = 255,
	  .default_note = "an address that starts with 02", .synonyms = "mac_address" },
};
const struct gn_schema gn_net_port_schema =
	GN_SCHEMA("a node's network", node_network_keys, gn_raw_net_port, "{address: 172.28.0.5}");
/* clang-format on */
