/* SPDX-License-Identifier: MIT */
/* Plans the network services of nodes: DHCP, port forwarding, dropped ports, static ARP and name servers. */
#include <string.h>

#include "topo/ethernet/planning.h"

/* Return the segment's lowest static address within the DHCP range, or NULL. */
static const struct gn_ip *first_taken(const struct gn_segment *g, const struct gn_dhcp_server *d)
{
	const struct gn_ip *lowest = NULL;

	for (uint32_t m = 0; m < g->n; m++) {
		const struct gn_interface *i = g->members[m];

		for (const struct gn_ip *ip = i->ips; ip < i->ips + i->n_ips; ip++)
			if (gn_ip_compare(ip, &d->first) >= 0 &&
			    gn_ip_compare(ip, lowest ? lowest : &d->last) <= 0)
				lowest = ip;
	}
	return lowest;
}

static bool read_range(struct gn_eth_planner *ep, const struct gn_interface *i, const struct gn_raw_dhcp *raw,
		       struct gn_dhcp_server *d)
{
	const unsigned form = GN_ETH_IPV4 | GN_ETH_PREFIX;

	if (raw->first.at && !gn_eth_read_ip(ep, "first", raw->first.at, form, &d->first))
		return false;
	const struct gn_ip *near = gn_interface_ip_near(i, &d->first),
			   *own = near ? near : gn_interface_ip(i, AF_INET);
	const struct gn_ip network = gn_ip_network(own), all = gn_ip_last(own);

	if (!raw->first.at)
		d->first = gn_ip_add(&network, (gn_ip_to_u32(&all) - gn_ip_to_u32(&network)) / 2 + 1);
	if (d->first.bits == 32)
		d->first.bits = own->bits;
	d->last = gn_ip_from_u32(gn_ip_to_u32(&all) - 1, 0);
	const struct gn_ip *taken = first_taken(&ep->segments[i->segment], d);

	if (taken && gn_ip_compare(taken, &d->first))
		d->last = gn_ip_from_u32(gn_ip_to_u32(taken) - 1, 0);
	if (raw->last.at && !gn_eth_read_ip(ep, "last", raw->last.at, form, &d->last))
		return false;
	d->last.bits = d->first.bits;
	return true;
}

/* Validate a DHCP range, and return whether a server can be started with it. */
static bool check_range(struct gn_eth_planner *ep, const struct gn_interface *i,
			const struct gn_dhcp_server *d, struct gn_location at)
{
	const struct gn_segment *g = &ep->segments[i->segment];
	const struct gn_ip *own = gn_interface_ip_near(i, &d->first), *taken = first_taken(g, d);
	const struct gn_ip network = gn_ip_network(own ? own : gn_interface_ip(i, AF_INET)),
			   all = gn_ip_last(&network);
	const uint32_t first = gn_ip_to_u32(&d->first), last = gn_ip_to_u32(&d->last);
	uint32_t clients = 0, servers = 0;

	for (uint32_t m = 0; m < g->n; m++) {
		clients += g->members[m]->dhcp_client;
		servers += gn_eth_raw(ep, g->members[m])->dhcp.at != NULL;
	}
	if (!own || first == gn_ip_to_u32(&network) || last >= gn_ip_to_u32(&all) ||
	    !gn_ip_within(&d->last, &d->first))
		gn_eth_strict_error(ep, at,
				    "DHCP range %s to %s is outside the server's subnet; "
				    "use addresses between %s and %s (both excluded)",
				    GN_IP(&d->first), GN_IP(&d->last), GN_IP(&network), GN_IP(&all));
	else if (last <= first)
		gn_eth_strict_error(ep, at,
				    "DHCP range %s to %s has %s address; "
				    "make \"last\" greater than \"first\"",
				    GN_IP(&d->first), GN_IP(&d->last), last < first ? "no" : "only one");
	else if (taken)
		gn_eth_strict_error(
			ep, at, "the DHCP range includes %s, the address of %s; choose a range without it",
			GN_IP(taken), gn_eth_name(ep, gn_eth_find_in_segment(ep, i->segment, taken)->node));
	else if (servers == 1 && clients > last - first + 1)
		gn_eth_strict_error(ep, at,
				    "the DHCP range has %u addresses for %u clients; use a larger range",
				    last - first + 1, clients);
	return first <= last && gn_ip_within(&d->last, &d->first);
}

/* Read an address option (gateway or dns). On entry, @ret holds the default. */
static void read_address_option(struct gn_eth_planner *ep, const struct gn_field *f, struct gn_ip *ret)
{
	if (f->at && strcmp(f->text, "none"))
		gn_eth_read_ip(ep, f->at->key, f->at, GN_ETH_IPV4, ret);
	else if (f->at || ret->family != AF_INET)
		*ret = (struct gn_ip){ 0 };
}

static void read_options(struct gn_eth_planner *ep, const struct gn_interface *i,
			 const struct gn_raw_dhcp *raw, struct gn_dhcp_server *d)
{
	const struct gn_setup *s = &ep->e->setups[i->node];
	const struct gn_ip *own = gn_interface_ip_near(i, &d->first), network = gn_ip_network(&d->first);
	const struct gn_ip_route *best = NULL;

	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++)
		if (!r->to.bits && !r->table && gn_ip_within(&r->via, &network) &&
		    (!best || r->metric <= best->metric))
			best = r;
	if (best)
		d->gateway = best->via;
	if (s->forwards && own)
		d->gateway = *own;
	d->dns = s->dns && own ? *own : s->nameserver;
	d->lease = raw->lease.number;
	read_address_option(ep, &raw->gateway, &d->gateway);
	read_address_option(ep, &raw->dns, &d->dns);
	if (raw->gateway.at && d->gateway.family == AF_INET && !gn_ip_within(&d->gateway, &network))
		gn_eth_strict_error(ep, raw->gateway.at->loc,
				    "DHCP clients cannot reach the gateway %s; use an address in %s",
				    GN_IP(&d->gateway), GN_PREFIX(&network));
	else if (raw->gateway.at && d->gateway.family == AF_INET &&
		 !gn_eth_find_in_segment(ep, i->segment, &d->gateway))
		gn_eth_strict_error(ep, raw->gateway.at->loc,
				    "no node on the DHCP clients' LAN has the gateway "
				    "address %s; use the address of their router",
				    GN_IP(&d->gateway));
}

/* Reserve an address for each client in node order, so that all runs assign the same addresses and no
 * address is offered twice. */
static void reserve(const struct gn_eth_planner *ep, const struct gn_interface *server)
{
	const struct gn_segment *g = &ep->segments[server->segment];
	struct gn_ip next = server->dhcp->first;

	for (uint32_t m = 0; gn_interface_ip_near(server, &next) && m < g->n; m++) {
		struct gn_interface *i = g->members[m];

		if (!i->dhcp_client || i->reserved.family || i == server)
			continue;
		while (gn_eth_find_in_segment(ep, server->segment, &next))
			next = gn_ip_add(&next, 1);
		if (gn_ip_compare(&next, &server->dhcp->last) > 0)
			return;
		i->reserved = next;
	}
}

/* Return the interface's DHCP settings. @defaults provides the storage for the settings that `dhcp: true`
 * implies. */
static const struct gn_raw_dhcp *raw_of(struct gn_eth_planner *ep, const struct gn_interface *i,
					struct gn_raw_dhcp *defaults)
{
	gn_schema_walk_as(&gn_dhcp_schema, NULL, defaults, &ep->p->arena, ep->p->diag);
	return gn_eth_raw(ep, i)->dhcp.items ? gn_eth_raw(ep, i)->dhcp.items : defaults;
}

static void read_server(struct gn_eth_planner *ep, struct gn_interface *i, const struct gn_field *f)
{
	const struct gn_raw_dhcp *raw = raw_of(ep, i, &(struct gn_raw_dhcp){ 0 });
	struct gn_dhcp_server *d = gn_planning_array(ep->p, 1, sizeof(*d));

	if (!gn_interface_ip(i, AF_INET)) {
		gn_eth_strict_error(ep, f->at->key_loc,
				    "DHCP server %s needs a static IPv4 address; set \"ip\" "
				    "to one, or use \"ip: dhcp\" to make it a client",
				    gn_eth_name(ep, i->node));
	} else if (read_range(ep, i, raw, d) && check_range(ep, i, d, f->at->loc)) {
		ep->segments[i->segment].dhcp = i->dhcp = d;
		reserve(ep, i);
	}
}

void gn_eth_dhcp_ranges(struct gn_eth_planner *ep)
{
	for (uint32_t k = 0; k < ep->e->n_interfaces; k++) {
		const struct gn_field *f = &ep->written[k].raw->dhcp;

		if (f->number || f->items)
			read_server(ep, &ep->e->interfaces[k], f);
	}
}

void gn_eth_dhcp_options(struct gn_eth_planner *ep)
{
	for (struct gn_interface *i = ep->e->interfaces; i < ep->e->interfaces + ep->e->n_interfaces; i++)
		if (i->dhcp)
			read_options(ep, i, raw_of(ep, i, &(struct gn_raw_dhcp){ 0 }), i->dhcp);
}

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

static void check_forwarding(struct gn_eth_planner *ep, const struct gn_interface *i,
			     const struct gn_field *f)
{
	if (!f->number && !f->n)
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
		check_forwarding(ep, i, &port->forward);
		check_forwarding(ep, i, &port->masquerade);
		check_forwarding(ep, i, &port->proxy_arp);
	}
}

void gn_eth_services(struct gn_eth_planner *ep)
{
	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++)
		if (!gn_eth_skip_repeat(ep, v))
			read_node(ep, v);
}
