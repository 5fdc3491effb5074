/* SPDX-License-Identifier: MIT */
/* Looks up the interfaces of a planned Ethernet network and their properties. */
#include "topo/ethernet.h"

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

const struct gn_ip *gn_interface_ip(const struct gn_interface *i, int family)
{
	for (uint32_t k = 0; k < i->n_ips; k++)
		if (i->ips[k].family == family)
			return &i->ips[k];
	return NULL;
}

const struct gn_ip *gn_interface_ip_near(const struct gn_interface *i, const struct gn_ip *other)
{
	for (uint32_t k = 0; k < i->n_ips; k++)
		if (gn_ip_within(other, &i->ips[k]))
			return &i->ips[k];
	return NULL;
}

bool gn_interface_has(const struct gn_interface *i, const struct gn_ip *ip)
{
	for (uint32_t k = 0; k < i->n_ips; k++)
		if (!gn_ip_compare(&i->ips[k], ip))
			return true;
	return false;
}

const char *gn_port_name(const struct gn_topology *t, uint32_t link, int end,
			 char buf[GN_INTERFACE_NAME_MAX + 1])
{
	const struct gn_link *l = &t->links[link];

	if (t->ethernet)
		return gn_interface_at(t, link, end)->name;
	snprintf(buf, GN_INTERFACE_NAME_MAX + 1, "%s%u",
		 gn_bridges(t->nodes[l->node[end]].kind) ? "port" : "eth", l->port[end]);
	return buf;
}

bool gn_has_nat(const struct gn_topology *t)
{
	for (uint32_t k = 0; t->ethernet && k < t->ethernet->n_interfaces; k++)
		if (t->ethernet->interfaces[k].masquerade || t->ethernet->interfaces[k].n_forwards)
			return true;
	return false;
}

const char *gn_first_nat_with_options(const struct gn_topology *t)
{
	for (uint32_t k = 0; t->ethernet && k < t->ethernet->n_interfaces; k++)
		if (t->ethernet->interfaces[k].nat)
			return t->nodes[t->ethernet->interfaces[k].node].name;
	return NULL;
}

bool gn_ethernet_has(const struct gn_topology *t, enum gn_interface_type type)
{
	for (uint32_t i = 0; t->ethernet && i < t->ethernet->n_interfaces; i++)
		if (t->ethernet->interfaces[i].type == type)
			return true;
	return false;
}
