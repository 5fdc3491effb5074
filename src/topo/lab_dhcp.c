/* SPDX-License-Identifier: MIT */
/* What DHCP servers give out. */
#include <string.h>

#include "topo/lab.h"

/* The lowest fixed address of the segment within the range, or NULL. */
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

static bool read_range(struct gn_lab *l, const struct gn_interface *i, const struct gn_raw_dhcp *raw,
		       struct gn_dhcp_server *d)
{
	const unsigned form = GN_LAB_IPV4 | GN_LAB_PREFIX;

	if (raw->first.at && !gn_lab_read_ip(l, "first", raw->first.at, form, &d->first))
		return false;
	const struct gn_ip *near = gn_interface_ip_near(i, &d->first),
			   *own = near ? near : gn_interface_ip(i, AF_INET);
	const struct gn_ip network = gn_ip_network(own), all = gn_ip_last(own);

	if (!raw->first.at)
		d->first = gn_ip_plus(&network, (gn_ip_number(&all) - gn_ip_number(&network)) / 2 + 1);
	if (d->first.bits == 32)
		d->first.bits = own->bits;
	d->last = gn_ip_of(gn_ip_number(&all) - 1, 0);
	const struct gn_ip *taken = first_taken(&l->segments[i->segment], d);

	if (taken && gn_ip_compare(taken, &d->first))
		d->last = gn_ip_of(gn_ip_number(taken) - 1, 0);
	if (raw->last.at && !gn_lab_read_ip(l, "last", raw->last.at, form, &d->last))
		return false;
	d->last.bits = d->first.bits;
	return true;
}

/* Return: can it be served? */
static bool check_range(struct gn_lab *l, const struct gn_interface *i, const struct gn_dhcp_server *d,
			struct gn_place at)
{
	const struct gn_segment *g = &l->segments[i->segment];
	const struct gn_ip *own = gn_interface_ip_near(i, &d->first), *taken = first_taken(g, d);
	const struct gn_ip network = gn_ip_network(own ? own : gn_interface_ip(i, AF_INET)),
			   all = gn_ip_last(&network);
	const uint32_t first = gn_ip_number(&d->first), last = gn_ip_number(&d->last);
	uint32_t clients = 0, servers = 0;

	for (uint32_t m = 0; m < g->n; m++) {
		clients += g->members[m]->dhcp_client;
		servers += gn_lab_raw(l, g->members[m])->dhcp.at != NULL;
	}
	if (!own || first == gn_ip_number(&network) || last >= gn_ip_number(&all) ||
	    !gn_ip_within(&d->last, &d->first))
		gn_lab_doubt(l, at,
			     "%s to %s is not within the server's network: take addresses between %s and %s",
			     GN_IP(&d->first), GN_IP(&d->last), GN_IP(&network), GN_IP(&all));
	else if (last <= first)
		gn_lab_doubt(l, at, "the range from %s to %s has %s address: take a last that is above first",
			     GN_IP(&d->first), GN_IP(&d->last), last < first ? "no" : "just one");
	else if (taken)
		gn_lab_doubt(l, at, "%s is in the range, but %s has it: take a range without it",
			     GN_IP(taken), gn_lab_name(l, gn_lab_owner(l, i->segment, taken)->node));
	else if (servers == 1 && clients > last - first + 1)
		gn_lab_doubt(l, at, "%u addresses are too few for %u clients: take a larger range",
			     last - first + 1, clients);
	return first <= last && gn_ip_within(&d->last, &d->first);
}

/* @ret: the default, at first. */
static void read_told(struct gn_lab *l, const struct gn_field *f, struct gn_ip *ret)
{
	if (f->at && strcmp(f->text, "none"))
		gn_lab_read_ip(l, f->at->key, f->at, GN_LAB_IPV4, ret);
	else if (f->at || ret->family != AF_INET)
		*ret = (struct gn_ip){ 0 };
}

static void read_options(struct gn_lab *l, const struct gn_interface *i, const struct gn_raw_dhcp *raw,
			 struct gn_dhcp_server *d)
{
	const struct gn_setup *s = &l->e->setups[i->node];
	const struct gn_ip *own = gn_interface_ip_near(i, &d->first), network = gn_ip_network(&d->first);

	for (uint32_t k = 0; k < s->n_routes; k++)
		if (!s->routes[k].to.bits && gn_ip_within(&s->routes[k].via, &network))
			d->gateway = s->routes[k].via;
	if (s->forwards && own)
		d->gateway = *own;
	d->dns = s->dns && own ? *own : s->nameserver;
	d->lease = raw->lease.number;
	read_told(l, &raw->gateway, &d->gateway);
	read_told(l, &raw->dns, &d->dns);
	if (raw->gateway.at && d->gateway.family == AF_INET && !gn_ip_within(&d->gateway, &network))
		gn_lab_doubt(l, raw->gateway.at->place, "clients cannot reach %s: take an address of %s",
			     GN_IP(&d->gateway), GN_PREFIX(&network));
	else if (raw->gateway.at && d->gateway.family == AF_INET && !gn_lab_owner(l, i->segment, &d->gateway))
		gn_lab_doubt(l, raw->gateway.at->place,
			     "nobody beside the clients has %s: write the address of their router",
			     GN_IP(&d->gateway));
}

static bool is_free(const struct gn_segment *g, const struct gn_ip *ip)
{
	for (uint32_t m = 0; m < g->n; m++)
		if (gn_interface_has(g->members[m], ip) || !gn_ip_compare(&g->members[m]->reserved, ip))
			return false;
	return true;
}

/* In the order of the nodes: so all runs give out the same addresses, and none is offered to two. */
static void reserve(const struct gn_segment *g, const struct gn_interface *server)
{
	struct gn_ip next = server->dhcp->first;

	for (uint32_t m = 0; gn_interface_ip_near(server, &next) && m < g->n; m++) {
		struct gn_interface *i = g->members[m];

		if (!i->dhcp_client || i->reserved.family || i == server)
			continue;
		while (!is_free(g, &next))
			next = gn_ip_plus(&next, 1);
		if (gn_ip_compare(&next, &server->dhcp->last) > 0)
			return;
		i->reserved = next;
	}
}

/* @usual: room for what `dhcp: true` stands for. */
static const struct gn_raw_dhcp *raw_of(struct gn_lab *l, const struct gn_interface *i,
					struct gn_raw_dhcp *usual)
{
	gn_schema_walk_as(&gn_dhcp_schema, NULL, usual, &l->p->arena, l->p->report);
	return gn_lab_raw(l, i)->dhcp.items ? gn_lab_raw(l, i)->dhcp.items : usual;
}

static void read_server(struct gn_lab *l, struct gn_interface *i, const struct gn_field *f)
{
	const struct gn_raw_dhcp *raw = raw_of(l, i, &(struct gn_raw_dhcp){ 0 });
	struct gn_dhcp_server *d = gn_lab_alloc(l, 1, sizeof(*d));

	if (!gn_interface_ip(i, AF_INET)) {
		gn_lab_doubt(
			l, f->at->key_place,
			"dhcp makes %s a server, which needs a fixed IPv4 address: write its ip; a client has ip: dhcp",
			gn_lab_name(l, i->node));
	} else if (d && read_range(l, i, raw, d) && check_range(l, i, d, f->at->place)) {
		l->segments[i->segment].dhcp = i->dhcp = d;
		reserve(&l->segments[i->segment], i);
	}
}

void gn_lab_dhcp_ranges(struct gn_lab *l)
{
	for (uint32_t k = 0; k < l->e->n_interfaces; k++) {
		const struct gn_field *f = &l->written[k].raw->dhcp;

		if (f->number || f->items)
			read_server(l, &l->e->interfaces[k], f);
	}
}

void gn_lab_dhcp_options(struct gn_lab *l)
{
	for (struct gn_interface *i = l->e->interfaces; i < l->e->interfaces + l->e->n_interfaces; i++)
		if (i->dhcp)
			read_options(l, i, raw_of(l, i, &(struct gn_raw_dhcp){ 0 }), i->dhcp);
}
