/* SPDX-License-Identifier: MIT */
/* Expands `networks:` into interfaces, routes and neighbor entries; see topo/networks.h. */
#include <linux/if_ether.h>
#include <string.h>

#include "topo/ethernet/planning.h"
#include "topo/hosts.h"
#include "topo/networks.h"

enum { SITE_PORTS_MAX = 1000, FIRST_VNI = 0xfff000 }; /* a Linux bridge has 1023 ports */

/* The part of a network that is attached to one router. */
struct gn_net_site {
	uint32_t net, router, n_ports;
	uint32_t device; /* position of the bridge among the router's devices; a tunnel precedes it */
	bool has_tunnel;
};

static uint32_t n_regions(const struct gn_eth_planner *ep)
{
	return ep->p->t.regions ? ep->p->t.regions->n : 1;
}

static struct gn_net_site *site_at(const struct gn_eth_planner *ep, uint32_t net, uint32_t region)
{
	return &ep->sites[net * n_regions(ep) + region];
}

static uint32_t region_of(const struct gn_eth_planner *ep, uint32_t node)
{
	const struct gn_topology *t = &ep->p->t;

	return t->regions ? (uint32_t)(t->nodes[node].region - t->regions->all) : 0;
}

static struct gn_net_site *site_of(const struct gn_eth_planner *ep, const struct gn_net_port *port)
{
	return site_at(ep, port->net, region_of(ep, port->node));
}

static struct gn_interface *bridge_of(const struct gn_eth_planner *ep, const struct gn_net_site *s)
{
	return &ep->e->setups[s->router].interfaces[ep->p->nodes[s->router].n_ports + s->device];
}

/* Return the interface of the node (@end 0) or the router (1) on the link of @port. */
static struct gn_interface *end_of(const struct gn_eth_planner *ep, const struct gn_net_port *port, int end)
{
	const struct gn_nets *nets = ep->p->nets;

	return gn_interface_at(&ep->p->t, nets->first_link + (uint32_t)(port - nets->ports), end);
}

#define FOR_EACH_PORT(port, ep)                                   \
	for (const struct gn_net_port *port = ep->p->nets->ports; \
	     port < ep->p->nets->ports + ep->p->nets->n_ports; port++)

/* ---- interfaces ---- */

/* Add unnamed entries for the site's devices to the router's key `interfaces`. */
static void reserve_devices(struct gn_eth_planner *ep, struct gn_net_site *s)
{
	const struct gn_field *before = &ep->nodes[s->router]->interfaces;
	const uint32_t n = before->n + 1 + s->has_tunnel;
	struct gn_raw_node *raw = gn_planning_array(ep->p, 1, sizeof(*raw));
	struct gn_raw_interface *devices = gn_planning_array(ep->p, n, sizeof(*devices));

	*raw = *ep->nodes[s->router];
	for (uint32_t k = 0; k < n; k++)
		devices[k].raw.loc = raw->raw.loc;
	raw->interfaces = (struct gn_field){ .items = devices, .n = n };
	ep->nodes[s->router] = raw;
	s->device = n - 1;
}

void gn_eth_net_sites(struct gn_eth_planner *ep)
{
	const struct gn_nets *nets = ep->p->nets;

	if (!nets)
		return;
	ep->sites = gn_planning_array(ep->p, (size_t)nets->n * n_regions(ep), sizeof(*ep->sites));
	for (uint32_t k = 0; k < nets->n_ports; k++) {
		struct gn_net_site *s = site_of(ep, &nets->ports[k]);

		s->net = nets->ports[k].net;
		s->router = ep->p->links[nets->first_link + k].node[1];
		if (s->n_ports++ == SITE_PORTS_MAX)
			gn_eth_error(
				ep, ep->p->link_places[nets->first_link + k],
				"the network %s has more than %d nodes in one place; use several networks or regions",
				nets->all[s->net].name, SITE_PORTS_MAX);
	}
	for (struct gn_net_site *s = ep->sites; s < site_at(ep, nets->n, 0); s++) {
		for (uint32_t r = 0; s->n_ports && r < n_regions(ep); r++)
			s->has_tunnel |= site_at(ep, s->net, r) != s && site_at(ep, s->net, r)->n_ports;
		if (s->n_ports)
			reserve_devices(ep, s);
	}
}

static void set_up_devices(struct gn_eth_planner *ep, const struct gn_net_site *s)
{
	struct gn_interface *bridge = bridge_of(ep, s), *tunnel = bridge - 1;

	bridge->type = GN_INTERFACE_BRIDGE;
	bridge->on_network = true;
	snprintf(bridge->name, sizeof(bridge->name), "net%u", s->net);
	if (!s->has_tunnel)
		return;
	tunnel->type = GN_INTERFACE_VXLAN;
	tunnel->on_network = true;
	tunnel->vni = FIRST_VNI + s->net;
	tunnel->bridge = bridge;
	tunnel->mtu = ETH_DATA_LEN;
	snprintf(tunnel->name, sizeof(tunnel->name), "vxlan%u", s->net);
}

static void add_addresses(struct gn_interface *i, const struct gn_ip ips[2])
{
	for (int v6 = 0; v6 < 2 && ips[v6].family; v6++)
		i->ips[i->n_ips++] = ips[v6];
}

void gn_eth_net_interfaces(struct gn_eth_planner *ep)
{
	if (!ep->sites)
		return;
	for (const struct gn_net_site *s = ep->sites; s < site_at(ep, ep->p->nets->n, 0); s++)
		if (s->n_ports)
			set_up_devices(ep, s);
	FOR_EACH_PORT(port, ep)
	{
		struct gn_interface *own = end_of(ep, port, 0), *far = end_of(ep, port, 1);

		own->on_network = far->on_network = true;
		far->bridge = bridge_of(ep, site_of(ep, port));
		add_addresses(own, port->ip);
		ep->e->ipv6 |= port->ip[1].family != 0;
	}
}

/* ---- routes ---- */

/* Make room for more routes and neighbor entries. Return false after reporting an error. */
static bool reserve(struct gn_eth_planner *ep, uint32_t node, size_t routes, size_t neighbors)
{
	struct gn_setup *s = &ep->e->setups[node];

	s->neighbors = gn_planning_copy(ep->p, s->neighbors, s->n_neighbors, s->n_neighbors + neighbors,
					sizeof(*s->neighbors));
	return gn_eth_reserve_routes(ep, node, routes);
}

static void add_route(struct gn_eth_planner *ep, struct gn_ip_route route)
{
	struct gn_setup *s = &ep->e->setups[route.interface->node];

	route.for_network = true;
	s->routes[s->n_routes++] = route;
}

/* Give the interface @i permanent entries for the addresses of @other. */
static void add_neighbor(struct gn_eth_planner *ep, const struct gn_interface *i,
			 const struct gn_interface *other)
{
	struct gn_setup *s = &ep->e->setups[i->node];

	for (uint32_t k = 0; k < GN_MIN(other->n_ips, 2u); k++) {
		struct gn_neighbor *n = &s->neighbors[s->n_neighbors++];

		*n = (struct gn_neighbor){ .ip = other->ips[k], .interface = i };
		memcpy(n->mac, other->mac, sizeof(n->mac));
	}
}

static bool has_default_route(const struct gn_setup *s, int family)
{
	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++)
		if (r->to.family == family && !r->to.bits && !r->table && (r->written || r->for_network))
			return true;
	return false;
}

/* The two halves of the subnet take precedence over the connected route, which programs still find. The half
 * with the gateway comes last, because IPv6 refuses a next hop that is itself behind a gateway. */
static void route_subnet(struct gn_eth_planner *ep, const struct gn_interface *i, const struct gn_ip *gateway)
{
	struct gn_ip half = *gateway;

	half.bits++;
	for (int k = 0; k < 2; k++) {
		half.bytes[gateway->bits / 8] ^= 0x80 >> gateway->bits % 8;
		add_route(ep, (struct gn_ip_route){
				      .to = gn_ip_network(&half), .via = *gateway, .interface = i });
	}
}

/* The router of a region would forward to all its networks, so keep the default route from leading there. */
static void exclude_others(struct gn_eth_planner *ep, const struct gn_net_port *ports, uint32_t n)
{
	for (uint32_t net = 0; net < ep->p->nets->n; net++) {
		const struct gn_ip *subnets = ep->p->nets->all[net].subnet;
		bool foreign = site_at(ep, net, region_of(ep, ports->node))->n_ports;

		for (uint32_t k = 0; k < n; k++)
			foreign &= ports[k].net != net;
		for (int v6 = 0; foreign && v6 < 2; v6++)
			if (has_default_route(&ep->e->setups[ports->node], subnets[v6].family))
				add_route(ep, (struct gn_ip_route){ .to = subnets[v6],
								    .interface = end_of(ep, ports, 0),
								    .unreachable = true });
	}
}

static void route_host(struct gn_eth_planner *ep, const struct gn_net_port *ports, uint32_t n)
{
	const uint32_t n_others = ep->p->t.regions ? ep->p->nets->n : 0;

	if (!n || !reserve(ep, ports->node, 2 + 4 * n + 2 * n_others, 2 * n))
		return;
	for (const struct gn_net_port *port = ports; port < ports + n; port++) {
		const struct gn_net *net = &ep->p->nets->all[port->net];
		const struct gn_interface *i = end_of(ep, port, 0);

		add_neighbor(ep, i, bridge_of(ep, site_of(ep, port)));
		for (const struct gn_ip *via = net->gateway; via < net->gateway + 2 && via->family; via++) {
			if (!net->internal && !has_default_route(&ep->e->setups[i->node], via->family))
				add_route(ep, (struct gn_ip_route){ .to.family = via->family,
								    .via = *via,
								    .interface = i });
			route_subnet(ep, i, via);
		}
	}
	if (n_others)
		exclude_others(ep, ports, n);
}

/* Return the interface of the region @a on its link to the region @b. */
static const struct gn_interface *toward(const struct gn_eth_planner *ep, uint32_t a, uint32_t b)
{
	const struct gn_regions *regions = ep->p->t.regions;
	const uint32_t link = regions->paths[a * regions->n + b].link;

	return gn_interface_at(&ep->p->t, link, ep->p->links[link].node[0] != regions->all[a].router);
}

/* Return the address of the region @b on its link to @a, or NULL after reporting an error. */
static const struct gn_ip *next_hop(struct gn_eth_planner *ep, uint32_t a, uint32_t b, int family)
{
	const struct gn_interface *i = toward(ep, b, a);
	const struct gn_ip *ip = gn_interface_ip(i, family);

	if (!ip && !gn_diag_has_errors(ep->p->diag))
		gn_eth_error(
			ep, i->place,
			"the networks need an IPv%d address on this link between regions; remove its key \"ip\" or \"mtu\"",
			family == AF_INET ? 4 : 6);
	return ip;
}

/* Add the routes of a router to the addresses of @port. A route to a node of its own region names the port of
 * the bridge, so that not even the first packet is flooded. */
static void route_to_port(struct gn_eth_planner *ep, uint32_t region, const struct gn_net_port *port)
{
	const uint32_t there = region_of(ep, port->node);
	const struct gn_interface *out = there == region ? end_of(ep, port, 1) : toward(ep, region, there);

	if (there == region)
		add_neighbor(ep, out, end_of(ep, port, 0));
	for (int v6 = 0; v6 < 2 && port->ip[v6].family; v6++) {
		const struct gn_ip *via =
			there == region ? NULL : next_hop(ep, region, there, port->ip[v6].family);
		struct gn_ip_route route = { .to = port->ip[v6], .interface = out };

		route.to.bits = v6 ? 128 : 32;
		if (via)
			route.via = *via;
		add_route(ep, route);
	}
}

static void route_site(struct gn_eth_planner *ep, const struct gn_net_site *s, uint32_t region)
{
	struct gn_interface *bridge = bridge_of(ep, s), *tunnel = bridge - 1;
	struct gn_ip *remotes = gn_planning_array(ep->p, n_regions(ep), sizeof(*remotes));
	uint32_t n_ports = 0;

	add_addresses(bridge, ep->p->nets->all[s->net].gateway);
	if (!ep->p->nodes[s->router].ip)
		ep->p->nodes[s->router].ip = gn_ip_to_u32(bridge->ips);
	for (uint32_t r = 0; r < n_regions(ep); r++)
		n_ports += site_at(ep, s->net, r)->n_ports;
	if (!reserve(ep, s->router, 2 * n_ports, 2 * (s->n_ports + n_regions(ep))))
		return;
	for (uint32_t r = 0; r < n_regions(ep); r++) {
		const struct gn_ip *remote = r != region && site_at(ep, s->net, r)->n_ports
						     ? next_hop(ep, region, r, AF_INET)
						     : NULL;

		if (!remote)
			continue;
		add_neighbor(ep, toward(ep, region, r), toward(ep, r, region));
		tunnel->remotes = remotes;
		remotes[tunnel->n_remotes++] = *remote;
	}
	FOR_EACH_PORT(port, ep)
	if (port->net == s->net)
		route_to_port(ep, region, port);
}

void gn_eth_net_routes(struct gn_eth_planner *ep)
{
	const struct gn_nets *nets = ep->p->nets;

	for (uint32_t k = 0; nets && k < nets->n * n_regions(ep) && !gn_diag_has_errors(ep->p->diag); k++)
		if (ep->sites[k].n_ports)
			route_site(ep, &ep->sites[k], k % n_regions(ep));
	for (uint32_t v = 0; nets && v < ep->p->t.n_nodes && !gn_diag_has_errors(ep->p->diag); v++) {
		route_host(ep, &nets->ports[nets->first_port[v]],
			   nets->first_port[v + 1] - nets->first_port[v]);
		if (gn_is_end_host(ep->p->nodes[v].kind) && !ep->e->setups[v].nameserver.family)
			ep->e->setups[v].nameserver = gn_ip_from_u32(GN_EMBEDDED_DNS, 32);
	}
}
