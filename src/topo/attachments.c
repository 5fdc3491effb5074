/* SPDX-License-Identifier: MIT */
/* Finds the layer 2 network to which an interface is attached. */
#include "topo/addresses.h"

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
