/* SPDX-License-Identifier: MIT */
/* Translates Miminet's nodes and edges, which define the network before any job runs, with their VLANs,
 * spanning tree and VXLAN. */
#include <string.h>

#include "config/keys.h"
#include "config/network_keys.h"
#include "import/miminet/internal.h"
#include "topo/ethernet.h"

/* ---- VLANs and spanning tree ---- */

enum { VNI_MAX = (1 << 24) - 1, RSTP_PRIORITY_STEP = 4096 };
enum { ACCESS, TRUNK };	      /* type_connection */
enum { TO_HOSTS, TO_TUNNEL }; /* vxlan_connection_type */
enum { NO_TREE, STP, RSTP };  /* stp */

/* Return: true if the port belongs to a VLAN. */
static bool put_vlans(struct mimi *m, const struct mimi_interface *i, bool used[GN_VLAN_MAX + 1])
{
	const struct gn_yaml *vlans = gn_mimi_get(i->json, "vlan");
	uint32_t type, vlan = 0;

	if (!vlans || !gn_mimi_number(m, gn_mimi_get(i->json, "type_connection"), ACCESS, TRUNK, &type))
		return false;
	const bool list = vlans->kind == GN_YAML_LIST && (type == TRUNK || vlans->n == 1);

	for (const struct gn_yaml *y = list ? vlans->first : vlans; y; y = list ? y->next : NULL) {
		if (!gn_mimi_number(m, y, 1, GN_VLAN_MAX, &vlan))
			continue;
		used[vlan] = true;
		if (type == TRUNK)
			gn_mimi_put(m, gn_mimi_open(m, i->out, "trunk", GN_YAML_LIST), NULL, "%u", vlan);
		else
			gn_mimi_put(m, i->out, "vlan", "%u", vlan);
	}
	return vlan;
}

/* In Miminet, ports without a VLAN reach each other but not VLAN 1, so move them to an unused VLAN. */
static void isolate_untagged_ports(struct mimi *m, const struct mimi_node *n,
				   const bool used[GN_VLAN_MAX + 1])
{
	uint32_t spare = GN_VLAN_MAX;

	while (spare > GN_VLAN_DEFAULT && used[spare])
		spare--;
	for (const struct mimi_interface *i = n->interfaces; i; i = i->next) {
		if (!i->out->n)
			gn_mimi_put(m, i->out, "vlan", "%u", spare);
	}
}

static void set_up_switch(struct mimi *m, struct mimi_node *n)
{
	static const char *const words[] = { [NO_TREE] = "false", [STP] = "true", [RSTP] = "rstp" };
	const struct gn_yaml *config = gn_mimi_get(n->json, "config");
	bool used[GN_VLAN_MAX + 1] = { false }, all_in_vlans = n->interfaces;
	uint32_t stp = NO_TREE, priority;

	for (const struct mimi_interface *i = n->interfaces; i; i = i->next)
		all_in_vlans &= put_vlans(m, i, used);
	if (used[GN_VLAN_DEFAULT])
		isolate_untagged_ports(m, n, used);
	if (gn_mimi_number(m, gn_mimi_get(config, "stp"), NO_TREE, RSTP, &stp) && stp && all_in_vlans) {
		MIMI_WARNING(m,
			     "spanning tree is disabled on %s, because Miminet does "
			     "not run it on ports with VLANs",
			     n->id);
		stp = NO_TREE;
	}
	gn_mimi_put(m, n->out, "stp", "%s", words[stp]);
	if (stp && gn_mimi_number(m, gn_mimi_get(config, "priority"), 0, UINT16_MAX, &priority))
		gn_mimi_put(m, n->out, "priority", "%u",
			    priority - (stp == RSTP ? priority % RSTP_PRIORITY_STEP : 0));
}

/* ---- VXLAN: each VNI gets a tunnel, bridged with the ports that face its hosts ---- */

static const char *name_for(const char *what, uint32_t vni, char buf[GN_INTERFACE_NAME_MAX + 1])
{
	snprintf(buf, GN_INTERFACE_NAME_MAX + 1, "%s%u", what, vni);
	return buf;
}

static void add_bridge_port(struct mimi *m, const struct mimi_interface *bridge,
			    const struct mimi_interface *port)
{
	gn_mimi_put(m, gn_mimi_open(m, bridge->out, "bridge", GN_YAML_LIST), NULL, "%s", port->name);
}

/* Return the tunnel for @vni, creating it if necessary. Its parent is the first @port that uses the VNI. */
static struct gn_yaml *tunnel_for(struct mimi *m, struct mimi_node *n, const struct mimi_interface *port,
				  uint32_t vni)
{
	char name[GN_INTERFACE_NAME_MAX + 1];
	const struct mimi_interface *tunnel = gn_mimi_interface(n, name_for("vxlan", vni, name));

	if (tunnel)
		return tunnel->out;
	tunnel = gn_mimi_add_interface(m, n, name, NULL);
	const struct mimi_interface *bridge = gn_mimi_add_interface(m, n, name_for("br", vni, name), NULL);

	gn_mimi_put(m, tunnel->out, "tunnel", "vxlan");
	gn_mimi_put(m, tunnel->out, "vni", "%u", vni);
	gn_mimi_put(m, tunnel->out, "parent", "%s", port->name);
	if (gn_mimi_get(port->json, "ip"))
		gn_mimi_put(m, tunnel->out, "local", "%s", gn_mimi_get_text(port->json, "ip"));
	add_bridge_port(m, bridge, tunnel);
	return tunnel->out;
}

static void add_remotes(struct mimi *m, struct mimi_node *n, const struct mimi_interface *port)
{
	const struct gn_yaml *pairs = gn_mimi_get(port->json, "vxlan_vni_to_target_ip");
	struct gn_ip remote;
	uint32_t vni;

	for (const struct gn_yaml *y = gn_mimi_first(m, pairs); y; y = y->next) {
		m->at = y->loc;
		if (y->kind != GN_YAML_LIST || y->n != 2)
			MIMI_ERROR(m, "expected a VNI and an IP address, such as "
				      "[\"100\", \"10.0.0.2\"]");
		else if (gn_mimi_number(m, y->first, 0, VNI_MAX, &vni) &&
			 gn_mimi_address(m, y->last, &remote))
			gn_mimi_add(m, tunnel_for(m, n, port, vni), "remote", y->last->text);
	}
}

static void add_to_bridge(struct mimi *m, const struct mimi_node *n, const struct mimi_interface *port)
{
	char name[GN_INTERFACE_NAME_MAX + 1];
	uint32_t vni;

	if (!gn_mimi_number(m, gn_mimi_get(port->json, "vxlan_vni"), 0, VNI_MAX, &vni))
		return;
	const struct mimi_interface *bridge = gn_mimi_interface(n, name_for("br", vni, name));

	if (bridge)
		add_bridge_port(m, bridge, port);
	else
		MIMI_WARNING(m, "VNI %u has no remote endpoint; configure one on another interface of %s",
			     vni, n->id);
}

static void set_up_vxlan(struct mimi *m, struct mimi_node *n)
{
	uint32_t side;

	for (const struct mimi_interface *i = n->interfaces; i; i = i->next) {
		if (gn_mimi_number(m, gn_mimi_get(i->json, "vxlan_connection_type"), TO_HOSTS, TO_TUNNEL,
				   &side) &&
		    side == TO_TUNNEL)
			add_remotes(m, n, i);
	}
	for (const struct mimi_interface *i = n->interfaces; i; i = i->next) {
		if (!strcmp(gn_mimi_get_text(i->json, "vxlan_connection_type"), "0"))
			add_to_bridge(m, n, i);
	}
}

/* ---- nodes ---- */

static const struct type {
	const char *miminet_name;
	enum gn_kind kind;
} types[] = {
	{ "host", GN_HOST },	    { "server", GN_HOST }, { "router", GN_ROUTER },
	{ "l2_switch", GN_SWITCH }, { "l1_hub", GN_HUB },
};

/* Return NULL for a text box in the drawing, or after reporting an error. */
static const struct type *type_of(struct mimi *m, const struct gn_yaml *node)
{
	const char *type = gn_mimi_text(m, gn_mimi_require(m, gn_mimi_require(m, node, "config"), "type"));

	if (!type || !strcmp(type, "textbox")) {
		gn_mimi_mark_read(m, node);
		return NULL;
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(types); i++) {
		if (!strcmp(type, types[i].miminet_name))
			return &types[i];
	}
	MIMI_ERROR(m, "unknown node type \"%.60s\"; expected host, server, router, l2_switch or l1_hub",
		   type);
	return NULL;
}

/* A node is named after its id, so a label is lost only if it differs from the id. */
static void accept_label(struct mimi *m, const struct gn_yaml *map, const char *id)
{
	if (!strcmp(gn_mimi_get_text(map, "label"), id))
		gn_mimi_mark_read(m, gn_mimi_get(map, "label"));
}

static void add_node(struct mimi *m, const struct gn_yaml *json)
{
	const struct type *type = type_of(m, json);
	const char *id =
		type ? gn_mimi_text(m, gn_mimi_require(m, gn_mimi_require(m, json, "data"), "id")) : NULL;

	if (!id)
		return;
	if (gn_name_error(id))
		MIMI_ERROR(m, "id \"%.60s\" %s", id, gn_name_error(id));
	accept_label(m, gn_mimi_get(json, "data"), id);
	accept_label(m, gn_mimi_get(json, "config"), id);
	struct gn_yaml *out = gn_mimi_entry(m, m->out, "nodes");

	m->nodes[m->n_nodes++] = (struct mimi_node){ .id = id, .kind = type->kind, .json = json, .out = out };
	gn_mimi_put(m, out, "name", "%s", id);
	if (type->kind != GN_HOST)
		gn_mimi_put(m, out, "kind", "%s", gn_kind_name(type->kind));
}

/* ---- edges ---- */

/* Return the interface of @n that is connected to @edge. Interfaces left over from deleted edges never
 * match. */
static const struct gn_yaml *interface_at(struct mimi *m, const struct mimi_node *n,
					  const struct gn_yaml *edge)
{
	const struct gn_yaml *found = NULL;
	uint32_t count = 0;

	for (const struct gn_yaml *y = gn_mimi_first(m, gn_mimi_get(n->json, "interface")); y; y = y->next) {
		if (!strcmp(gn_mimi_get_text(y, "connect"), edge->text)) {
			gn_mimi_mark_read(m, gn_mimi_get(y, "connect"));
			found = y;
			count++;
		}
	}
	if (count == 1)
		return found;
	m->at = edge->loc;
	MIMI_ERROR(m, "%s has %u interfaces with \"connect\": \"%.60s\"; expected exactly one", n->id, count,
		   edge->text);
	return NULL;
}

static void add_port(struct mimi *m, struct mimi_node *n, const struct gn_yaml *json, struct gn_yaml *link,
		     const char *end)
{
	const struct gn_yaml *named = gn_mimi_require(m, json, gn_mimi_get(json, "name") ? "name" : "id");
	const char *name = gn_bridges(n->kind) ? gn_mimi_text(m, named) : gn_mimi_interface_name(m, named);
	struct mimi_interface *i =
		name ? gn_mimi_add_interface(m, n, name, gn_mimi_open(m, link, end, GN_YAML_MAP)) : NULL;
	uint32_t bits = 0;
	struct gn_ip ip;

	if (!i)
		return;
	i->json = json;
	i->link = link;
	if (gn_bridges(n->kind))
		return;
	gn_mimi_mask(m, gn_mimi_get(json, "netmask"), &bits);
	if (!gn_mimi_address(m, gn_mimi_get(json, "ip"), &ip))
		return;
	if (bits)
		gn_mimi_add_address(m, n, i, ip, bits);
	else
		MIMI_WARNING(m,
			     "interface %s of %s gets no address because it "
			     "has no netmask from 1 to 32",
			     name, n->id);
}

static void put_percentage(struct mimi *m, struct gn_yaml *link, const char *key, const struct gn_yaml *y)
{
	const char *text = gn_mimi_text(m, y);
	char *end;

	if (!text)
		return;
	const double value = strtod(text, &end);

	if (end == text || (*end && strcmp(end, "%") != 0) || !(value >= 0 && value <= 100))
		MIMI_ERROR(m, "%s is \"%.60s\"; expected a number from 0 to 100", y->key, text);
	else if (value > 0)
		gn_mimi_put(m, link, key, "%.*f%%", value > (int)value ? 4 : 0, value);
}

static void add_edge(struct mimi *m, const struct gn_yaml *data)
{
	struct mimi_node *a = gn_mimi_node(m, gn_mimi_require(m, data, "source"));
	struct mimi_node *b = gn_mimi_node(m, gn_mimi_require(m, data, "target"));
	const struct gn_yaml *id = gn_mimi_require(m, data, "id");

	if (!gn_mimi_text(m, id) || !a || !b)
		return;
	struct gn_yaml *link = gn_mimi_entry(m, m->out, "links");
	struct gn_yaml *between = gn_mimi_open(m, link, "between", GN_YAML_LIST);

	gn_mimi_put(m, between, NULL, "%s", a->id);
	gn_mimi_put(m, between, NULL, "%s", b->id);
	if (gn_name_error(id->text))
		MIMI_ERROR(m, "id \"%.60s\" %s", id->text, gn_name_error(id->text));
	gn_mimi_put(m, link, "label", "%s", id->text);
	gn_mimi_put(m, link, "delay", "15ms");
	put_percentage(m, link, "loss", gn_mimi_get(data, "loss_percentage"));
	put_percentage(m, link, "duplicate", gn_mimi_get(data, "duplicate_percentage"));
	add_port(m, a, interface_at(m, a, id), link, "a");
	add_port(m, b, interface_at(m, b, id), link, "b");
}

/* ---- node settings that depend on the ports ---- */

/* Mininet numbers the MAC addresses of the hosts' first ports in the natural order of the host names.
 * Static ARP entries and the addresses that a DHCP server assigns depend on that numbering. */
static void put_mac(struct mimi *m, const struct mimi_node *n)
{
	uint32_t number = 1;

	for (uint32_t v = 0; v < m->n_nodes; v++)
		number += m->nodes[v].kind == GN_HOST && strverscmp(m->nodes[v].id, n->id) < 0;
	gn_mimi_put(m, n->interfaces->out, "mac", "00:00:00:00:%02x:%02x", number >> 8, number & 255);
}

static void set_up(struct mimi *m, struct mimi_node *n)
{
	const struct gn_yaml *default_gw = gn_mimi_get(gn_mimi_get(n->json, "config"), "default_gw");
	const struct gn_ip all = gn_ip_from_u32(0, 0);
	struct gn_ip gateway;

	m->at = n->json->loc;
	if (n->kind == GN_HOST && n->interfaces)
		put_mac(m, n);
	if (!gn_bridges(n->kind) && gn_mimi_address(m, default_gw, &gateway))
		gn_mimi_add_route(m, n, &all, &gateway);
	if (n->kind == GN_ROUTER)
		set_up_vxlan(m, n);
	if (n->kind == GN_SWITCH)
		set_up_switch(m, n);
	for (struct mimi_interface *i = n->interfaces; i; i = i->next) {
		if (i->link && !i->out->n) /* the port has no settings */
			gn_yaml_remove(i->link, i->out);
	}
}

void gn_mimi_network(struct mimi *m, const struct gn_yaml *root)
{
	const struct gn_yaml *nodes = gn_mimi_require(m, root, "nodes"), *first = gn_mimi_first(m, nodes);

	m->nodes = first ? gn_arena_alloc(m->reader->arena, nodes->n * sizeof(*m->nodes)) : NULL;
	for (const struct gn_yaml *y = first; y; y = y->next)
		add_node(m, y);
	if (!m->n_nodes && !gn_diag_has_errors(m->reader->diag))
		MIMI_ERROR(m, "the Miminet network has no nodes; add at least one host");
	for (const struct gn_yaml *y = gn_mimi_first(m, gn_mimi_get(root, "edges")); y; y = y->next)
		add_edge(m, gn_mimi_require(m, y, "data"));
	for (uint32_t v = 0; v < m->n_nodes; v++)
		set_up(m, &m->nodes[v]);
}
