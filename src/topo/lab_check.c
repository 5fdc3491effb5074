/* SPDX-License-Identifier: MIT */
/* Do the addresses of an interface go together with those of its neighbours? */
#include <string.h>

#include "topo/lab.h"

/* If a member is in no network together with another of its segment: one of those. A router may have
 * networks in which nobody is yet. */
static const struct gn_interface *stranger_of(const struct gn_segment *g, uint32_t member, int family)
{
	const struct gn_interface *i = g->members[member], *stranger = NULL;

	for (uint32_t back = 1; back < g->n; back++) {
		const struct gn_interface *other = g->members[(member + g->n - back) % g->n];

		for (uint32_t k = 0; k < other->n_ips; k++) {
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
		const struct gn_interface *other = alone ? NULL : stranger_of(g, m, family);

		if (!other)
			continue;
		gn_lab_doubt(
			l, gn_lab_place_of_ip(l, i),
			"%s of %s is not in one network with %s of its neighbour %s: give both the same prefix",
			GN_PREFIX(ip), gn_lab_name(l, i->node), GN_PREFIX(gn_interface_ip(other, family)),
			gn_lab_name(l, other->node));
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
		if (remote->bytes[0] >= 224)
			gn_lab_mistake(l, raw->remote.at->place,
				       "%s is a group: write the addresses of the other ends", GN_IP(remote));
		else if (gn_lab_own(l, i->node, remote))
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
	if (gn_interface_ip(i, AF_INET6) && i->mtu && i->mtu < GN_IPV6_MTU_MIN)
		gn_lab_mistake(l, gn_lab_place_of_ip(l, i),
			       "IPv6 does not work with the mtu %u of %s: take at least %d", i->mtu,
			       gn_lab_name(l, i->node), GN_IPV6_MTU_MIN);
}

void gn_lab_check_addresses(struct gn_lab *l)
{
	for (uint32_t k = 0; k < l->e->n_interfaces; k++)
		check_interface(l, &l->e->interfaces[k]);
	for (uint32_t s = 0; l->e->own_addresses && s < l->e->n_segments; s++) {
		check_networks(l, &l->segments[s], AF_INET);
		check_networks(l, &l->segments[s], AF_INET6);
	}
}
