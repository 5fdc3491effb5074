/* SPDX-License-Identifier: MIT */
/*
 * Computes the broadcast domains (segments) and decides where STP is needed. A "lane" is one VLAN tag, or the
 * untagged traffic, on one interface. Switches, links and tunnels merge lanes in a union-find structure. A
 * link between two lanes that are already merged closes a loop. Missing addresses and routes are derived from
 * the segments, which also reveal most configuration errors.
 */
#include <string.h>

#include "topo/ethernet/planning.h"
#include "topo/graph.h"

enum { LANES_MAX = 1 << 24 };

struct lanes {
	struct gn_eth_planner *ep;
	uint16_t number[GN_VLAN_MAX + 1]; /* lane offset of each tag in use; tag 0 is untagged */
	uint32_t n;			  /* lanes per interface */
	uint32_t *parent;		  /* union-find */
	enum gn_stp *stp;		  /* by LAN: STP mode of the switches that do not set one */
};

static void count_tags(struct lanes *s)
{
	for (uint32_t k = 0; k < s->ep->e->n_interfaces; k++) {
		const struct gn_interface *i = &s->ep->e->interfaces[k];

		s->number[i->vlan] = 1;
		for (uint32_t t = 0; t < i->n_trunk; t++)
			s->number[i->trunk[t]] = 1;
	}
	for (uint32_t tag = 0; tag <= GN_VLAN_MAX; tag++)
		if (!tag || s->number[tag])
			s->number[tag] = (uint16_t)s->n++;
}

static uint32_t lane(const struct lanes *s, const struct gn_interface *i, uint16_t tag)
{
	return (uint32_t)(i - s->ep->e->interfaces) * s->n + s->number[tag];
}

/* Merge two lanes. Like join_all(), return whether they were already merged. */
static bool join(struct lanes *s, uint32_t a, uint32_t b)
{
	a = gn_find_root(s->parent, a);
	b = gn_find_root(s->parent, b);
	s->parent[GN_MAX(a, b)] = GN_MIN(a, b);
	return a == b;
}

static bool join_all(struct lanes *s, const struct gn_interface *a, const struct gn_interface *b)
{
	bool again = false;

	for (uint32_t k = 0; k < s->n; k++)
		again |= join(s, lane(s, a, 0) + k, lane(s, b, 0) + k);
	return again;
}

static void join_vlan(struct lanes *s, uint32_t *first, uint32_t member)
{
	if (*first == GN_NONE)
		*first = member;
	join(s, *first, member);
}

static void join_in_switch(struct lanes *s, const struct gn_setup *setup)
{
	uint32_t first[GN_VLAN_MAX + 1]; /* first lane of each VLAN */

	memset(first, 0xff, sizeof(first));
	for (const struct gn_interface *i = setup->interfaces; i < setup->interfaces + setup->n_interfaces;
	     i++) {
		if (!setup->vlans)
			join_all(s, i, setup->interfaces);
		if (i->vlan)
			join_vlan(s, &first[i->vlan], lane(s, i, 0));
		for (uint32_t k = 0; k < i->n_trunk; k++)
			join_vlan(s, &first[i->trunk[k]], lane(s, i, i->trunk[k]));
	}
}

static void join_in_host(struct lanes *s, const struct gn_setup *setup)
{
	for (const struct gn_interface *i = setup->interfaces; i < setup->interfaces + setup->n_interfaces;
	     i++) {
		if (i->bridge)
			join_all(s, i, i->bridge);
		if (i->type == GN_INTERFACE_VLAN)
			join(s, lane(s, i, 0), lane(s, i->parent, i->vlan));
	}
}

static bool are_ends(const struct gn_interface *a, const struct gn_interface *b)
{
	if (a->type != b->type || a->vni != b->vni)
		return false;
	return a->type == GN_INTERFACE_VXLAN ||
	       (!gn_ip_compare(&a->local, b->remotes) && !gn_ip_compare(&b->local, a->remotes));
}

static void join_tunnel(struct lanes *s, const struct gn_interface *i)
{
	const struct gn_interface *other = s->ep->e->interfaces;

	while (other < i && !are_ends(i, other))
		other++;
	join_all(s, i, other);
}

static bool may_block(const struct gn_eth_planner *ep, uint32_t node)
{
	return ep->p->nodes[node].kind == GN_SWITCH && (!ep->nodes[node]->stp.at || ep->e->setups[node].stp);
}

/* Merge the lanes across either the links that STP can block (@blockable) or all other links. */
static void join_links(struct lanes *s, bool blockable)
{
	struct gn_eth_planner *ep = s->ep;
	const struct gn_topology *t = &ep->p->t;

	for (uint32_t k = 0; k < t->n_links; k++) {
		const uint32_t at = t->links[k].node[may_block(ep, t->links[k].node[1])],
			       lan = t->nodes[at].lan;

		if (may_block(ep, at) != blockable ||
		    !join_all(s, gn_interface_at(t, k, 0), gn_interface_at(t, k, 1)))
			continue;
		if (blockable)
			s->stp[lan] = GN_MAX(s->stp[lan], GN_STP_CLASSIC);
		else
			gn_eth_strict_error(ep, ep->p->link_places[k],
					    "this link closes a loop in which broadcasts "
					    "circulate forever; add a switch with \"stp: true\"");
	}
}

static void choose_stp(struct lanes *s)
{
	struct gn_eth_planner *ep = s->ep;

	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++) {
		const struct gn_yaml *priority = ep->nodes[v]->priority.at;
		const enum gn_stp own = GN_MAX(ep->e->setups[v].stp, priority ? GN_STP_CLASSIC : GN_STP_OFF);
		const uint32_t lan = ep->p->nodes[v].lan;

		if (may_block(ep, v))
			s->stp[lan] = GN_MAX(s->stp[lan], own);
		else if (priority)
			gn_eth_strict_error(ep, priority->key_loc,
					    "the key \"priority\" has no effect with "
					    "\"stp: false\"; remove one of them");
	}
	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++) {
		struct gn_setup *setup = &ep->e->setups[v];

		if (may_block(ep, v) && !setup->stp)
			setup->stp = s->stp[ep->p->nodes[v].lan];
		if (setup->stp == GN_STP_RAPID && setup->priority % 4096) /* IEEE 802.1D-2004, table 17-2 */
			gn_eth_strict_error(ep, ep->nodes[v]->priority.at->loc,
					    "an RSTP priority must be a multiple of 4096, such as %u",
					    setup->priority / 4096 * 4096);
	}
}

static bool is_member(const struct gn_eth_planner *ep, const struct gn_interface *i)
{
	return !i->bridge && !gn_bridges(ep->p->nodes[i->node].kind);
}

/* Number the segments and list their members. @of is a zeroed scratch array, indexed by lane. */
static void list_segments(struct lanes *s, uint32_t *of)
{
	struct gn_eth_planner *ep = s->ep;
	struct gn_ethernet *e = ep->e;

	for (struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++) {
		uint32_t *number = &of[gn_find_root(s->parent, lane(s, i, 0))];

		if (!*number)
			*number = ++e->n_segments;
		i->segment = *number - 1;
		ep->segments[i->segment].n += is_member(ep, i);
		ep->segments[i->segment].tunneled |= gn_is_tunnel(i);
	}
	for (struct gn_segment *g = ep->segments; g < ep->segments + e->n_segments; g->n = 0, g++)
		g->members = gn_planning_array(ep->p, g->n, sizeof(*g->members));
	for (struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		if (is_member(ep, i))
			ep->segments[i->segment].members[ep->segments[i->segment].n++] = i;
}

void gn_eth_segments(struct gn_eth_planner *ep)
{
	struct lanes s = { .ep = ep, .stp = gn_planning_array(ep->p, ep->p->t.n_lans, sizeof(*s.stp)) };

	count_tags(&s);
	const uint32_t n = s.n * ep->e->n_interfaces;

	if (n > LANES_MAX) {
		gn_eth_error(ep, gn_planning_start(ep->p),
			     "%u VLANs are too many for a network with %u interfaces", s.n - 1,
			     ep->e->n_interfaces);
		return;
	}
	GN_CLEANUP(gn_free_p) uint32_t *memory = s.parent = gn_alloc(2 * n + 1, sizeof(*memory));

	ep->segments = gn_planning_array(ep->p, ep->e->n_interfaces, sizeof(*ep->segments));

	for (uint32_t k = 0; k < n; k++)
		s.parent[k] = k;
	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++)
		(gn_bridges(ep->p->nodes[v].kind) ? join_in_switch : join_in_host)(&s, &ep->e->setups[v]);
	for (uint32_t k = 0; k < ep->e->n_interfaces; k++)
		if (gn_is_tunnel(&ep->e->interfaces[k]))
			join_tunnel(&s, &ep->e->interfaces[k]);
	join_links(&s, false);
	join_links(&s, true);
	choose_stp(&s);
	list_segments(&s, memory + n);
}
