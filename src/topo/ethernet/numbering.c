/* SPDX-License-Identifier: MIT */
/* Assigns the IP and MAC addresses that the topology file omits. An interface gets the lowest free address of
 * each family that its segment uses. A segment without addresses gets a new subnet from 10.0.0.0/8 and
 * fd00::/16. */
#include <linux/if_ether.h>

#include "topo/ethernet/planning.h"

struct numbering {
	struct gn_eth_planner *ep;
	const struct gn_eth_address *written, *networks; /* in ascending order */
	size_t n_written, n_networks;
	struct gn_ip next[2]; /* start of the search for a free subnet: IPv4, IPv6 */
};

/* Return whether to assign an address automatically. The parent of a VLAN interface gets none. */
static bool needs_address(const struct gn_eth_planner *ep, const struct gn_interface *i)
{
	const struct gn_setup *s = &ep->e->setups[i->node];

	for (uint32_t k = ep->p->nodes[i->node].n_ports; k < s->n_interfaces; k++)
		if (s->interfaces[k].type == GN_INTERFACE_VLAN && s->interfaces[k].parent == i)
			return false;
	return !gn_eth_raw(ep, i)->ip.at && !i->on_network;
}

static int compare(const void *ip, const void *address)
{
	return gn_ip_compare(ip, &((const struct gn_eth_address *)address)->ip);
}

/* Return whether an address is reserved or in use. In a two-address subnet, both are usable (RFC 3021 and
 * 6164). */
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
	for (;; *ip = gn_ip_add(ip, 1)) {
		if (g->dhcp && gn_ip_compare(&g->dhcp->first, ip) <= 0 &&
		    gn_ip_compare(ip, &g->dhcp->last) <= 0)
			*ip = gn_ip_from_u32(gn_ip_to_u32(&g->dhcp->last), ip->bits);
		else if (!is_taken(n, ip))
			return;
	}
}

/* Assign addresses from @network. Several segments, such as VLANs that only isolate hosts, may share a
 * subnet, so they also share the cursor @next. */
static void number_from(struct numbering *n, const struct gn_segment *g, const struct gn_ip *network,
			struct gn_ip *next)
{
	for (uint32_t k = 0; k < g->n; k++) {
		struct gn_interface *i = g->members[k];

		if (!needs_address(n->ep, i) || (network->family == AF_INET6 && !gn_carries_ipv6(i)))
			continue;
		find_free(n, g, next);
		if (!gn_ip_within(next, network)) {
			gn_eth_error(n->ep, i->place,
				     "subnet %s has no free address for %s; use a shorter "
				     "prefix, or assign an address with the key \"ip\"",
				     GN_PREFIX(network), gn_eth_name(n->ep, i->node));
			return;
		}
		i->ips[i->n_ips++] = *next;
		*next = gn_ip_add(next, 1);
	}
}

static struct gn_ip after_network(const struct gn_ip *network)
{
	const struct gn_ip last = gn_ip_last(network);

	return gn_ip_add(&last, 1);
}

/* Return the next subnet that has room for @hosts and overlaps no subnet of the topology file. */
static struct gn_ip free_network(struct numbering *n, int family, uint32_t hosts)
{
	struct gn_ip *next = &n->next[family == AF_INET6], network = *next;
	uint8_t bits = family == AF_INET6 ? 64 : 24;

	while (family == AF_INET && hosts + 2 > 1u << (32 - bits))
		bits--;
	network.bits = bits;
	network = gn_ip_network(&network);
	if (gn_ip_compare(&network, next))
		network = after_network(&network);
	for (size_t k = 0; k < n->n_networks; k++) {
		const struct gn_ip *taken = &n->networks[k].ip;

		if (taken->bits >= 8 && (gn_ip_within(taken, &network) || gn_ip_within(&network, taken)))
			network = after_network(taken->bits < bits ? taken : &network);
		network.bits = bits;
	}
	*next = after_network(&network);
	return network;
}

/* Return the index in n->networks of the segment's first configured subnet, or n->n_networks. */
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

/* @next holds, for each of n->networks, the address at which the search for a free one starts. */
static void number_segment(struct numbering *n, const struct gn_segment *g, struct gn_ip *next)
{
	static const int families[] = { AF_INET, AF_INET6 };
	const size_t own[] = { network_of(n, g, AF_INET), network_of(n, g, AF_INET6) };
	bool fresh = false;

	for (uint32_t k = 0; own[0] == own[1] && k < g->n; k++)
		fresh |= needs_address(n->ep, g->members[k]);
	for (int f = 0; f < 1 + n->ep->e->ipv6; f++) {
		if (fresh) {
			const struct gn_ip network = free_network(n, families[f], g->n);
			struct gn_ip first = network;

			number_from(n, g, &network, &first);
		} else if (own[f] < n->n_networks) {
			number_from(n, g, &n->networks[own[f]].ip, &next[own[f]]);
		}
	}
}

static void number_segments(struct gn_eth_planner *ep)
{
	struct numbering n = { .ep = ep,
			       .next = { gn_ip_from_u32(GN_ADDRESS_POOL, 0), { AF_INET6, { 0xfd }, 0 } } };

	n.written = gn_eth_addresses(ep, false, &n.n_written);
	n.networks = gn_eth_addresses(ep, true, &n.n_networks);
	struct gn_ip *next = gn_planning_array(ep->p, n.n_networks, sizeof(*next));

	for (size_t k = 0; k < n.n_networks; k++)
		next[k] = n.networks[k].ip;
	for (uint32_t s = 0; s < ep->e->n_segments && !gn_diag_has_errors(ep->p->diag); s++)
		number_segment(&n, &ep->segments[s], next);
}

void gn_eth_assign_addresses(struct gn_eth_planner *ep)
{
	struct gn_ethernet *e = ep->e;

	if (e->own_addresses)
		number_segments(ep);
	for (struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++) {
		struct gn_node *n = &ep->p->nodes[i->node];
		const uint32_t k = (uint32_t)(i - e->setups[i->node].interfaces);

		if (gn_bridges(n->kind))
			continue;
		if (!e->own_addresses)
			i->ips[i->n_ips++] =
				gn_ip_from_u32(n->ip, ep->p->ports[n->first_port + k].prefix_bits);
		if (!n->ip && gn_interface_ip(i, AF_INET))
			n->ip = gn_ip_to_u32(gn_interface_ip(i, AF_INET));
		if (gn_eth_raw(ep, i)->mac.at)
			continue;
		/* The MAC address is 02:04, the 1-based node number, and the 0-based interface number. */
		gn_mac_of(e->own_addresses ? (i->node + 1) << 16 | k : n->ip, i->mac);
		i->mac[1] = e->own_addresses ? 4 : 0;
	}
}
