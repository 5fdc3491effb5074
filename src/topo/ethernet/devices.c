/* SPDX-License-Identifier: MIT */
/* Plans `interfaces:` of hosts and routers: VLANs, tunnels and bridges. Each can be stacked on earlier
 * interfaces. */
#include <linux/if_ether.h>

#include "topo/ethernet/planning.h"

static bool find_type(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_schema *s = &gn_interface_schema;
	bool good = true;

	if (!raw->tunnel.at && !raw->vlan.at && !raw->bridge.at) {
		gn_eth_error(ep, i->place,
			     "an interface needs the key \"vlan\", \"tunnel\" or \"bridge\"; to "
			     "configure one end of a link, use the link's key \"a\" or \"b\"");
		return false;
	}
	i->type = raw->tunnel.at ? (enum gn_interface_type)raw->tunnel.number
		  : raw->vlan.at ? GN_INTERFACE_VLAN
				 : GN_INTERFACE_BRIDGE;
	for (const struct gn_key *k = s->keys; k < s->keys + s->n; k++) {
		const struct gn_yaml *y = gn_field_of(raw, k)->at;

		if (y && k->types && !(k->types & 1u << i->type))
			gn_eth_error(ep, y->key_loc, "interface type %s does not accept the key %s",
				     gn_interface_type_name(i->type), k->name);
		else if (!y && k->needed & 1u << i->type)
			gn_eth_error(ep, i->place, "interface type %s needs the key %s (%s)",
				     gn_interface_type_name(i->type), k->name, k->help);
		else
			continue;
		good = false;
	}
	return good;
}

/* Resolve and validate a lower interface of @i: its parent or a bridge port. */
static struct gn_interface *read_lower(struct gn_eth_planner *ep, const struct gn_interface *i,
				       const struct gn_yaml *y)
{
	struct gn_interface *lower = gn_eth_read_interface(ep, i->node, y);

	if (!lower)
		return NULL;
	if (lower >= i)
		gn_eth_error(ep, y->loc,
			     "interface %s cannot be stacked on %s, which must be defined before it", i->name,
			     lower->name);
	else if (!gn_is_tunnel(i) && (!gn_carries_frames(lower) || lower->type == i->type))
		gn_eth_error(ep, y->loc,
			     "interface %s has type %s, so a %s interface cannot be "
			     "stacked on it; use a link's interface or a vxlan interface",
			     lower->name, gn_interface_type_name(lower->type),
			     gn_interface_type_name(i->type));
	else
		return lower;
	return NULL;
}

static uint32_t mtu_of(const struct gn_interface *i)
{
	return i && i->mtu ? i->mtu : ETH_DATA_LEN;
}

static void read_bridge(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_field *f)
{
	const struct gn_field *items = f->items;

	for (uint32_t k = 0; k < f->n; k++) {
		struct gn_interface *port = read_lower(ep, i, items[k].at);

		if (!port)
			continue;
		if (port->bridge)
			gn_eth_error(ep, items[k].at->loc,
				     "%s is already a port of the bridge %s; remove it here", port->name,
				     port->bridge->name);
		else if (port->n_ips || port->dhcp_client)
			gn_eth_strict_error(
				ep, items[k].at->loc,
				"bridge port %s cannot use its IP address; move the address to %s",
				port->name, i->name);
		port->bridge = i;
		if (!gn_eth_raw(ep, i)->mtu.at && (!i->mtu || mtu_of(port) < i->mtu))
			i->mtu = mtu_of(port);
	}
}

static void read_tunnel(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_field *items = raw->remote.items;
	struct gn_ip *remotes = gn_eth_alloc(ep, raw->remote.n, sizeof(*remotes));

	i->vni = (uint32_t)raw->vni.number;
	i->remotes = remotes;
	i->inherits_ttl = ep->e->untuned && i->type == GN_INTERFACE_IPIP;
	if (raw->local.at)
		gn_eth_read_ip(ep, "local", raw->local.at, GN_ETH_IPV4, &i->local);
	if (i->type != GN_INTERFACE_VXLAN && raw->remote.n != 1)
		gn_eth_error(ep, raw->remote.at->loc,
			     "%s tunnels have exactly one remote; give one address, or use vxlan",
			     gn_interface_type_name(i->type));
	if (i->type == GN_INTERFACE_IPIP && gn_interface_ip(i, AF_INET6))
		gn_eth_error(ep, raw->ip.at->loc, "an ipip tunnel cannot carry IPv6; use gre");
	if (i->dhcp_client && !gn_carries_frames(i))
		gn_eth_error(ep, raw->ip.at->loc, "%s tunnels cannot carry DHCP; set a static address",
			     gn_interface_type_name(i->type));
	for (uint32_t k = 0; remotes && k < raw->remote.n; k++)
		i->n_remotes +=
			gn_eth_read_ip(ep, "remote", items[k].at, GN_ETH_IPV4, &remotes[i->n_remotes]);
}

/* Set the MTU to the parent's MTU minus the encapsulation headers, unless the file sets a smaller value. */
static void find_mtu(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	static const uint32_t headers[GN_INTERFACE_PORT] = {
		[GN_INTERFACE_VXLAN] = 50, [GN_INTERFACE_IPIP] = 20, [GN_INTERFACE_GRE] = 24
	};
	const uint32_t below = mtu_of(i->parent);
	const uint32_t room = GN_MAX(below, ETH_MIN_MTU + headers[i->type]) - headers[i->type];

	if (i->parent && i->mtu > room)
		gn_eth_error(ep, raw->mtu.at->loc,
			     "mtu %u is too large for the parent interface %s; use at most %u", i->mtu,
			     i->parent->name, room);
	if (!i->mtu)
		i->mtu = room;
}

/* Return whether the kernel could not tell which of two interfaces an incoming packet is for. */
static bool are_duplicates(const struct gn_interface *a, const struct gn_interface *b)
{
	if (a->type != b->type || a->type == GN_INTERFACE_BRIDGE)
		return false;
	if (a->type == GN_INTERFACE_VXLAN)
		return a->vni == b->vni;
	if (a->type == GN_INTERFACE_VLAN)
		return a->parent == b->parent && a->vlan == b->vlan;
	return !gn_ip_compare(&a->local, &b->local) && !gn_ip_compare(a->remotes, b->remotes);
}

static void read_device(struct gn_eth_planner *ep, struct gn_interface *i)
{
	const struct gn_raw_interface *raw = gn_eth_raw(ep, i);

	if (!find_type(ep, i, raw))
		return;
	i->vlan = (uint16_t)raw->vlan.number;
	i->parent = raw->parent.at ? read_lower(ep, i, raw->parent.at) : NULL;
	read_bridge(ep, i, &raw->bridge);
	if (gn_is_tunnel(i))
		read_tunnel(ep, i, raw);
	find_mtu(ep, i, raw);
	for (const struct gn_interface *other = ep->e->setups[i->node].interfaces;
	     other < i && !gn_diag_has_errors(ep->p->diag); other++)
		if (are_duplicates(i, other))
			gn_eth_error(ep, i->place,
				     "interface %s defines the same %s as %s; remove one of them", i->name,
				     gn_interface_type_name(i->type), other->name);
}

void gn_eth_devices(struct gn_eth_planner *ep)
{
	for (uint32_t k = 0; k < ep->e->n_interfaces && !gn_diag_has_errors(ep->p->diag); k++)
		if (ep->e->interfaces[k].type != GN_INTERFACE_PORT && !ep->e->interfaces[k].on_network)
			read_device(ep, &ep->e->interfaces[k]);
}
