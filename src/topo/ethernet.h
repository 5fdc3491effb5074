/* SPDX-License-Identifier: MIT */
/*
 * The network configuration of a topology that emulates ordinary Ethernet LANs (`lan: ethernet`): the
 * interfaces, addresses, routes and services that an administrator would set up on each node. The topology
 * owns this data.
 */
#pragma once

#include "config/diagnostics.h"
#include "topo/topology.h"
#include "util/ip.h"

enum { GN_INTERFACE_NAME_MAX = 15, GN_VLAN_DEFAULT = 1, GN_VXLAN_PORT = 4789 };

/* A port number for TCP, UDP or both. */
struct gn_service_port {
	uint16_t number;
	bool tcp, udp;
};

/* A port forwarding rule (DNAT): packets that arrive on an interface for .port are redirected to .to. */
struct gn_forward {
	struct gn_service_port port;
	struct gn_ip to; /* IPv4 */
	uint16_t to_port;
	bool transit; /* also redirect packets that are not addressed to this node */
};

/* What of the remote endpoint a NAT considers (RFC 4787, sections 4.1 and 5). The value is the number of
 * fields: none, the address, or the address and the port. */
enum gn_nat_behavior {
	GN_NAT_ENDPOINT_INDEPENDENT,
	GN_NAT_ADDRESS_DEPENDENT,
	GN_NAT_ADDRESS_AND_PORT_DEPENDENT
};

/* The options of `masquerade`, which apply to UDP. */
struct gn_nat {
	enum gn_nat_behavior mapping, filtering;
	gn_dur timeout;
	bool hairpin;
};

struct gn_dhcp_server {
	struct gn_ip first, last;  /* IPv4 address range; .bits is the prefix length given to clients */
	struct gn_ip gateway, dns; /* offered to clients; family 0 omits the option */
	gn_dur lease;
};

struct gn_interface {
	char name[GN_INTERFACE_NAME_MAX + 1]; /* letters, digits, - _ . */
	enum gn_interface_type type;
	uint32_t node;
	uint32_t index;		  /* kernel interface index */
	struct gn_location place; /* position in the topology file, for diagnostics during planning */
	uint8_t mac[6];		  /* unused for IPIP and GRE */
	uint32_t mtu;		  /* 0 for the kernel's default */

	/* IP addresses; hosts and routers only. */
	struct gn_ip *ips;
	uint32_t n_ips;
	/* Number of the broadcast domain, which extends across switches and VXLAN tunnels within one VLAN. */
	uint32_t segment;
	bool dhcp_client, masquerade, proxy_arp;
	bool on_network; /* created for `networks:`, which plans its addresses and neighbor entries */
	/* address that a DHCP server reserves for this client; family 0 if none */
	struct gn_ip reserved;
	struct gn_dhcp_server *dhcp; /* DHCP server on this interface, or NULL */
	const struct gn_nat *nat;    /* NULL unless `masquerade` has options */
	const struct gn_forward *forwards;
	uint32_t n_forwards;
	const struct gn_interface *parent; /* lower interface of a VLAN or tunnel, or NULL */
	const struct gn_interface *bridge; /* bridge of the same node that has this port, or NULL */
	/* IPv4 source address of a tunnel; with family 0, routing selects it */
	struct gn_ip local;
	const struct gn_ip *remotes; /* remote tunnel endpoints; only VXLAN can have several */
	uint32_t n_remotes, vni;
	bool inherits_ttl; /* the tunnel copies the TTL of the inner packet */
	uint32_t metric; /* of the automatic routes through an interface of a multihomed host; otherwise 0 */

	/* Tag of a VLAN interface. On a switch port, the VLAN of untagged frames, or 0 if the port drops
	 * them. */
	uint16_t vlan;
	const uint16_t *trunk; /* tagged VLANs that a switch port carries */
	uint32_t n_trunk;
};

/* The metrics that Linux gives to IPv6 routes without one. For IPv4, both are 0. */
enum { GN_IPV6_CONNECTED_METRIC = 256, GN_IPV6_ROUTE_METRIC = 1024 };

/* The kernel's number for the routing table of gn_setup.sources[0]. The other sources follow. */
enum { GN_FIRST_SOURCE_TABLE = 1000 };

struct gn_ip_route {
	struct gn_ip to, via; /* via has family 0 if the destination is on-link */
	const struct gn_interface *interface;
	const struct gn_ip *src; /* preferred source address, or NULL */
	uint32_t metric;	 /* 0 for the kernel's default; see gn_route_metric() */
	uint32_t table;		 /* 0 for the main table; see gn_route_from() */
	bool written, for_network;
	bool unreachable; /* sending fails at once */
};

struct gn_neighbor {
	struct gn_ip ip;
	uint8_t mac[6];
	const struct gn_interface *interface;
};

/* The network configuration of one node. */
struct gn_setup {
	struct gn_interface *interfaces; /* link ports in order, then the entries of `interfaces:` */
	uint32_t n_interfaces;

	/* Hosts and routers only. */
	struct gn_ip_route *routes; /* without the connected routes that the addresses imply */
	uint32_t n_routes, cap_routes;
	/* Source prefixes that have a routing table of their own. The tables of a packet's source are
	 * searched first, from the longest prefix to the shortest, and then the main table. */
	struct gn_ip *sources;
	uint32_t n_sources;
	/* The node ignores the routes of an interface without carrier, and regains those of an interface that
	 * comes back up. */
	bool fails_over;
	struct gn_neighbor *neighbors;
	uint32_t n_neighbors;
	const struct gn_service_port *drops; /* ports for which local and forwarded packets are dropped */
	uint32_t n_drops;
	bool forwards;
	bool dns;		 /* runs a DNS server for the node names */
	struct gn_ip nameserver; /* DNS server to query; with family 0, the one from DHCP, if any */

	/* Switches only. */
	enum gn_stp stp;
	uint16_t priority;
	bool vlans; /* VLAN filtering is on; otherwise frames are forwarded unchanged */
};

struct gn_ethernet {
	struct gn_setup *setups;	 /* indexed by node */
	struct gn_interface *interfaces; /* interfaces of all nodes */
	uint32_t n_interfaces;
	uint32_t n_segments;
	uint32_t largest_segment; /* number of hosts and routers in the largest segment */
	/* total neighbor table entries if every node resolves all others on its segments */
	uint64_t neighbors;
	enum gn_routing routing;
	bool untuned; /* `tuned: false`; a DHCP client may get an address other than the reserved one */
	/* Addresses are assigned per interface. If false, each node has one address on all its ports, as
	 * with `lan: direct`. */
	bool own_addresses;
	bool ipv6;	 /* at least one address is IPv6 */
	bool only_drops; /* chosen only because of the key `drop`, which the simulator models too */
	/* The nodes with the routes and uplinks of `lan: direct`, along which the simulator forwards packets.
	 * NULL if the topology cannot be simulated. */
	const struct gn_node *direct_nodes;
	struct gn_new_addresses *new_addresses; /* see new_addresses.h; may be NULL */
};

/* Return the source prefix to which the route @r of the node @s is limited, or NULL. */
static inline const struct gn_ip *gn_route_from(const struct gn_setup *s, const struct gn_ip_route *r)
{
	return r->table ? &s->sources[r->table - GN_FIRST_SOURCE_TABLE] : NULL;
}

/* Return the metric that the route @r has in the kernel. */
static inline uint32_t gn_route_metric(const struct gn_ip_route *r)
{
	return r->metric || r->to.family != AF_INET6 ? r->metric : GN_IPV6_ROUTE_METRIC;
}

/* Return the route that the kernel adds for the address @ip of the interface @i. */
static inline struct gn_ip_route gn_connected_route(const struct gn_interface *i, const struct gn_ip *ip)
{
	return (struct gn_ip_route){ .to = gn_ip_network(ip),
				     .interface = i,
				     .metric = ip->family == AF_INET6 ? GN_IPV6_CONNECTED_METRIC : 0 };
}

/* Return the interface at end 0 or 1 of a link. */
static inline struct gn_interface *gn_interface_at(const struct gn_topology *t, uint32_t link, int end)
{
	return &t->ethernet->setups[t->links[link].node[end]].interfaces[t->links[link].port[end]];
}

/*
 * Return whether IPv6 is enabled on the network's interfaces, so that each has at least a link-local
 * address. This is the case unless the topology sets `tuned: false` and has no IPv6 address. Some
 * programs, such as Serf with mDNS discovery, fail without a link-local address. As in Docker, an interface
 * of `networks:` has one only if its network has IPv6.
 */
static inline bool gn_ipv6_enabled(const struct gn_ethernet *e)
{
	return e->ipv6 || !e->untuned;
}

static inline bool gn_is_tunnel(const struct gn_interface *i)
{
	return i->type <= GN_INTERFACE_GRE;
}

static inline const char *gn_interface_type_name(enum gn_interface_type type)
{
	static const char *const words[] = { "vxlan", "ipip", "gre", "vlan", "bridge", "port" };

	return words[type];
}

/* Return whether an interface carries Ethernet frames. IPIP and GRE tunnels carry only IP packets. */
static inline bool gn_carries_frames(const struct gn_interface *i)
{
	return i->type != GN_INTERFACE_IPIP && i->type != GN_INTERFACE_GRE;
}

static inline bool gn_carries_ipv6(const struct gn_interface *i)
{
	return i->type != GN_INTERFACE_IPIP && (!i->mtu || i->mtu >= GN_IPV6_MTU_MIN);
}

/* Return the first IP address of interface @i in the address family @family, or NULL if there is none. */
const struct gn_ip *gn_interface_ip(const struct gn_interface *i, int family);
/* Return the IP address of interface @i whose subnet contains @other, or NULL if there is none. */
const struct gn_ip *gn_interface_ip_near(const struct gn_interface *i, const struct gn_ip *other);
bool gn_interface_has(const struct gn_interface *i, const struct gn_ip *ip);

/* Return the name of the network interface at end @end (0 or 1) of @link, such as eth0, port3, or a name
 * that the topology file sets. A generated name is stored in @buf. */
const char *gn_port_name(const struct gn_topology *t, uint32_t link, int end,
			 char buf[GN_INTERFACE_NAME_MAX + 1]);

bool gn_has_nat(const struct gn_topology *t);

/* Return the name of the first node in which `masquerade` has options, or NULL. */
const char *gn_first_nat_with_options(const struct gn_topology *t);

/* Return whether any node has an interface of the given type. */
bool gn_ethernet_has(const struct gn_topology *t, enum gn_interface_type type);

/* Iterate over the interfaces of all hosts and routers, node by node. Pass NULL as @i to get the first
 * interface. Return NULL after the last one. */
const struct gn_interface *gn_next_interface(const struct gn_topology *t, const struct gn_interface *i);

bool gn_serves_dhcp(const struct gn_setup *s);
