/* SPDX-License-Identifier: MIT */
/*
 * Plans the routes of an Ethernet network: those that the topology file specifies, and those that it omits.
 * With `strict: false`, a route that the kernel would reject is omitted with a warning.
 *
 * By default, a host uses the first router on its segment as its gateway. A node with several interfaces gets
 * a route to each subnet, over the fewest routers. No route enters a NAT from outside, and none goes through
 * a tunnel, because the tunnel's own packets might follow that route. A multihomed host gets these routes
 * through each of its interfaces, with their metrics.
 */
#include <string.h>

#include "topo/ethernet/planning.h"

/* ---- `gateway:` and `routes:` ---- */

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
	struct gn_ip_route *routes = gn_planning_array(ep->p, s->cap_routes, sizeof(*routes));

	for (uint32_t k = 0; k < s->n_routes; k++)
		routes[k] = s->routes[k];
	s->routes = routes;
	return true;
}

/* ---- omitted routes ---- */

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
