/* SPDX-License-Identifier: MIT */
#include "topo/addresses.h"

static int compare(const void *a, const void *b)
{
	return gn_ip_compare(a, b); /* ip is the first member */
}

/* Sort the addresses and keep those that have a single owner. Return how many remain. */
static uint32_t keep_unique(struct gn_owner *all, uint32_t n)
{
	uint32_t kept = 0;

	qsort(all, n, sizeof(*all), compare);
	for (uint32_t first = 0, k = 0; first < n; first = k) {
		bool alone = true;

		for (; k < n && !compare(&all[first], &all[k]); k++)
			alone &= all[k].node == all[first].node;
		if (alone)
			all[kept++] = all[first];
	}
	return kept;
}

struct gn_owner *gn_owners_list(const struct gn_topology *t, uint32_t *ret_n)
{
	const struct gn_ethernet *e = t->ethernet;
	uint32_t room = t->n_nodes + 1, n = 0;

	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		room += e->interfaces[i].n_ips + 1;
	struct gn_owner *all = gn_alloc(room, sizeof(*all));

	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (t->nodes[v].ip)
			all[n++] = (struct gn_owner){ gn_ip_from_u32(t->nodes[v].ip, 32), v };
	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		for (uint32_t k = 0; k < e->interfaces[i].n_ips; k++)
			all[n++] = (struct gn_owner){ e->interfaces[i].ips[k], e->interfaces[i].node };
	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		if (e->interfaces[i].reserved.family && !e->untuned)
			all[n++] = (struct gn_owner){ e->interfaces[i].reserved, e->interfaces[i].node };
	*ret_n = keep_unique(all, n);
	return all;
}

uint32_t gn_owners_find(const struct gn_owner *owners, uint32_t n, const struct gn_ip *ip)
{
	const struct gn_owner *found = bsearch(ip, owners, n, sizeof(*owners), compare);

	return found ? found->node : GN_NONE;
}

/* Return an interface's VLAN, normally that of its switch port. Behind hubs, tunnels and switches without
 * VLAN filtering, use the first VLAN port in the segment. */
static uint16_t vlan_of(const struct gn_topology *t, const struct gn_interface *i,
			const struct gn_interface *peer)
{
	const struct gn_ethernet *e = t->ethernet;

	if (i->type == GN_INTERFACE_VLAN)
		return i->vlan;
	if (peer && e->setups[peer->node].vlans)
		return peer->vlan;
	for (const struct gn_interface *port = e->interfaces; port < e->interfaces + e->n_interfaces; port++)
		if (port->segment == i->segment && e->setups[port->node].vlans && port->vlan)
			return port->vlan;
	return GN_VLAN_DEFAULT;
}

static struct gn_attachment on_ethernet(const struct gn_topology *t, const struct gn_interface *i)
{
	const struct gn_interface *below = i, *peer = NULL;

	while (below->type == GN_INTERFACE_VLAN)
		below = below->parent;
	if (below->type == GN_INTERFACE_PORT) {
		const ptrdiff_t k = below - t->ethernet->setups[i->node].interfaces;
		const struct gn_port *port = &t->ports[t->nodes[i->node].first_port + k];

		peer = gn_interface_at(t, port->link, !port->end);
	}
	return (struct gn_attachment){ i->index, i->segment, peer ? t->nodes[peer->node].lan : GN_NONE,
				       vlan_of(t, i, peer) };
}

static struct gn_attachment on_direct_lan(const struct gn_topology *t, const struct gn_port *port)
{
	const uint32_t lan = t->nodes[gn_peer_of(t, port)].lan;

	return (struct gn_attachment){ gn_link_ifindex(port->link, port->end),
				       lan == GN_NONE ? t->n_lans + port->link : lan, lan, GN_VLAN_DEFAULT };
}

bool gn_attachment_of(const struct gn_topology *t, uint32_t node, uint32_t k, struct gn_attachment *ret)
{
	const struct gn_setup *s = t->ethernet ? &t->ethernet->setups[node] : NULL;

	if (k >= (s ? s->n_interfaces : t->nodes[node].n_ports))
		return false;
	*ret = s ? on_ethernet(t, &s->interfaces[k])
		 : on_direct_lan(t, &t->ports[t->nodes[node].first_port + k]);
	return true;
}
