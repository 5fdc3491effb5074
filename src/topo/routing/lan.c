/* SPDX-License-Identifier: MIT */
/* Plans the LANs: their kind, their shared switches and their spanning trees. */
#include <string.h>

#include "topo/layout/layout.h"
#include "topo/paths.h"
#include "topo/routing/routing.h"

/* Chooses between `lan: direct` and `lan: ethernet`, from the key `lan` or from the features that the file
 * uses. */

/* The first feature found in the file that requires `lan: ethernet`. */
struct use {
	const char *what;
	struct gn_location place;
	const char *not_simulated; /* the first such feature other than `drop` */
};

static void note(struct use *u, const char *what, struct gn_location place)
{
	if (!u->what)
		*u = (struct use){ .what = what, .place = place };
	if (!u->not_simulated && strcmp(what, "drop") != 0)
		u->not_simulated = what;
}

static struct use find_requirement(const struct gn_planning *p)
{
	const struct gn_schema *s = &gn_node_schema;
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	struct use u = { 0 };

	if (p->nets)
		note(&u, "networks", gn_planning_find_networks(p)->key_loc);
	for (size_t i = 0; i < p->n_ends; i++)
		if (p->ends[i].map->first)
			note(&u, p->ends[i].map->first->key, p->ends[i].map->first->key_loc);
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		for (const struct gn_key *k = s->keys; k < s->keys + s->n; k++)
			if (k->kinds && gn_field_of(&nodes[i], k)->at)
				note(&u, k->name, gn_field_of(&nodes[i], k)->at->key_loc);
	}
	for (uint32_t i = 0; !gn_is_pairwise(&p->t) && i < p->t.n_groups; i++)
		if (p->groups[i].kind == GN_HUB)
			note(&u, "a hub", gn_names_find(&p->names, p->groups[i].name)->place);
	if (p->raw->routing.number != GN_ROUTING_STATIC)
		note(&u, "routing", p->raw->routing.at->key_loc);
	if (p->raw->tuned.at && !p->raw->tuned.number)
		note(&u, "tuned", p->raw->tuned.at->key_loc);
	return u;
}

/* Return a feature that makes `lan: ethernet` the default, or NULL. These features also work with `lan:
 * direct`, but their users expect ARP and rerouting. */
static const char *find_preference(const struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (uint32_t i = 0; i < p->raw->schedule.n; i++) {
		if (entries[i].verb[GN_ACTION_RUN].at)
			return "commands";
		if (entries[i].carrier.number)
			return "carrier";
	}
	return NULL;
}

/* Such a node needs an address for each link, or its replies would all take the link that has failed. */
static bool fails_over(const struct gn_raw_node *node)
{
	const struct gn_raw_route *routes = node->routes.items;

	for (uint32_t k = 0; k < node->routes.n; k++)
		if (gn_raw_route_fails_over(&routes[k]))
			return true;
	return node->multihomed.number;
}

/* Select `lan: ethernet`. Addresses are assigned per interface if the file configures addresses, NAT,
 * interfaces, forwarding or routing. */
static void begin_ethernet(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	struct gn_ethernet *e = p->ethernet = gn_arena_alloc(&p->arena, sizeof(*e));

	for (size_t i = 0; i < p->n_ends; i++)
		p->explicit_addressing |=
			gn_yaml_get(p->ends[i].map, "ip") || gn_yaml_get(p->ends[i].map, "masquerade");
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		p->explicit_addressing |= nodes[i].interfaces.n > 0;
		e->own_addresses |= fails_over(&nodes[i]);
		e->own_addresses |=
			nodes[i].forwards.at && nodes[i].forwards.number != gn_forwards(nodes[i].kind.number);
	}
	p->explicit_addressing |= p->nets != NULL;
	e->untuned = !p->raw->tuned.number;
	e->routing = (enum gn_routing)p->raw->routing.number;
	e->own_addresses |= p->explicit_addressing || e->routing != GN_ROUTING_STATIC;
}

int gn_planning_lan_kind(struct gn_planning *p)
{
	const struct gn_field *lan = &p->raw->lan;
	const struct use need = find_requirement(p);
	const char *live = need.not_simulated ? need.not_simulated : find_preference(p);
	const char *used = live ? live : need.what;

	p->t.lan_reason = lan->at ? "the file says so" : "nothing in the file needs an ethernet";
	if (p->t.hidden_switch)
		p->t.lan_reason = "the file has no links, so one switch connects all hosts";
	if (lan->number == GN_LAN_ETHERNET || lan->bad) {
		begin_ethernet(p);
		return 0;
	}
	if (need.what && lan->at)
		gn_diag_error(p->diag, need.place,
			      "%s requires \"lan: ethernet\"; set that value, or remove the key \"lan\"",
			      need.what);
	else if (need.what && gn_is_pairwise(&p->t))
		gn_diag_error(p->diag, need.place, "%s requires a topology with links", need.what);
	if (!used || lan->at || gn_is_pairwise(&p->t))
		return 0;
	p->t.lan_reason = gn_arena_format(&p->arena, "the file uses %s", used);
	begin_ethernet(p);

	p->ethernet->only_drops = !live;
	return 0;
}

/* Validates switches with `shared: true`, whose hosts and routers share one rate. */

/* The first member link of a shared switch, which all other member links must match. .end is the switch's
 * end. */
struct access {
	uint32_t link;
	uint8_t end;
	bool seen;
};

static const char *rate_text(const struct gn_shape *s, char buf[GN_UNIT_TEXT])
{
	return s->rate_bps ? gn_unit_format(GN_QUANTITY_RATE, s->rate_bps, buf) : "unlimited";
}

/* Check that link @l, whose end @end is at a shared switch, has the same rate as the switch's first member
 * link. */
static void check_member(struct gn_planning *p, struct access *first, uint32_t l, uint8_t end)
{
	const struct gn_link *link = &p->links[l], *other = &p->links[first->link];
	const struct gn_node *nodes = p->nodes;
	char text[2][GN_UNIT_TEXT];

	if (!first->seen) {
		*first = (struct access){ .link = l, .end = end, .seen = true };
		return;
	}
	for (int to = 1; to >= 0; to--) {
		const struct gn_shape *s = &link->shape[to ? !end : end];
		const struct gn_shape *t = &other->shape[to ? !first->end : first->end];

		if (gn_shape_equal(s, t, GN_SHAPE_RATE))
			continue;
		gn_diag_error(p->diag, p->link_places[l],
			      "the rate %s the shared switch %s is %s for %s but "
			      "%s for %s%s; use the same rate on all its links",
			      to ? "to" : "from", nodes[link->node[end]].name, rate_text(s, text[0]),
			      nodes[link->node[!end]].name, rate_text(t, text[1]),
			      nodes[other->node[!first->end]].name,
			      s->rate_bps == t->rate_bps ? ", with a different overhead" : "");
		return;
	}
}

/* A shared queue has a constant rate and drops at its tail. Return false after reporting an error. */
static bool is_shareable(struct gn_planning *p, uint32_t l, uint8_t end)
{
	const struct gn_link *link = &p->links[l];
	const char *key = gn_shape_beyond_netem(&link->shape[0]);

	key = key ? key : gn_shape_beyond_netem(&link->shape[1]);
	if (key)
		gn_diag_error(p->diag, p->link_places[l], GN_UNSHAREABLE_FORMAT, key,
			      p->nodes[link->node[end]].name);
	return !key;
}

/* Check that each shared switch of an entry has a member link with a rate. */
static void check_entry(struct gn_planning *p, const struct gn_raw_node *n, const struct access *firsts)
{
	const struct gn_name *name = n->name.text ? gn_names_find(&p->names, n->name.text) : NULL;

	if (!n->shared.number || n->raw.bad || !name || name->broken ||
	    !gn_bridges(p->nodes[name->first].kind))
		return;
	for (uint32_t v = name->first; v < name->first + name->count; v++) {
		const struct gn_link *link = &p->links[firsts[v].link];

		if (firsts[v].seen && (link->shape[0].rate_bps || link->shape[1].rate_bps))
			continue;
		gn_diag_error(p->diag, n->shared.at->loc,
			      "switch %s has \"shared: true\", but no rate limit to "
			      "share; set \"rate\" on its links to hosts and routers",
			      p->nodes[v].name);
		return;
	}
}

int gn_planning_access(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	bool any = false;

	for (uint32_t v = 0; p->nodes && v < p->t.n_nodes; v++)
		any |= p->nodes[v].shared;
	/* Skip the check after an error: missing links would cause follow-up errors. */
	if (!any || gn_diag_has_errors(p->diag))
		return 0;
	GN_CLEANUP(gn_free_p) struct access *firsts = gn_alloc(p->t.n_nodes, sizeof(*firsts));

	for (uint32_t l = 0; l < p->t.n_links; l++) {
		const struct gn_link *link = &p->links[l];

		for (uint8_t end = 0; end < 2; end++) {
			if (!p->nodes[link->node[end]].shared || gn_bridges(p->nodes[link->node[!end]].kind))
				continue;
			if (!is_shareable(p, l, end))
				return 0;
			check_member(p, &firsts[link->node[end]], l, end);
		}
	}
	for (uint32_t i = 0; i < p->raw->nodes.n; i++)
		check_entry(p, &nodes[i], firsts);
	return 0;
}

/* Finds the LANs (sets of connected switches) and computes a spanning tree for each, so that frames cannot
 * loop. */

/* Breadth-first search over the switches of one LAN. */
struct search {
	struct gn_planning *p;
	uint32_t *queue;
	uint32_t *seen; /* by node: number of the last search that visited it */
	uint32_t *via;	/* by node: the link over which it was reached */
	uint32_t number;
};

/* Visit all switches reachable from @start, nearest first. Return the number of switches in the queue. */
static uint32_t search_from(struct search *s, uint32_t start)
{
	const struct gn_topology *t = &s->p->t;
	uint32_t n = 0;

	s->number++;
	s->seen[start] = s->number;
	s->via[start] = GN_NONE;
	s->queue[n++] = start;
	for (uint32_t i = 0; i < n; i++) {
		const struct gn_node *v = &t->nodes[s->queue[i]];

		for (uint32_t k = 0; k < v->n_ports; k++) {
			const struct gn_port *port = &t->ports[v->first_port + k];
			uint32_t other = gn_peer_of(t, port);

			if (!gn_bridges(t->nodes[other].kind) || s->seen[other] == s->number)
				continue;
			s->seen[other] = s->number;
			s->via[other] = port->link;
			s->queue[n++] = other;
		}
	}
	return n;
}

/* Return a central switch, to keep the spanning tree shallow: the midpoint of a longest path, found with
 * two searches (exact in a tree). */
static uint32_t find_center(struct search *s, uint32_t start)
{
	uint32_t n = search_from(s, start), length = 0, middle;

	n = search_from(s, s->queue[n - 1]);
	middle = s->queue[n - 1];
	for (uint32_t v = middle; s->via[v] != GN_NONE; v = gn_other_end(&s->p->t, s->via[v], v))
		length++;
	for (uint32_t i = 0; i < length / 2; i++)
		middle = gn_other_end(&s->p->t, s->via[middle], middle);
	return middle;
}

/* Build a LAN's spanning tree, and block all other links between its switches, including parallel links. */
static void span_lan(struct search *s, uint32_t lan)
{
	struct gn_planning *p = s->p;
	uint32_t n = search_from(s, find_center(s, p->lans[lan].first_switch));

	for (uint32_t i = 0; i < n; i++) {
		p->nodes[s->queue[i]].lan = lan;
		p->nodes[s->queue[i]].uplink = s->via[s->queue[i]];
	}
	for (uint32_t i = 0; i < n; i++) {
		const struct gn_node *v = &p->nodes[s->queue[i]];

		for (uint32_t k = 0; k < v->n_ports; k++) {
			const struct gn_port *port = &p->ports[v->first_port + k];
			const struct gn_node *other = &p->nodes[gn_peer_of(&p->t, port)];

			if (gn_bridges(other->kind))
				p->links[port->link].blocked =
					v->uplink != port->link && other->uplink != port->link;
		}
	}
}

static void find_lans(struct gn_planning *p, struct search *s)
{
	size_t cap = 0;

	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		if (!gn_bridges(p->nodes[v].kind) || p->nodes[v].lan != GN_NONE)
			continue;
		*GN_APPEND(p->lans, p->t.n_lans, cap) =
			(struct gn_lan){ .first_switch = v, .router = GN_NONE };
		span_lan(s, p->t.n_lans - 1);
	}
}

/* Reject a second link from a node into the same LAN, which could never carry frames. Report one error per
 * entry of the file. */
static void check_one_port_each(struct gn_planning *p, uint32_t *last_member)
{
	const struct gn_location *last = NULL;

	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		const struct gn_node *n = &p->nodes[v];

		for (uint32_t k = 0; !gn_bridges(n->kind) && k < n->n_ports; k++) {
			const struct gn_port *port = &p->ports[n->first_port + k];
			const struct gn_location *at = &p->link_places[port->link];
			uint32_t lan = gn_port_lan(&p->t, port);
			bool again = lan != GN_NONE && last_member[lan] == v + 1;

			/* valid on Ethernet, for example with one link per VLAN */
			if (again && p->ethernet) {
				p->ethernet->own_addresses = true;
			} else if (again && (!last || memcmp(last, at, sizeof(*at)))) {
				gn_diag_error(p->diag, *at,
					      "%s is already linked to the LAN of switch %s; a "
					      "second link would be unused",
					      n->name, p->nodes[p->lans[lan].first_switch].name);
				last = at;
			}
			if (lan != GN_NONE)
				last_member[lan] = v + 1;
		}
	}
}

/* List the hosts and routers of each LAN in ascending order. */
static void list_members(struct gn_planning *p)
{
	uint32_t total = 0;

	for (uint32_t i = 0; i < p->t.n_ports; i++) {
		uint32_t lan = gn_port_lan(&p->t, &p->ports[i]);

		if (lan == GN_NONE)
			continue;
		p->lans[lan].n_members++;
		total++;
	}
	p->lan_members = gn_alloc(total, sizeof(*p->lan_members));
	total = 0;
	for (uint32_t i = 0; i < p->t.n_lans; i++) {
		p->lans[i].first_member = total;
		total += p->lans[i].n_members;
		p->lans[i].n_members = 0;
	}
	for (uint32_t i = 0; i < p->t.n_ports; i++) {
		uint32_t v = gn_port_node(&p->t, &p->ports[i]), number = gn_port_lan(&p->t, &p->ports[i]);

		if (number == GN_NONE)
			continue;
		struct gn_lan *lan = &p->lans[number];

		p->lan_members[lan->first_member + lan->n_members++] = v;
		if (gn_forwards(p->nodes[v].kind)) {
			lan->n_routers++;
			lan->router = v;
		}
	}
}

int gn_planning_lans(struct gn_planning *p)
{
	size_t n = p->t.n_nodes + 1u;
	GN_CLEANUP(gn_free_p) uint32_t *queue = gn_alloc(n, sizeof(*queue));
	GN_CLEANUP(gn_free_p) uint32_t *seen = gn_alloc(n, sizeof(*seen));
	GN_CLEANUP(gn_free_p) uint32_t *via = gn_alloc(n, sizeof(*via));
	struct search s = { .p = p, .queue = queue, .seen = seen, .via = via };

	find_lans(p, &s);
	GN_CLEANUP(gn_free_p) uint32_t *last_member = gn_alloc(p->t.n_lans, sizeof(*last_member));

	check_one_port_each(p, last_member);
	list_members(p);
	return 0;
}
