/* SPDX-License-Identifier: MIT */
#include "config/ethernet_keys.h"

#include "util/time.h"

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define WORD(type, member)  GN_TYPE_TEXT, FIELD(type, member), .max = 255
#define OF(type)	    (1u << GN_INTERFACE_##type)
#define TUNNELS		    (OF(VXLAN) | OF(IPIP) | OF(GRE))

static const char *const tunnels[] = { "vxlan", "ipip", "gre", NULL };

/* clang-format off */
static const struct gn_key forward_keys[] = {
	{ "port", "what comes in for this port: 8080/tcp, 53/udp, or a number for both", WORD(gn_raw_forward, port),
	  .required = true, .also = "protocol from" },
	{ "to", "goes on to this address: 10.0.1.2, or with another port 10.0.1.2:80", WORD(gn_raw_forward, to),
	  .required = true },
};
static const struct gn_schema forward_schema = {
	"forward", forward_keys, GN_ARRAY_LEN(forward_keys), sizeof(struct gn_raw_forward),
	"{port: 8080/tcp, to: 10.0.1.2:80}"
};

static const struct gn_key dhcp_keys[] = {
	{ "first", "the first address that is given out", WORD(gn_raw_dhcp, first),
	  .default_note = "the middle of the network", .also = "range pool start from" },
	{ "last", "the last one", WORD(gn_raw_dhcp, last), .default_note = "the last before one that is taken",
	  .also = "end to" },
	{ "gateway", "what clients are told, or none", WORD(gn_raw_dhcp, gateway),
	  .default_note = "the server if it forwards, else its own gateway", .also = "router" },
	{ "dns", "the name server that they are told, or none", WORD(gn_raw_dhcp, dns),
	  .default_note = "the server if it has dns, else its own nameserver", .also = "nameserver" },
	{ "lease", "how long an address is theirs", GN_TYPE_DURATION, FIELD(gn_raw_dhcp, lease), .min = 120 * GN_SEC,
	  .max = 7 * 24 * 3600 * GN_SEC, .value = "60m" },
};
const struct gn_schema gn_dhcp_schema = {
	"dhcp", dhcp_keys, GN_ARRAY_LEN(dhcp_keys), sizeof(struct gn_raw_dhcp),
	"{first: 10.0.1.100, last: 10.0.1.199}"
};

#define INTERFACE_KEYS \
	{ "ip", "addresses such as 10.0.1.2/24 and fd00::2/64, dhcp, or none", GN_TYPE_VALUES, FIELD(gn_raw_interface, ip), \
	  .default_note = "the next free one", .kinds = GN_WITH_ADDRESS, .also = "address addresses ipv4 ipv6 ip6 netmask" }, \
	{ "mac", "its Ethernet address", WORD(gn_raw_interface, mac), .default_note = "one that begins with 02", \
	  .kinds = GN_WITH_ADDRESS, .types = ~(OF(IPIP) | OF(GRE)) }, \
	{ "mtu", "bytes of the largest IP packet", GN_TYPE_WHOLE, FIELD(gn_raw_interface, mtu), .min = 68, .max = 65535, \
	  .default_note = "the link's" }, \
	{ "masquerade", "what leaves by it gets its IPv4 address as the source", GN_TYPE_SWITCH, \
	  FIELD(gn_raw_interface, masquerade), .max = 1, .value = "false", .kinds = GN_WITH_ADDRESS, .also = "nat snat" }, \
	{ "forward", "ports that lead to other nodes", GN_TYPE_MAPS_OR_MAP, FIELD(gn_raw_interface, forward), \
	  .inner = &forward_schema, .kinds = GN_WITH_ADDRESS, .also = "dnat ports" }, \
	{ "proxy_arp", "it answers ARP for what the node has a route to", GN_TYPE_SWITCH, FIELD(gn_raw_interface, proxy_arp), \
	  .max = 1, .value = "false", .kinds = GN_WITH_ADDRESS }, \
	{ "dhcp", "it gives addresses out; a client has ip: dhcp", GN_TYPE_SWITCH, FIELD(gn_raw_interface, dhcp), .max = 1, \
	  .inner = &gn_dhcp_schema, .value = "false", .kinds = GN_WITH_ADDRESS, .types = ~(OF(IPIP) | OF(GRE)) }

static const struct gn_key port_keys[] = {
	{ "name", "of the interface", GN_TYPE_NAME, FIELD(gn_raw_interface, name),
	  .default_note = "eth0, eth1, ... in the order of the links" },
	INTERFACE_KEYS,
	{ "vlan", "of a switch: the VLAN of frames without a tag", GN_TYPE_WHOLE, FIELD(gn_raw_interface, vlan), .min = 1,
	  .max = GN_VLAN_MAX, .default_note = "1; with trunk none", .kinds = 1u << GN_SWITCH, .also = "access pvid native tag" },
	{ "trunk", "of a switch: the VLANs that it carries with their tags", GN_TYPE_VALUES, FIELD(gn_raw_interface, trunk),
	  .kinds = 1u << GN_SWITCH, .also = "vlans tagged" },
};
const struct gn_schema gn_port_schema = {
	"a link's end, a or b", port_keys, GN_ARRAY_LEN(port_keys), sizeof(struct gn_raw_interface),
	"{ip: 10.0.1.2/24}"
};

static const struct gn_key interface_keys[] = {
	{ "name", "of the interface", GN_TYPE_NAME, FIELD(gn_raw_interface, name), .required = true },
	{ "vlan", "it has the frames of its parent that bear this tag", GN_TYPE_WHOLE, FIELD(gn_raw_interface, vlan), .min = 1,
	  .max = GN_VLAN_MAX, .types = OF(VLAN) },
	{ "tunnel", "it is one end of a tunnel", GN_TYPE_CHOICE, FIELD(gn_raw_interface, tunnel), .choices = tunnels,
	  .also = "type kind mode" },
	{ "bridge", "it joins these interfaces of the node", GN_TYPE_REFERENCES, FIELD(gn_raw_interface, bridge),
	  .types = OF(BRIDGE) },
	{ "parent", "the interface that a VLAN or tunnel sends by", GN_TYPE_NAME, FIELD(gn_raw_interface, parent),
	  .types = OF(VLAN) | TUNNELS, .needed = OF(VLAN), .also = "link dev" },
	{ "local", "the IPv4 address of this end of the tunnel", WORD(gn_raw_interface, local), .types = TUNNELS,
	  .needed = OF(IPIP) | OF(GRE) },
	{ "remote", "that of the other end; vxlan may have a list", GN_TYPE_VALUES, FIELD(gn_raw_interface, remote),
	  .types = TUNNELS, .needed = TUNNELS },
	{ "vni", "the number of a VXLAN", GN_TYPE_WHOLE, FIELD(gn_raw_interface, vni), .max = (1u << 24) - 1,
	  .types = OF(VXLAN), .needed = OF(VXLAN), .also = "id" },
	INTERFACE_KEYS,
};
const struct gn_schema gn_interface_schema = {
	"an interface", interface_keys, GN_ARRAY_LEN(interface_keys), sizeof(struct gn_raw_interface),
	"{name: eth0.10, parent: eth0, vlan: 10}"
};

static const struct gn_key route_keys[] = {
	{ "to", "a network such as 10.0.2.0/24, or one address", WORD(gn_raw_route, to), .required = true,
	  .also = "network destination dst prefix" },
	{ "via", "the address of the next router", WORD(gn_raw_route, via), .default_note = "none: they are on the link",
	  .also = "gateway gw nexthop" },
	{ "interface", "by which they leave", GN_TYPE_NAME, FIELD(gn_raw_route, interface),
	  .default_note = "the one in the network of via", .also = "dev" },
};
const struct gn_schema gn_route_schema = {
	"a route", route_keys, GN_ARRAY_LEN(route_keys), sizeof(struct gn_raw_route),
	"{to: 10.0.2.0/24, via: 10.0.1.1}"
};
/* clang-format on */
