/* SPDX-License-Identifier: MIT */
/* Finds the node that has an IP address. */
#include "topo/addresses.h"

#include "topo/new_addresses.h"

static int compare(const void *a, const void *b)
{
	return gn_ip_compare(a, b); /* ip is the first member */
}

/* Sort the addresses and keep those that have a single owner. Return how many remain. */
static uint32_t keep_unique(struct gn_owner *all, uint32_t n)
{
	uint32_t kept = 0;

	qsort(all, n, sizeof(*all), compare);
	for (uint32_t first = 0, k = 0; first < n; first = k) {
		bool alone = true;

		for (; k < n && !compare(&all[first], &all[k]); k++)
			alone &= all[k].node == all[first].node;
		if (alone)
			all[kept++] = all[first];
	}
	return kept;
}

struct gn_owner *gn_owners_list(const struct gn_topology *t, uint32_t *ret_n)
{
	const struct gn_ethernet *e = t->ethernet;
	uint32_t room = t->n_nodes + 1 + (e && e->new_addresses ? e->new_addresses->n : 0), n = 0;

	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		room += e->interfaces[i].n_ips + 1;
	struct gn_owner *all = gn_alloc(room, sizeof(*all));

	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (t->nodes[v].ip)
			all[n++] = (struct gn_owner){ gn_ip_from_u32(t->nodes[v].ip, 32), v };
	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		for (uint32_t k = 0; k < e->interfaces[i].n_ips; k++)
			all[n++] = (struct gn_owner){ e->interfaces[i].ips[k], e->interfaces[i].node };
	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		if (e->interfaces[i].reserved.family && !e->untuned)
			all[n++] = (struct gn_owner){ e->interfaces[i].reserved, e->interfaces[i].node };
	GN_EACH_NEW_ADDRESS (o, t)
		all[n++] = *o;
	*ret_n = keep_unique(all, n);
	return all;
}

uint32_t gn_owners_find(const struct gn_owner *owners, uint32_t n, const struct gn_ip *ip)
{
	const struct gn_owner *found = bsearch(ip, owners, n, sizeof(*owners), compare);

	return found ? found->node : GN_NONE;
}
