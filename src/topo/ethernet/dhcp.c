/* SPDX-License-Identifier: MIT */
/* Plans the DHCP servers of an Ethernet network. */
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
