/* SPDX-License-Identifier: MIT */
/*
 * Computes static routes along shortest paths; next_hops.h defines their order.
 *
 * A host with a single link has no choice, and gets its routes without a search. The next hops of every
 * other node are aggregated into the fewest prefixes that cover the addresses in use.
 */
#include "topo/routing/next_hops.h"
#include "topo/paths.h"
#include "topo/routing/routing.h"

#define SAMPLE 16u
/* Fewer searches than this are fast enough without an estimate. */
#define MIN_SEARCHES_TO_SAMPLE (64u * SAMPLE)

struct router_search {
	struct gn_planning *p;
	struct gn_next_hops hops;
	uint32_t *counts; /* by node: number of destinations routed through it */
	uint32_t source;
};

static int too_many_routes(struct gn_planning *p)
{
	gn_diag_error(p->diag, gn_planning_start(p),
		      "the topology needs more than %llu routes; use fewer "
		      "routers, or hosts with one link each",
		      (unsigned long long)p->limits->routes);
	return -E2BIG;
}

static int too_many_steps(struct gn_planning *p)
{
	gn_diag_error(p->diag, gn_planning_start(p),
		      "computing routes takes more than %llu steps (routers times links); use fewer routers",
		      (unsigned long long)p->limits->steps);
	return -E2BIG;
}

static int add_route(struct gn_planning *p, const struct gn_route *route)
{
	if (p->n_routes >= p->limits->routes)
		return too_many_routes(p);
	if (gn_grow(&p->routes, p->n_routes, &p->cap_routes, sizeof(*p->routes)))
		return -ENOMEM;
	p->routes[p->n_routes++] = *route;
	return 0;
}

static uint32_t address_at(const struct router_search *s, uint32_t rank)
{
	return s->p->nodes[s->p->by_address[rank]].ip;
}

/* A node of the prefix trie: the ranges of next hops and all the addresses in use below it. */
struct trie_node {
	uint32_t prefix;
	uint8_t bits;
	uint32_t low, high;  /* ranges[low .. high - 1] */
	uint32_t first, end; /* ranks first .. end - 1 */
};

/* Emit one route for all addresses below @n, with the longest prefix that contains them or with the LAN's
 * own prefix. */
static int emit_route(struct router_search *s, const struct trie_node *n)
{
	const struct gn_hop_range *h = &s->hops.ranges[n->low];
	uint32_t low = address_at(s, n->first), high = address_at(s, n->end - 1);
	uint8_t bits = low == high ? 32 : (uint8_t)__builtin_clz(low ^ high);
	const struct gn_topology *t = &s->p->t;

	if (h->via == GN_NONE) {
		const struct gn_node *source = &t->nodes[s->source];
		const struct gn_port *port = &t->ports[source->first_port + h->port];
		const struct gn_lan *lan =
			&s->p->lans[gn_bridges(source->kind) ? source->lan
							     : t->nodes[gn_peer_of(t, port)].lan];

		if (lan->n_own && n->bits <= lan->bits && gn_in_prefix(low, lan->prefix, lan->bits) &&
		    gn_in_prefix(high, lan->prefix, lan->bits))
			bits = lan->bits;
	}
	const struct gn_route route = { .prefix = low & (bits ? UINT32_MAX << (32 - bits) : 0),
					.bits = bits,
					.port = h->port,
					.via = h->via };

	return add_route(s->p, &route);
}

/* Emit the routes for the trie node @n, except those via @fallback, which the default route covers. */
static int aggregate(struct router_search *s, struct trie_node n, uint32_t fallback)
{
	const struct gn_hop_range *ranges = s->hops.ranges;

	/* The source needs no route to itself. */
	n.first += n.first == s->hops.own;
	if (n.first >= n.end || n.low == n.high)
		return 0;
	n.end -= n.end - 1 == s->hops.own;
	if (ranges[n.low].first <= n.first && ranges[n.low].end >= n.end)
		return ranges[n.low].via == fallback && fallback != GN_NONE ? 0 : emit_route(s, &n);
	const uint32_t middle = n.prefix | UINT32_C(1) << (31 - n.bits);
	/* The upper half begins with this rank and this range. */
	const uint32_t rank = GN_BISECT(i, n.first, n.end, address_at(s, i) < middle);
	const uint32_t range = GN_BISECT(i, n.low, n.high, ranges[i].end <= rank);
	const bool in_both = range < n.high && ranges[range].first < rank;
	const struct trie_node half[2] = {
		{ n.prefix, (uint8_t)(n.bits + 1), n.low, range + in_both, n.first, rank },
		{ middle, (uint8_t)(n.bits + 1), range, n.high, rank, n.end },
	};
	int r = aggregate(s, half[0], fallback);

	return r ? r : aggregate(s, half[1], fallback);
}

/* Return a host's default gateway, the router through which most destinations are reached, or GN_NONE. */
static uint32_t choose_fallback(struct router_search *s, uint16_t *ret_port)
{
	const struct gn_hop_range *const end = s->hops.ranges + s->hops.n_ranges;
	uint32_t best = GN_NONE;

	for (const struct gn_hop_range *h = s->hops.ranges; h < end; h++) {
		if (h->via == GN_NONE || !gn_forwards(s->p->nodes[h->via].kind))
			continue;
		s->counts[h->via] += h->end - h->first - (h->first < s->hops.own && s->hops.own < h->end);
		if (best == GN_NONE || s->counts[h->via] > s->counts[best] ||
		    (h->via < best && s->counts[h->via] == s->counts[best])) {
			best = h->via;
			*ret_port = h->port;
		}
	}
	for (const struct gn_hop_range *h = s->hops.ranges; h < end; h++) {
		if (h->via != GN_NONE)
			s->counts[h->via] = 0;
	}
	return best;
}

static int search_routes(struct router_search *s, uint32_t source)
{
	struct trie_node root = { .prefix = GN_ADDRESS_POOL, .bits = 8, .end = s->p->n_addresses };
	struct gn_route fallback = { .via = GN_NONE };

	gn_next_hops_list(&s->hops, source);
	if (s->hops.search.steps > s->p->limits->steps)
		return too_many_steps(s->p);
	s->source = source;
	root.high = s->hops.n_ranges;
	if (!gn_forwards(s->p->nodes[source].kind))
		fallback.via = choose_fallback(s, &fallback.port);
	int r = aggregate(s, root, fallback.via);
	if (!r && fallback.via != GN_NONE)
		r = add_route(s->p, &fallback);
	return r;
}

/* Emit the routes of a host on a LAN with at most one router: the LAN itself, and a default route to the
 * router. */
static int lan_routes(struct gn_planning *p, const struct gn_lan *lan)
{
	const struct gn_route all = { .prefix = lan->prefix, .bits = lan->bits, .via = GN_NONE };
	const struct gn_route rest = { .via = lan->router };
	int r = add_route(p, &all);

	for (uint32_t i = 0; !r && i < lan->n_members; i++) {
		const struct gn_route one = { .prefix = p->nodes[p->lan_members[lan->first_member + i]].ip,
					      .bits = 32,
					      .via = GN_NONE };

		if (!gn_in_prefix(one.prefix, lan->prefix, lan->bits))
			r = add_route(p, &one);
	}
	if (!r && lan->n_routers)
		r = add_route(p, &rest);
	return r;
}

/* Emit the routes of a host whose only link goes to a switch. All such hosts share their routes, which are
 * computed once and then copied. */
static int switch_routes(struct router_search *s, uint32_t hub)
{
	struct gn_planning *p = s->p;
	struct gn_node *n = &p->nodes[hub];
	const struct gn_lan *lan = &p->lans[n->lan];
	int r = 0;

	if (!n->n_routes) {
		n->first_route = (uint32_t)p->n_routes;
		/* By delay, the fastest path to a host on the same LAN may go through a router. */
		r = lan->n_routers > !s->hops.search.by_delay ? search_routes(s, hub) : lan_routes(p, lan);
		n->n_routes = (uint32_t)p->n_routes - n->first_route;
		return r;
	}
	for (uint32_t i = 0; !r && i < n->n_routes; i++) {
		const struct gn_route route = p->routes[n->first_route + i];

		r = add_route(p, &route);
	}
	return r;
}

static int node_routes(struct router_search *s, uint32_t v)
{
	struct gn_planning *p = s->p;
	const struct gn_node *n = &p->nodes[v];

	if (gn_bridges(n->kind) || !n->n_ports)
		return 0;
	if (gn_forwards(n->kind) || n->n_ports > 1)
		return search_routes(s, v);
	uint32_t other = gn_peer_of(&p->t, &p->ports[n->first_port]);
	const struct gn_route rest = { .via = other };
	const struct gn_route peer = { .prefix = p->nodes[other].ip, .bits = 32, .via = other };

	if (gn_bridges(p->nodes[other].kind))
		return switch_routes(s, other);
	return add_route(p, gn_forwards(p->nodes[other].kind) ? &rest : &peer);
}

static bool needs_search(const struct gn_node *n)
{
	return gn_forwards(n->kind) ? n->n_ports > 0 : gn_is_end_host(n->kind) && n->n_ports > 1;
}

/*
 * Estimate the total routes and steps from an evenly spaced sample of the searches, and fail early if a
 * limit would be far exceeded. The full computation could take minutes. The estimate uses the median,
 * because the center of a star has as many routes as all other routers together.
 */
static int estimate_cost(struct router_search *s)
{
	struct gn_planning *p = s->p;
	uint64_t n = 0, seen = 0;
	uint32_t many_routes = 0, many_steps = 0;
	int r = 0;

	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		n += needs_search(&p->nodes[v]);
	for (uint32_t v = 0; !r && n >= MIN_SEARCHES_TO_SAMPLE && v < p->t.n_nodes; v++) {
		if (!needs_search(&p->nodes[v]) || seen++ % (n / SAMPLE))
			continue;
		s->hops.search.steps = 0;
		r = search_routes(s, v);
		many_routes += p->n_routes * n / 2 > p->limits->routes;
		many_steps += s->hops.search.steps * n / 2 > p->limits->steps;
		p->n_routes = 0;
	}
	s->hops.search.steps = 0;
	if (!r && many_routes > SAMPLE / 2)
		r = too_many_routes(p);
	if (!r && many_steps > SAMPLE / 2)
		r = too_many_steps(p);
	return r;
}

static int all_routes(struct router_search *s)
{
	struct gn_planning *p = s->p;
	int r = estimate_cost(s);

	for (uint32_t v = 0; !r && v < p->t.n_nodes; v++) {
		uint32_t first = (uint32_t)p->n_routes;

		r = node_routes(s, v);
		if (gn_bridges(p->nodes[v].kind))
			continue;
		p->nodes[v].first_route = first;
		p->nodes[v].n_routes = (uint32_t)p->n_routes - first;
	}
	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		if (gn_bridges(p->nodes[v].kind)) /* temporarily held the routes that its hosts share */
			p->nodes[v].first_route = p->nodes[v].n_routes = 0;
	}
	p->t.routes = p->routes;
	p->t.n_routes = (uint32_t)p->n_routes;
	return r;
}

int gn_planning_routes(struct gn_planning *p)
{
	if (!gn_planning_one_ip_per_node(p))
		return 0;
	GN_CLEANUP(gn_free_p) uint32_t *counts = gn_alloc(p->t.n_nodes, sizeof(*counts));
	struct router_search s = { .p = p, .counts = counts };

	int r = gn_next_hops_init(&s.hops, p, p->raw->routes.number == 1);

	if (r == -E2BIG)
		r = too_many_routes(p);
	else
		r = all_routes(&s);
	gn_next_hops_done(&s.hops);
	return r;
}
