/* SPDX-License-Identifier: MIT */
/*
 * A network with `lan: ethernet`, completely worked out: what an administrator would have set in each node.
 * Plain data that the topology owns, as topology.h.
 */
#ifndef GN_TOPO_ETHERNET_H
#define GN_TOPO_ETHERNET_H

#include "config/mistakes.h"
#include "topo/topology.h"
#include "util/ip.h"

enum { GN_INTERFACE_NAME_MAX = 15, GN_VLAN_DEFAULT = 1, GN_VXLAN_PORT = 4789 };

/* A port of TCP, of UDP or of both. */
struct gn_service_port {
	uint16_t number;
	bool tcp, udp;
};

/* What comes in by an interface for a port goes on to an address. */
struct gn_forward {
	struct gn_service_port port;
	struct gn_ip to; /* IPv4 */
	uint16_t to_port;
	bool passing; /* also what is not for the node itself */
};

struct gn_dhcp_server {
	struct gn_ip first, last;  /* IPv4; .bits is what clients are told */
	struct gn_ip gateway, dns; /* family 0: clients are told of none */
	gn_dur lease;
};

struct gn_interface {
	char name[GN_INTERFACE_NAME_MAX + 1]; /* letters, digits, - _ . */
	enum gn_interface_type type;
	uint32_t node;
	uint32_t index;	       /* the kernel's number for it */
	struct gn_place place; /* for mistakes, while it is worked out */
	uint8_t mac[6];	       /* IPIP and GRE have none */
	uint32_t mtu;	       /* 0: the kernel's */

	/* Of a host or router. */
	struct gn_ip *ips;
	uint32_t n_ips;
	/* Those of one segment hear each other's broadcasts: across switches, in one VLAN, through VXLAN. */
	uint32_t segment;
	bool dhcp_client, masquerade, proxy_arp;
	struct gn_ip reserved;	     /* what a server keeps for this client; family 0: none does */
	struct gn_dhcp_server *dhcp; /* NULL: it serves none */
	const struct gn_forward *forwards;
	uint32_t n_forwards;
	const struct gn_interface *parent; /* a VLAN's, or what a tunnel leaves by; else NULL */
	const struct gn_interface *bridge; /* of the same node, which it is a port of; or NULL */
	struct gn_ip local;		   /* of a tunnel, IPv4; family 0: as the routes have it */
	const struct gn_ip *remotes;	   /* only VXLAN has several */
	uint32_t n_remotes, vni;
	bool inherits_ttl; /* from the inner packet */

	/* A VLAN's tag. Of a switch's port: the VLAN of frames without a tag; 0: it takes none. */
	uint16_t vlan;
	const uint16_t *trunk; /* of a switch's port: the VLANs that it carries with a tag */
	uint32_t n_trunk;
};

struct gn_ip_route {
	struct gn_ip to, via; /* via of family 0: they are on the link */
	const struct gn_interface *interface;
	bool written;
};

struct gn_neighbour {
	struct gn_ip ip;
	uint8_t mac[6];
	const struct gn_interface *interface;
};

/* How one node is set up. */
struct gn_setup {
	struct gn_interface *interfaces; /* its ports in their order, then those of `interfaces:` */
	uint32_t n_interfaces;

	/* Of a host or router. */
	struct gn_ip_route *routes; /* besides those that its addresses bring */
	uint32_t n_routes;
	struct gn_neighbour *neighbours;
	uint32_t n_neighbours;
	const struct gn_service_port *drops; /* what comes for these ports, of the node or behind it */
	uint32_t n_drops;
	bool forwards;
	bool dns;		 /* it answers for the names of the nodes */
	struct gn_ip nameserver; /* whom it asks; family 0: whom DHCP names, or nobody */

	/* Of a switch. */
	enum gn_stp stp;
	uint16_t priority;
	bool vlans; /* it keeps VLANs apart; else it passes frames on as they are */
};

struct gn_ethernet {
	struct gn_setup *setups;	 /* by node */
	struct gn_interface *interfaces; /* of all of them */
	uint32_t n_interfaces;
	uint32_t n_segments;
	uint32_t largest_segment; /* its hosts and routers */
	uint64_t neighbours;	  /* of all of them together, if each asks for everybody on its segments */
	enum gn_routing routing;
	bool untuned;	    /* `tuned: false`; a client may then get another address than is reserved */
	bool own_addresses; /* the file has some; else each node has one on all its ports, as on direct LANs
			     */
	bool ipv6;	    /* some are of IPv6 */
};

/* The interface at an end (0, 1) of a link. */
static inline struct gn_interface *gn_interface_at(const struct gn_topology *t, uint32_t link, int end)
{
	return &t->ethernet->setups[t->links[link].node[end]].interfaces[t->links[link].port[end]];
}

/* Have interfaces a link-local address at least? Without one, the mDNS of Serf gives up. */
static inline bool gn_speaks_ipv6(const struct gn_ethernet *e)
{
	return e->ipv6 || !e->untuned;
}

static inline bool gn_is_tunnel(const struct gn_interface *i)
{
	return i->type <= GN_INTERFACE_GRE;
}

static inline const char *gn_interface_word(enum gn_interface_type type)
{
	static const char *const words[] = { "vxlan", "ipip", "gre", "vlan", "bridge", "port" };

	return words[type];
}

/* IPIP and GRE carry bare packets. */
static inline bool gn_carries_frames(const struct gn_interface *i)
{
	return i->type != GN_INTERFACE_IPIP && i->type != GN_INTERFACE_GRE;
}

static inline bool gn_carries_ipv6(const struct gn_interface *i)
{
	return i->type != GN_INTERFACE_IPIP && (!i->mtu || i->mtu >= GN_IPV6_MTU_MIN);
}

/* Its first address of a family; and the one in whose network @other is. NULL: it has none such. */
const struct gn_ip *gn_interface_ip(const struct gn_interface *i, int family);
const struct gn_ip *gn_interface_ip_near(const struct gn_interface *i, const struct gn_ip *other);
bool gn_interface_has(const struct gn_interface *i, const struct gn_ip *ip);

/* What people call an end of a link, on either kind of LAN: eth0, port3, or as it is written. */
const char *gn_port_name(const struct gn_topology *t, uint32_t link, int end,
			 char buf[GN_INTERFACE_NAME_MAX + 1]);

/* Is there an interface of that type? */
bool gn_ethernet_has(const struct gn_topology *t, enum gn_interface_type type);

/* Its lines of the plan. */
void gn_ethernet_print(const struct gn_topology *t, FILE *f);

#endif
