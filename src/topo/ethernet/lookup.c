/* SPDX-License-Identifier: MIT */
/* What the steps that plan an Ethernet network share: they resolve written addresses, ports and
 * interfaces. */
#include <ctype.h>
#include <string.h>

#include "topo/ethernet/planning.h"

bool gn_eth_read_ip(struct gn_eth_planner *ep, const char *key, const struct gn_yaml *y, unsigned form,
		    struct gn_ip *ret)
{
	if (!gn_ip_parse(y->text, ret))
		gn_eth_error(ep, y->loc, "%s: invalid IP address \"%s\"; expected one such as %s", key,
			     y->text,
			     form & GN_ETH_IPV4	    ? "10.0.1.2"
			     : form & GN_ETH_PREFIX ? "10.0.1.2/24 or fd00::2/64"
						    : "10.0.1.2 or fd00::2");
	else if (form & GN_ETH_IPV4 && ret->family != AF_INET)
		gn_eth_error(ep, y->loc, "%s must be an IPv4 address, such as 10.0.1.2", key);
	else if (!(form & GN_ETH_PREFIX) && strchr(y->text, '/'))
		gn_eth_error(ep, y->loc, "%s must be an address without a prefix length, such as %s", key,
			     GN_IP(ret));
	else
		return true;
	return false;
}

bool gn_eth_read_mac(struct gn_eth_planner *ep, const struct gn_yaml *y, uint8_t ret[6])
{
	if (gn_mac_parse(y->text, ret))
		return true;
	gn_eth_error(ep, y->loc, "invalid MAC address \"%s\": expected one such as 02:00:00:00:00:01",
		     y->text);
	return false;
}

bool gn_eth_read_port(struct gn_eth_planner *ep, const struct gn_yaml *y, struct gn_service_port *ret)
{
	char *rest;
	const unsigned long number = strtoul(y->text, &rest, 10);

	*ret = (struct gn_service_port){ .number = (uint16_t)number,
					 .tcp = !*rest || !strcasecmp(rest, "/tcp"),
					 .udp = !*rest || !strcasecmp(rest, "/udp") };
	if (isdigit((unsigned char)*y->text) && number && number <= UINT16_MAX && (ret->tcp || ret->udp))
		return true;
	gn_eth_error(ep, y->loc, "invalid port \"%s\": expected 1 to 65535, as in 80, 80/tcp or 53/udp",
		     y->text);
	return false;
}

struct gn_interface *gn_eth_read_interface(struct gn_eth_planner *ep, uint32_t node, const struct gn_yaml *y)
{
	const struct gn_setup *s = &ep->e->setups[node];
	struct gn_word_list names = { .n = 0 };

	for (uint32_t k = 0; k < s->n_interfaces; k++)
		if (!strcmp(s->interfaces[k].name, y->text))
			return &s->interfaces[k];
	for (uint32_t k = 0; k < s->n_interfaces; k++)
		gn_word_list_add(&names, s->interfaces[k].name);
	gn_eth_error(ep, y->loc, "%s has no interface \"%s\"; %s%s", gn_eth_name(ep, node), y->text,
		     names.n ? "use one of " : "give it a link", names.text);
	return NULL;
}

bool gn_eth_check_kinds(struct gn_eth_planner *ep, const struct gn_schema *s, const void *decoded,
			uint32_t node)
{
	const struct gn_node *n = &ep->p->nodes[node];
	bool good = true;

	for (const struct gn_key *k = s->keys; k < s->keys + s->n; k++) {
		const struct gn_yaml *y = gn_field_of(decoded, k)->at;

		if (!y || !k->kinds || k->kinds & 1u << n->kind)
			continue;
		gn_eth_error(ep, y->key_loc, "%s is a %s, but %s applies only to %s", n->name,
			     gn_kind_name(n->kind), k->name,
			     k->kinds == GN_WITH_ADDRESS ? "a host or router" : "a switch");
		good = false;
	}
	return good;
}

const struct gn_ip *gn_eth_ip_near(const struct gn_interface *i, const struct gn_ip *other)
{
	return i->reserved.family && gn_ip_within(other, &i->reserved) ? &i->reserved
								       : gn_interface_ip_near(i, other);
}

const struct gn_interface *gn_eth_find_in_node(const struct gn_eth_planner *ep, uint32_t node,
					       const struct gn_ip *ip)
{
	const struct gn_setup *s = &ep->e->setups[node];

	for (uint32_t k = 0; k < s->n_interfaces; k++)
		if (gn_interface_has(&s->interfaces[k], ip))
			return &s->interfaces[k];
	return NULL;
}

const struct gn_interface *gn_eth_find_in_segment(const struct gn_eth_planner *ep, uint32_t segment,
						  const struct gn_ip *ip)
{
	const struct gn_segment *g = &ep->segments[segment];

	for (uint32_t k = 0; k < g->n; k++)
		if (gn_interface_has(g->members[k], ip) || !gn_ip_compare(&g->members[k]->reserved, ip))
			return g->members[k];
	return NULL;
}

/* The longest prefix wins. With one address per node, or for a link-local address, a neighbor on the
 * segment matches even outside the node's subnets. */
const struct gn_interface *gn_eth_find_egress(const struct gn_eth_planner *ep, uint32_t node,
					      const struct gn_ip *ip)
{
	const struct gn_setup *s = &ep->e->setups[node];
	const struct gn_interface *best = NULL;

	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		const struct gn_ip *near = gn_eth_ip_near(i, ip);

		if ((!ep->e->own_addresses || gn_ip_is_link_local(ip)) &&
		    gn_eth_find_in_segment(ep, i->segment, ip))
			return i;
		if (near && (!best || near->bits > gn_eth_ip_near(best, ip)->bits))
			best = i;
	}
	return best;
}

static int compare(const void *pa, const void *pb)
{
	const struct gn_eth_address *a = pa, *b = pb;
	const int order = gn_ip_compare(&a->ip, &b->ip);

	if (order || a->ip.bits != b->ip.bits)
		return order ? order : a->ip.bits - b->ip.bits;
	if (a->of->segment != b->of->segment)
		return a->of->segment < b->of->segment ? -1 : 1;
	return (a->of > b->of) - (a->of < b->of);
}

struct gn_eth_address *gn_eth_addresses(struct gn_eth_planner *ep, bool networks, size_t *ret_n)
{
	const struct gn_interface *end = ep->e->interfaces + ep->e->n_interfaces;
	size_t n = 0, kept = 0;

	*ret_n = 0;
	for (const struct gn_interface *i = ep->e->interfaces; i < end; i++)
		n += i->n_ips;
	struct gn_eth_address *all = gn_planning_array(ep->p, n, sizeof(*all)), *next = all;

	for (const struct gn_interface *i = ep->e->interfaces; i < end; i++)
		for (uint32_t k = 0; k < i->n_ips; k++)
			*next++ = (struct gn_eth_address){ networks ? gn_ip_network(&i->ips[k]) : i->ips[k],
							   i };
	qsort(all, n, sizeof(*all), compare);
	for (size_t k = 0; k < n; k++)
		if (!networks || !kept || !gn_ip_same_network(&all[k].ip, &all[kept - 1].ip) ||
		    all[k].of->segment != all[kept - 1].of->segment)
			all[kept++] = all[k];
	*ret_n = kept;
	return all;
}
