/* SPDX-License-Identifier: MIT */
/* Plans the routes that the keys `gateway` and `routes` specify. With `strict: false`, a route that the
 * kernel would reject is omitted with a warning. */
#include <string.h>

#include "topo/ethernet/planning.h"

/* Return whether proxy ARP or a tunnel might answer for an address that no interface of the segment has. */
static bool is_open(const struct gn_segment *g)
{
	for (uint32_t k = 0; k < g->n; k++)
		if (g->members[k]->proxy_arp)
			return true;
	return g->tunneled;
}

static void check_router(struct gn_eth_planner *ep, const struct gn_ip_route *r, struct gn_location at)
{
	const struct gn_interface *i = r->interface,
				  *router = gn_eth_find_in_segment(ep, i->segment, &r->via);

	if (!router && !is_open(&ep->segments[i->segment]) && !gn_ip_is_link_local(&r->via))
		gn_eth_strict_error(
			ep, at,
			"%s cannot reach the next hop %s: no node on its interface %s has that address",
			gn_eth_name(ep, i->node), GN_IP(&r->via), i->name);
	else if (router && !r->to.bits && !ep->e->setups[router->node].forwards)
		gn_eth_strict_error(ep, at,
				    "gateway %s is %s, which does not forward packets; "
				    "set \"kind: router\" or \"forwards: true\"",
				    GN_IP(&r->via), gn_eth_name(ep, router->node));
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

/* Find the outgoing interface for r->via. Return whether the route can be installed. */
static bool resolve_next_hop(struct gn_eth_planner *ep, uint32_t v, struct gn_ip_route *r,
			     struct gn_location at)
{
	if (!r->interface)
		r->interface = gn_eth_find_egress(ep, v, &r->via);
	if (r->via.family != r->to.family) {
		gn_eth_error(ep, at, "next hop %s and destination %s must both be IPv4 or both be IPv6",
			     GN_IP(&r->via), GN_PREFIX(&r->to));
		return false;
	}
	if (gn_eth_find_in_node(ep, v, &r->via) && !is_broadcast(r->interface, &r->via)) {
		gn_eth_strict_error(ep, at,
				    "next hop %s is the address of %s itself; use the next router's address",
				    GN_IP(&r->via), gn_eth_name(ep, v));
		return r->via.family == AF_INET; /* Linux treats such a route as on-link */
	}
	if (!r->interface || is_broadcast(r->interface, &r->via)) {
		gn_eth_strict_error(ep, at,
				    "%s cannot reach the next hop %s: it is not a host "
				    "address in any of the node's subnets",
				    gn_eth_name(ep, v), GN_IP(&r->via));
		return false;
	}
	check_router(ep, r, at);
	return true;
}

/* Return whether the kernel can tell the route @r from @other. Warn if it prefers them in an order that the
 * file does not suggest. */
static bool differs(struct gn_eth_planner *ep, const struct gn_ip_route *r, const struct gn_ip_route *other,
		    struct gn_location at)
{
	if (r->table != other->table || !gn_ip_same_network(&r->to, &other->to))
		return true;
	const struct gn_ip_route *with = r->metric ? r : other, *without = r->metric ? other : r;

	if (!without->metric && gn_route_metric(with) < gn_route_metric(without))
		gn_eth_warn(
			ep, at,
			"%s prefers the route to %s with metric %u to the one without a metric, which has %d "
			"in IPv6; give both a metric",
			gn_eth_name(ep, r->interface->node), GN_PREFIX(&r->to), with->metric,
			GN_IPV6_ROUTE_METRIC);
	return gn_route_metric(r) != gn_route_metric(other);
}

static void add(struct gn_eth_planner *ep, uint32_t v, const struct gn_ip_route *r, struct gn_location at)
{
	struct gn_setup *s = &ep->e->setups[v];
	const struct gn_interface *own = r->table ? NULL : gn_eth_find_egress(ep, v, &r->to);
	const struct gn_ip *near = own ? gn_interface_ip_near(own, &r->to) : NULL;
	const uint32_t connected = r->to.family == AF_INET6 ? GN_IPV6_CONNECTED_METRIC : 0;
	bool duplicate = false;

	for (uint32_t k = 0; k < s->n_routes; k++)
		duplicate |= !differs(ep, r, &s->routes[k], at);
	if (near && near->bits == r->to.bits && r->metric <= connected)
		gn_eth_strict_error(
			ep, at,
			"%s already has a route to its own subnet %s; remove this one, or give it a "
			"metric above %u",
			gn_eth_name(ep, v), GN_PREFIX(&r->to), connected);
	else if (duplicate)
		gn_eth_strict_error(
			ep, at,
			"%s already has a route to %s; remove this one, or list both under \"routes\" "
			"with different metrics",
			gn_eth_name(ep, v), GN_PREFIX(&r->to));
	else if (r->to.family == AF_INET6 && !gn_carries_ipv6(r->interface))
		gn_eth_strict_error(ep, at,
				    "%s of %s cannot carry IPv6, which needs an mtu of "
				    "at least %d and no ipip tunnel",
				    r->interface->name, gn_eth_name(ep, v), GN_IPV6_MTU_MIN);
	else
		s->routes[s->n_routes++] = *r;
}

static void read_gateway(struct gn_eth_planner *ep, uint32_t v, const struct gn_yaml *y)
{
	struct gn_ip_route r = { .written = true };

	if (!gn_eth_read_ip(ep, "gateway", y, 0, &r.via))
		return;
	r.to.family = r.via.family;
	if (resolve_next_hop(ep, v, &r, y->loc))
		add(ep, v, &r, y->loc);
}

/* Return whether the value @ip of the key @f, which may be absent, has the family of the route @r. */
static bool has_family_of(struct gn_eth_planner *ep, const struct gn_field *f, const struct gn_ip *ip,
			  const struct gn_ip_route *r)
{
	if (!f->at || ip->family == r->to.family)
		return true;
	gn_eth_error(ep, f->at->loc, "source %s and destination %s must both be IPv4 or both be IPv6",
		     f->text, GN_PREFIX(&r->to));
	return false;
}

/* Return whether the node @v can send a packet whose source is in @from. */
static bool may_send_from(const struct gn_eth_planner *ep, uint32_t v, const struct gn_ip *from)
{
	const struct gn_setup *s = &ep->e->setups[v];

	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		if (i->dhcp_client && from->family == AF_INET)
			return true;
		for (uint32_t k = 0; k < i->n_ips; k++)
			if (gn_ip_within(&i->ips[k], from))
				return true;
	}
	return s->forwards;
}

/* Apply the key `from`. Return whether the route can be installed. */
static bool limit_to_source(struct gn_eth_planner *ep, uint32_t v, const struct gn_field *f,
			    const struct gn_ip *from, struct gn_ip_route *r)
{
	const struct gn_ip network = gn_ip_network(from);

	if (gn_ip_compare(&network, from)) {
		gn_eth_strict_error(ep, f->at->loc, "route source %s has host bits set; use %s or %s",
				    f->text, GN_IP(from), GN_PREFIX(&network));
		return false;
	}
	if (!may_send_from(ep, v, from))
		gn_eth_strict_error(
			ep, f->at->loc,
			"%s has no address in %s and does not forward packets; use one of its addresses",
			gn_eth_name(ep, v), GN_PREFIX(from));
	r->table = gn_eth_source_table(ep, v, from);
	return true;
}

/* Apply the key `src`. Return whether the route can be installed. */
static bool prefer_source(struct gn_eth_planner *ep, uint32_t v, const struct gn_raw_route *raw,
			  const struct gn_ip *src, struct gn_ip_route *r)
{
	const struct gn_interface *owner = gn_eth_find_in_node(ep, v, src);

	for (uint32_t k = 0; owner && k < owner->n_ips; k++)
		if (!gn_ip_compare(&owner->ips[k], src) && !gn_ip_is_link_local(src))
			r->src = &owner->ips[k];
	if (raw->from.at)
		gn_eth_error(
			ep, raw->src.at->key_loc,
			"\"src\" has no effect with \"from\", whose packets already have a source address; "
			"remove one of them");
	else if (!r->src)
		gn_eth_strict_error(
			ep, raw->src.at->loc,
			"%s is not a static address of %s, or is link-local; use one that its key "
			"\"ip\" gives to an interface",
			GN_IP(src), gn_eth_name(ep, v));
	return r->src != NULL;
}

static void read_route(struct gn_eth_planner *ep, uint32_t v, const struct gn_raw_route *raw)
{
	struct gn_ip_route r = { .written = true, .metric = (uint32_t)raw->metric.number };
	struct gn_ip from = { 0 }, src = { 0 };

	if ((raw->via.at && !gn_eth_read_ip(ep, "via", raw->via.at, 0, &r.via)) ||
	    (raw->from.at && !gn_eth_read_ip(ep, "from", raw->from.at, GN_ETH_PREFIX, &from)) ||
	    (raw->src.at && !gn_eth_read_ip(ep, "src", raw->src.at, 0, &src)))
		return;
	if (!strcmp(raw->to.text, "default"))
		r.to.family = raw->via.at    ? r.via.family
			      : raw->from.at ? from.family
			      : raw->src.at  ? src.family
					     : AF_INET;
	else if (!gn_eth_read_ip(ep, "to", raw->to.at, GN_ETH_PREFIX, &r.to))
		return;
	if (raw->interface.at && !(r.interface = gn_eth_read_interface(ep, v, raw->interface.at)))
		return;
	if (!has_family_of(ep, &raw->from, &from, &r) || !has_family_of(ep, &raw->src, &src, &r) ||
	    (raw->from.at && !limit_to_source(ep, v, &raw->from, &from, &r)) ||
	    (raw->src.at && !prefer_source(ep, v, raw, &src, &r)))
		return;
	ep->e->setups[v].fails_over |= gn_raw_route_fails_over(raw);
	const struct gn_ip network = gn_ip_network(&r.to);

	if (!raw->via.at && !r.interface)
		gn_eth_error(ep, raw->raw.loc,
			     "a route needs the key \"via\" (the next "
			     "router's address) or the key \"interface\"");
	else if (gn_ip_compare(&network, &r.to))
		gn_eth_strict_error(ep, raw->to.at->loc, "route destination %s has host bits set; use %s",
				    raw->to.text, GN_PREFIX(&network));
	else if (!raw->via.at || resolve_next_hop(ep, v, &r, raw->via.at->loc))
		add(ep, v, &r, raw->to.at->loc);
}

void gn_eth_explicit_routes(struct gn_eth_planner *ep)
{
	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++) {
		const struct gn_raw_node *raw = ep->nodes[v];
		const struct gn_field *gateways = raw->gateway.items;
		const struct gn_raw_route *routes = raw->routes.items;

		if (gn_eth_skip_repeat(ep, v))
			continue;
		if (!gn_eth_reserve_routes(ep, v, raw->gateway.n + raw->routes.n))
			return;
		for (uint32_t k = 0; k < raw->gateway.n; k++)
			read_gateway(ep, v, gateways[k].at);
		for (uint32_t k = 0; k < raw->routes.n; k++)
			read_route(ep, v, &routes[k]);
	}
}

bool gn_eth_reserve_routes(struct gn_eth_planner *ep, uint32_t node, size_t more)
{
	/* these routes take more memory than those of `lan: direct` */
	const uint64_t most = ep->p->limits->routes / 10;
	struct gn_setup *s = &ep->e->setups[node];

	ep->n_routes += more;
	if (ep->n_routes > most) {
		gn_eth_error(ep, gn_planning_start(ep->p),
			     "the topology needs more than %llu routes; "
			     "use fewer routers, or \"lan: direct\"",
			     (unsigned long long)most);
		return false;
	}
	if (s->routes && s->n_routes + more <= s->cap_routes)
		return true;
	s->cap_routes = GN_MAX(s->n_routes + (uint32_t)more, 2 * s->n_routes);
	s->routes = gn_planning_copy(ep->p, s->routes, s->n_routes, s->cap_routes, sizeof(*s->routes));
	return true;
}
