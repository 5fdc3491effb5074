/* SPDX-License-Identifier: MIT */
/* Reads and validates what several keys of an Ethernet network have in common: IP and MAC addresses, ports,
 * interface names, and the kinds of node that a key applies to. */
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
