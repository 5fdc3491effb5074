/* SPDX-License-Identifier: MIT */
/* Plans the LANs, which are sets of connected switches. Each gets a checked list of its hosts and routers,
 * and a spanning tree, so that frames cannot loop. */
#include <string.h>

#include "topo/paths.h"
#include "topo/routing/routing.h"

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

void gn_planning_lans(struct gn_planning *p)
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
}
