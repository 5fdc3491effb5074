/* SPDX-License-Identifier: MIT */
/*
 * Creating the bridges of switches, with their ports, trunks, shared queues and forwarding entries. This
 * includes the switches and hubs of a topology with `lan: ethernet`.
 */
#include <linux/netlink.h>

#include "live/net/builder.h"
#include "live/net/rstp.h"
#include "live/netlink/nft.h"

static void queue_vlan(struct builder *b, const char *element, uint32_t index, uint16_t vlan, bool tagged)
{
	gn_msg_port_vlan(gn_nl_request(b->batch, "%s: cannot add the port to VLAN %u", element, vlan), index,
			 vlan, tagged);
}

/* Queue the netlink requests that configure the port @i for `lan: ethernet` and bring it up. @element
 * names the port's link in error messages. */
static void queue_ethernet_port(struct builder *b, const char *element, const struct gn_interface *i)
{
	const bool vlans = b->t->ethernet->setups[i->node].vlans && !gn_rstp_uses_ovs(b->t, i->node);

	if (vlans && i->vlan)
		queue_vlan(b, element, i->index, i->vlan, false);
	for (uint32_t k = 0; vlans && k < i->n_trunk; k++)
		queue_vlan(b, element, i->index, i->trunk[k], true);
	struct nlmsghdr *m = gn_nl_request(b->batch, "%s: cannot bring up the bridge port", element);

	if (b->t->nodes[i->node].kind == GN_HUB) /* a bridge without MAC learning */
		gn_msg_port_up(m, i->index, true);
	else
		gn_msg_up(m, i->index);
}

static void queue_bridge(struct builder *b, const struct gn_bridge *bridge)
{
	const char *name = b->t->nodes[bridge->node].name;
	char interface[IFNAMSIZ];
	uint8_t mac[6];

	gn_bridge_ifname(bridge, interface);
	gn_switch_mac(bridge->index, mac);
	gn_msg_bridge(gn_nl_request(b->batch, "switch %s: cannot create its bridge", name), interface,
		      bridge->index, mac, name);
	if (b->t->ethernet)
		gn_msg_switch(gn_nl_request(b->batch, "switch %s: cannot configure its bridge", name),
			      bridge->index, &b->t->ethernet->setups[bridge->node]);
}

static void queue_port_up(struct builder *b, const char *element, uint32_t index, bool flood)
{
	gn_msg_port_up(gn_nl_request(b->batch, "%s: cannot bring up the bridge port", element), index, flood);
}

/* The trunks of a split switch need the largest MTU of its links. */
static uint32_t largest_mtu(const struct gn_topology *t, uint32_t node)
{
	const struct gn_port *ports = &t->ports[t->nodes[node].first_port];
	uint32_t mtu = 0;

	for (uint32_t k = 0; k < t->nodes[node].n_ports; k++)
		mtu = GN_MAX(mtu, gn_link_mtu(t, ports[k].link));
	return mtu;
}

/* Join a leaf of a split switch to its core. */
static void queue_trunk(struct builder *b, uint32_t leaf)
{
	const struct gn_bridge *bridge = &b->plan.bridges[leaf];
	struct gn_veth_end end[2] = { 0 };
	char element[128];

	snprintf(element, sizeof(element), "switch %s: internal trunk", b->t->nodes[bridge->node].name);
	for (int e = 0; e < 2; e++) {
		end[e].index = bridge->trunk[e];
		end[e].netns = -1;
		end[e].mtu = largest_mtu(b->t, bridge->node);
		gn_switch_mac(bridge->trunk[e], end[e].mac);
		gn_trunk_ifname(bridge, e, end[e].name);
	}
	gn_msg_veth(gn_nl_request(b->batch, "%s: cannot create the veth pair", element), end,
		    b->plan.bridges[bridge->parent].index);
	gn_build_queue_enslave(b, element, bridge->trunk[1], leaf);
	queue_port_up(b, element, bridge->trunk[0], false);
	queue_port_up(b, element, bridge->trunk[1], true);
}

/* Create the two ifb devices that limit the shared rate to and from a switch. */
static int queue_shared(struct builder *b, uint32_t node, struct gn_err *err)
{
	const char *name = b->t->nodes[node].name;
	int r = 0;

	for (enum gn_shared_dir way = GN_TO_SWITCH; !r && way <= GN_FROM_SWITCH; way++) {
		const uint32_t index = gn_shared_ifindex(node, way);
		char interface[IFNAMSIZ];

		gn_shared_ifname(node, way, interface);
		gn_msg_ifb(gn_nl_request(b->batch,
					 "switch %s: cannot create the ifb device for its shared rate", name),
			   interface, index, name);
		r = gn_shapes_queue(&b->netem->base.shapes, b->batch, gn_shapes_shared_queue(b->t, node, way),
				    false, err);
		gn_msg_up(gn_nl_request(b->batch,
					"switch %s: cannot bring up the ifb device for its shared rate",
					name),
			  index);
	}
	return r;
}

static int queue_port(struct builder *b, uint32_t link, int end, struct gn_err *err)
{
	char element[GN_LINK_NAME_MAX];

	if (!gn_is_local(b->t, b->t->links[link].node[end]))
		return 0;
	int r = gn_build_queue_end(b, link, end, err);

	if (r || b->t->links[link].blocked)
		return r;
	gn_build_link_name(b, link, element);
	if (b->t->ethernet)
		queue_ethernet_port(b, element, gn_interface_at(b->t, link, end));
	else
		queue_port_up(b, element, gn_link_ifindex(link, end), gn_link_is_uplink(b->t, link, end));
	return 0;
}

static int link_switches(struct builder *b, uint32_t link, struct gn_err *err)
{
	int r = gn_build_queue_link(b, link, 0, err);

	if (!r)
		r = gn_nl_flush(b->batch, err);
	for (int end = 0; !r && end < 2; end++)
		r = queue_port(b, link, end, err);
	return r ? r : gn_build_report(b, err);
}

static int create_namespace(struct builder *b, struct gn_err *err)
{
	GN_CLEANUP(gn_netns_settings_done) struct gn_netns_settings settings = { .proc = -1 };
	int r = gn_netns_new(GN_NETNS_SWITCHES, &settings, &b->net->netns.switches, err);

	if (!r)
		r = gn_nl_open(NETLINK_ROUTE, &b->switches, err);
	if (r)
		return gn_wrap(err, r, "switches");
	return b->t->ethernet || b->shaper_addresses_frames ? 0 : gn_nft_install(b->batch, err);
}

static bool has_local_bridge(const struct builder *b)
{
	for (uint32_t i = 0; i < b->plan.n_bridges; i++)
		if (gn_is_local(b->t, b->plan.bridges[i].node))
			return true;
	return false;
}

int gn_build_switches(struct builder *b, struct gn_err *err)
{
	int r = has_local_bridge(b) ? create_namespace(b, err) : 0;

	gn_nl_use(b->batch, b->switches);
	for (uint32_t i = 0; !r && i < b->plan.n_bridges; i++) {
		if (!gn_is_local(b->t, b->plan.bridges[i].node))
			continue;
		if (!gn_rstp_uses_ovs(b->t, b->plan.bridges[i].node))
			queue_bridge(b, &b->plan.bridges[i]);
		if (b->plan.bridges[i].leaf != GN_NONE)
			queue_trunk(b, i);
	}
	for (uint32_t i = 0; !r && i < b->t->n_nodes; i++)
		if (b->netem && b->t->nodes[i].shared)
			r = queue_shared(b, i, err);
	for (uint32_t i = 0; !r && i < b->t->n_links; i++)
		if (gn_build_is_switch(b, i, 0) && gn_build_is_switch(b, i, 1))
			r = link_switches(b, i, err);
	return r ? r : gn_nl_flush(b->batch, err);
}

int gn_build_ports(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	int r = 0;

	gn_nl_use(b->batch, b->switches);
	for (uint32_t k = 0; !r && k < n->n_ports; k++) {
		const struct gn_port *port = &b->t->ports[n->first_port + k];

		if (gn_build_is_switch(b, port->link, !port->end))
			r = queue_port(b, port->link, !port->end, err);
	}
	return r ? r : gn_nl_flush(b->batch, err);
}

static void queue_entry(struct builder *b, const struct gn_fdb_entry *entry)
{
	const struct gn_ip ip = gn_ip_from_u32(entry->ip, 32);
	uint8_t mac[6];

	gn_mac_of(entry->ip, mac);
	gn_msg_fdb(gn_nl_request(b->batch, "switches: cannot add the forwarding entry for %s", GN_IP(&ip)),
		   entry->index, mac);
}

int gn_build_entries(struct builder *b, struct gn_err *err)
{
	int r = 0;

	gn_nl_use(b->batch, b->switches);
	for (size_t i = 0; !r && i < b->plan.n_entries; i++) {
		queue_entry(b, &b->plan.entries[i]);
		if (i % GN_NL_BATCH == 0)
			r = gn_build_report(b, err);
	}
	return r ? r : gn_nl_flush(b->batch, err);
}
