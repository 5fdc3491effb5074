/* SPDX-License-Identifier: MIT */
/* Checks that the addresses of each interface are usable: that its subnet and MAC address suit its neighbors,
 * that its tunnel has valid endpoints, and that its MTU allows IPv6. */
#include <string.h>

#include "topo/ethernet/planning.h"

/* If a segment member shares no subnet with any other member, return one of the others; otherwise return
 * NULL. One shared subnet is enough, because a router may have subnets without hosts. */
static const struct gn_interface *find_mismatch(const struct gn_segment *g, uint32_t member, int family)
{
	const struct gn_interface *i = g->members[member], *mismatch = NULL;

	for (uint32_t back = 1; back < g->n; back++) {
		const struct gn_interface *other = g->members[(member + g->n - back) % g->n];

		for (uint32_t k = 0; k < other->n_ips; k++) {
			const struct gn_ip *ip = &other->ips[k];

			if (ip->family != family || gn_ip_is_link_local(ip))
				continue;
			if (gn_interface_ip_near(i, ip))
				return NULL;
			mismatch = mismatch ? mismatch : other;
		}
	}
	return mismatch;
}

static void check_networks(struct gn_eth_planner *ep, const struct gn_segment *g, int family)
{
	for (uint32_t m = g->n; m-- > 0;) {
		const struct gn_interface *i = g->members[m];
		const struct gn_ip *ip = gn_interface_ip(i, family);
		const bool alone = !ip || ip->bits == 8 * gn_ip_size(ip) || gn_ip_is_link_local(ip);
		const struct gn_interface *other = alone ? NULL : find_mismatch(g, m, family);

		if (!other)
			continue;
		gn_eth_strict_error(ep, gn_eth_place_of_ip(ep, i),
				    "%s of %s is not in the same subnet as %s of its "
				    "neighbor %s; give both the same prefix",
				    GN_PREFIX(ip), gn_eth_name(ep, i->node),
				    GN_PREFIX(gn_interface_ip(other, family)), gn_eth_name(ep, other->node));
		return;
	}
}

static void check_mac(struct gn_eth_planner *ep, const struct gn_interface *i, const struct gn_yaml *y)
{
	const struct gn_segment *g = &ep->segments[i->segment];
	char text[GN_MAC_TEXT];

	for (uint32_t m = 0; m < g->n; m++) {
		const struct gn_interface *other = g->members[m];

		if (other->node == i->node || memcmp(other->mac, i->mac, sizeof(i->mac)) ||
		    (other > i && gn_eth_raw(ep, other)->mac.at))
			continue;
		gn_eth_strict_error(
			ep, y->loc, "MAC address %s is already used by %s; give %s a different one",
			gn_mac_text(i->mac, text), gn_eth_name(ep, other->node), gn_eth_name(ep, i->node));
		return;
	}
}

static void check_tunnel(struct gn_eth_planner *ep, const struct gn_interface *i,
			 const struct gn_raw_interface *raw)
{
	const struct gn_interface *local = gn_eth_find_in_node(ep, i->node, &i->local);
	const char *name = gn_eth_name(ep, i->node);

	if (raw->local.at && (!local || local == i))
		gn_eth_strict_error(ep, raw->local.at->loc,
				    "%s has no address %s outside the tunnel; use the "
				    "address of one of its links",
				    name, GN_IP(&i->local));
	for (uint32_t k = 0; k < i->n_remotes; k++) {
		const struct gn_ip *remote = &i->remotes[k];

		if (remote->bytes[0] >= 224)
			gn_eth_error(ep, raw->remote.at->loc,
				     "tunnel remote %s is a multicast address; list "
				     "the endpoints' addresses",
				     GN_IP(remote));
		else if (gn_eth_find_in_node(ep, i->node, remote))
			gn_eth_strict_error(ep, raw->remote.at->loc,
					    "the tunnel of %s leads to its own address %s; use "
					    "the other endpoint's address",
					    name, GN_IP(remote));
		else if (gn_eth_find_egress(ep, i->node, remote) == i)
			gn_eth_strict_error(ep, raw->remote.at->loc,
					    "tunnel remote %s is routed through the tunnel "
					    "itself; use an outer address",
					    GN_IP(remote));
	}
}

static void check_interface(struct gn_eth_planner *ep, const struct gn_interface *i)
{
	const struct gn_raw_interface *raw = gn_eth_raw(ep, i);

	if (raw->mac.at)
		check_mac(ep, i, raw->mac.at);
	if (gn_is_tunnel(i))
		check_tunnel(ep, i, raw);
	if (gn_interface_ip(i, AF_INET6) && i->mtu && i->mtu < GN_IPV6_MTU_MIN)
		gn_eth_error(ep, gn_eth_place_of_ip(ep, i),
			     "mtu %u on %s is too small for IPv6; use at least %d", i->mtu,
			     gn_eth_name(ep, i->node), GN_IPV6_MTU_MIN);
}

void gn_eth_check_addresses(struct gn_eth_planner *ep)
{
	for (uint32_t k = 0; k < ep->e->n_interfaces; k++)
		check_interface(ep, &ep->e->interfaces[k]);
	for (uint32_t s = 0; ep->e->own_addresses && s < ep->e->n_segments; s++) {
		check_networks(ep, &ep->segments[s], AF_INET);
		check_networks(ep, &ep->segments[s], AF_INET6);
	}
}
