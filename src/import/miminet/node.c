/* SPDX-License-Identifier: MIT */
/* Tracks the nodes with their interfaces, addresses and routes. Miminet configures a node one command at a
 * time and continues after a failure, whereas a topology describes only the final state. */
#include <string.h>

#include "import/miminet/internal.h"

static const char *id_at(const void *context, size_t i)
{
	const struct mimi *m = context;

	return i < m->n_nodes ? m->nodes[i].id : NULL;
}

struct mimi_node *gn_mimi_node(struct mimi *m, const struct gn_yaml *id)
{
	const char *text = gn_mimi_text(m, id);

	if (!text)
		return NULL;
	for (uint32_t v = 0; v < m->n_nodes; v++) {
		if (!strcmp(m->nodes[v].id, text))
			return &m->nodes[v];
	}
	MIMI_ERROR(m, "%s is \"%.60s\"; expected the id of a node%s", id->key, text,
		   gn_diag_suggest(m->reader->diag, text, id_at, m, m->n_nodes));
	return NULL;
}

struct mimi_interface *gn_mimi_interface(const struct mimi_node *n, const char *name)
{
	struct mimi_interface *i = n->interfaces;

	while (i && strcmp(i->name, name) != 0)
		i = i->next;
	return i;
}

struct mimi_interface *gn_mimi_add_interface(struct mimi *m, struct mimi_node *n, const char *name,
					     struct gn_yaml *out)
{
	struct mimi_interface **end = &n->interfaces, *i = gn_arena_alloc(m->reader->arena, sizeof(*i));

	i->name = gn_arena_copy(m->reader->arena, name, strlen(name));
	i->out = out ? out : gn_mimi_entry(m, n->out, "interfaces");
	if (!gn_bridges(n->kind)) {
		gn_mimi_put(m, i->out, "name", "%s", name);
		gn_mimi_put(m, i->out, "ip", "none");
	}
	while (*end)
		end = &(*end)->next;
	return *end = i;
}

static void add_prefix(struct mimi *m, struct mimi_node *n, const struct gn_ip *ip,
		       const struct mimi_interface *i)
{
	struct mimi_prefix *p = gn_arena_alloc(m->reader->arena, sizeof(*p));

	*p = (struct mimi_prefix){ .next = n->prefixes, .ip = *ip, .interface = i };
	n->prefixes = p;
}

void gn_mimi_add_address(struct mimi *m, struct mimi_node *n, const struct mimi_interface *i, struct gn_ip ip,
			 uint32_t bits)
{
	ip.bits = (uint8_t)bits;
	gn_mimi_add(m, i->out, "ip", GN_PREFIX(&ip));
	add_prefix(m, n, &ip, i);
}

const struct mimi_prefix *gn_mimi_find_subnet(const struct mimi_node *n, const struct gn_ip *ip)
{
	const struct mimi_prefix *found = NULL;

	for (const struct mimi_prefix *p = n->prefixes; p; p = p->next) {
		if (p->interface && !gn_ip_compare(ip, &p->ip))
			return p;
		if (p->interface && gn_ip_within(ip, &p->ip))
			found = p;
	}
	return found;
}

/* Return the reason why `ip route add` would fail, or NULL. */
static const char *route_error(const struct mimi_node *n, const struct gn_ip *to, const struct gn_ip *via)
{
	const struct gn_ip network = gn_ip_network(to);

	if (gn_ip_compare(&network, to))
		return "the destination has host bits set; use the network address";
	for (const struct mimi_prefix *p = n->prefixes; p; p = p->next) {
		if (gn_ip_same_network(&p->ip, to))
			return "the node already has a route to that network";
	}
	return gn_mimi_find_subnet(n, via) ? NULL : "the node has no static address in the gateway's subnet";
}

void gn_mimi_add_route(struct mimi *m, struct mimi_node *n, const struct gn_ip *to, const struct gn_ip *via)
{
	const struct mimi_prefix *near = gn_mimi_find_subnet(n, via);
	/* Linux treats this as an on-link route */
	const bool on_link = near && !gn_ip_compare(&near->ip, via);
	const char *why = route_error(n, to, via);
	const char *network = GN_PREFIX(to), *gateway = GN_IP(via);

	if (why) {
		MIMI_WARNING(m, "%s gets no route to %s via %s: %s", n->id, network, gateway, why);
		return;
	}
	add_prefix(m, n, to, NULL);
	if (!to->bits && !on_link) {
		gn_mimi_put(m, n->out, "gateway", "%s", gateway);
		return;
	}
	struct gn_yaml *route = gn_mimi_entry(m, n->out, "routes");

	gn_mimi_put(m, route, "to", "%s", network);
	gn_mimi_put(m, route, on_link ? "interface" : "via", "%s", on_link ? near->interface->name : gateway);
}

/* Remove the interface's addresses, and the node's gateway if it is no longer reachable. */
void gn_mimi_use_dhcp(struct mimi *m, struct mimi_node *n, struct mimi_interface *i)
{
	struct gn_ip gateway;

	for (struct mimi_prefix **p = &n->prefixes; *p;) {
		if ((*p)->interface != i) {
			p = &(*p)->next;
			continue;
		}
		MIMI_WARNING(m, "the DHCP client of %s removes the address %s from %s", n->id,
			     GN_PREFIX(&(*p)->ip), i->name);
		*p = (*p)->next;
	}
	if (gn_ip_parse(gn_mimi_get_text(n->out, "gateway"), &gateway) && !gn_mimi_find_subnet(n, &gateway)) {
		MIMI_WARNING(m, "the DHCP client of %s removes the default gateway %s", n->id,
			     GN_IP(&gateway));
		gn_yaml_remove(n->out, gn_yaml_get(n->out, "gateway"));
	}
	gn_mimi_put(m, i->out, "ip", "dhcp");
}
