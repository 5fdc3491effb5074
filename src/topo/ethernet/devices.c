/* SPDX-License-Identifier: MIT */
/* Plans the interfaces of an Ethernet network: the ports, and the devices that are stacked on them. */
#include <linux/if_ether.h>
#include <string.h>

#include "topo/ethernet/planning.h"

/* ---- ports: names, addresses and VLANs ---- */

#define DEVICE_INDEX (UINT32_C(1) << 29) /* above the interface indexes of links and switches */
enum { ADDRESSES_MAX = 64 };

static void lay_out(struct gn_eth_planner *ep, uint32_t v, uint32_t first)
{
	static const struct gn_raw_interface nothing;
	const struct gn_node *n = &ep->p->nodes[v];
	const struct gn_raw_interface *devices = ep->nodes[v]->interfaces.items;
	struct gn_setup *s = &ep->e->setups[v];

	s->interfaces = &ep->e->interfaces[first];
	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &ep->p->ports[n->first_port + k];

		s->interfaces[k] = (struct gn_interface){ .type = GN_INTERFACE_PORT,
							  .node = v,
							  .index = gn_link_ifindex(port->link, port->end),
							  .place = ep->p->link_places[port->link],
							  .mtu = ep->p->links[port->link].mtu };
		gn_port_name(&ep->p->t, port->link, port->end, s->interfaces[k].name);
		ep->written[first + k].raw = &nothing;
	}
	for (uint32_t k = n->n_ports; k < s->n_interfaces; k++, devices++) {
		s->interfaces[k] = (struct gn_interface){ .node = v,
							  .index = DEVICE_INDEX + first + k,
							  .place = devices->raw.loc };
		ep->written[first + k] =
			(struct gn_eth_settings){ devices, v - gn_group_of(&ep->p->t, v)->first };
	}
}

static void find_written(struct gn_eth_planner *ep, const struct gn_written_end *w)
{
	struct gn_raw_interface *raw = gn_planning_array(ep->p, 1, sizeof(*raw));

	gn_schema_walk_as(&gn_port_schema, w->map, raw, &ep->p->arena, ep->p->diag);
	for (uint32_t k = 0; k < w->n_links; k++) {
		struct gn_interface *i = gn_interface_at(&ep->p->t, w->first_link + k, w->end);

		if (!gn_eth_check_kinds(ep, &gn_port_schema, raw, i->node))
			return;
		ep->written[i - ep->e->interfaces] = (struct gn_eth_settings){ raw, k };
		i->place = w->map->loc;
	}
}

static void read_name(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_yaml *y)
{
	static const char reserved_names[] =
		"lo all default tunl0 gre0 gretap0 erspan0 sit0 ip6tnl0 ip6gre0 ip_vti0 ip6_vti0";

	if (strlen(y->text) > GN_INTERFACE_NAME_MAX)
		gn_eth_error(ep, y->loc, "interface name \"%s\" is longer than %d characters", y->text,
			     GN_INTERFACE_NAME_MAX);
	else if (gn_has_word(reserved_names, y->text))
		gn_eth_error(ep, y->loc, "interface name \"%s\" is reserved by Linux", y->text);
	snprintf(i->name, sizeof(i->name), "%s", y->text);
}

static void check_name(struct gn_eth_planner *ep, const struct gn_interface *i)
{
	const struct gn_setup *s = &ep->e->setups[i->node];
	const struct gn_yaml *y = gn_eth_raw(ep, i)->name.at;

	for (const struct gn_interface *other = s->interfaces; y && other < s->interfaces + s->n_interfaces;
	     other++) {
		if (strcmp(other->name, i->name) || (other >= i && gn_eth_raw(ep, other)->name.at))
			continue;
		gn_eth_error(ep, y->loc, "%s already has an interface named \"%s\"", gn_eth_name(ep, i->node),
			     i->name);
		return;
	}
}

static void read_mac(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_yaml *y, uint32_t nth)
{
	if (!gn_eth_read_mac(ep, y, i->mac))
		return;
	for (int k = 5; k >= 0; k--, nth >>= 8) {
		nth += i->mac[k];
		i->mac[k] = (uint8_t)nth;
	}
	if (i->mac[0] & 1 || !memcmp(i->mac, (uint8_t[6]){ 0 }, sizeof(i->mac)))
		gn_eth_error(ep, y->loc, "MAC address %s is %s; use one that starts with 02", y->text,
			     i->mac[0] & 1 ? "a multicast address" : "all zeros");
}

/* Return whether @ip is a "this host", loopback or multicast address (RFC 6890). */
static bool is_special(const struct gn_ip *ip)
{
	const uint8_t first = ip->bytes[0];

	return !first || (ip->family == AF_INET ? first == 127 || first >= 224 : first == 0xff);
}

static void read_address(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_yaml *y,
			 uint32_t nth)
{
	struct gn_ip written;

	if (!gn_eth_read_ip(ep, "ip", y, GN_ETH_PREFIX, &written))
		return;
	const struct gn_ip ip = gn_ip_add(&written, nth), network = gn_ip_network(&written),
			   last = gn_ip_last(&written);
	const struct gn_ip beyond = gn_ip_add(&last, 1);
	const bool has_broadcast = ip.family == AF_INET && ip.bits < 31; /* RFC 3021 */

	if (!strchr(y->text, '/'))
		gn_eth_error(ep, y->loc, "address %s needs a prefix length, such as %s/%d", y->text, y->text,
			     ip.family == AF_INET ? 24 : 64);
	else if (is_special(&ip))
		gn_eth_error(ep, y->loc, "%s is a reserved address; use one in 10.0.0.0/8 or fd00::/8",
			     GN_IP(&ip));
	else if (nth && !gn_ip_compare(&ip, has_broadcast ? &last : &beyond))
		gn_eth_error(
			ep, y->loc,
			"counting up from %s, subnet %s has no address left for %s; use a shorter prefix",
			GN_IP(&written), GN_PREFIX(&network), gn_eth_name(ep, i->node));
	else if (has_broadcast && (!gn_ip_compare(&ip, &network) || !gn_ip_compare(&ip, &last)))
		gn_eth_strict_error(ep, y->loc,
				    "%s is the network or broadcast address of "
				    "%s; use one between %s and %s (both excluded)",
				    GN_IP(&ip), GN_PREFIX(&network), GN_IP(&network), GN_IP(&last));
	i->ips[i->n_ips++] = ip;
	ep->e->ipv6 |= ip.family == AF_INET6;
}

static void read_addresses(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_field *f,
			   uint32_t nth)
{
	const struct gn_field *items = f->items;

	if (f->n > ADDRESSES_MAX) {
		gn_eth_error(ep, f->at->loc, "the interface has %u addresses; the limit is %d", f->n,
			     ADDRESSES_MAX);
		return;
	}
	i->ips = gn_planning_array(ep->p, f->at ? f->n : 2,
				   sizeof(*i->ips)); /* 2: one automatic address per family */
	for (uint32_t k = 0; k < f->n; k++) {
		if (!strcmp(items[k].text, "dhcp"))
			i->dhcp_client = true;
		else if (f->n > 1 || strcmp(items[k].text, "none"))
			read_address(ep, i, items[k].at, nth);
	}
}

static void read_vlans(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_field *items = raw->trunk.items;
	uint16_t *trunk = gn_planning_array(ep->p, raw->trunk.n, sizeof(*trunk));
	struct gn_field tag;

	ep->e->setups[i->node].vlans |= raw->vlan.at || raw->trunk.at;
	i->vlan = raw->vlan.at || raw->trunk.at ? (uint16_t)raw->vlan.number : GN_VLAN_DEFAULT;
	i->trunk = trunk;
	if (raw->trunk.at && !raw->trunk.n)
		gn_eth_strict_error(ep, raw->trunk.at->loc,
				    "the trunk has no VLANs; give a list such as [10, 20]");
	for (uint32_t k = 0; k < raw->trunk.n; k++)
		if (gn_schema_decode(gn_key_find(&gn_port_schema, "vlan"), items[k].at, &tag, ep->p->diag) &&
		    tag.number != i->vlan)
			trunk[i->n_trunk++] = (uint16_t)tag.number;
}

static void read_interface(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_eth_settings *w)
{
	if (w->raw->name.at)
		read_name(ep, i, w->raw->name.at);
	if (w->raw->mac.at)
		read_mac(ep, i, w->raw->mac.at, w->nth);
	if (w->raw->mtu.at)
		i->mtu = (uint32_t)w->raw->mtu.number;
	i->masquerade = w->raw->masquerade.number || w->raw->masquerade.items;
	i->proxy_arp = w->raw->proxy_arp.number;
	if (gn_bridges(ep->p->nodes[i->node].kind))
		read_vlans(ep, i, w->raw);
	else
		read_addresses(ep, i, &w->raw->ip, w->nth);
}

void gn_eth_ports(struct gn_eth_planner *ep)
{
	struct gn_ethernet *e = ep->e;

	e->interfaces = gn_planning_array(ep->p, e->n_interfaces, sizeof(*e->interfaces));
	ep->written = gn_planning_array(ep->p, e->n_interfaces, sizeof(*ep->written));
	for (uint32_t v = 0, first = 0; v < ep->p->t.n_nodes; first += e->setups[v++].n_interfaces)
		lay_out(ep, v, first);
	ep->p->t.ethernet = e;
	for (size_t k = 0; k < ep->p->n_ends; k++)
		find_written(ep, &ep->p->ends[k]);
	/* After an error, read only the first interface of each group, to avoid duplicate diagnostics. */
	for (uint32_t k = 0; k < e->n_interfaces; k++)
		if (!ep->written[k].nth || !gn_diag_has_errors(ep->p->diag))
			read_interface(ep, &e->interfaces[k], &ep->written[k]);
	for (uint32_t k = 0; k < e->n_interfaces && !gn_diag_has_errors(ep->p->diag); k++)
		check_name(ep, &e->interfaces[k]);
}

/* ---- `interfaces:`: VLANs, tunnels and bridges, each of which can be stacked on earlier ones ---- */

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
	struct gn_ip *remotes = gn_planning_array(ep->p, raw->remote.n, sizeof(*remotes));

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
	for (uint32_t k = 0; k < raw->remote.n; k++)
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
