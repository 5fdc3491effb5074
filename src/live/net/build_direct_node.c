/* SPDX-License-Identifier: MIT */
/*
 * Configuring the interfaces, neighbor entries and routes of hosts and routers with `lan: direct`. The
 * neighbor tables are filled in advance: gossip contacts random peers, so ARP would add a round trip to most
 * measured delays.
 */
#include "live/net/builder.h"

#define MULTICAST UINT32_C(0xe0000000) /* 224.0.0.0 */

static int queue_interface(struct builder *b, const struct gn_node *n, uint32_t k, struct gn_err *err)
{
	const struct gn_port *port = &b->t->ports[n->first_port + k];
	const uint32_t index = gn_link_ifindex(port->link, port->end);
	int r = gn_build_queue_end(b, port->link, port->end, err);

	if (r)
		return r;
	gn_msg_settings(gn_nl_request(b->batch, "node %s: cannot configure eth%" PRIu32, n->name, k), index,
			gn_forwards(n->kind), b->ipv6 && gn_link_mtu(b->t, port->link) >= GN_IPV6_MTU_MIN);
	gn_msg_up(gn_nl_request(b->batch, "node %s: cannot bring up eth%" PRIu32, n->name, k), index);
	gn_msg_address(gn_nl_request(b->batch, "node %s: cannot add the address to eth%" PRIu32, n->name, k),
		       index, n->ip, port->prefix_bits);
	return 0;
}

struct next_hop {
	uint32_t index; /* outgoing interface */
	uint32_t ip;
	uint32_t mac_ip; /* the MAC address is gn_mac_of(mac_ip) */
};

static struct next_hop next_hop_of(const struct gn_topology *t, const struct gn_node *n,
				   const struct gn_route *r)
{
	const struct gn_port *port = &t->ports[n->first_port + r->port];
	const uint32_t index = gn_link_ifindex(port->link, port->end);

	if (r->via == GN_NONE)
		return (struct next_hop){ index, GN_LAN_NEXT_HOP, GN_LAN_MAC_IP };
	return (struct next_hop){ index, t->nodes[r->via].ip, t->nodes[r->via].ip };
}

static int compare_next_hops(const void *a, const void *b)
{
	const struct next_hop *x = a, *y = b;

	return gn_compare_ids(&x->index, &y->index) ?: gn_compare_ids(&x->ip, &y->ip);
}

/* Add one permanent neighbor entry per next hop, however many routes use it. */
static void queue_neighbors(struct builder *b, const struct gn_node *n)
{
	GN_CLEANUP(gn_free_p) struct next_hop *hops = gn_alloc(n->n_routes, sizeof(*hops));
	uint8_t mac[6];

	for (uint32_t i = 0; i < n->n_routes; i++)
		hops[i] = next_hop_of(b->t, n, &b->t->routes[n->first_route + i]);
	qsort(hops, n->n_routes, sizeof(*hops), compare_next_hops);
	for (uint32_t i = 0; i < n->n_routes; i++) {
		if (i && !compare_next_hops(&hops[i], &hops[i - 1]))
			continue;

		gn_mac_of(hops[i].mac_ip, mac);
		gn_msg_neighbor(gn_nl_request(b->batch, "node %s: cannot add a neighbor entry", n->name),
				hops[i].index, hops[i].ip, mac);
	}
}

static void queue_routes(struct builder *b, const struct gn_node *n)
{
	for (uint32_t i = 0; i < n->n_routes; i++) {
		const struct gn_route *r = &b->t->routes[n->first_route + i];
		const struct next_hop hop = next_hop_of(b->t, n, r);
		const struct gn_ip to = gn_ip_from_u32(r->prefix, r->bits);
		gn_msg_route(gn_nl_request(b->batch, "node %s: cannot add the route to %s", n->name,
					   GN_PREFIX(&to)),
			     &(struct gn_msg_route){ .prefix = r->prefix,
						     .bits = r->bits,
						     .index = hop.index,
						     .gateway = hop.ip,
						     .source = n->ip });
	}
}

/* Multicast leaves through the first interface, as on a host with a default route. */
static void queue_multicast(struct builder *b, const struct gn_node *n)
{
	const struct gn_port *port = &b->t->ports[n->first_port];

	if (!n->n_ports)
		return;
	gn_msg_route(gn_nl_request(b->batch, "node %s: cannot add the multicast route", n->name),
		     &(struct gn_msg_route){ .prefix = MULTICAST,
					     .bits = 4,
					     .index = gn_link_ifindex(port->link, port->end),
					     .source = n->ip });
}

int gn_build_direct_node(struct builder *b, uint32_t node, int socket, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	int r = 0;

	gn_nl_use(b->batch, socket);
	for (uint32_t k = 0; !r && k < n->n_ports; k++)
		r = queue_interface(b, n, k, err);
	if (r)
		return r;
	queue_neighbors(b, n);
	gn_msg_up(gn_nl_request(b->batch, "node %s: cannot bring up lo", n->name), GN_LOOPBACK);
	queue_routes(b, n);
	queue_multicast(b, n);
	return gn_nl_flush(b->batch, err);
}
