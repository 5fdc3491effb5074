/* SPDX-License-Identifier: MIT */
#include "topo/paths.h"

/* A node with fewer routes than this gets no lookup table; its routes are searched linearly. */
#define MIN_TABLE_ROUTES 16

/* An address range, from .start to the start of the next range, in which one route is the longest match. */
struct range {
	uint32_t start;
	uint32_t route; /* index into the topology's routes, or GN_NONE */
};

/* A node's routes as disjoint ranges, ascending. */
struct gn_path_table {
	struct range *ranges;
	uint32_t n;
};

/* A host or router, and its port on a LAN. */
struct gn_path_attachment {
	uint32_t node, port;
};

static bool holds(const struct gn_route *r, uint32_t ip)
{
	return gn_in_prefix(ip, r->prefix, r->bits);
}

static int compare_routes(const void *a, const void *b, void *routes)
{
	const struct gn_route *x = (const struct gn_route *)routes + *(const uint32_t *)a;
	const struct gn_route *y = (const struct gn_route *)routes + *(const uint32_t *)b;

	if (x->prefix != y->prefix)
		return x->prefix < y->prefix ? -1 : 1;
	return x->bits - y->bits;
}

static void put_range(struct gn_path_table *table, uint32_t start, uint32_t route)
{
	if (table->n && table->ranges[table->n - 1].start == start)
		table->n--;
	table->ranges[table->n++] = (struct range){ start, route };
}

/* Convert routes to disjoint ranges. @order lists each route after all routes whose prefix contains it.
 * Nested prefixes form a stack: where the innermost one ends, the enclosing one resumes. */
static void list_ranges(struct gn_path_table *table, const struct gn_route *routes, const uint32_t *order,
			uint32_t n)
{
	uint32_t stack[33], depth = 0;

	for (uint32_t i = 0; i <= n; i++) {
		while (depth && (i == n || !holds(&routes[stack[depth - 1]], routes[order[i]].prefix))) {
			const struct gn_route *ended = &routes[stack[--depth]];
			const uint64_t end = ended->prefix + (UINT64_C(1) << (32 - ended->bits));

			if (end <= UINT32_MAX)
				put_range(table, (uint32_t)end, depth ? stack[depth - 1] : GN_NONE);
		}
		if (i == n)
			break;
		stack[depth++] = order[i];
		put_range(table, routes[order[i]].prefix, order[i]);
	}
}

static void make_table(struct gn_paths *w, uint32_t node)
{
	const struct gn_node *v = &w->t->nodes[node];
	struct gn_path_table *table = &w->tables[node];
	GN_CLEANUP(gn_free_p) uint32_t *order = gn_alloc(v->n_routes, sizeof(*order));

	/* Each route starts at most two ranges: its own, and the one after its end. */
	table->ranges = gn_alloc(2 * (size_t)v->n_routes, sizeof(*table->ranges));
	for (uint32_t i = 0; i < v->n_routes; i++)
		order[i] = v->first_route + i;
	qsort_r(order, v->n_routes, sizeof(*order), compare_routes, (void *)w->t->routes);
	list_ranges(table, w->t->routes, order, v->n_routes);
}

static uint32_t search_table(const struct gn_path_table *table, uint32_t ip)
{
	const uint32_t n = GN_BISECT(i, 0, table->n, table->ranges[i].start <= ip);

	return n ? table->ranges[n - 1].route : GN_NONE;
}

static uint32_t search_routes(const struct gn_topology *t, const struct gn_node *v, uint32_t ip)
{
	uint32_t best = GN_NONE;

	for (uint32_t i = v->first_route; i < v->first_route + v->n_routes; i++) {
		if (holds(&t->routes[i], ip) && (best == GN_NONE || t->routes[i].bits > t->routes[best].bits))
			best = i;
	}
	return best;
}

/* Return the longest-prefix route from @node to @to, or NULL. */
static const struct gn_route *find_route(struct gn_paths *w, uint32_t node, uint32_t to)
{
	const struct gn_node *v = &w->t->nodes[node];
	const uint32_t ip = w->t->nodes[to].ip;
	uint32_t route;

	if (v->n_routes < MIN_TABLE_ROUTES) {
		route = search_routes(w->t, v, ip);
	} else {
		if (!w->tables[node].ranges)
			make_table(w, node);
		route = search_table(&w->tables[node], ip);
	}
	return route == GN_NONE ? NULL : &w->t->routes[route];
}

/* Return the port of @node on this LAN, or GN_NONE. */
static uint32_t port_on_lan(const struct gn_paths *w, uint32_t lan, uint32_t node)
{
	const uint32_t end = w->first_attachment[lan + 1];
	const uint32_t at = GN_BISECT(i, w->first_attachment[lan], end, w->attachments[i].node < node);

	return at < end && w->attachments[at].node == node ? w->attachments[at].port : GN_NONE;
}

/* Return the link on which a switch forwards a frame for @next: down the spanning tree if @next is below
 * the switch, otherwise up. Return GN_NONE if @next is not on this LAN. */
static uint32_t link_in_lan(const struct gn_paths *w, uint32_t at, uint32_t next)
{
	const struct gn_topology *t = w->t;
	const uint32_t port = port_on_lan(w, t->nodes[at].lan, next);

	if (port == GN_NONE)
		return GN_NONE;
	uint32_t down = t->ports[port].link, below = gn_other_end(t, down, next);

	while (below != at && t->nodes[below].uplink != GN_NONE) {
		down = t->nodes[below].uplink;
		below = gn_other_end(t, down, below);
	}
	return below == at ? down : t->nodes[at].uplink;
}

uint32_t gn_paths_next_link(struct gn_paths *w, uint32_t at, uint32_t to, uint32_t *next, uint8_t *ttl)
{
	const struct gn_node *v = &w->t->nodes[at];

	if (gn_bridges(v->kind))
		return link_in_lan(w, at, *next);
	if (!(*ttl)--)
		return GN_NONE;
	const struct gn_route *route = find_route(w, at, to);

	if (!route)
		return GN_NONE;
	*next = route->via == GN_NONE ? to : route->via;
	return w->t->ports[v->first_port + route->port].link;
}

uint32_t gn_paths_trace(struct gn_paths *w, uint32_t from, uint32_t to, uint32_t *ret, uint32_t max)
{
	uint32_t at = from, next = from, k = 0;
	uint8_t ttl = GN_TTL;

	for (; at != to; k++) {
		const uint32_t link = gn_paths_next_link(w, at, to, &next, &ttl);

		if (link == GN_NONE || k == max)
			return 0;
		ret[k] = 2 * link + (w->t->links[link].node[0] == at ? 0 : 1);
		at = gn_other_end(w->t, link, at);
	}
	return k;
}

/* ---- initialization ---- */

/* Group the ports by LAN with a counting sort; they are already ordered by node. The fill cursor of LAN i
 * is first_attachment[i + 1], which therefore ends up as the start of LAN i + 1. */
static void list_attachments(struct gn_paths *w)
{
	const struct gn_topology *t = w->t;
	uint32_t *cursor = w->first_attachment + 1;

	for (uint32_t i = 0; i < t->n_ports; i++) {
		const uint32_t lan = gn_port_lan(t, &t->ports[i]);

		if (lan != GN_NONE)
			cursor[lan + 1]++;
	}
	for (uint32_t lan = 0; lan < t->n_lans; lan++)
		cursor[lan + 1] += cursor[lan];
	for (uint32_t i = 0; i < t->n_ports; i++) {
		const uint32_t lan = gn_port_lan(t, &t->ports[i]);

		if (lan != GN_NONE)
			w->attachments[cursor[lan]++] =
				(struct gn_path_attachment){ gn_port_node(t, &t->ports[i]), i };
	}
}

void gn_paths_init(struct gn_paths *w, const struct gn_topology *t)
{
	*w = (struct gn_paths){
		.t = t,
		.tables = gn_alloc(t->n_nodes, sizeof(*w->tables)),
		.attachments = gn_alloc(t->n_ports, sizeof(*w->attachments)),
		.first_attachment = gn_alloc(t->n_lans + 2u, sizeof(*w->first_attachment)),
	};
	list_attachments(w);
}

void gn_paths_done(struct gn_paths *w)
{
	for (uint32_t v = 0; w->tables && v < w->t->n_nodes; v++)
		free(w->tables[v].ranges);
	free(w->tables);
	free(w->attachments);
	free(w->first_attachment);
}
