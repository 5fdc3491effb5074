/* SPDX-License-Identifier: MIT */
/* Plans the subnets of `networks:`, and the addresses of their gateways and nodes. */
#include <string.h>

#include "topo/layout/layout.h"

/* An address that the file assigns. The subnets are disjoint, so one list serves all networks. */
struct claim {
	struct gn_ip ip;
	const char *owner;
	struct gn_location place;
	size_t order;
};

struct allocator {
	struct gn_planning *p;
	struct claim *claims;
	size_t n_claims, cap_claims;
};

static void allocator_done(struct allocator *a)
{
	free(a->claims);
}

static bool overlap(const struct gn_ip *a, const struct gn_ip *b)
{
	return a->family == b->family && (gn_ip_within(a, b) || gn_ip_within(b, a));
}

/* Return the network with a subnet that overlaps @subnet, or NULL. */
static const struct gn_net *find_overlap(const struct gn_nets *nets, const struct gn_ip *subnet)
{
	for (const struct gn_net *net = nets->all; net < nets->all + nets->n; net++)
		if (overlap(&net->subnet[subnet->family == AF_INET6], subnet))
			return net;
	return NULL;
}

/* Parse the address or, with @prefix, the prefix in @item, a value of @key. Return false after an error. */
static bool parse(struct gn_planning *p, const struct gn_field *key, const struct gn_field *item, bool prefix,
		  struct gn_ip *ret)
{
	if (gn_ip_parse(item->text, ret) && prefix == (strchr(item->text, '/') != NULL))
		return true;
	gn_value_error(p, item->at, "%s must be %s, not \"%s\"", key->at->key,
		       prefix ? "a prefix such as 172.28.0.0/16" : "an address such as 172.28.0.5",
		       item->text);
	return false;
}

/* Read a key that has at most one value per address family. Return false after reporting an error. */
static bool read_pair(struct gn_planning *p, const struct gn_field *f, bool prefix, struct gn_ip ret[2])
{
	const struct gn_field *items = f->items;
	struct gn_ip ip;

	for (uint32_t k = 0; k < f->n; k++) {
		if (!parse(p, f, &items[k], prefix, &ip))
			return false;
		if (ret[ip.family == AF_INET6].family) {
			gn_value_error(p, items[k].at,
				       "%s can have one IPv4 and one IPv6 value; remove \"%s\"", f->at->key,
				       items[k].text);
			return false;
		}
		ret[ip.family == AF_INET6] = prefix ? gn_ip_network(&ip) : ip;
	}
	return true;
}

/* Exclude the ranges for "this host", loopback, link-local and multicast addresses (RFC 6890). */
static bool is_usable_subnet(const struct gn_ip *subnet)
{
	static const char *const special[] = { "0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3",
					       "::/8",	    "fe80::/10",   "ff00::/8" };
	struct gn_ip range;

	for (size_t i = 0; i < GN_ARRAY_LEN(special); i++)
		if (gn_ip_parse(special[i], &range) && overlap(&range, subnet))
			return false;
	return subnet->bits <= 8 * gn_ip_size(subnet) - 2;
}

static void read_subnets(struct gn_planning *p, struct gn_net *net)
{
	const struct gn_field *f = &net->raw->subnet;
	struct gn_ip written[2] = { 0 };

	read_pair(p, f, true, written);
	for (const struct gn_ip *subnet = written; subnet < written + 2; subnet++) {
		const struct gn_net *other = subnet->family ? find_overlap(p->nets, subnet) : NULL;

		if (subnet->family && !is_usable_subnet(subnet))
			gn_value_error(
				p, f->at,
				"the subnet %s is reserved or has fewer than 4 addresses; use one such as 172.28.0.0/16",
				GN_PREFIX(subnet));
		else if (other)
			gn_value_error(p, f->at, "the subnet %s overlaps that of the network %s; use another",
				       GN_PREFIX(subnet), other->name);
		else
			net->subnet[subnet - written] = *subnet;
	}
}

/* Return the @i-th candidate for an automatic subnet. Like Docker, begin with 172.18.0.0/16. */
static struct gn_ip candidate(bool v6, uint32_t i)
{
	if (v6)
		return (struct gn_ip){ AF_INET6,
				       { 0xfd, 0x67, 0x6e, [6] = (uint8_t)(i >> 8), (uint8_t)i },
				       64 };
	return i < 14 ? gn_ip_from_u32(0xac120000 + (i << 16), 16)
		      : gn_ip_from_u32(0x64400000 + ((i - 14) << 12), 20);
}

/* @next is the first candidate that has not been tried. */
static void choose_subnet(struct gn_planning *p, struct gn_net *net, bool v6, uint32_t *next)
{
	enum { CANDIDATES = 14 + 1024 };

	while (!net->subnet[v6].family && *next < CANDIDATES) {
		const struct gn_ip subnet = candidate(v6, (*next)++);

		if (!find_overlap(p->nets, &subnet))
			net->subnet[v6] = subnet;
	}
	if (!net->subnet[v6].family)
		gn_diag_error(p->diag, net->raw->raw.loc,
			      "no subnet is free for the network %s; add the key \"subnet\"", net->name);
}

static bool is_host_address(const struct gn_ip *ip, const struct gn_ip *subnet)
{
	const struct gn_ip last = gn_ip_last(subnet);

	return ip->family == subnet->family && gn_ip_within(ip, subnet) && gn_ip_compare(ip, subnet) &&
	       (ip->family == AF_INET6 || gn_ip_compare(ip, &last));
}

/* Record that @owner has the address @ip, which the key @f gives, and set its prefix length. */
static void claim(struct allocator *a, const struct gn_net *net, struct gn_ip *ip, const char *owner,
		  const struct gn_field *f)
{
	const struct gn_ip *subnet = &net->subnet[ip->family == AF_INET6];

	if (!ip->family)
		return;
	ip->bits = subnet->bits;
	if (!subnet->family)
		gn_value_error(a->p, f->at,
			       "the network %s has no IPv6 subnet for %s; add one to its key \"subnet\"",
			       net->name, GN_IP(ip));
	else if (!is_host_address(ip, subnet))
		gn_value_error(
			a->p, f->at,
			"%s is not a host address in %s, the subnet of the network %s; change the address or the subnet",
			GN_IP(ip), GN_PREFIX(subnet), net->name);
	else {
		const struct claim c = { *ip, owner, f->at->loc, a->n_claims };

		*GN_APPEND(a->claims, a->n_claims, a->cap_claims) = c;
	}
}

static void claim_for_net(struct allocator *a, struct gn_net *net)
{
	const struct gn_field *reserved = &net->raw->reserved, *items = reserved->items;
	struct gn_ip ip;

	read_pair(a->p, &net->raw->gateway, false, net->gateway);
	for (int v6 = 0; v6 < 2; v6++)
		claim(a, net, &net->gateway[v6], "the gateway", &net->raw->gateway);
	for (uint32_t k = 0; k < reserved->n; k++)
		if (parse(a->p, reserved, &items[k], false, &ip))
			claim(a, net, &ip, "the key \"reserved\"", reserved);
}

static void claim_for_port(struct allocator *a, struct gn_net_port *port)
{
	struct gn_planning *p = a->p;
	const uint32_t member = port->node - gn_group_of(&p->t, port->node)->first;

	if ((member && gn_diag_has_errors(p->diag)) || !read_pair(p, &port->raw->address, false, port->ip))
		return;
	for (struct gn_ip *ip = port->ip; ip < port->ip + 2; ip++) {
		if (ip->family)
			*ip = gn_ip_add(ip, member);
		claim(a, &p->nets->all[port->net], ip, p->nodes[port->node].name, &port->raw->address);
	}
}

static int compare_ips(const void *a, const void *b)
{
	return gn_ip_compare(a, b); /* ip is the first member of a claim */
}

static int compare_claims(const void *pa, const void *pb)
{
	const struct claim *a = pa, *b = pb;

	return compare_ips(a, b) ? compare_ips(a, b) : (a->order > b->order) - (a->order < b->order);
}

static void check_claims(struct allocator *a)
{
	if (a->n_claims)
		qsort(a->claims, a->n_claims, sizeof(*a->claims), compare_claims);
	for (size_t k = 1; k < a->n_claims; k++)
		if (!compare_ips(&a->claims[k], &a->claims[k - 1]))
			gn_diag_error(a->p->diag, a->claims[k].place,
				      "the address %s is already used by %s; give %s another",
				      GN_IP(&a->claims[k].ip), a->claims[k - 1].owner, a->claims[k].owner);
}

/* Give @ret the first free address from *@next on, unless it has one. Return false if @range is exhausted. */
static bool allocate(const struct allocator *a, const struct gn_ip *subnet, const struct gn_ip *range,
		     struct gn_ip *next, struct gn_ip *ret)
{
	for (; !ret->family && gn_ip_within(next, range); *next = gn_ip_add(next, 1)) {
		next->bits = subnet->bits;
		if (is_host_address(next, subnet) &&
		    !(a->n_claims && bsearch(next, a->claims, a->n_claims, sizeof(*a->claims), compare_ips)))
			*ret = *next;
	}
	return ret->family;
}

static void number(const struct allocator *a, struct gn_net *net, bool v6, const struct gn_ip *range)
{
	const struct gn_nets *nets = a->p->nets;
	struct gn_ip next = *range;
	bool good = allocate(a, &net->subnet[v6], range, &next, &net->gateway[v6]);

	for (struct gn_net_port *port = nets->ports; good && port < nets->ports + nets->n_ports; port++)
		if (&nets->all[port->net] == net)
			good = allocate(a, &net->subnet[v6], range, &next, &port->ip[v6]);
	if (!good)
		gn_diag_error(
			a->p->diag, net->raw->raw.loc,
			"%s has too few addresses for the nodes of the network %s; use a shorter prefix",
			GN_PREFIX(range), net->name);
}

static void number_net(const struct allocator *a, struct gn_net *net)
{
	struct gn_ip ranges[2] = { 0 };

	read_pair(a->p, &net->raw->ip_range, true, ranges);
	for (int v6 = 0; v6 < 2; v6++) {
		const struct gn_ip *subnet = &net->subnet[v6],
				   *range = ranges[v6].family ? &ranges[v6] : subnet;

		if (range->family && (!overlap(range, subnet) || range->bits < subnet->bits))
			gn_value_error(
				a->p, net->raw->ip_range.at,
				"the ip_range %s is not within a subnet of the network %s; change one of them",
				GN_PREFIX(range), net->name);
		else if (range->family)
			number(a, net, v6, range);
	}
}

void gn_planning_net_addresses(struct gn_planning *p)
{
	GN_CLEANUP(allocator_done) struct allocator a = { .p = p };
	const struct gn_nets *nets = p->nets;
	uint32_t next[2] = { 0 };

	if (!nets || gn_diag_has_errors(p->diag))
		return;
	for (uint32_t i = 0; i < nets->n; i++)
		read_subnets(p, &nets->all[i]);
	for (uint32_t i = 0; i < nets->n; i++)
		for (uint32_t v6 = 0; v6 <= nets->all[i].raw->ipv6.number; v6++)
			choose_subnet(p, &nets->all[i], v6, &next[v6]);
	if (gn_diag_has_errors(p->diag))
		return;
	for (uint32_t i = 0; i < nets->n; i++)
		claim_for_net(&a, &nets->all[i]);
	for (uint32_t k = 0; k < nets->n_ports; k++)
		claim_for_port(&a, &nets->ports[k]);
	check_claims(&a);
	for (uint32_t i = 0; i < nets->n && !gn_diag_has_errors(p->diag); i++)
		number_net(&a, &nets->all[i]);
}
