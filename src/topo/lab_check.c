/* SPDX-License-Identifier: MIT */
/* Do the addresses of an ethernet go together? */
#include <string.h>

#include "topo/lab.h"

static struct gn_place place_of_ip(const struct gn_lab *l, const struct gn_interface *i)
{
	return gn_lab_raw(l, i)->ip.at ? gn_lab_raw(l, i)->ip.at->place : i->place;
}

static bool is_gossip_address(const struct gn_lab *l, const struct gn_lab_address *a)
{
	return gn_gossips(&l->p->t, a->of->node) && a->ip.family == AF_INET &&
	       gn_ip_number(&a->ip) == l->p->nodes[a->of->node].ip;
}

/* Behind NAT, networks may be alike; but members know each other by their addresses. */
static void check_twice(struct gn_lab *l)
{
	size_t n;
	const struct gn_lab_address *all = gn_lab_addresses(l, false, &n);
	bool nat = false;

	for (uint32_t k = 0; k < l->e->n_interfaces; k++)
		nat |= l->e->interfaces[k].masquerade;
	for (size_t k = 1; k < n; k++) {
		const struct gn_lab_address *a = &all[k - 1], *b = &all[k];
		const bool apart = gn_ip_is_link_local(&a->ip) ||
				   (nat && !(is_gossip_address(l, a) && is_gossip_address(l, b)));

		if (!gn_ip_compare(&a->ip, &b->ip) && (!apart || a->of->segment == b->of->segment))
			gn_lab_doubt(l, place_of_ip(l, b->of),
				     "%s is the address of %s of %s already: give %s another", GN_IP(&a->ip),
				     a->of->name, gn_lab_name(l, a->of->node), gn_lab_name(l, b->of->node));
	}
}

/* If @i is in no network together with another member of its segment: one of those. A router may have
 * networks in which nobody is yet. */
static const struct gn_interface *stranger_of(const struct gn_segment *g, const struct gn_interface *i,
					      int family)
{
	const struct gn_interface *stranger = NULL;

	for (uint32_t m = 0; m < g->n; m++) {
		const struct gn_interface *other = g->members[m];

		for (uint32_t k = 0; other != i && k < other->n_ips; k++) {
			const struct gn_ip *ip = &other->ips[k];

			if (ip->family != family || gn_ip_is_link_local(ip))
				continue;
			if (gn_interface_ip_near(i, ip))
				return NULL;
			stranger = stranger ? stranger : other;
		}
	}
	return stranger;
}

static void check_networks(struct gn_lab *l, const struct gn_segment *g, int family)
{
	for (uint32_t m = g->n; m-- > 0;) {
		const struct gn_interface *i = g->members[m];
		const struct gn_ip *ip = gn_interface_ip(i, family);
		const bool alone = !ip || ip->bits == 8 * gn_ip_size(ip) || gn_ip_is_link_local(ip);
		const struct gn_interface *other = alone ? NULL : stranger_of(g, i, family);

		if (!other)
			continue;
		gn_lab_doubt(
			l, place_of_ip(l, i),
			"%s of %s is not in one network with %s of its neighbour %s: give both the same prefix",
			GN_PREFIX(ip), gn_lab_name(l, i->node), GN_PREFIX(gn_interface_ip(other, family)),
			gn_lab_name(l, other->node));
		return;
	}
}

/* The kernel would send all that is for the network by the first. */
static void check_network_twice(struct gn_lab *l, const struct gn_interface *i, const struct gn_ip *ip)
{
	const struct gn_ip network = gn_ip_network(ip);

	for (const struct gn_interface *other = l->e->setups[i->node].interfaces; other < i; other++) {
		const struct gn_ip *near = gn_interface_ip_near(other, ip);

		if (!near || near->bits != ip->bits || other->segment == i->segment ||
		    gn_ip_is_link_local(ip))
			continue;
		gn_lab_doubt(l, place_of_ip(l, i),
			     "%s has %s behind both %s and %s: give each a network of its own",
			     gn_lab_name(l, i->node), GN_PREFIX(&network), other->name, i->name);
		return;
	}
}

static void check_mac(struct gn_lab *l, const struct gn_interface *i, const struct gn_yaml *y)
{
	const struct gn_segment *g = &l->segments[i->segment];
	char text[GN_MAC_TEXT];

	for (uint32_t m = 0; m < g->n; m++) {
		const struct gn_interface *other = g->members[m];

		if (other->node == i->node || memcmp(other->mac, i->mac, sizeof(i->mac)) ||
		    (other > i && gn_lab_raw(l, other)->mac.at))
			continue;
		gn_lab_doubt(l, y->place, "%s is the MAC address of %s already: give %s another",
			     gn_mac_text(i->mac, text), gn_lab_name(l, other->node), gn_lab_name(l, i->node));
		return;
	}
}

static void check_tunnel(struct gn_lab *l, const struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_interface *local = gn_lab_own(l, i->node, &i->local);
	const char *name = gn_lab_name(l, i->node);

	if (raw->local.at && (!local || local == i))
		gn_lab_doubt(l, raw->local.at->place,
			     "%s has no address %s outside of the tunnel: take that of one of its links",
			     name, GN_IP(&i->local));
	for (const struct gn_ip *remote = i->remotes; remote < i->remotes + i->n_remotes; remote++) {
		if (gn_lab_own(l, i->node, remote))
			gn_lab_doubt(
				l, raw->remote.at->place,
				"the tunnel leads to %s itself, which has %s: write the address of the other end",
				name, GN_IP(remote));
		else if (gn_lab_towards(l, i->node, remote) == i)
			gn_lab_doubt(
				l, raw->remote.at->place,
				"%s is reached through the tunnel itself: write an address outside of it",
				GN_IP(remote));
	}
}

static void check_interface(struct gn_lab *l, const struct gn_interface *i)
{
	const struct gn_raw_interface *raw = gn_lab_raw(l, i);

	if (raw->mac.at)
		check_mac(l, i, raw->mac.at);
	if (gn_is_tunnel(i))
		check_tunnel(l, i, raw);
	for (uint32_t k = 0; raw->ip.at && k < i->n_ips; k++)
		check_network_twice(l, i, &i->ips[k]);
	if (gn_interface_ip(i, AF_INET6) && i->mtu && i->mtu < GN_IPV6_MTU_MIN)
		gn_lab_mistake(l, place_of_ip(l, i),
			       "IPv6 does not work with the mtu %u of %s: take at least %d", i->mtu,
			       gn_lab_name(l, i->node), GN_IPV6_MTU_MIN);
}

static void check_members(struct gn_lab *l)
{
	const struct gn_gossip *g = &l->p->t.gossip;

	for (uint32_t m = 0; (!g->by_programs || g->maelstrom) && m < g->n_members; m++) {
		const uint32_t v = g->members[m];

		if (l->p->nodes[v].ip)
			continue;
		gn_lab_mistake(
			l, l->nodes[v]->raw.place,
			"%s gossips, but has no fixed IPv4 address: give it one, or name the others in gossip.on",
			gn_lab_name(l, v));
		return;
	}
}

void gn_lab_check_addresses(struct gn_lab *l)
{
	for (uint32_t k = 0; k < l->e->n_interfaces; k++)
		check_interface(l, &l->e->interfaces[k]);
	if (!l->e->own_addresses)
		return;
	check_twice(l);
	for (uint32_t s = 0; s < l->e->n_segments; s++) {
		check_networks(l, &l->segments[s], AF_INET);
		check_networks(l, &l->segments[s], AF_INET6);
	}
	check_members(l);
}
