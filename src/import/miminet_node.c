/* SPDX-License-Identifier: MIT */
/* Miminet configures a node command by command, and goes on when one fails. A topology says what comes of
 * that, so a node's addresses and routes are followed here. */
#include <string.h>

#include "import/miminet_parts.h"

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
	MIMI_MISTAKE(m, "%s is \"%.60s\": write the id of one of the nodes%s", id->key, text,
		     gn_report_nearest(m->reader->report, text, id_at, m, m->n_nodes));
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
	struct mimi_interface **end = &n->interfaces, *i = gn_mimi_alloc(m, sizeof(*i) + strlen(name) + 1);

	if (!i)
		return NULL;
	i->name = strcpy((char *)(i + 1), name);
	i->out = out ? out : gn_mimi_entry(m, n->out, "interfaces");
	if (!gn_bridges(n->kind)) {
		gn_mimi_put(m, i->out, "name", "%s", name);
		gn_mimi_put(m, i->out, "ip", "none");
	}
	while (*end)
		end = &(*end)->next;
	return *end = i;
}

static void remember(struct mimi *m, struct mimi_node *n, const struct gn_ip *ip,
		     const struct mimi_interface *i)
{
	struct mimi_prefix *p = gn_mimi_alloc(m, sizeof(*p));

	if (!p)
		return;
	*p = (struct mimi_prefix){ .next = n->prefixes, .ip = *ip, .interface = i };
	n->prefixes = p;
}

void gn_mimi_add_address(struct mimi *m, struct mimi_node *n, const struct mimi_interface *i, struct gn_ip ip,
			 uint32_t bits)
{
	char text[GN_IP_TEXT];

	ip.bits = (uint8_t)bits;
	gn_mimi_add(m, i->out, "ip", gn_ip_prefix_text(&ip, text));
	remember(m, n, &ip, i);
}

const struct mimi_prefix *gn_mimi_towards(const struct mimi_node *n, const struct gn_ip *ip)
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

/* Why `ip route add` would fail, or NULL. */
static const char *refusal(const struct mimi_node *n, const struct gn_ip *to, const struct gn_ip *via)
{
	const struct gn_ip network = gn_ip_network(to);

	if (gn_ip_compare(&network, to))
		return "write the network's first address";
	for (const struct mimi_prefix *p = n->prefixes; p; p = p->next) {
		if (gn_ip_same_network(&p->ip, to))
			return "it has a route there already";
	}
	return gn_mimi_towards(n, via) ? NULL : "give it a fixed address in the gateway's network first";
}

void gn_mimi_add_route(struct mimi *m, struct mimi_node *n, const struct gn_ip *to, const struct gn_ip *via)
{
	const struct mimi_prefix *near = gn_mimi_towards(n, via);
	const bool itself = near && !gn_ip_compare(&near->ip, via); /* to Linux: they are on that link */
	const char *why = refusal(n, to, via);
	char network[GN_IP_TEXT], gateway[GN_IP_TEXT];

	gn_ip_prefix_text(to, network);
	gn_ip_text(via, gateway);
	if (why) {
		MIMI_WARNING(m, "%s gets no route to %s via %s: %s", n->id, network, gateway, why);
		return;
	}
	remember(m, n, to, NULL);
	if (!to->bits && !itself) {
		gn_mimi_put(m, n->out, "gateway", "%s", gateway);
		return;
	}
	struct gn_yaml *route = gn_mimi_entry(m, n->out, "routes");

	gn_mimi_put(m, route, "to", "%s", network);
	gn_mimi_put(m, route, itself ? "interface" : "via", "%s", itself ? near->interface->name : gateway);
}

/* The interface loses its addresses, and the node a gateway that it reached by them. */
void gn_mimi_use_dhcp(struct mimi *m, struct mimi_node *n, struct mimi_interface *i)
{
	struct gn_ip gateway;

	for (struct mimi_prefix **p = &n->prefixes; *p;) {
		if ((*p)->interface == i)
			*p = (*p)->next;
		else
			p = &(*p)->next;
	}
	if (gn_ip_parse(gn_mimi_written(n->out, "gateway"), &gateway) && !gn_mimi_towards(n, &gateway))
		gn_yaml_remove(n->out, gn_yaml_get(n->out, "gateway"));
	gn_mimi_put(m, i->out, "ip", "dhcp");
}
