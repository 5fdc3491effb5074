/* SPDX-License-Identifier: MIT */
/*
 * Addresses that are not written. An interface gets the lowest free one of each family that its segment has.
 * A segment without any gets a network of its own, from 10.0.0.0/8 and fd00::/16.
 */
#include "topo/lab.h"

struct numbering {
	struct gn_lab *l;
	const struct gn_lab_address *written, *networks; /* ascending */
	size_t n_written, n_networks;
	struct gn_ip next[2]; /* where to look for a free network: of IPv4, of IPv6 */
};

/* What carries VLANs has no address unless it says so. */
static bool wants_address(const struct gn_lab *l, const struct gn_interface *i)
{
	const struct gn_setup *s = &l->e->setups[i->node];

	for (uint32_t k = l->p->nodes[i->node].n_ports; k < s->n_interfaces; k++)
		if (s->interfaces[k].type == GN_INTERFACE_VLAN && s->interfaces[k].parent == i)
			return false;
	return !gn_lab_raw(l, i)->ip.at;
}

static int compare(const void *ip, const void *address)
{
	return gn_ip_compare(ip, &((const struct gn_lab_address *)address)->ip);
}

/* RFC 3021 and 6164: of a network of two, both are for hosts. */
static bool is_taken(const struct numbering *n, const struct gn_ip *ip)
{
	const struct gn_ip network = gn_ip_network(ip), last = gn_ip_last(ip);

	if (ip->bits < 8 * gn_ip_size(ip) - 1 &&
	    (!gn_ip_compare(ip, &network) || (ip->family == AF_INET && !gn_ip_compare(ip, &last))))
		return true;
	return bsearch(ip, n->written, n->n_written, sizeof(*n->written), compare);
}

static void find_free(const struct numbering *n, const struct gn_segment *g, struct gn_ip *ip)
{
	for (;; *ip = gn_ip_plus(ip, 1)) {
		if (g->dhcp && gn_ip_compare(&g->dhcp->first, ip) <= 0 &&
		    gn_ip_compare(ip, &g->dhcp->last) <= 0)
			*ip = gn_ip_of(gn_ip_number(&g->dhcp->last), ip->bits);
		else if (!is_taken(n, ip))
			return;
	}
}

/* Segments may share a network, as VLANs do that are only to keep hosts apart: @next goes on for all. */
static void number_from(struct numbering *n, const struct gn_segment *g, const struct gn_ip *network,
			struct gn_ip *next)
{
	for (uint32_t k = 0; k < g->n; k++) {
		struct gn_interface *i = g->members[k];

		if (!wants_address(n->l, i) || (network->family == AF_INET6 && !gn_carries_ipv6(i)))
			continue;
		find_free(n, g, next);
		if (!gn_ip_within(next, network)) {
			gn_lab_mistake(
				n->l, i->place,
				"%s has no address left for %s: take a shorter prefix, or write its ip",
				GN_PREFIX(network), gn_lab_name(n->l, i->node));
			return;
		}
		i->ips[i->n_ips++] = *next;
		*next = gn_ip_plus(next, 1);
	}
}

static struct gn_ip behind(const struct gn_ip *network)
{
	const struct gn_ip last = gn_ip_last(network);

	return gn_ip_plus(&last, 1);
}

/* The next one with room for @hosts that overlaps none of the file. */
static struct gn_ip free_network(struct numbering *n, int family, uint32_t hosts)
{
	struct gn_ip *next = &n->next[family == AF_INET6], network = *next;
	uint8_t bits = family == AF_INET6 ? 64 : 24;

	while (family == AF_INET && hosts + 2 > 1u << (32 - bits))
		bits--;
	network.bits = bits;
	network = gn_ip_network(&network);
	if (gn_ip_compare(&network, next))
		network = behind(&network);
	for (size_t k = 0; k < n->n_networks; k++) {
		const struct gn_ip *taken = &n->networks[k].ip;

		if (taken->bits >= 8 && (gn_ip_within(taken, &network) || gn_ip_within(&network, taken)))
			network = behind(taken->bits < bits ? taken : &network);
		network.bits = bits;
	}
	*next = behind(&network);
	return network;
}

/* The place in n->networks of the first that is written in the segment, or n->n_networks. */
static size_t network_of(const struct numbering *n, const struct gn_segment *g, int family)
{
	for (uint32_t m = 0; m < g->n; m++) {
		const struct gn_interface *i = g->members[m];

		for (const struct gn_ip *ip = i->ips; ip < i->ips + i->n_ips; ip++) {
			size_t k = 0;

			if (ip->family != family || gn_ip_is_link_local(ip))
				continue;
			while (!gn_ip_same_network(&n->networks[k].ip, ip))
				k++;
			return k;
		}
	}
	return n->n_networks;
}

/* @next: where to look for a free address in each of n->networks. */
static void number_segment(struct numbering *n, const struct gn_segment *g, struct gn_ip *next)
{
	static const int families[] = { AF_INET, AF_INET6 };
	const size_t own[] = { network_of(n, g, AF_INET), network_of(n, g, AF_INET6) };
	bool fresh = false;

	for (uint32_t k = 0; own[0] == own[1] && k < g->n; k++)
		fresh |= wants_address(n->l, g->members[k]);
	for (int f = 0; f < 1 + n->l->e->ipv6; f++) {
		if (fresh) {
			const struct gn_ip network = free_network(n, families[f], g->n);
			struct gn_ip first = network;

			number_from(n, g, &network, &first);
		} else if (own[f] < n->n_networks) {
			number_from(n, g, &n->networks[own[f]].ip, &next[own[f]]);
		}
	}
}

static void number_segments(struct gn_lab *l)
{
	struct numbering n = { .l = l, .next = { gn_ip_of(GN_ADDRESS_POOL, 0), { AF_INET6, { 0xfd }, 0 } } };

	n.written = gn_lab_addresses(l, false, &n.n_written);
	n.networks = gn_lab_addresses(l, true, &n.n_networks);
	struct gn_ip *next = gn_lab_alloc(l, n.n_networks, sizeof(*next));

	for (size_t k = 0; next && k < n.n_networks; k++)
		next[k] = n.networks[k].ip;
	for (uint32_t s = 0; s < l->e->n_segments && !gn_report_has_mistakes(l->p->report); s++)
		number_segment(&n, &l->segments[s], next);
}

void gn_lab_number(struct gn_lab *l)
{
	struct gn_ethernet *e = l->e;

	if (e->own_addresses)
		number_segments(l);
	for (struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++) {
		struct gn_node *n = &l->p->nodes[i->node];
		const uint32_t k = (uint32_t)(i - e->setups[i->node].interfaces);

		if (gn_bridges(n->kind))
			continue;
		if (!e->own_addresses)
			i->ips[i->n_ips++] = gn_ip_of(n->ip, l->p->ports[n->first_port + k].prefix_bits);
		if (!n->ip && gn_interface_ip(i, AF_INET))
			n->ip = gn_ip_number(gn_interface_ip(i, AF_INET));
		if (gn_lab_raw(l, i)->mac.at)
			continue;
		/* 02:04, the node from 1, its interface from 0 */
		gn_mac_of(e->own_addresses ? (i->node + 1) << 16 | k : n->ip, i->mac);
		i->mac[1] = e->own_addresses ? 4 : 0;
	}
}
