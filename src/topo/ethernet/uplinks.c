/* SPDX-License-Identifier: MIT */
/* Plans multihomed hosts and the routing tables that a packet's source address selects. The interfaces are
 * ranked before automatic_routes.c completes the main table, and the other tables are filled after that. */
#include "topo/ethernet/planning.h"

/* Automatic routes yield to written ones, including IPv6 routes without a metric. */
enum { FIRST_UPLINK_METRIC = 2000 };

static void check_multihomed(struct gn_eth_planner *ep, uint32_t v, struct gn_location at)
{
	const struct gn_setup *s = &ep->e->setups[v];
	uint32_t uplinks = 0;
	bool on_network = false;

	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		uplinks += i->n_ips || i->dhcp_client;
		on_network |= i->on_network;
	}
	if (s->forwards)
		gn_eth_error(
			ep, at,
			"%s forwards packets, but multihomed applies only to hosts that do not; give its "
			"routes metrics, or use \"routing: ospf\"",
			gn_eth_name(ep, v));
	else if (on_network)
		gn_eth_error(
			ep, at,
			"%s cannot be multihomed, because \"networks\" determines its routes; connect it "
			"with \"links\" instead",
			gn_eth_name(ep, v));
	else if (uplinks < 2)
		gn_eth_strict_error(ep, at,
				    "%s needs two interfaces with addresses to be multihomed; add a link, or "
				    "remove the key",
				    gn_eth_name(ep, v));
}

void gn_eth_uplinks(struct gn_eth_planner *ep)
{
	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++) {
		struct gn_setup *s = &ep->e->setups[v];
		uint32_t first = FIRST_UPLINK_METRIC;

		if (!ep->nodes[v]->multihomed.number || gn_eth_skip_repeat(ep, v))
			continue;
		check_multihomed(ep, v, ep->nodes[v]->multihomed.at->key_loc);
		s->fails_over = true;
		for (uint32_t k = 0; k < s->n_routes; k++)
			first = GN_MAX(first, s->routes[k].metric + 1);
		for (uint32_t k = 0; k < s->n_interfaces; k++)
			s->interfaces[k].metric = first + k;
	}
}

uint32_t gn_eth_source_table(struct gn_eth_planner *ep, uint32_t node, const struct gn_ip *from)
{
	struct gn_setup *s = &ep->e->setups[node];
	size_t most = ep->nodes[node]->routes.n;
	uint32_t k = 0;

	for (uint32_t i = 0; !s->sources && i < s->n_interfaces; i++)
		most += s->interfaces[i].n_ips + s->interfaces[i].dhcp_client;
	if (!s->sources)
		s->sources = gn_planning_array(ep->p, most, sizeof(*s->sources));
	while (k < s->n_sources && !gn_ip_same_network(&s->sources[k], from))
		k++;
	if (k == s->n_sources)
		s->sources[s->n_sources++] = *from;
	return GN_FIRST_SOURCE_TABLE + k;
}

/* Return the @k-th address of @i, where the address that DHCP will assign comes last, or NULL. */
static const struct gn_ip *address_of(const struct gn_interface *i, uint32_t k)
{
	return k < i->n_ips ? &i->ips[k] : k == i->n_ips && i->reserved.family ? &i->reserved : NULL;
}

static void add_route(struct gn_eth_planner *ep, struct gn_ip_route r)
{
	struct gn_setup *s = &ep->e->setups[r.interface->node];

	if (!gn_diag_has_errors(ep->p->diag) && gn_eth_reserve_routes(ep, r.interface->node, 1))
		s->routes[s->n_routes++] = r;
}

/* Plan the default route that a lease will bring, because the interface's own table needs a copy. */
static void add_dhcp_gateway(struct gn_eth_planner *ep, const struct gn_interface *i)
{
	const struct gn_dhcp_server *server = ep->segments[i->segment].dhcp;

	if (i->reserved.family && server && gn_ip_within(&server->gateway, &i->reserved))
		add_route(ep, (struct gn_ip_route){ .to.family = AF_INET,
						    .via = server->gateway,
						    .interface = i,
						    .metric = i->metric });
}

/* Give the address @ip a table with the main table's routes through its interface @i. The file's own routes
 * for that source, which are in the first @n_written tables, take the place of this table. */
static void route_by_interface(struct gn_eth_planner *ep, const struct gn_interface *i,
			       const struct gn_ip *ip, uint32_t n_written)
{
	const struct gn_setup *s = &ep->e->setups[i->node];
	struct gn_ip from = *ip;

	for (uint32_t k = 0; k < n_written; k++)
		if (gn_ip_within(ip, &s->sources[k]))
			return;
	from.bits = (uint8_t)(8 * gn_ip_size(ip));
	if (ip == &i->reserved && ep->e->untuned) /* the lease may be any address of the subnet */
		from = gn_ip_network(ip);
	const uint32_t table = gn_eth_source_table(ep, i->node, &from);

	for (uint32_t k = 0; k < s->n_routes; k++) {
		struct gn_ip_route r = s->routes[k];

		if (r.interface != i || r.table || r.to.family != ip->family)
			continue;
		r.table = table;
		r.src = NULL;
		r.written = false;
		add_route(ep, r);
	}
}

static bool has_route(const struct gn_setup *s, const struct gn_ip_route *like, uint32_t max_metric)
{
	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++)
		if (r->table == like->table && gn_ip_same_network(&r->to, &like->to) &&
		    gn_route_metric(r) <= max_metric)
			return true;
	return false;
}

/* Add the subnets of @i to the table of the @source-th prefix of its node, if @i has an address in that
 * prefix or the node forwards packets. Otherwise a default route in that table would send packets for
 * neighbors to the gateway. The file may route the subnets of a router's other interfaces differently. */
static void add_subnets(struct gn_eth_planner *ep, const struct gn_interface *i, uint32_t source)
{
	const struct gn_setup *s = &ep->e->setups[i->node];
	const struct gn_ip *from = &s->sources[source], *ip;
	bool is_source = false;

	for (uint32_t k = 0; (ip = address_of(i, k)); k++)
		is_source |= gn_ip_within(ip, from);
	for (uint32_t k = 0; (is_source || s->forwards) && (ip = address_of(i, k)); k++) {
		struct gn_ip_route r = gn_connected_route(i, ip);

		r.table = GN_FIRST_SOURCE_TABLE + source;
		if (ip->family == from->family && !gn_ip_is_link_local(ip) &&
		    !has_route(s, &r, is_source ? r.metric : UINT32_MAX))
			add_route(ep, r);
	}
}

void gn_eth_source_tables(struct gn_eth_planner *ep)
{
	for (const struct gn_setup *s = ep->e->setups; s < ep->e->setups + ep->p->t.n_nodes; s++) {
		const struct gn_interface *end = s->interfaces + s->n_interfaces;
		const uint32_t n_written = s->n_sources;
		const struct gn_ip *ip;

		for (const struct gn_interface *i = s->interfaces; i < end && i->metric; i++) {
			add_dhcp_gateway(ep, i);
			for (uint32_t k = 0; (ip = address_of(i, k)); k++)
				if (!gn_ip_is_link_local(ip))
					route_by_interface(ep, i, ip, n_written);
		}
		for (uint32_t source = 0; source < s->n_sources; source++)
			for (const struct gn_interface *i = s->interfaces; i < end; i++)
				add_subnets(ep, i, source);
	}
}
