/* SPDX-License-Identifier: MIT */
/* Checks the rules of address realms, which are sets of segments with no NAT between them (RFC 2663, section
 * 2.1): addresses and subnets are unique within a realm, and all gossip members have static addresses in the
 * same one. */
#include "topo/ethernet/planning.h"
#include "topo/graph.h"

struct realms {
	struct gn_eth_planner *ep;
	uint32_t *parent; /* union-find over segments; without NAT there is a single realm */
};

static uint32_t realm_of(const struct realms *r, const struct gn_interface *i)
{
	return gn_find_root(r->parent, i->segment);
}

static void find_realms(struct realms *r)
{
	const struct gn_ethernet *e = r->ep->e;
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

static bool collide(const struct realms *r, const struct gn_eth_address *a, const struct gn_eth_address *b)
{
	if (gn_ip_is_link_local(&a->ip))
		return a->of->segment == b->of->segment;
	return a->ip.family == AF_INET6 || a->of->node == b->of->node ||
	       realm_of(r, a->of) == realm_of(r, b->of);
}

static void check_addresses(struct realms *r)
{
	struct gn_eth_planner *ep = r->ep;
	size_t n;
	const struct gn_eth_address *all = gn_eth_addresses(ep, false, &n);

	for (size_t k = 1; k < n; k++) {
		for (const struct gn_eth_address *b = &all[k], *a = b;
		     a > all && !gn_ip_compare(&(--a)->ip, &b->ip);) {
			if (!collide(r, a, b))
				continue;
			gn_eth_strict_error(ep, gn_eth_place_of_ip(ep, b->of),
					    "address %s is already used by %s of %s; give %s a different one",
					    GN_IP(&a->ip), a->of->name, gn_eth_name(ep, a->of->node),
					    gn_eth_name(ep, b->of->node));
			break;
		}
	}
}

/* Return a router's interface in the subnet, or NULL. Ignore proxy ARP, which splits a subnet on purpose. */
static const struct gn_interface *router_of(const struct gn_eth_planner *ep,
					    const struct gn_eth_address *network)
{
	const struct gn_segment *g = &ep->segments[network->of->segment];

	for (uint32_t m = 0; !g->tunneled && m < g->n; m++) {
		const struct gn_interface *i = g->members[m];

		if (ep->e->setups[i->node].forwards && !i->proxy_arp && gn_interface_ip_near(i, &network->ip))
			return i;
	}
	return NULL;
}

/* Report a subnet that is routed to two places. Segments without a router may reuse a subnet. */
static void check_networks(struct realms *r)
{
	struct gn_eth_planner *ep = r->ep;
	size_t n;
	struct gn_eth_address *all = gn_eth_addresses(ep, true, &n);

	for (size_t k = 0; k < n; k++) {
		all[k].of = router_of(ep, &all[k]);
		for (const struct gn_eth_address *b = &all[k], *a = b;
		     b->of && a > all && gn_ip_same_network(&(--a)->ip, &b->ip);) {
			if (!a->of || !collide(r, a, b))
				continue;
			gn_eth_strict_error(ep, gn_eth_place_of_ip(ep, b->of),
					    "subnet %s is used on two separate networks, at %s "
					    "of %s and at %s of %s; give each its own subnet",
					    GN_PREFIX(&a->ip), a->of->name, gn_eth_name(ep, a->of->node),
					    b->of->name, gn_eth_name(ep, b->of->node));
			break;
		}
	}
}

/* Check that all gossip members have static addresses in one realm, because they identify each other by
 * address. */
static void check_members(struct realms *r)
{
	struct gn_eth_planner *ep = r->ep;
	const struct gn_gossip *g = &ep->p->t.gossip;
	const struct gn_interface *first = NULL;

	for (uint32_t m = 0; (!g->by_programs || g->maelstrom) && m < g->n_members; m++) {
		const uint32_t v = g->members[m];
		const struct gn_ip ip = gn_ip_from_u32(ep->p->nodes[v].ip, 32);
		const struct gn_interface *i = gn_eth_find_in_node(ep, v, &ip);

		first = first ? first : i;
		if (!i)
			gn_eth_error(ep, ep->nodes[v]->raw.loc,
				     "%s needs a static IPv4 address to gossip; set "
				     "one, or list only other nodes in \"gossip.on\"",
				     gn_eth_name(ep, v));
		else if (realm_of(r, i) != realm_of(r, first))
			gn_eth_strict_error(ep, ep->nodes[v]->raw.loc,
					    "%s and %s cannot gossip across NAT; list "
					    "only the nodes of one side in \"gossip.on\"",
					    gn_eth_name(ep, first->node), gn_eth_name(ep, v));
		else if (i->on_network && first->on_network && i->segment != first->segment)
			gn_eth_warn(
				ep, ep->nodes[v]->raw.loc,
				"%s and %s gossip at the addresses of their eth0, which are on different networks; "
				"give a shared network a higher \"priority\", or set \"gossip.on\"",
				gn_eth_name(ep, first->node), gn_eth_name(ep, v));
		else
			continue;
		return;
	}
}

void gn_eth_check_realms(struct gn_eth_planner *ep)
{
	struct realms r = { ep, gn_planning_array(ep->p, ep->e->n_segments, sizeof(*r.parent)) };

	if (!ep->e->own_addresses)
		return;
	find_realms(&r);
	check_addresses(&r);
	if (!gn_diag_has_errors(ep->p->diag))
		check_networks(&r);
	check_members(&r);
}
