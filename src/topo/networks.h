/* SPDX-License-Identifier: MIT */
/*
 * The plan of `networks:`, which behave like Docker's bridge networks.
 *
 * * A node has one link per network, to a router: that of its region, or else the network's own. The router
 * joins the links of a network in a bridge, which has the gateway address and carries broadcasts; VXLAN
 * extends the bridge to the other regions. All unicast packets are routed, through the gateway and from there
 * by host routes. A node therefore needs one permanent neighbor entry per network, and no ARP or neighbor
 * discovery crosses a link: 500 nodes need 1000 entries instead of 250,000. The result is an ordinary
 * Ethernet topology; see ethernet/networks.c.
 */
#pragma once

#include "topo/topology.h"
#include "util/ip.h"

/* Arrays of two addresses have IPv4 first. The family of the second is 0 on a network without IPv6. */
struct gn_net {
	const char *name, *domain;
	struct gn_ip subnet[2], gateway[2];
	uint32_t router; /* node ID; GN_NONE with regions */
	bool internal;
	const struct gn_raw_net *raw;
};

/* The attachment of a node to a network. */
struct gn_net_port {
	uint32_t node, net;
	struct gn_ip ip[2];
	const char *const *aliases;
	uint32_t n_aliases;
	const struct gn_raw_net_port *raw;
};

struct gn_nets {
	struct gn_net *all;
	uint32_t n;
	/* The ports of node v are ports[first_port[v] .. first_port[v + 1] - 1], and are its first
	 * interfaces. */
	struct gn_net_port *ports;
	uint32_t *first_port, n_ports;
	uint32_t first_link; /* port k is end 0 of the link first_link + k */
};

/* Return whether @link attaches a node to a network. @nets may be NULL. */
static inline bool gn_nets_has_link(const struct gn_nets *nets, uint32_t link)
{
	return nets && link - nets->first_link < nets->n_ports;
}

/* Return the port of the node @to on the first network that the node @from shares with it, or NULL. */
static inline const struct gn_net_port *gn_nets_shared_port(const struct gn_topology *t, uint32_t from,
							    uint32_t to)
{
	const struct gn_nets *nets = t->nets;

	if (!nets)
		return NULL;
	from = gn_network_owner(t, from);
	to = gn_network_owner(t, to);
	for (uint32_t own = nets->first_port[from]; own < nets->first_port[from + 1]; own++)
		for (uint32_t k = nets->first_port[to]; k < nets->first_port[to + 1]; k++)
			if (nets->ports[k].net == nets->ports[own].net)
				return &nets->ports[k];
	return NULL;
}
