/* SPDX-License-Identifier: MIT */
/* Plans the network services of nodes: NAT, port forwarding, dropped ports, static ARP and name servers. */
#include <string.h>

#include "topo/ethernet/planning.h"

/* Warn if no node has @ip. This is not an error, because a program may add the address at run time. */
static void warn_if_unassigned(struct gn_eth_planner *ep, const struct gn_ip *ip, struct gn_location at)
{
	for (uint32_t s = 0; s < ep->e->n_segments; s++)
		if (gn_eth_find_in_segment(ep, s, ip))
			return;
	if (ip->bytes[0] != 127)
		gn_eth_warn(ep, at, "no node has the address %s", GN_IP(ip));
}

/* Parse a forwarding target: "10.0.1.2" or "10.0.1.2:80". */
static void read_target(struct gn_eth_planner *ep, const struct gn_yaml *y, struct gn_forward *f)
{
	const size_t n = strcspn(y->text, ":");
	char text[GN_IP_TEXT];
	uint64_t port = f->port.number;

	snprintf(text, sizeof(text), "%.*s", (int)n, y->text);
	if (!gn_ip_parse(text, &f->to) || f->to.bits != 32 ||
	    (y->text[n] && !gn_parse_u64(y->text + n + 1, &port)) || !port || port > UINT16_MAX)
		gn_eth_error(ep, y->loc,
			     "invalid forwarding target \"%s\": expected IPv4 "
			     "ADDRESS[:PORT], such as 10.0.1.2:80",
			     y->text);
	else
		warn_if_unassigned(ep, &f->to, y->loc);
	f->transit = ep->e->untuned;
	f->to_port = (uint16_t)port;
}

static bool overlap(const struct gn_service_port *a, const struct gn_service_port *b)
{
	return a->number == b->number && ((a->tcp && b->tcp) || (a->udp && b->udp));
}

static void read_forwards(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_field *f)
{
	const struct gn_raw_forward *raw = f->items;
	struct gn_forward *forwards = gn_planning_array(ep->p, f->n, sizeof(*forwards));

	i->forwards = forwards;
	i->n_forwards = f->n;
	for (uint32_t k = 0; k < f->n; k++) {
		uint32_t first = 0;

		if (!gn_eth_read_port(ep, raw[k].port.at, &forwards[k].port))
			continue;
		read_target(ep, raw[k].to.at, &forwards[k]);
		while (!overlap(&forwards[first].port, &forwards[k].port))
			first++;
		if (first < k)
			gn_eth_strict_error(ep, raw[k].port.at->loc,
					    "port %u is already forwarded; use another port",
					    forwards[k].port.number);
	}
}

static void read_nat(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_raw_nat *raw)
{
	struct gn_nat *nat = gn_planning_array(ep->p, 1, sizeof(*nat));

	*nat = (struct gn_nat){ .mapping = (enum gn_nat_behavior)raw->mapping.number,
				.filtering = (enum gn_nat_behavior)raw->filtering.number,
				.timeout = raw->timeout.number,
				.hairpin = raw->hairpin.number };
	i->nat = nat;
}

static void check_forwarding(struct gn_eth_planner *ep, const struct gn_interface *i,
			     const struct gn_field *f, bool is_used)
{
	if (!is_used)
		return;
	if (!ep->e->setups[i->node].forwards)
		gn_eth_strict_error(ep, f->at->key_loc,
				    "\"%s\" has no effect because %s does not forward "
				    "packets; set it on a router, or add \"forwards: true\"",
				    f->at->key, gn_eth_name(ep, i->node));
	else if (!gn_interface_ip(i, AF_INET) && !i->dhcp_client)
		gn_eth_strict_error(ep, f->at->key_loc, "%s requires an IPv4 address, but %s of %s has none",
				    f->at->key, i->name, gn_eth_name(ep, i->node));
}

static void read_neighbor(struct gn_eth_planner *ep, uint32_t v, const struct gn_yaml *y)
{
	const struct gn_yaml key = { .text = y->key ? y->key : y->text, .loc = y->key ? y->key_loc : y->loc };
	struct gn_setup *s = &ep->e->setups[v];
	struct gn_neighbor *n = &s->neighbors[s->n_neighbors];

	if (!gn_eth_read_ip(ep, "arp", &key, 0, &n->ip) || !gn_eth_read_mac(ep, y, n->mac))
		return;
	n->interface = gn_eth_find_egress(ep, v, &n->ip);
	if (n->interface && gn_carries_frames(n->interface))
		s->n_neighbors++;
	else
		gn_eth_strict_error(ep, key.loc,
				    "the arp entry of %s is unused: %s is not on any of "
				    "its LANs; use a neighbor's address",
				    gn_eth_name(ep, v), GN_IP(&n->ip));
}

static void read_node(struct gn_eth_planner *ep, uint32_t v)
{
	const struct gn_raw_node *raw = ep->nodes[v];
	const struct gn_field *ports = raw->drop.items, *neighbours = raw->arp.items;
	struct gn_setup *s = &ep->e->setups[v];
	struct gn_service_port *drops = gn_planning_array(ep->p, raw->drop.n, sizeof(*drops));

	s->drops = drops;
	for (uint32_t k = 0; k < raw->drop.n; k++)
		s->n_drops += gn_eth_read_port(ep, ports[k].at, &drops[s->n_drops]);
	s->neighbors = gn_planning_array(ep->p, raw->arp.n, sizeof(*s->neighbors));
	for (uint32_t k = 0; k < raw->arp.n; k++)
		read_neighbor(ep, v, neighbours[k].at);
	if (raw->nameserver.at && gn_eth_read_ip(ep, "nameserver", raw->nameserver.at, 0, &s->nameserver) &&
	    v == gn_group_of(&ep->p->t, v)->first)
		warn_if_unassigned(ep, &s->nameserver, raw->nameserver.at->loc);
	for (struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		const struct gn_raw_interface *port = gn_eth_raw(ep, i);

		read_forwards(ep, i, &port->forward);
		if (port->masquerade.items)
			read_nat(ep, i, port->masquerade.items);
		check_forwarding(ep, i, &port->forward, i->n_forwards > 0);
		check_forwarding(ep, i, &port->masquerade, i->masquerade);
		check_forwarding(ep, i, &port->proxy_arp, i->proxy_arp);
	}
}

void gn_eth_services(struct gn_eth_planner *ep)
{
	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++)
		if (!gn_eth_skip_repeat(ep, v))
			read_node(ep, v);
}
