/* SPDX-License-Identifier: MIT */
#include "topo/ethernet/services.h"

const struct gn_interface *gn_next_interface(const struct gn_topology *t, const struct gn_interface *i)
{
	const struct gn_ethernet *e = t->ethernet;

	for (size_t k = i ? (size_t)(i - e->interfaces) + 1 : 0; e && k < e->n_interfaces; k++)
		if (!gn_bridges(t->nodes[e->interfaces[k].node].kind))
			return &e->interfaces[k];
	return NULL;
}

bool gn_serves_dhcp(const struct gn_setup *s)
{
	for (uint32_t i = 0; i < s->n_interfaces; i++)
		if (s->interfaces[i].dhcp)
			return true;
	return false;
}
