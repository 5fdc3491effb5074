/* SPDX-License-Identifier: MIT */
#include "topo/variables.h"

#include "topo/exchange.h"
#include "topo/new_addresses.h"

/* ---- the variables of a node ---- */

/* Return the node's IPv4 address or, if it has only IPv6, its first address that is not link-local. The
 * address of a DHCP client is not known in advance, and is 0.0.0.0. */
static struct gn_ip own_address(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *s = t->ethernet && !t->nodes[node].ip ? &t->ethernet->setups[node] : NULL;
	const struct gn_ip ipv4 = gn_ip_from_u32(gn_current_ip(t, node), 32), *ipv6 = NULL;

	for (uint32_t i = 0; s && i < s->n_interfaces; i++) {
		const struct gn_interface *interface = &s->interfaces[i];

		if (interface->dhcp_client)
			return ipv4;
		for (uint32_t k = 0; !ipv6 && k < interface->n_ips; k++)
			if (interface->ips[k].family == AF_INET6 && !gn_ip_is_link_local(&interface->ips[k]))
				ipv6 = &interface->ips[k];
	}
	return ipv6 ? *ipv6 : ipv4;
}

void gn_node_variables(const struct gn_topology *t, uint32_t node, struct gn_node_variables *ret)
{
	const struct gn_ip address = own_address(t, gn_network_owner(t, node));

	*ret = (struct gn_node_variables){
		.all = { { "NAME", t->nodes[node].name }, { "IP", ret->ip }, { "INDEX", ret->index } }
	};
	gn_ip_text(&address, ret->ip);
	snprintf(ret->index, sizeof(ret->index), "%u", gn_number_in_group(gn_group_of(t, node), node));
}

void gn_node_variables_expand(const struct gn_topology *t, uint32_t node, const char *text, size_t n,
			      FILE *to)
{
	struct gn_node_variables v;

	gn_node_variables(t, node, &v);
	gn_template_write(text, n, (struct gn_named_text[]){ v.all[0], v.all[1], v.all[2], { NULL, NULL } },
			  to);
}

/* ---- the variables of a group ---- */

void gn_group_variables(const struct gn_topology *t, uint32_t node,
			void (*take)(void *context, const char *name, const char *value), void *context)
{
	const struct gn_program *program = t->nodes[node].program;
	const struct gn_group *g = gn_group_of(t, node);
	struct gn_node_variables own;
	char size[16];

	gn_node_variables(t, node, &own);
	snprintf(size, sizeof(size), "%u", g->count);
	const struct gn_named_text all[] = {
		{ "GROUP_SIZE", size },
		{ "GROUP_NAMES", g->count == 1 ? t->nodes[node].name : g->names },
		{ "GROUP_IPS", g->count == 1 ? own.ip : g->ips },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(all); i++)
		if (all[i].text && !gn_program_defines(program, all[i].name))
			take(context, all[i].name, all[i].text);
	for (uint32_t i = 0; program && i < program->n_environment; i++) {
		const struct gn_named_text *v = &program->environment[i];

		if (program->is_from_group[i] || gn_has_word("GROUP_SIZE GROUP_NAMES GROUP_IPS", v->name))
			take(context, v->name, v->text);
	}
}
