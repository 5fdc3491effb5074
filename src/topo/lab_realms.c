/* SPDX-License-Identifier: MIT */
/* What must be there only once in an address realm (RFC 2663, 2.1): the segments with no NAT between them. */
#include "topo/graph.h"
#include "topo/lab.h"

struct realms {
	struct gn_lab *l;
	uint32_t *parent; /* union-find, by segment; without NAT all are one */
};

static uint32_t realm_of(const struct realms *r, const struct gn_interface *i)
{
	return gn_find_root(r->parent, i->segment);
}

static void find_realms(struct realms *r)
{
	const struct gn_ethernet *e = r->l->e;
	const struct gn_interface *end = e->interfaces + e->n_interfaces, *before = NULL;
	bool nat = false;

	for (const struct gn_interface *i = e->interfaces; i < end; i++)
		nat |= i->masquerade;
	for (uint32_t s = 0; nat && s < e->n_segments; s++)
		r->parent[s] = s;
	for (const struct gn_interface *i = e->interfaces; i < end; i++) {
		if (!e->setups[i->node].forwards || i->masquerade)
			continue;
		if (before && before->node == i->node)
			r->parent[realm_of(r, i)] = realm_of(r, before);
		before = i;
	}
}

static bool collide(const struct realms *r, const struct gn_lab_address *a, const struct gn_lab_address *b)
{
	if (gn_ip_is_link_local(&a->ip))
		return a->of->segment == b->of->segment;
	return a->ip.family == AF_INET6 || a->of->node == b->of->node ||
	       realm_of(r, a->of) == realm_of(r, b->of);
}

static void check_addresses(struct realms *r)
{
	struct gn_lab *l = r->l;
	size_t n;
	const struct gn_lab_address *all = gn_lab_addresses(l, false, &n);

	for (size_t k = 1; k < n; k++) {
		for (const struct gn_lab_address *b = &all[k], *a = b;
		     a > all && !gn_ip_compare(&(--a)->ip, &b->ip);) {
			if (!collide(r, a, b))
				continue;
			gn_lab_doubt(l, gn_lab_place_of_ip(l, b->of),
				     "%s is the address of %s of %s already: give %s another", GN_IP(&a->ip),
				     a->of->name, gn_lab_name(l, a->of->node), gn_lab_name(l, b->of->node));
			break;
		}
	}
}

/* The interface by which a router leads into a network, or NULL. With proxy ARP it is split on purpose. */
static const struct gn_interface *router_of(const struct gn_lab *l, const struct gn_lab_address *network)
{
	const struct gn_segment *g = &l->segments[network->of->segment];

	for (uint32_t m = 0; !g->tunnelled && m < g->n; m++) {
		const struct gn_interface *i = g->members[m];

		if (l->e->setups[i->node].forwards && !i->proxy_arp && gn_interface_ip_near(i, &network->ip))
			return i;
	}
	return NULL;
}

/* Routes lead to one place. Segments that no router leads into may be alike. */
static void check_networks(struct realms *r)
{
	struct gn_lab *l = r->l;
	size_t n;
	struct gn_lab_address *all = gn_lab_addresses(l, true, &n);

	for (size_t k = 0; k < n; k++) {
		all[k].of = router_of(l, &all[k]);
		for (const struct gn_lab_address *b = &all[k], *a = b;
		     b->of && a > all && gn_ip_same_network(&(--a)->ip, &b->ip);) {
			if (!a->of || !collide(r, a, b))
				continue;
			gn_lab_doubt(
				l, gn_lab_place_of_ip(l, b->of),
				"%s is behind both %s of %s and %s of %s: give each a network of its own",
				GN_PREFIX(&a->ip), a->of->name, gn_lab_name(l, a->of->node), b->of->name,
				gn_lab_name(l, b->of->node));
			break;
		}
	}
}

/* They know each other by their addresses. */
static void check_members(struct realms *r)
{
	struct gn_lab *l = r->l;
	const struct gn_gossip *g = &l->p->t.gossip;
	const struct gn_interface *first = NULL;

	for (uint32_t m = 0; (!g->by_programs || g->maelstrom) && m < g->n_members; m++) {
		const uint32_t v = g->members[m];
		const struct gn_ip ip = gn_ip_of(l->p->nodes[v].ip, 32);
		const struct gn_interface *i = gn_lab_own(l, v, &ip);

		first = first ? first : i;
		if (!i)
			gn_lab_mistake(
				l, l->nodes[v]->raw.place,
				"%s gossips, but has no fixed IPv4 address: give it one, or name the others in gossip.on",
				gn_lab_name(l, v));
		else if (realm_of(r, i) != realm_of(r, first))
			gn_lab_doubt(
				l, l->nodes[v]->raw.place,
				"%s and %s cannot gossip across NAT: name those of one side in gossip.on",
				gn_lab_name(l, first->node), gn_lab_name(l, v));
		else
			continue;
		return;
	}
}

void gn_lab_check_realms(struct gn_lab *l)
{
	struct realms r = { l, gn_lab_alloc(l, l->e->n_segments, sizeof(*r.parent)) };

	if (!r.parent || !l->e->own_addresses)
		return;
	find_realms(&r);
	check_addresses(&r);
	if (!gn_report_has_mistakes(l->p->report))
		check_networks(&r);
	check_members(&r);
}
