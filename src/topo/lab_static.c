/* SPDX-License-Identifier: MIT */
/*
 * Routes that are not written. A host takes the first router beside it as its gateway. Who has several
 * interfaces gets a route to each network, over the fewest routers. None leads through a tunnel, whose own
 * packets might take it, or from outside into a NAT.
 */
#include "topo/lab.h"

/* The best way from the node at hand to a segment. */
struct way {
	uint32_t hops; /* 1: it is on it; 0: there is none */
	struct gn_ip_route first;
};

struct search {
	struct gn_lab *l;
	const struct gn_lab_address *networks;
	size_t n_networks;
	struct way *ways; /* by segment */
	uint32_t *queue, n_queue;
	struct gn_ip_route *found; /* for the node at hand */
	size_t n_found;
};

/* What is written wins, and so does what DHCP says. But a router's gateway is not for the networks behind its
 * other neighbours. */
static bool is_covered(const struct gn_setup *s, const struct gn_ip *to, const struct gn_ip *via)
{
	for (uint32_t k = 0; k < s->n_routes && s->routes[k].written; k++) {
		const struct gn_ip_route *r = &s->routes[k];
		const bool elsewhere = s->forwards && !r->to.bits && to->bits && gn_ip_compare(via, &r->via);

		if (r->to.bits <= to->bits && gn_ip_within(to, &r->to) && !elsewhere)
			return true;
	}
	for (uint32_t k = 0; !to->bits && to->family == AF_INET && k < s->n_interfaces; k++)
		if (s->interfaces[k].dhcp_client)
			return true;
	return false;
}

static bool speaks(const struct gn_interface *i, int family)
{
	return gn_interface_ip(i, family) || (i->dhcp_client && family == AF_INET);
}

static bool lets_in(const struct gn_lab *l, const struct gn_interface *i, int family)
{
	return l->e->setups[i->node].forwards && speaks(i, family) && !(family == AF_INET && i->masquerade);
}

/* The address by which @from reaches @router, or NULL. */
static const struct gn_ip *next_hop(const struct gn_interface *from, const struct gn_interface *router,
				    int family)
{
	if (from->node == router->node)
		return NULL;
	for (uint32_t k = 0; k < router->n_ips; k++)
		if (router->ips[k].family == family && gn_lab_near(from, &router->ips[k]))
			return &router->ips[k];
	return router->reserved.family == family && gn_lab_near(from, &router->reserved) ? &router->reserved
											 : NULL;
}

/* Of a host; or of a router on a masquerading port, where it speaks no OSPF. */
static void find_gateway(struct search *s, const struct gn_setup *host, int family)
{
	const struct gn_ip all = { .family = (uint8_t)family };

	for (const struct gn_interface *i = host->interfaces;
	     !is_covered(host, &all, &all) && i < host->interfaces + host->n_interfaces; i++) {
		const struct gn_segment *g = &s->l->segments[i->segment];

		if (host->forwards && !(i->masquerade && family == AF_INET))
			continue;
		for (uint32_t m = 0; !gn_is_tunnel(i) && m < g->n; m++) {
			const struct gn_ip *via = lets_in(s->l, g->members[m], family)
							  ? next_hop(i, g->members[m], family)
							  : NULL;

			if (!via)
				continue;
			s->found[s->n_found++] =
				(struct gn_ip_route){ .to = all, .via = *via, .interface = i };
			return;
		}
	}
}

/* On to all segments of a node. */
static void cross(struct search *s, const struct gn_setup *node, struct way way, int family)
{
	way.hops++;
	for (const struct gn_interface *i = node->interfaces; i < node->interfaces + node->n_interfaces;
	     i++) {
		if (!speaks(i, family) || s->ways[i->segment].hops)
			continue;
		if (way.hops == 1)
			way.first.interface = i;
		s->ways[i->segment] = way;
		s->queue[s->n_queue++] = i->segment;
	}
}

static void search_from(struct search *s, const struct gn_setup *source, int family)
{
	while (s->n_queue)
		s->ways[s->queue[--s->n_queue]].hops = 0;
	cross(s, source, (struct way){ 0 }, family);
	for (uint32_t q = 0; q < s->n_queue; q++) {
		const struct gn_segment *g = &s->l->segments[s->queue[q]];
		struct way way = s->ways[s->queue[q]];

		for (uint32_t m = 0; !g->tunnelled && m < g->n; m++) {
			const struct gn_interface *router = g->members[m];

			if (s->l->e->setups[router->node].n_interfaces < 2 || !lets_in(s->l, router, family))
				continue;
			const struct gn_ip *via = way.hops == 1
							  ? next_hop(way.first.interface, router, family)
							  : &way.first.via;

			if (!via)
				continue;
			way.first.via = *via;
			cross(s, &s->l->e->setups[router->node], way, family);
		}
	}
}

/* Of several segments with one network the nearest is meant. */
static void find_routes(struct search *s, const struct gn_setup *source, int family)
{
	search_from(s, source, family);
	for (size_t k = 0; k < s->n_networks;) {
		const struct gn_ip *to = &s->networks[k].ip;
		const struct way *best = NULL;

		for (; k < s->n_networks && gn_ip_same_network(to, &s->networks[k].ip); k++) {
			const struct way *way = &s->ways[s->networks[k].of->segment];

			if (way->hops && (!best || way->hops < best->hops))
				best = way;
		}
		if (to->family != family || !best || best->hops == 1 || gn_ip_is_link_local(to) ||
		    is_covered(source, to, &best->first.via))
			continue;
		s->found[s->n_found] = best->first;
		s->found[s->n_found++].to = *to;
	}
}

static void route_node(struct search *s, uint32_t v)
{
	static const int families[] = { AF_INET, AF_INET6 };
	struct gn_setup *node = &s->l->e->setups[v];

	s->n_found = 0;
	for (int f = 0; f < 1 + s->l->e->ipv6; f++) {
		if (node->forwards ? s->l->e->routing == GN_ROUTING_STATIC : node->n_interfaces > 1)
			find_routes(s, node, families[f]);
		if (!node->forwards || s->l->e->routing == GN_ROUTING_OSPF)
			find_gateway(s, node, families[f]);
	}
	if (gn_lab_room_for_routes(s->l, v, s->n_found))
		for (size_t k = 0; k < s->n_found; k++)
			node->routes[node->n_routes++] = s->found[k];
}

/* With one address a node they are those of direct LANs, but for the one that the address brings. */
static void take_direct(struct gn_lab *l, uint32_t v)
{
	const struct gn_node *n = &l->p->nodes[v];
	struct gn_setup *s = &l->e->setups[v];

	if (!gn_lab_room_for_routes(l, v, n->n_routes))
		return;
	for (uint32_t k = 0; k < n->n_routes; k++) {
		const struct gn_route *direct = &l->p->routes[n->first_route + k];
		struct gn_ip_route r = { .to = gn_ip_of(direct->prefix, direct->bits),
					 .interface = &s->interfaces[direct->port] };

		if (direct->via != GN_NONE)
			r.via = gn_ip_of(l->p->nodes[direct->via].ip, 32);
		if (gn_ip_same_network(&r.to, &r.via))
			r.via.family = 0;
		if (r.via.family ? !is_covered(s, &r.to, &r.via)
				 : !gn_ip_same_network(&r.to, r.interface->ips))
			s->routes[s->n_routes++] = r;
	}
}

void gn_lab_static_routes(struct gn_lab *l)
{
	struct search s = { .l = l };

	if (l->e->own_addresses && l->p->raw->routes.number)
		gn_lab_mistake(
			l, l->p->raw->routes.at->place,
			"routes: delay is for files without addresses or routing of their own: leave it out");
	if (l->e->routing == GN_ROUTING_MANUAL)
		return;
	s.networks = gn_lab_addresses(l, true, &s.n_networks);
	s.ways = gn_lab_alloc(l, l->e->n_segments, sizeof(*s.ways));
	s.queue = gn_lab_alloc(l, l->e->n_segments, sizeof(*s.queue));
	s.found = gn_lab_alloc(l, s.n_networks + 2, sizeof(*s.found));
	for (uint32_t v = 0; v < l->p->t.n_nodes && !gn_report_has_mistakes(l->p->report); v++) {
		if (l->e->setups[v].n_routes < l->nodes[v]->gateway.n + l->nodes[v]->routes.n)
			continue; /* a wrong one was left out, and must not be put right */
		if (!l->e->own_addresses)
			take_direct(l, v);
		else if (!gn_bridges(l->p->nodes[v].kind))
			route_node(&s, v);
	}
}
