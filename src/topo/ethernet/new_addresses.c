/* SPDX-License-Identifier: MIT */
/* Collects the addresses with which nodes restart, and refuses a change that some part of the network would
 * not follow. */
#include "topo/new_addresses.h"

#include <string.h>

#include "topo/ethernet/planning.h"
#include "topo/hosts.h"

/* Return why @node cannot change its address, with a remedy, or NULL. */
static const char *own_obstacle(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *s = &t->ethernet->setups[node];
	const struct gn_interface *i = s->interfaces;

	if (t->nets && (s->n_interfaces != 1 || !i->on_network || i->n_ips != 1))
		return "only a node on exactly one network, without IPv6, can; attach it to one such network";
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_is_sidecar(t, v) && (v == node || gn_network_owner(t, v) == node))
			return "a host and its sidecars share one; give each program a host of its own";
	if (s->forwards || s->n_interfaces != 1 || i->n_ips != 1 || !t->nodes[node].ip || i->dhcp ||
	    i->n_forwards)
		return "only a host with one interface, one static IPv4 address and no network service can; run the program in such a host";
	if (i->ips->bits > 30)
		return "its link has no subnet with a free address; give that link an \"ip\" such as 10.1.0.2/24";
	return NULL;
}

/* Return the key of the node @v that would not follow the change of @node to the address @ip, or NULL. */
static const char *lasting_key(const struct gn_topology *t, uint32_t v, uint32_t node, const struct gn_ip *ip)
{
	const struct gn_ip old = gn_ip_from_u32(t->nodes[node].ip, 32),
			   embedded = gn_ip_from_u32(GN_EMBEDDED_DNS, 32);
	const struct gn_setup *s = &t->ethernet->setups[v];
	const struct gn_naming *naming = gn_group_of(t, v)->naming;

	if (s->dns || (s->nameserver.family && gn_ip_compare(&s->nameserver, &embedded)))
		return s->dns ? "dns" : "nameserver";
	for (uint32_t k = 0; naming && k < naming->n_hosts; k++)
		if (node - naming->hosts[k].first < naming->hosts[k].count)
			return "hosts";
	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++)
		if (!r->for_network &&
		    (v == node ? r->src || r->table
			       : !gn_ip_compare(&r->via, &old) ||
					 gn_ip_within(&old, &r->to) != gn_ip_within(ip, &r->to)))
			return "routes";
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		if (i->dhcp && (i->dhcp->dns.family || (gn_ip_compare(&i->dhcp->first, ip) <= 0 &&
							gn_ip_compare(ip, &i->dhcp->last) <= 0)))
			return "dhcp";
		for (uint32_t k = 0; k < i->n_forwards; k++)
			if (!gn_ip_compare(&i->forwards[k].to, &old))
				return "forward";
	}
	return NULL;
}

/* Return a node other than @node that has the address @ip at some time, or GN_NONE. */
static uint32_t other_owner(const struct gn_topology *t, uint32_t node, const struct gn_ip *ip)
{
	for (const struct gn_interface *i = NULL; (i = gn_next_interface(t, i));)
		if (i->node != node && gn_interface_has(i, ip))
			return i->node;
	GN_EACH_NEW_ADDRESS (o, t)
		if (o->node != node && !gn_ip_compare(&o->ip, ip))
			return o->node;
	return GN_NONE;
}

/* Return false after reporting at @y why @node cannot have the address @ip. */
static bool check(struct gn_planning *p, const struct gn_yaml *y, uint32_t node, const struct gn_ip *ip)
{
	const struct gn_topology *t = &p->t;
	const char *name = t->nodes[node].name, *why = own_obstacle(t, node);

	if (why) {
		gn_key_error(p, y, "%s cannot change its address, because %s", name, why);
		return false;
	}
	const struct gn_ip subnet = gn_ip_network(t->ethernet->setups[node].interfaces->ips),
			   last = gn_ip_last(&subnet);
	const uint32_t other = other_owner(t, node, ip);
	uint32_t v = 0;

	while (v < t->n_nodes && !(why = lasting_key(t, v, node, ip)))
		v++;
	if (gn_ip_compare(ip, &subnet) <= 0 || gn_ip_compare(ip, &last) >= 0)
		gn_value_error(
			p, y,
			"%s is not a host address in %s, the subnet of %s; choose one that is, or give its %s",
			GN_IP(ip), GN_PREFIX(&subnet), name,
			t->nets ? "network another \"subnet\"" : "link an \"ip\" with another subnet");
	else if (other != GN_NONE)
		gn_value_error(
			p, y,
			"%s belongs to %s, and faults identify a node by its addresses; give %s an unused one",
			GN_IP(ip), t->nodes[other].name, name);
	else if (why)
		gn_key_error(
			p, y,
			"%s cannot change its address to %s, because the \"%s\" of %s would not follow; change or remove that setting",
			name, GN_IP(ip), why, t->nodes[v].name);
	return !gn_diag_has_errors(p->diag);
}

/* Return a new array with the @n elements of @all, followed by a copy of the element @k. */
static void *with_copy(struct gn_planning *p, const void *all, size_t n, size_t k, size_t size)
{
	char *longer = gn_planning_copy(p, all, n, n + 1, size);

	memcpy(longer + n * size, longer + k * size, size);
	return longer;
}

/* A router of `networks:` has a host route and a neighbor entry for each address. Copy those of the first
 * address of @o->node for the new one. */
static void copy_routes(struct gn_planning *p, struct gn_setup *s, const struct gn_owner *o)
{
	const struct gn_ip old = gn_ip_from_u32(p->t.nodes[o->node].ip, 32);

	for (uint32_t k = s->n_routes; k--;) {
		if (!s->routes[k].for_network || s->routes[k].to.bits != 32 ||
		    gn_ip_compare(&s->routes[k].to, &old))
			continue;
		s->routes = with_copy(p, s->routes, s->n_routes, k, sizeof(*s->routes));
		s->routes[s->n_routes++].to = o->ip;
		s->cap_routes = s->n_routes;
	}
	for (uint32_t k = s->n_neighbors; k--;) {
		if (gn_ip_compare(&s->neighbors[k].ip, &old))
			continue;
		s->neighbors = with_copy(p, s->neighbors, s->n_neighbors, k, sizeof(*s->neighbors));
		s->neighbors[s->n_neighbors++].ip = o->ip;
	}
}

void gn_planning_new_addresses(struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (const struct gn_action *a = p->t.actions; a < p->t.actions + p->t.n_actions; a++) {
		if (!a->ip || gn_may_have_address(&p->t, a->targets[0], a->ip))
			continue;
		const struct gn_yaml *y = entries[a->entry - 1].ip.at;
		const struct gn_owner o = { gn_ip_from_u32(a->ip, 32), a->targets[0] };
		struct gn_new_addresses *list = p->ethernet->new_addresses;

		if (!check(p, y, o.node, &o.ip))
			return;
		if (!list) {
			list = p->ethernet->new_addresses = gn_planning_array(p, 1, sizeof(*list));
			list->all = gn_planning_array(p, p->t.n_actions, sizeof(*list->all));
			list->place = gn_planning_location_text(p, y->key_loc);
		}
		list->all[list->n++] = o;
		for (uint32_t v = 0; p->nets && v < p->t.n_nodes; v++)
			copy_routes(p, &p->ethernet->setups[v], &o);
	}
	for (uint32_t v = 0; !p->nets && gn_new_addresses_of(&p->t) && v < p->t.n_nodes; v++)
		if (!gn_bridges(p->t.nodes[v].kind))
			p->ethernet->setups[v].nameserver = gn_ip_from_u32(GN_EMBEDDED_DNS, 32);
}
