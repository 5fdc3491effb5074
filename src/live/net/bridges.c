/* SPDX-License-Identifier: MIT */
#include "live/net/bridges.h"

#include <string.h>

#include "live/net/rstp.h"

static uint32_t leaves_of(const struct gn_topology *t, const struct gn_node *n)
{
	if (!gn_switch_is_split(t, n))
		return 0;
	return GN_MIN((n->n_ports + GN_LEAF_PORTS - 1) / GN_LEAF_PORTS, GN_BRIDGE_PORTS - 1u);
}

bool gn_link_is_uplink(const struct gn_topology *t, uint32_t link, int end)
{
	return t->nodes[t->links[link].node[end]].uplink == link;
}

static int count_bridges(const struct gn_topology *t, uint32_t *ret, struct gn_err *err)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->n_nodes; i++) {
		if (!gn_bridges(t->nodes[i].kind))
			continue;
		if (t->nodes[i].n_ports > (GN_BRIDGE_PORTS - 1) * (GN_BRIDGE_PORTS - 1))
			return gn_fail(err, -EINVAL, "switch %s: too many links (%" PRIu32 ")",
				       t->nodes[i].name, t->nodes[i].n_ports);
		n += 1 + leaves_of(t, &t->nodes[i]);
	}
	*ret = n;
	return 0;
}

/* The core comes first, then its leaves. Their interface indexes follow those of the links. */
static void add_bridges(struct gn_bridge_plan *p, const struct gn_topology *t, uint32_t node)
{
	const uint32_t core = p->n_bridges, n_leaves = leaves_of(t, &t->nodes[node]);
	const uint32_t base = gn_link_ifindex(t->n_links, 0);

	for (uint32_t i = 0; i <= n_leaves; i++) {
		const uint32_t number = p->n_bridges++;

		p->bridges[number] = (struct gn_bridge){
			.node = node,
			.leaf = i ? i - 1 : GN_NONE,
			.index = base + 3 * number,
			.parent = i ? core : GN_NONE,
			.down = i ? base + 3 * number + 1 : 0,
			.trunk = { base + 3 * number + 1, base + 3 * number + 2 },
		};
	}
}

/* Distribute the ports evenly over the leaves, filling one leaf after the other for cache locality. The
 * uplink stays at the core. */
static void assign_ports(struct gn_bridge_plan *p, const struct gn_topology *t, uint32_t node, uint32_t core)
{
	const struct gn_node *n = &t->nodes[node];
	const uint32_t n_leaves = leaves_of(t, n);

	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &t->ports[n->first_port + k];
		const bool at_core = !n_leaves || port->link == n->uplink;

		p->bridge_of[2 * port->link + port->end] =
			at_core ? core : core + 1 + k * n_leaves / n->n_ports;
	}
}

static int join_tree(struct gn_bridge_plan *p, const struct gn_topology *t, struct gn_err *err)
{
	for (uint32_t i = 0; i < p->n_bridges; i++) {
		struct gn_bridge *b = &p->bridges[i];
		const uint32_t up = t->nodes[b->node].uplink;

		if (b->leaf != GN_NONE || up == GN_NONE)
			continue;
		const uint32_t end = t->links[up].node[0] == b->node; /* the far end */

		b->parent = p->bridge_of[2 * up + end];
		b->down = gn_link_ifindex(up, (int)end);
		if (b->parent == GN_NONE || t->links[up].blocked)
			return gn_fail(err, -EINVAL, "switch %s: its uplink does not lead to a switch",
				       t->nodes[b->node].name);
	}
	return 0;
}

/* Add a forwarding entry for @ip at the port @index of the bridge @b, and in all bridges above it. */
static int add_path(struct gn_bridge_plan *p, const struct gn_topology *t, uint32_t b, uint32_t index,
		    uint32_t ip, struct gn_err *err)
{
	for (uint32_t steps = 0; b != GN_NONE; steps++) {
		if (steps > p->n_bridges)
			return gn_fail(err, -EINVAL, "the uplinks of the switches form a loop");
		if (gn_is_local(t, p->bridges[b].node))
			*GN_APPEND(p->entries, p->n_entries, p->entries_cap) =
				(struct gn_fdb_entry){ index, ip };
		index = p->bridges[b].down;
		b = p->bridges[b].parent;
	}
	return 0;
}

/* Return the bridge that the k-th port of a host or router leads to, or GN_NONE. */
static uint32_t bridge_behind(const struct gn_bridge_plan *p, const struct gn_topology *t,
			      const struct gn_node *n, uint32_t k)
{
	const struct gn_port *port = &t->ports[n->first_port + k];

	return p->bridge_of[2 * port->link + !port->end];
}

/* A LAN delivers a node's frames to the node's first port on that LAN. */
static bool is_first_on_lan(const struct gn_bridge_plan *p, const struct gn_topology *t,
			    const struct gn_node *n, uint32_t k)
{
	const uint32_t lan = t->nodes[p->bridges[bridge_behind(p, t, n, k)].node].lan;

	for (uint32_t i = 0; i < k; i++) {
		const uint32_t b = bridge_behind(p, t, n, i);

		if (b != GN_NONE && t->nodes[p->bridges[b].node].lan == lan)
			return false;
	}
	return true;
}

static int add_entries_of(struct gn_bridge_plan *p, const struct gn_topology *t, const struct gn_node *n,
			  struct gn_err *err)
{
	int r = 0;

	for (uint32_t k = 0; !r && k < n->n_ports; k++) {
		const struct gn_port *port = &t->ports[n->first_port + k];
		const uint32_t b = bridge_behind(p, t, n, k);

		if (b != GN_NONE && is_first_on_lan(p, t, n, k))
			r = add_path(p, t, b, gn_link_ifindex(port->link, !port->end), n->ip, err);
	}
	return r;
}

static int fill(struct gn_bridge_plan *p, const struct gn_topology *t, struct gn_err *err)
{
	uint32_t n_bridges = 0;
	int r = count_bridges(t, &n_bridges, err);

	if (r)
		return r;
	p->bridges = gn_alloc(n_bridges, sizeof(*p->bridges));
	p->bridge_of = gn_alloc(2 * (size_t)t->n_links, sizeof(*p->bridge_of));
	memset(p->bridge_of, 0xff, 2 * (size_t)t->n_links * sizeof(*p->bridge_of));

	for (uint32_t i = 0; i < t->n_nodes; i++) {
		const uint32_t core = p->n_bridges;

		if (!gn_bridges(t->nodes[i].kind))
			continue;
		add_bridges(p, t, i);
		if (!gn_rstp_uses_ovs(t, i))
			assign_ports(p, t, i, core);
	}
	r = join_tree(p, t, err);
	for (uint32_t i = 0; !r && !t->ethernet && i < t->n_nodes; i++)
		if (!gn_bridges(t->nodes[i].kind))
			r = add_entries_of(p, t, &t->nodes[i], err);
	for (uint32_t end = 0; end < 2 * t->n_links; end++)
		if (!gn_is_local(t, t->links[end / 2].node[end % 2]))
			p->bridge_of[end] = GN_NONE;
	return r;
}

int gn_bridge_plan_init(struct gn_bridge_plan *p, const struct gn_topology *t, struct gn_err *err)
{
	*p = (struct gn_bridge_plan){ 0 };
	const int r = fill(p, t, err);

	if (r)
		gn_bridge_plan_done(p);
	return r;
}

void gn_bridge_plan_done(struct gn_bridge_plan *p)
{
	free(p->bridges);
	free(p->bridge_of);
	free(p->entries);
	memset(p, 0, sizeof(*p));
}

void gn_link_ifname(const struct gn_topology *t, uint32_t link, int end, char name[IFNAMSIZ])
{
	const struct gn_link *l = &t->links[link];
	const bool between_switches = gn_bridges(t->nodes[l->node[!end]].kind);
	char usual[IFNAMSIZ];

	if (!gn_bridges(t->nodes[l->node[end]].kind))
		snprintf(name, IFNAMSIZ, "%s", gn_port_name(t, link, end, usual));
	else
		snprintf(name, IFNAMSIZ, "p%" PRIu32 "%s", link, !between_switches ? "" : end ? "b" : "a");
}

void gn_bridge_ifname(const struct gn_bridge *b, char name[IFNAMSIZ])
{
	if (b->leaf == GN_NONE)
		snprintf(name, IFNAMSIZ, "sw%" PRIu32, b->node);
	else /* use the index, because node and leaf number together might not fit */
		snprintf(name, IFNAMSIZ, "leaf%" PRIu32, b->index);
}

void gn_trunk_ifname(const struct gn_bridge *b, int end, char name[IFNAMSIZ])
{
	snprintf(name, IFNAMSIZ, "trunk%" PRIu32 "%s", b->index, end ? "u" : "d");
}

void gn_shared_ifname(uint32_t node, enum gn_shared_dir way, char name[IFNAMSIZ])
{
	snprintf(name, IFNAMSIZ, "shared%" PRIu32 "%s", node, way == GN_TO_SWITCH ? "u" : "d");
}

void gn_switch_mac(uint32_t index, uint8_t mac[6])
{
	gn_mac_of(index, mac);
	mac[1] = 1;
}
