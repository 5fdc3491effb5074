/* SPDX-License-Identifier: MIT */
/* Computes the routes that the topology file of an Ethernet network omits. By default, a host uses the
 * first router on its segment as its gateway. A node with several interfaces gets a route to each subnet,
 * over the fewest routers. No route enters a NAT from outside, and none goes through a tunnel, because the
 * tunnel's own packets might follow that route. A multihomed host gets these routes through each of its
 * interfaces, with their metrics. */
#include "topo/ethernet/planning.h"

/* The best path from the current node to a segment. */
struct path {
	uint32_t hops; /* 1 if the node is on the segment, 0 if the segment is unreachable */
	struct gn_ip_route first;
};

struct search {
	struct gn_eth_planner *ep;
	const struct gn_eth_address *networks;
	size_t n_networks;
	struct path *paths; /* by segment */
	uint32_t *queue, n_queue;
	const struct gn_interface *uplink; /* if not NULL, all paths begin at this interface */
	struct gn_ip_route *found;	   /* routes for the current node */
	size_t n_found;
};

/* Return whether a configured route or DHCP already covers @to. A router's default route does not cover
 * subnets that lie behind its other neighbors. */
static bool is_covered(const struct gn_setup *s, const struct gn_ip *to, const struct gn_ip *via)
{
	for (uint32_t k = 0; k < s->n_routes && s->routes[k].written; k++) {
		const struct gn_ip_route *r = &s->routes[k];
		const bool elsewhere = s->forwards && !r->to.bits && to->bits && gn_ip_compare(via, &r->via);

		if (!r->table && r->to.bits <= to->bits && gn_ip_within(to, &r->to) && !elsewhere)
			return true;
	}
	for (uint32_t k = 0; !to->bits && to->family == AF_INET && k < s->n_interfaces; k++)
		if (s->interfaces[k].dhcp_client)
			return true;
	return false;
}

static bool has_family(const struct gn_interface *i, int family)
{
	return gn_interface_ip(i, family) || (i->dhcp_client && family == AF_INET);
}

static bool forwards_from(const struct gn_eth_planner *ep, const struct gn_interface *i, int family)
{
	return ep->e->setups[i->node].forwards && has_family(i, family) &&
	       !(family == AF_INET && i->masquerade);
}

/* Return the address at which @from reaches @router, or NULL. */
static const struct gn_ip *next_hop(const struct gn_interface *from, const struct gn_interface *router,
				    int family)
{
	if (from->node == router->node)
		return NULL;
	for (uint32_t k = 0; k < router->n_ips; k++)
		if (router->ips[k].family == family && gn_eth_ip_near(from, &router->ips[k]))
			return &router->ips[k];
	return router->reserved.family == family && gn_eth_ip_near(from, &router->reserved)
		       ? &router->reserved
		       : NULL;
}

/* Add a default route to the first router that @i reaches. Return whether there is one. */
static bool find_gateway_at(struct search *s, const struct gn_interface *i, int family)
{
	const struct gn_segment *g = &s->ep->segments[i->segment];

	for (uint32_t m = 0; !gn_is_tunnel(i) && m < g->n; m++) {
		const struct gn_ip *via = forwards_from(s->ep, g->members[m], family)
						  ? next_hop(i, g->members[m], family)
						  : NULL;

		if (!via)
			continue;
		s->found[s->n_found++] = (struct gn_ip_route){
			.to.family = (uint8_t)family, .via = *via, .interface = i, .metric = i->metric
		};
		return true;
	}
	return false;
}

/* Find the default gateway of a host, or of a router on a masquerading port, where OSPF does not run. */
static void find_gateway(struct search *s, const struct gn_setup *host, int family)
{
	const struct gn_ip all = { .family = (uint8_t)family };

	for (const struct gn_interface *i = host->interfaces;
	     !is_covered(host, &all, &all) && i < host->interfaces + host->n_interfaces; i++) {
		if (host->forwards && !(i->masquerade && family == AF_INET))
			continue;
		if (find_gateway_at(s, i, family))
			return;
	}
}

/* Extend the search to all segments of a node. */
static void cross(struct search *s, const struct gn_setup *node, struct path path, int family)
{
	path.hops++;
	for (const struct gn_interface *i = node->interfaces; i < node->interfaces + node->n_interfaces;
	     i++) {
		if (!has_family(i, family) || s->paths[i->segment].hops)
			continue;
		if (path.hops == 1 && s->uplink && i != s->uplink)
			continue;
		if (path.hops == 1)
			path.first = (struct gn_ip_route){ .interface = i, .metric = i->metric };
		s->paths[i->segment] = path;
		s->queue[s->n_queue++] = i->segment;
	}
}

static void search_from(struct search *s, const struct gn_setup *source, int family)
{
	while (s->n_queue)
		s->paths[s->queue[--s->n_queue]].hops = 0;
	cross(s, source, (struct path){ 0 }, family);
	for (uint32_t q = 0; q < s->n_queue; q++) {
		const struct gn_segment *g = &s->ep->segments[s->queue[q]];
		struct path path = s->paths[s->queue[q]];

		for (uint32_t m = 0; !g->tunneled && m < g->n; m++) {
			const struct gn_interface *router = g->members[m];

			if (s->ep->e->setups[router->node].n_interfaces < 2 ||
			    !forwards_from(s->ep, router, family))
				continue;
			const struct gn_ip *via = path.hops == 1
							  ? next_hop(path.first.interface, router, family)
							  : &path.first.via;

			if (!via)
				continue;
			path.first.via = *via;
			cross(s, &s->ep->e->setups[router->node], path, family);
		}
	}
}

/* Find a route to every subnet. If several segments share a subnet, use the nearest one. */
static void find_routes(struct search *s, const struct gn_setup *source, int family)
{
	search_from(s, source, family);
	for (size_t k = 0; k < s->n_networks;) {
		const struct gn_ip *to = &s->networks[k].ip;
		const struct path *best = NULL;

		for (; k < s->n_networks && gn_ip_same_network(to, &s->networks[k].ip); k++) {
			const struct path *path = &s->paths[s->networks[k].of->segment];

			if (path->hops && (!best || path->hops < best->hops))
				best = path;
		}
		if (to->family != family || !best || best->hops == 1 || gn_ip_is_link_local(to) ||
		    is_covered(source, to, &best->first.via))
			continue;
		s->found[s->n_found] = best->first;
		s->found[s->n_found++].to = *to;
	}
}

static const int families[] = { AF_INET, AF_INET6 };

static void keep_found(struct search *s, uint32_t v)
{
	struct gn_setup *node = &s->ep->e->setups[v];

	if (gn_eth_reserve_routes(s->ep, v, s->n_found))
		for (size_t k = 0; k < s->n_found; k++)
			node->routes[node->n_routes++] = s->found[k];
	s->n_found = 0;
}

/* Return whether the file or DHCP gives the interface @i a default route. */
static bool has_gateway(const struct gn_setup *s, const struct gn_interface *i, int family)
{
	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++)
		if (r->interface == i && r->to.family == family && !r->to.bits && !r->table)
			return true;
	return i->dhcp_client && family == AF_INET;
}

static void route_multihomed(struct search *s, uint32_t v)
{
	const struct gn_setup *host = &s->ep->e->setups[v];

	for (uint32_t k = 0; k < host->n_interfaces && !gn_diag_has_errors(s->ep->p->diag); k++) {
		s->uplink = &host->interfaces[k];
		for (int f = 0; f < 1 + s->ep->e->ipv6; f++) {
			find_routes(s, host, families[f]);
			if (!has_gateway(host, s->uplink, families[f]))
				find_gateway_at(s, s->uplink, families[f]);
		}
		keep_found(s, v);
	}
	s->uplink = NULL;
}

static void route_node(struct search *s, uint32_t v)
{
	const struct gn_setup *node = &s->ep->e->setups[v];

	for (int f = 0; f < 1 + s->ep->e->ipv6; f++) {
		if (node->forwards ? s->ep->e->routing == GN_ROUTING_STATIC : node->n_interfaces > 1)
			find_routes(s, node, families[f]);
		if (!node->forwards || s->ep->e->routing == GN_ROUTING_OSPF)
			find_gateway(s, node, families[f]);
	}
	keep_found(s, v);
}

/* With one address per node, reuse the routes planned for `lan: direct`, except the connected route. */
static void copy_direct_routes(struct gn_eth_planner *ep, uint32_t v)
{
	const struct gn_node *n = &ep->p->nodes[v];
	struct gn_setup *s = &ep->e->setups[v];

	if (!gn_eth_reserve_routes(ep, v, n->n_routes))
		return;
	for (uint32_t k = 0; k < n->n_routes; k++) {
		const struct gn_route *direct = &ep->p->routes[n->first_route + k];
		struct gn_ip_route r = { .to = gn_ip_from_u32(direct->prefix, direct->bits),
					 .interface = &s->interfaces[direct->port] };

		if (direct->via != GN_NONE)
			r.via = gn_ip_from_u32(ep->p->nodes[direct->via].ip, 32);
		if (gn_ip_same_network(&r.to, &r.via))
			r.via.family = 0;
		if (r.via.family ? !is_covered(s, &r.to, &r.via)
				 : !gn_ip_same_network(&r.to, r.interface->ips))
			s->routes[s->n_routes++] = r;
	}
}

void gn_eth_static_routes(struct gn_eth_planner *ep)
{
	struct search s = { .ep = ep };

	if (ep->e->own_addresses && ep->p->raw->routes.number)
		gn_eth_error(ep, ep->p->raw->routes.at->loc,
			     "\"routes: delay\" (routing by lowest delay) cannot be "
			     "combined with explicit addresses or routing; remove it");
	if (ep->e->routing == GN_ROUTING_MANUAL)
		return;
	s.networks = gn_eth_addresses(ep, true, &s.n_networks);
	s.paths = gn_planning_array(ep->p, ep->e->n_segments, sizeof(*s.paths));
	s.queue = gn_planning_array(ep->p, ep->e->n_segments, sizeof(*s.queue));
	s.found = gn_planning_array(ep->p, s.n_networks + 2, sizeof(*s.found));
	for (uint32_t v = 0; v < ep->p->t.n_nodes && !gn_diag_has_errors(ep->p->diag); v++) {
		if (ep->e->setups[v].n_routes < ep->nodes[v]->gateway.n + ep->nodes[v]->routes.n)
			continue; /* an invalid route was dropped; do not replace it with a correct one */
		if (!ep->e->own_addresses)
			copy_direct_routes(ep, v);
		else if (ep->nodes[v]->multihomed.number)
			route_multihomed(&s, v);
		else if (!gn_bridges(ep->p->nodes[v].kind))
			route_node(&s, v);
	}
}
