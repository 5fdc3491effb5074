/* SPDX-License-Identifier: MIT */
/*
 * Who hears whose broadcasts. A lane is the frames of one tag, or of none, at one interface. Switches, links
 * and tunnels join lanes; a link that joins two a second time closes a loop.
 */
#include <string.h>

#include "topo/graph.h"
#include "topo/lab.h"

enum { LANES_MAX = 1 << 24 };

struct lanes {
	struct gn_lab *l;
	uint16_t number[GN_VLAN_MAX + 1]; /* of the tags that are used; 0: no tag */
	uint32_t n;			  /* of an interface */
	uint32_t *parent;		  /* union-find */
	enum gn_stp *stp;		  /* by LAN: what its switches do that do not say */
};

static void count_tags(struct lanes *s)
{
	for (uint32_t k = 0; k < s->l->e->n_interfaces; k++) {
		const struct gn_interface *i = &s->l->e->interfaces[k];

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
	return (uint32_t)(i - s->l->e->interfaces) * s->n + s->number[tag];
}

/* Return, like the next: were they joined already? */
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
	uint32_t first[GN_VLAN_MAX + 1]; /* lane of each VLAN */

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
	const struct gn_interface *other = s->l->e->interfaces;

	while (other < i && !are_ends(i, other))
		other++;
	join_all(s, i, other);
}

static bool may_block(const struct gn_lab *l, uint32_t node)
{
	return l->p->nodes[node].kind == GN_SWITCH && (!l->nodes[node]->stp.at || l->e->setups[node].stp);
}

/* Those that a spanning tree could block, or the others. */
static void join_links(struct lanes *s, bool blockable)
{
	struct gn_lab *l = s->l;
	const struct gn_topology *t = &l->p->t;

	for (uint32_t k = 0; k < t->n_links; k++) {
		const uint32_t at = t->links[k].node[may_block(l, t->links[k].node[1])],
			       lan = t->nodes[at].lan;

		if (may_block(l, at) != blockable ||
		    !join_all(s, gn_interface_at(t, k, 0), gn_interface_at(t, k, 1)))
			continue;
		if (blockable)
			s->stp[lan] = GN_MAX(s->stp[lan], GN_STP_CLASSIC);
		else
			gn_lab_doubt(
				l, l->p->link_places[k],
				"this link closes a loop, in which a broadcast goes round for ever: give it a switch with stp: true");
	}
}

static void choose_stp(struct lanes *s)
{
	struct gn_lab *l = s->l;

	for (uint32_t v = 0; v < l->p->t.n_nodes; v++) {
		const struct gn_yaml *priority = l->nodes[v]->priority.at;
		const enum gn_stp own = GN_MAX(l->e->setups[v].stp, priority ? GN_STP_CLASSIC : GN_STP_OFF);
		const uint32_t lan = l->p->nodes[v].lan;

		if (may_block(l, v))
			s->stp[lan] = GN_MAX(s->stp[lan], own);
		else if (priority)
			gn_lab_doubt(l, priority->key_place,
				     "priority is of no use with stp: false: leave one of them out");
	}
	for (uint32_t v = 0; v < l->p->t.n_nodes; v++) {
		struct gn_setup *setup = &l->e->setups[v];

		if (may_block(l, v) && !setup->stp)
			setup->stp = s->stp[l->p->nodes[v].lan];
		if (setup->stp == GN_STP_RAPID && setup->priority % 4096) /* IEEE 802.1D-2004, table 17-2 */
			gn_lab_doubt(l, l->nodes[v]->priority.at->place,
				     "RSTP knows priorities in steps of 4096: take %u",
				     setup->priority / 4096 * 4096);
	}
}

static bool is_member(const struct gn_lab *l, const struct gn_interface *i)
{
	return !i->bridge && !gn_bridges(l->p->nodes[i->node].kind);
}

/* @of: by lane, 0 at first. */
static void list_segments(struct lanes *s, uint32_t *of)
{
	struct gn_lab *l = s->l;
	struct gn_ethernet *e = l->e;

	for (struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++) {
		uint32_t *number = &of[gn_find_root(s->parent, lane(s, i, 0))];

		if (!*number)
			*number = ++e->n_segments;
		i->segment = *number - 1;
		l->segments[i->segment].n += is_member(l, i);
		l->segments[i->segment].tunnelled |= gn_is_tunnel(i);
	}
	for (struct gn_segment *g = l->segments; g < l->segments + e->n_segments; g->n = 0, g++)
		if (!(g->members = gn_lab_alloc(l, g->n, sizeof(*g->members))))
			return;
	for (struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		if (is_member(l, i))
			l->segments[i->segment].members[l->segments[i->segment].n++] = i;
}

void gn_lab_segments(struct gn_lab *l)
{
	struct lanes s = { .l = l, .stp = gn_lab_alloc(l, l->p->t.n_lans, sizeof(*s.stp)) };

	count_tags(&s);
	const uint32_t n = s.n * l->e->n_interfaces;

	if (n > LANES_MAX) {
		gn_lab_mistake(l, gn_planning_start(l->p),
			       "%u VLANs are too many for %u interfaces: take fewer", s.n - 1,
			       l->e->n_interfaces);
		return;
	}
	GN_CLEANUP(gn_free_p) uint32_t *memory = s.parent = calloc(2 * n + 1, sizeof(*memory));

	l->segments = gn_lab_alloc(l, l->e->n_interfaces, sizeof(*l->segments));
	if (!memory || l->p->report->no_memory) {
		l->p->report->no_memory = true;
		return;
	}
	for (uint32_t k = 0; k < n; k++)
		s.parent[k] = k;
	for (uint32_t v = 0; v < l->p->t.n_nodes; v++)
		(gn_bridges(l->p->nodes[v].kind) ? join_in_switch : join_in_host)(&s, &l->e->setups[v]);
	for (uint32_t k = 0; k < l->e->n_interfaces; k++)
		if (gn_is_tunnel(&l->e->interfaces[k]))
			join_tunnel(&s, &l->e->interfaces[k]);
	join_links(&s, false);
	join_links(&s, true);
	choose_stp(&s);
	list_segments(&s, memory + n);
}
