/* SPDX-License-Identifier: MIT */
/* Internal state and steps of the code that computes each node's interfaces, addresses, routes and
 * services (see ethernet.h) from a topology file that uses ordinary Ethernet LANs (`lan: ethernet`). */
#pragma once

#include "config/network_keys.h"
#include "topo/plan/planning.h"

/* The planning step, which runs all steps below. */
void gn_planning_ethernet(struct gn_planning *p);
/* A later planning step, which needs the names of the nodes; see topo/new_addresses.h. */
void gn_planning_new_addresses(struct gn_planning *p);

/* The settings that the topology file gives for one interface. */
struct gn_eth_settings {
	const struct gn_raw_interface *raw; /* all fields are empty if the file has no settings */
	/* index among the interfaces of one entry; added to the entry's addresses */
	uint32_t nth;
};

struct gn_segment {
	struct gn_interface **members; /* interfaces of hosts and routers, except their bridge ports */
	uint32_t n;
	bool tunneled;
	const struct gn_dhcp_server *dhcp; /* one of the segment's DHCP servers, or NULL */
};

struct gn_eth_planner {
	struct gn_planning *p;
	struct gn_ethernet *e;
	const struct gn_raw_node **nodes; /* by node; nodes from `generate:` have all defaults */
	struct gn_eth_settings *written;  /* parallel to e->interfaces */
	struct gn_segment *segments;
	struct gn_net_site *sites; /* by network and region; NULL without `networks:` */
	uint64_t n_routes;
};

/* The steps, in execution order. Each adds its errors to the diagnostics, and requires that the earlier steps
 * found none. */
void gn_eth_ports(struct gn_eth_planner *ep);	 /* link ends, and the settings common to all interfaces */
void gn_eth_devices(struct gn_eth_planner *ep);	 /* VLANs, tunnels, bridges */
void gn_eth_segments(struct gn_eth_planner *ep); /* broadcast domains, and where STP is needed */
void gn_eth_dhcp_ranges(struct gn_eth_planner *ep);
void gn_eth_assign_addresses(struct gn_eth_planner *ep); /* assign the addresses that the file omits */
void gn_eth_check_addresses(struct gn_eth_planner *ep);
void gn_eth_check_realms(struct gn_eth_planner *ep);
void gn_eth_explicit_routes(struct gn_eth_planner *ep);
void gn_eth_uplinks(struct gn_eth_planner *ep); /* the order of the interfaces of multihomed hosts */
void gn_eth_static_routes(struct gn_eth_planner *ep);
void gn_eth_services(struct gn_eth_planner *ep);
void gn_eth_dhcp_options(struct gn_eth_planner *ep);
void gn_eth_source_tables(struct gn_eth_planner *ep);

/* The steps for `networks:`. The gateways get their addresses last, because several routers share them. */
void gn_eth_net_sites(struct gn_eth_planner *ep);      /* before the interfaces are counted */
void gn_eth_net_interfaces(struct gn_eth_planner *ep); /* before gn_eth_devices() */
void gn_eth_net_routes(struct gn_eth_planner *ep);     /* after all other routes */

#define gn_eth_error(ep, ...) gn_diag_error((ep)->p->diag, __VA_ARGS__)
#define gn_eth_warn(ep, ...)  gn_yaml_warn((ep)->p->reader, __VA_ARGS__)
/* Report a network misconfiguration that Linux would nevertheless accept. It is an error by default, and
 * only a warning if the topology file sets `strict: false`. */
#define gn_eth_strict_error(ep, ...) \
	((ep)->p->raw->strict.number ? gn_eth_error(ep, __VA_ARGS__) : gn_eth_warn(ep, __VA_ARGS__))

/* Flags for gn_eth_read_ip(): GN_ETH_IPV4 accepts only IPv4, and GN_ETH_PREFIX allows a prefix length. */
enum { GN_ETH_IPV4 = 1, GN_ETH_PREFIX = 2 };
/* Parse the YAML value @y of the key @key as an IP address. @form is a mask of GN_ETH_IPV4 and
 * GN_ETH_PREFIX. Return false after reporting an invalid value. */
bool gn_eth_read_ip(struct gn_eth_planner *ep, const char *key, const struct gn_yaml *y, unsigned form,
		    struct gn_ip *ret);
/* Parse the YAML value @y as a MAC address. Return false after reporting an invalid value. */
bool gn_eth_read_mac(struct gn_eth_planner *ep, const struct gn_yaml *y, uint8_t ret[6]);
/* Parse the YAML value @y as a TCP or UDP port, such as 80 or 53/udp. Return false after reporting an
 * invalid value. */
bool gn_eth_read_port(struct gn_eth_planner *ep, const struct gn_yaml *y, struct gn_service_port *ret);
/* Return the interface of @node that the YAML value @y names, or NULL after reporting an error. */
struct gn_interface *gn_eth_read_interface(struct gn_eth_planner *ep, uint32_t node, const struct gn_yaml *y);
/*
 * Check that the keys set for @node in the topology file apply to its kind of node; for example, a switch
 * cannot have an IP address. @decoded holds the keys, decoded with the schema @s. Return false after
 * reporting the keys that do not apply.
 */
bool gn_eth_check_kinds(struct gn_eth_planner *ep, const struct gn_schema *s, const void *decoded,
			uint32_t node);

/* Return the IP address of interface @i whose subnet contains @other, or NULL if there is none. Unlike
 * gn_interface_ip_near(), also consider the address that a DHCP server reserves for the interface. */
const struct gn_ip *gn_eth_ip_near(const struct gn_interface *i, const struct gn_ip *other);

/* Return the interface of @node that has the IP address @ip, or NULL. */
const struct gn_interface *gn_eth_find_in_node(const struct gn_eth_planner *ep, uint32_t node,
					       const struct gn_ip *ip);
/* Return the interface in the broadcast domain @segment that has the IP address @ip, or NULL. */
const struct gn_interface *gn_eth_find_in_segment(const struct gn_eth_planner *ep, uint32_t segment,
						  const struct gn_ip *ip);
/* Return the interface of @node whose subnet contains @ip, or NULL. */
const struct gn_interface *gn_eth_find_egress(const struct gn_eth_planner *ep, uint32_t node,
					      const struct gn_ip *ip);

/* An IP address or subnet, and the network interface on which it is configured. */
struct gn_eth_address {
	struct gn_ip ip;
	const struct gn_interface *of;
};
/* Return the IP addresses of all interfaces in ascending order, and their number in *@ret_n. If @networks
 * is true, return the subnets instead, each once per broadcast domain. */
struct gn_eth_address *gn_eth_addresses(struct gn_eth_planner *ep, bool networks, size_t *ret_n);

/* Make room for @more routes in a node's routing table. Return false after reporting an error. */
bool gn_eth_reserve_routes(struct gn_eth_planner *ep, uint32_t node, size_t more);

/* Return the number of the routing table of @node for packets from the prefix @from. Create the table if it
 * does not exist. */
uint32_t gn_eth_source_table(struct gn_eth_planner *ep, uint32_t node, const struct gn_ip *from);

/*
 * Return whether validation should skip @node to avoid duplicate error messages. This is the case if an
 * error has been reported already and the previous node was created by the same entry of the topology
 * file.
 */
static inline bool gn_eth_skip_repeat(const struct gn_eth_planner *ep, uint32_t node)
{
	return node && ep->nodes[node] == ep->nodes[node - 1] && gn_diag_has_errors(ep->p->diag);
}

static inline const struct gn_raw_interface *gn_eth_raw(const struct gn_eth_planner *ep,
							const struct gn_interface *i)
{
	return ep->written[i - ep->e->interfaces].raw;
}

static inline struct gn_location gn_eth_place_of_ip(const struct gn_eth_planner *ep,
						    const struct gn_interface *i)
{
	return gn_eth_raw(ep, i)->ip.at ? gn_eth_raw(ep, i)->ip.at->loc : i->place;
}

static inline const char *gn_eth_name(const struct gn_eth_planner *ep, uint32_t node)
{
	return ep->p->nodes[node].name;
}
