/* SPDX-License-Identifier: MIT */
/* `gateway:` and `routes:`. One that the kernel would refuse is left out, where that is no mistake. */
#include <string.h>

#include "topo/lab.h"

/* Could somebody answer for an address that the file gives to nobody? */
static bool is_open(const struct gn_segment *g)
{
	for (uint32_t k = 0; k < g->n; k++)
		if (g->members[k]->proxy_arp)
			return true;
	return g->tunnelled;
}

static void check_router(struct gn_lab *l, const struct gn_ip_route *r, struct gn_place at)
{
	const struct gn_interface *i = r->interface, *router = gn_lab_owner(l, i->segment, &r->via);

	if (!router && !is_open(&l->segments[i->segment]) && !gn_ip_is_link_local(&r->via))
		gn_lab_doubt(
			l, at,
			"%s cannot reach %s, as nobody behind its %s has that address: write a router's there",
			gn_lab_name(l, i->node), GN_IP(&r->via), i->name);
	else if (router && !r->to.bits && !l->e->setups[router->node].forwards)
		gn_lab_doubt(l, at,
			     "%s is %s, which passes nothing on: give it kind: router, or forwards: true",
			     GN_IP(&r->via), gn_lab_name(l, router->node));
}

static bool is_broadcast(const struct gn_interface *i, const struct gn_ip *ip)
{
	for (uint32_t k = 0; ip->family == AF_INET && k < i->n_ips; k++) {
		const struct gn_ip last = gn_ip_last(&i->ips[k]);

		if (last.bits < 31 && !gn_ip_compare(&last, ip))
			return true;
	}
	return false;
}

/* Find the interface for r->via. Return: can the route be made? */
static bool find_way(struct gn_lab *l, uint32_t v, struct gn_ip_route *r, struct gn_place at)
{
	if (!r->interface)
		r->interface = gn_lab_towards(l, v, &r->via);
	if (r->via.family != r->to.family) {
		gn_lab_mistake(l, at, "%s is of another family than %s: take IPv4 or IPv6 for both",
			       GN_IP(&r->via), GN_PREFIX(&r->to));
		return false;
	}
	if (gn_lab_own(l, v, &r->via) && !is_broadcast(r->interface, &r->via)) {
		gn_lab_doubt(l, at, "%s is %s itself: write the address of the next router", GN_IP(&r->via),
			     gn_lab_name(l, v));
		return r->via.family == AF_INET; /* Linux then looks for the destination on the link */
	}
	if (!r->interface || is_broadcast(r->interface, &r->via)) {
		gn_lab_doubt(
			l, at,
			"%s cannot reach %s, which is no host of its networks: write the address that the router has on their link",
			gn_lab_name(l, v), GN_IP(&r->via));
		return false;
	}
	check_router(l, r, at);
	return true;
}

static void add(struct gn_lab *l, uint32_t v, const struct gn_ip_route *r, struct gn_place at)
{
	struct gn_setup *s = &l->e->setups[v];
	const struct gn_interface *own = gn_lab_towards(l, v, &r->to);
	const struct gn_ip *near = own ? gn_interface_ip_near(own, &r->to) : NULL;
	bool again = near && near->bits == r->to.bits;

	for (uint32_t k = 0; k < s->n_routes; k++)
		again |= gn_ip_same_network(&s->routes[k].to, &r->to);
	if (again)
		gn_lab_doubt(l, at, "%s has a way to %s already: leave this one out", gn_lab_name(l, v),
			     GN_PREFIX(&r->to));
	else if (r->to.family == AF_INET6 && !gn_carries_ipv6(r->interface))
		gn_lab_doubt(l, at, "%s of %s carries no IPv6: take an mtu of at least %d, and no ipip",
			     r->interface->name, gn_lab_name(l, v), GN_IPV6_MTU_MIN);
	else
		s->routes[s->n_routes++] = *r;
}

static void read_gateway(struct gn_lab *l, uint32_t v, const struct gn_yaml *y)
{
	struct gn_ip_route r = { .written = true };

	if (!gn_lab_read_ip(l, "gateway", y, 0, &r.via))
		return;
	r.to.family = r.via.family;
	if (find_way(l, v, &r, y->place))
		add(l, v, &r, y->place);
}

static void read_route(struct gn_lab *l, uint32_t v, const struct gn_raw_route *raw)
{
	struct gn_ip_route r = { .written = true };

	if (raw->via.at && !gn_lab_read_ip(l, "via", raw->via.at, 0, &r.via))
		return;
	if (!strcmp(raw->to.text, "default"))
		r.to.family = raw->via.at ? r.via.family : AF_INET;
	else if (!gn_lab_read_ip(l, "to", raw->to.at, GN_LAB_PREFIX, &r.to))
		return;
	if (raw->interface.at && !(r.interface = gn_lab_read_interface(l, v, raw->interface.at)))
		return;
	const struct gn_ip network = gn_ip_network(&r.to);

	if (!raw->via.at && !r.interface)
		gn_lab_mistake(l, raw->raw.place,
			       "a route needs a way: write via, the next router's address, or interface");
	else if (gn_ip_compare(&network, &r.to))
		gn_lab_doubt(l, raw->to.at->place, "%s is an address within a network: write %s",
			     raw->to.text, GN_PREFIX(&network));
	else if (!raw->via.at || find_way(l, v, &r, raw->via.at->place))
		add(l, v, &r, raw->to.at->place);
}

void gn_lab_written_routes(struct gn_lab *l)
{
	for (uint32_t v = 0; v < l->p->t.n_nodes; v++) {
		const struct gn_raw_node *raw = l->nodes[v];
		const struct gn_field *gateways = raw->gateway.items;
		const struct gn_raw_route *routes = raw->routes.items;

		if (gn_lab_repeats(l, v))
			continue;
		if (!gn_lab_room_for_routes(l, v, raw->gateway.n + raw->routes.n))
			return;
		for (uint32_t k = 0; k < raw->gateway.n; k++)
			read_gateway(l, v, gateways[k].at);
		for (uint32_t k = 0; k < raw->routes.n; k++)
			read_route(l, v, &routes[k]);
	}
}

bool gn_lab_room_for_routes(struct gn_lab *l, uint32_t node, size_t more)
{
	const uint64_t most = l->p->limits->routes / 10; /* they are larger than those of direct LANs */
	struct gn_setup *s = &l->e->setups[node];

	l->n_routes += more;
	if (l->n_routes > most) {
		gn_lab_mistake(l, gn_planning_start(l->p),
			       "more than %llu routes: take fewer routers, or lan: direct",
			       (unsigned long long)most);
		return false;
	}
	struct gn_ip_route *routes = gn_lab_alloc(l, s->n_routes + more, sizeof(*routes));

	for (uint32_t k = 0; routes && k < s->n_routes; k++)
		routes[k] = s->routes[k];
	s->routes = routes;
	return routes != NULL;
}
