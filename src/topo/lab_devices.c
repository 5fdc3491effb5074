/* SPDX-License-Identifier: MIT */
/* `interfaces:` of hosts and routers: VLANs, tunnels and bridges. Each stands on those before it. */
#include <linux/if_ether.h>

#include "topo/lab.h"

static bool find_type(struct gn_lab *l, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_schema *s = &gn_interface_schema;
	bool good = true;

	if (!raw->tunnel.at && !raw->vlan.at && !raw->bridge.at) {
		gn_lab_mistake(
			l, i->place,
			"an interface needs vlan, tunnel or bridge: write the end of a link as a or b of that link");
		return false;
	}
	i->type = raw->tunnel.at ? (enum gn_interface_type)raw->tunnel.number
		  : raw->vlan.at ? GN_INTERFACE_VLAN
				 : GN_INTERFACE_BRIDGE;
	for (const struct gn_key *k = s->keys; k < s->keys + s->n; k++) {
		const struct gn_yaml *y = gn_field_of(raw, k)->at;

		if (y && k->types && !(k->types & 1u << i->type))
			gn_lab_mistake(l, y->key_place, "%s has no %s: leave it out",
				       gn_interface_word(i->type), k->name);
		else if (!y && k->needed & 1u << i->type)
			gn_lab_mistake(l, i->place, "%s needs %s: write %s", gn_interface_word(i->type),
				       k->name, k->help);
		else
			continue;
		good = false;
	}
	return good;
}

/* What @i stands on. */
static struct gn_interface *read_lower(struct gn_lab *l, const struct gn_interface *i,
				       const struct gn_yaml *y)
{
	struct gn_interface *lower = gn_lab_read_interface(l, i->node, y);

	if (!lower)
		return NULL;
	if (lower >= i)
		gn_lab_mistake(l, y->place,
			       "%s cannot stand on %s: take an interface that is written before it", i->name,
			       lower->name);
	else if (!gn_is_tunnel(i) && (!gn_carries_frames(lower) || lower->type == i->type))
		gn_lab_mistake(l, y->place,
			       "%s is of type %s, which a %s cannot stand on: take a link's end or a vxlan",
			       lower->name, gn_interface_word(lower->type), gn_interface_word(i->type));
	else
		return lower;
	return NULL;
}

static uint32_t mtu_of(const struct gn_interface *i)
{
	return i && i->mtu ? i->mtu : ETH_DATA_LEN;
}

static void read_bridge(struct gn_lab *l, struct gn_interface *i, const struct gn_field *f)
{
	const struct gn_field *items = f->items;

	for (uint32_t k = 0; k < f->n; k++) {
		struct gn_interface *port = read_lower(l, i, items[k].at);

		if (!port)
			continue;
		if (port->bridge)
			gn_lab_mistake(l, items[k].at->place,
				       "%s is in the bridge %s already: leave it out here", port->name,
				       port->bridge->name);
		else if (port->n_ips || port->dhcp_client)
			gn_lab_doubt(l, items[k].at->place,
				     "%s has an address, which is of no use in a bridge: give it to %s",
				     port->name, i->name);
		port->bridge = i;
		if (!gn_lab_raw(l, i)->mtu.at && (!i->mtu || mtu_of(port) < i->mtu))
			i->mtu = mtu_of(port);
	}
}

static void read_tunnel(struct gn_lab *l, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_field *items = raw->remote.items;
	struct gn_ip *remotes = gn_lab_alloc(l, raw->remote.n, sizeof(*remotes));

	i->vni = (uint32_t)raw->vni.number;
	i->remotes = remotes;
	i->inherits_ttl = l->e->untuned && i->type == GN_INTERFACE_IPIP;
	if (raw->local.at)
		gn_lab_read_ip(l, "local", raw->local.at, GN_LAB_IPV4, &i->local);
	if (i->type != GN_INTERFACE_VXLAN && raw->remote.n != 1)
		gn_lab_mistake(l, raw->remote.at->place,
			       "%s has one other end: write one address, or take vxlan",
			       gn_interface_word(i->type));
	if (i->type == GN_INTERFACE_IPIP && gn_interface_ip(i, AF_INET6))
		gn_lab_mistake(l, raw->ip.at->place, "ipip carries no IPv6: take gre");
	if (i->dhcp_client && !gn_carries_frames(i))
		gn_lab_mistake(l, raw->ip.at->place, "%s carries no DHCP: write an address",
			       gn_interface_word(i->type));
	for (uint32_t k = 0; remotes && k < raw->remote.n; k++)
		i->n_remotes += gn_lab_read_ip(l, "remote", items[k].at, GN_LAB_IPV4, &remotes[i->n_remotes]);
}

/* What is left of the parent's beside the headers, unless less is written. */
static void find_mtu(struct gn_lab *l, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	static const uint32_t headers[GN_INTERFACE_PORT] = {
		[GN_INTERFACE_VXLAN] = 50, [GN_INTERFACE_IPIP] = 20, [GN_INTERFACE_GRE] = 24
	};
	const uint32_t below = mtu_of(i->parent);
	const uint32_t room = GN_MAX(below, ETH_MIN_MTU + headers[i->type]) - headers[i->type];

	if (i->parent && i->mtu > room)
		gn_lab_mistake(l, raw->mtu.at->place, "an mtu of %u does not fit into %s: take at most %u",
			       i->mtu, i->parent->name, room);
	if (!i->mtu)
		i->mtu = room;
}

/* Could the kernel not tell which of them a packet is for? */
static bool are_alike(const struct gn_interface *a, const struct gn_interface *b)
{
	if (a->type != b->type || a->type == GN_INTERFACE_BRIDGE)
		return false;
	if (a->type == GN_INTERFACE_VXLAN)
		return a->vni == b->vni;
	if (a->type == GN_INTERFACE_VLAN)
		return a->parent == b->parent && a->vlan == b->vlan;
	return !gn_ip_compare(&a->local, &b->local) && !gn_ip_compare(a->remotes, b->remotes);
}

static void read_device(struct gn_lab *l, struct gn_interface *i)
{
	const struct gn_raw_interface *raw = gn_lab_raw(l, i);

	if (!find_type(l, i, raw))
		return;
	i->vlan = (uint16_t)raw->vlan.number;
	i->parent = raw->parent.at ? read_lower(l, i, raw->parent.at) : NULL;
	read_bridge(l, i, &raw->bridge);
	if (gn_is_tunnel(i))
		read_tunnel(l, i, raw);
	find_mtu(l, i, raw);
	for (const struct gn_interface *other = l->e->setups[i->node].interfaces;
	     other < i && !gn_report_has_mistakes(l->p->report); other++)
		if (are_alike(i, other))
			gn_lab_mistake(l, i->place, "%s is the same %s as %s: leave one out", i->name,
				       gn_interface_word(i->type), other->name);
}

void gn_lab_devices(struct gn_lab *l)
{
	for (uint32_t k = 0; k < l->e->n_interfaces && !gn_report_has_mistakes(l->p->report); k++)
		if (l->e->interfaces[k].type != GN_INTERFACE_PORT)
			read_device(l, &l->e->interfaces[k]);
}
