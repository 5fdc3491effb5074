/* SPDX-License-Identifier: MIT */
/* The interfaces of an ethernet: which there are, their names, their written addresses, the VLANs of
 * switches. */
#include <string.h>

#include "topo/lab.h"

#define DEVICE_INDEX (UINT32_C(1) << 29) /* beyond those of links and switches */
enum { ADDRESSES_MAX = 64 };

static void lay_out(struct gn_lab *l, uint32_t v, uint32_t first)
{
	static const struct gn_raw_interface nothing;
	const struct gn_node *n = &l->p->nodes[v];
	const struct gn_raw_interface *devices = l->nodes[v]->interfaces.items;
	struct gn_setup *s = &l->e->setups[v];

	s->interfaces = &l->e->interfaces[first];
	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &l->p->ports[n->first_port + k];

		s->interfaces[k] = (struct gn_interface){ .type = GN_INTERFACE_PORT,
							  .node = v,
							  .index = gn_plan_index(port->link, port->end),
							  .place = l->p->link_places[port->link],
							  .mtu = l->p->links[port->link].mtu };
		gn_port_name(&l->p->t, port->link, port->end, s->interfaces[k].name);
		l->written[first + k].raw = &nothing;
	}
	for (uint32_t k = n->n_ports; k < s->n_interfaces; k++, devices++) {
		s->interfaces[k] = (struct gn_interface){ .node = v,
							  .index = DEVICE_INDEX + first + k,
							  .place = devices->raw.place };
		l->written[first + k] =
			(struct gn_lab_written){ devices, v - gn_group_of(&l->p->t, v)->first };
	}
}

static void find_written(struct gn_lab *l, const struct gn_written_end *w)
{
	struct gn_raw_interface *raw = gn_lab_alloc(l, 1, sizeof(*raw));

	if (!raw)
		return;
	gn_schema_walk_as(&gn_port_schema, w->map, raw, &l->p->arena, l->p->report);
	for (uint32_t k = 0; k < w->n_links; k++) {
		struct gn_interface *i = gn_interface_at(&l->p->t, w->first_link + k, w->end);

		if (!gn_lab_check_kinds(l, &gn_port_schema, raw, i->node))
			return;
		l->written[i - l->e->interfaces] = (struct gn_lab_written){ raw, k };
		i->place = w->map->place;
	}
}

static void read_name(struct gn_lab *l, struct gn_interface *i, const struct gn_yaml *y)
{
	static const char kernels[] =
		"lo all default tunl0 gre0 gretap0 erspan0 sit0 ip6tnl0 ip6gre0 ip_vti0 ip6_vti0";

	if (strlen(y->text) > GN_INTERFACE_NAME_MAX)
		gn_lab_mistake(l, y->place,
			       "the name \"%s\" is too long for an interface: take at most %d characters",
			       y->text, GN_INTERFACE_NAME_MAX);
	else if (gn_has_word(kernels, y->text))
		gn_lab_mistake(l, y->place, "Linux keeps the name \"%s\" for itself: take another", y->text);
	snprintf(i->name, sizeof(i->name), "%s", y->text);
}

static void check_name(struct gn_lab *l, const struct gn_interface *i)
{
	const struct gn_setup *s = &l->e->setups[i->node];
	const struct gn_yaml *y = gn_lab_raw(l, i)->name.at;

	for (const struct gn_interface *other = s->interfaces; y && other < s->interfaces + s->n_interfaces;
	     other++) {
		if (strcmp(other->name, i->name) || (other >= i && gn_lab_raw(l, other)->name.at))
			continue;
		gn_lab_mistake(l, y->place, "%s has an interface \"%s\" already: take another name",
			       gn_lab_name(l, i->node), i->name);
		return;
	}
}

static void read_mac(struct gn_lab *l, struct gn_interface *i, const struct gn_yaml *y, uint32_t nth)
{
	if (!gn_lab_read_mac(l, y, i->mac))
		return;
	for (int k = 5; k >= 0; k--, nth >>= 8) {
		nth += i->mac[k];
		i->mac[k] = (uint8_t)nth;
	}
	if (i->mac[0] & 1 || !memcmp(i->mac, (uint8_t[6]){ 0 }, sizeof(i->mac)))
		gn_lab_mistake(l, y->place, "%s is %s: take one that begins with 02", y->text,
			       i->mac[0] & 1 ? "a multicast address" : "nobody's address");
}

/* RFC 6890: "this host", loopback, multicast. */
static bool is_special(const struct gn_ip *ip)
{
	const uint8_t first = ip->bytes[0];

	return !first || (ip->family == AF_INET ? first == 127 || first >= 224 : first == 0xff);
}

static void read_address(struct gn_lab *l, struct gn_interface *i, const struct gn_yaml *y, uint32_t nth)
{
	struct gn_ip written;

	if (!gn_lab_read_ip(l, "ip", y, GN_LAB_PREFIX, &written))
		return;
	const struct gn_ip ip = gn_ip_plus(&written, nth), network = gn_ip_network(&written),
			   last = gn_ip_last(&written);
	const struct gn_ip beyond = gn_ip_plus(&last, 1);
	const bool has_edges = ip.family == AF_INET && ip.bits < 31; /* RFC 3021 */

	if (!strchr(y->text, '/'))
		gn_lab_mistake(l, y->place, "%s lacks the length of its network: write %s/%d", y->text,
			       y->text, ip.family == AF_INET ? 24 : 64);
	else if (is_special(&ip))
		gn_lab_mistake(l, y->place, "%s is not for an interface: take one of 10.0.0.0/8 or fd00::/8",
			       GN_IP(&ip));
	else if (nth && !gn_ip_compare(&ip, has_edges ? &last : &beyond))
		gn_lab_mistake(
			l, y->place,
			"addresses count up from %s, and %s has none left for %s: take a shorter prefix",
			GN_IP(&written), GN_PREFIX(&network), gn_lab_name(l, i->node));
	else if (has_edges && (!gn_ip_compare(&ip, &network) || !gn_ip_compare(&ip, &last)))
		gn_lab_doubt(l, y->place, "%s stands for all of %s: take an address between %s and %s",
			     GN_IP(&ip), GN_PREFIX(&network), GN_IP(&network), GN_IP(&last));
	i->ips[i->n_ips++] = ip;
	l->e->ipv6 |= ip.family == AF_INET6;
}

static void read_addresses(struct gn_lab *l, struct gn_interface *i, const struct gn_field *f, uint32_t nth)
{
	const struct gn_field *items = f->items;

	if (f->n > ADDRESSES_MAX) {
		gn_lab_mistake(l, f->at->place, "%u addresses are too many for an interface: take at most %d",
			       f->n, ADDRESSES_MAX);
		return;
	}
	i->ips = gn_lab_alloc(l, f->at ? f->n : 2, sizeof(*i->ips)); /* or one of each family is chosen */
	for (uint32_t k = 0; i->ips && k < f->n; k++) {
		if (!strcmp(items[k].text, "dhcp"))
			i->dhcp_client = true;
		else if (f->n > 1 || strcmp(items[k].text, "none"))
			read_address(l, i, items[k].at, nth);
	}
}

static void read_vlans(struct gn_lab *l, struct gn_interface *i, const struct gn_raw_interface *raw)
{
	const struct gn_field *items = raw->trunk.items;
	uint16_t *trunk = gn_lab_alloc(l, raw->trunk.n, sizeof(*trunk));
	struct gn_field tag;

	l->e->setups[i->node].vlans |= raw->vlan.at || raw->trunk.at;
	i->vlan = raw->vlan.at || raw->trunk.at ? (uint16_t)raw->vlan.number : GN_VLAN_DEFAULT;
	i->trunk = trunk;
	if (raw->trunk.at && !raw->trunk.n)
		gn_lab_doubt(l, raw->trunk.at->place,
			     "this trunk carries no VLAN: write a list such as [10, 20]");
	for (uint32_t k = 0; trunk && k < raw->trunk.n; k++)
		if (gn_schema_decode(gn_key_find(&gn_port_schema, "vlan"), items[k].at, &tag, l->p->report) &&
		    tag.number != i->vlan)
			trunk[i->n_trunk++] = (uint16_t)tag.number;
}

static void read_interface(struct gn_lab *l, struct gn_interface *i, const struct gn_lab_written *w)
{
	if (w->raw->name.at)
		read_name(l, i, w->raw->name.at);
	if (w->raw->mac.at)
		read_mac(l, i, w->raw->mac.at, w->nth);
	if (w->raw->mtu.at)
		i->mtu = (uint32_t)w->raw->mtu.number;
	i->masquerade = w->raw->masquerade.number;
	i->proxy_arp = w->raw->proxy_arp.number;
	if (gn_bridges(l->p->nodes[i->node].kind))
		read_vlans(l, i, w->raw);
	else
		read_addresses(l, i, &w->raw->ip, w->nth);
}

void gn_lab_ports(struct gn_lab *l)
{
	struct gn_ethernet *e = l->e;

	e->interfaces = gn_lab_alloc(l, e->n_interfaces, sizeof(*e->interfaces));
	l->written = gn_lab_alloc(l, e->n_interfaces, sizeof(*l->written));
	if (!e->interfaces || !l->written)
		return;
	for (uint32_t v = 0, first = 0; v < l->p->t.n_nodes; first += e->setups[v++].n_interfaces)
		lay_out(l, v, first);
	l->p->t.ethernet = e;
	for (size_t k = 0; k < l->p->n_ends; k++)
		find_written(l, &l->p->ends[k]);
	/* Of a group the first says what is wrong for all. */
	for (uint32_t k = 0; k < e->n_interfaces && !l->p->report->no_memory; k++)
		if (!l->written[k].nth || !gn_report_has_mistakes(l->p->report))
			read_interface(l, &e->interfaces[k], &l->written[k]);
	for (uint32_t k = 0; k < e->n_interfaces && !gn_report_has_mistakes(l->p->report); k++)
		check_name(l, &e->interfaces[k]);
}
