/* SPDX-License-Identifier: MIT */
/* Finds the interfaces that have or reach an IP address while an Ethernet network is planned: in one node, in
 * one segment, or through a sorted list of all addresses. */
#include "topo/ethernet/planning.h"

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
