/* SPDX-License-Identifier: MIT */
/* Forwarded and dropped ports, fixed neighbours, name servers. */
#include <string.h>

#include "topo/lab.h"

/* Only a warning: a program may bring the address. */
static void look_for(struct gn_lab *l, const struct gn_ip *ip, struct gn_place at)
{
	for (uint32_t s = 0; s < l->e->n_segments; s++)
		if (gn_lab_owner(l, s, ip))
			return;
	if (ip->bytes[0] != 127)
		gn_lab_warn(l, at, "no node has the address %s", GN_IP(ip));
}

/* "10.0.1.2" or "10.0.1.2:80" */
static void read_target(struct gn_lab *l, const struct gn_yaml *y, struct gn_forward *f)
{
	const size_t n = strcspn(y->text, ":");
	char text[GN_IP_TEXT];
	uint64_t port = f->port.number;

	snprintf(text, sizeof(text), "%.*s", (int)n, y->text);
	if (!gn_ip_parse(text, &f->to) || f->to.bits != 32 ||
	    (y->text[n] && !gn_whole_parse(y->text + n + 1, &port)) || !port || port > UINT16_MAX)
		gn_lab_mistake(l, y->place,
			       "\"%s\" is no IPv4 address with a port: write one such as 10.0.1.2:80",
			       y->text);
	else
		look_for(l, &f->to, y->place);
	f->passing = l->e->untuned;
	f->to_port = (uint16_t)port;
}

static bool overlap(const struct gn_service_port *a, const struct gn_service_port *b)
{
	return a->number == b->number && ((a->tcp && b->tcp) || (a->udp && b->udp));
}

static void read_forwards(struct gn_lab *l, struct gn_interface *i, const struct gn_field *f)
{
	const struct gn_raw_forward *raw = f->items;
	struct gn_forward *forwards = gn_lab_alloc(l, f->n, sizeof(*forwards));

	i->forwards = forwards;
	i->n_forwards = f->n;
	for (uint32_t k = 0; forwards && k < f->n; k++) {
		uint32_t first = 0;

		if (!gn_lab_read_port(l, raw[k].port.at, &forwards[k].port))
			continue;
		read_target(l, raw[k].to.at, &forwards[k]);
		while (!overlap(&forwards[first].port, &forwards[k].port))
			first++;
		if (first < k)
			gn_lab_doubt(l, raw[k].port.at->place, "port %u is forwarded already: take another",
				     forwards[k].port.number);
	}
}

static void check_forwarding(struct gn_lab *l, const struct gn_interface *i, const struct gn_field *f)
{
	if (!f->number && !f->n)
		return;
	if (!l->e->setups[i->node].forwards)
		gn_lab_doubt(
			l, f->at->key_place,
			"%s is of no use, as %s passes nothing on: write it at the router's end, or add forwards: true",
			f->at->key, gn_lab_name(l, i->node));
	else if (!gn_interface_ip(i, AF_INET) && !i->dhcp_client)
		gn_lab_doubt(l, f->at->key_place,
			     "%s is for IPv4, and %s of %s has no such address: give it one", f->at->key,
			     i->name, gn_lab_name(l, i->node));
}

static void read_neighbour(struct gn_lab *l, uint32_t v, const struct gn_yaml *y)
{
	const struct gn_yaml key = { .text = y->key ? y->key : y->text,
				     .place = y->key ? y->key_place : y->place };
	struct gn_setup *s = &l->e->setups[v];
	struct gn_neighbour *n = &s->neighbours[s->n_neighbours];

	if (!gn_lab_read_ip(l, "arp", &key, 0, &n->ip) || !gn_lab_read_mac(l, y, n->mac))
		return;
	n->interface = gn_lab_towards(l, v, &n->ip);
	if (n->interface && gn_carries_frames(n->interface))
		s->n_neighbours++;
	else
		gn_lab_doubt(
			l, key.place,
			"%s never asks for %s, which is on none of its LANs: write the address of a neighbour",
			gn_lab_name(l, v), GN_IP(&n->ip));
}

static void read_node(struct gn_lab *l, uint32_t v)
{
	const struct gn_raw_node *raw = l->nodes[v];
	const struct gn_field *ports = raw->drop.items, *neighbours = raw->arp.items;
	struct gn_setup *s = &l->e->setups[v];
	struct gn_service_port *drops = gn_lab_alloc(l, raw->drop.n, sizeof(*drops));

	s->drops = drops;
	for (uint32_t k = 0; drops && k < raw->drop.n; k++)
		s->n_drops += gn_lab_read_port(l, ports[k].at, &drops[s->n_drops]);
	s->neighbours = gn_lab_alloc(l, raw->arp.n, sizeof(*s->neighbours));
	for (uint32_t k = 0; s->neighbours && k < raw->arp.n; k++)
		read_neighbour(l, v, neighbours[k].at);
	if (raw->nameserver.at && gn_lab_read_ip(l, "nameserver", raw->nameserver.at, 0, &s->nameserver) &&
	    v == gn_group_of(&l->p->t, v)->first)
		look_for(l, &s->nameserver, raw->nameserver.at->place);
	for (struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		const struct gn_raw_interface *port = gn_lab_raw(l, i);

		read_forwards(l, i, &port->forward);
		check_forwarding(l, i, &port->forward);
		check_forwarding(l, i, &port->masquerade);
		check_forwarding(l, i, &port->proxy_arp);
	}
}

void gn_lab_services(struct gn_lab *l)
{
	for (uint32_t v = 0; v < l->p->t.n_nodes; v++)
		if (!gn_lab_repeats(l, v))
			read_node(l, v);
}
