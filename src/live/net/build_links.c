/* SPDX-License-Identifier: MIT */
/* Creating the veth pairs of links and preparing their ends. */
#include <string.h>

#include "live/net/builder.h"
#include "live/net/rstp.h"

static struct gn_veth_end end_of(const struct builder *b, uint32_t link, int end, bool here)
{
	const uint32_t node = b->t->links[link].node[end];
	const struct gn_interface *i = b->t->ethernet ? gn_interface_at(b->t, link, end) : NULL;
	struct gn_veth_end e = { .index = gn_link_ifindex(link, end),
				 .netns = -1,
				 .mtu = i ? i->mtu : b->t->links[link].mtu };

	gn_link_ifname(b->t, link, end, e.name);
	if (gn_build_is_switch(b, link, end)) {
		gn_switch_mac(e.index, e.mac);
		return e;
	}
	if (i)
		memcpy(e.mac, i->mac, sizeof(e.mac));
	else
		gn_mac_of(b->t->nodes[node].ip, e.mac);
	if (!here)
		e.netns = b->net->netns.nodes[node];
	return e;
}

void gn_build_queue_enslave(struct builder *b, const char *element, uint32_t index, uint32_t bridge)
{
	gn_msg_enslave(gn_nl_request(b->batch, "%s: cannot add the port to its bridge", element), index,
		       b->plan.bridges[bridge].index);
}

/* Connect the local ends of a link to the wire of the userspace shaper. */
static int connect_to_wire(struct builder *b, uint32_t link, struct gn_err *err)
{
	for (int end = 0; end < 2; end++) {
		const uint32_t link_end = 2 * link + (uint32_t)end;

		if (!gn_end_is_local(b->t, link_end))
			continue;
		struct gn_veth_end outer = end_of(b, link, end, false);

		outer.netns = gn_network_link_netns(b->net, b->t->links[link].node[end]);
		gn_wire_queue_end(&b->user->wire, link_end, &outer,
				  gn_user_shaper_bypasses(b->user, link_end));
	}
	return gn_nl_flush(&b->user->wire.batch, err);
}

int gn_build_queue_link(struct builder *b, uint32_t link, int near, struct gn_err *err)
{
	const struct gn_veth_end end[2] = { end_of(b, link, near, true), end_of(b, link, !near, false) };
	const uint32_t bridge = b->plan.bridge_of[2 * link + (uint32_t)near];
	const uint32_t far_bridge = b->plan.bridge_of[2 * link + (uint32_t)!near];
	const bool is_local = gn_end_is_local(b->t, 2 * link) && gn_end_is_local(b->t, 2 * link + 1);
	char element[GN_LINK_NAME_MAX];

	gn_build_link_name(b, link, element);
	if (b->user && !(is_local && b->t->links[link].blocked)) {
		const int r = connect_to_wire(b, link, err);

		if (r)
			return r;
		if (bridge != GN_NONE)
			gn_build_queue_enslave(b, element, end[0].index, bridge);
	} else {
		gn_msg_veth(gn_nl_request(b->batch, "%s: cannot create the veth pair", element), end,
			    bridge == GN_NONE ? 0 : b->plan.bridges[bridge].index);
	}
	if (far_bridge != GN_NONE)
		gn_build_queue_enslave(b, element, end[1].index, far_bridge);
	return 0;
}

/* On every change to a veth, the kernel finds the ID of the peer's namespace by a linear search from the
 * lowest ID. Giving each new node a lower ID than all earlier nodes makes that search end at once. */
static void queue_netns_id(struct builder *b, uint32_t node)
{
	gn_msg_netns_id(gn_nl_request(b->batch, "node %s: cannot assign an ID to its network namespace",
				      b->t->nodes[node].name),
			b->net->netns.nodes[node], b->t->n_nodes - node);
}

int gn_build_links_to_switches(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	int r = 0;

	gn_nl_use(b->batch, b->switches);
	for (uint32_t k = 0, n_queued = 0; !r && k < n->n_ports; k++) {
		const struct gn_port *port = &b->t->ports[n->first_port + k];

		if (!gn_build_is_switch(b, port->link, !port->end))
			continue;
		if (b->netem && !n_queued++)
			queue_netns_id(b, node);
		r = gn_build_queue_link(b, port->link, !port->end, err);
	}
	return r ? r : gn_nl_flush(b->batch, err);
}

/* A link between two hosts or routers is created by the node with the lower ID, unless that node is on
 * another machine. */
int gn_build_links(struct builder *b, uint32_t node, int socket, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	int r = gn_build_links_to_switches(b, node, err);

	gn_nl_use(b->batch, socket);
	for (uint32_t k = 0; !r && k < n->n_ports; k++) {
		const struct gn_port *port = &b->t->ports[n->first_port + k];
		const uint32_t peer = b->t->links[port->link].node[!port->end];

		if (!gn_build_is_switch(b, port->link, !port->end) &&
		    (peer > node || !gn_is_local(b->t, peer))) {
			r = gn_build_queue_link(b, port->link, port->end, err);
			if (!r)
				r = gn_build_report(b, err);
		}
	}
	return r ? r : gn_nl_flush(b->batch, err);
}

static int disable_offloads(struct builder *b, uint32_t link, int end, struct gn_err *err)
{
	char interface[IFNAMSIZ], name[GN_LINK_NAME_MAX];
	int r = gn_step(b->o.steps, err);

	gn_link_ifname(b->t, link, end, interface);
	if (!r && !b->offload.n_blocks)
		r = gn_offload_init(&b->offload, b->batch->fd, interface, err);
	if (!r)
		r = gn_offload_disable(&b->offload, b->batch->fd, interface, err);
	if (!r && gn_rstp_may_use_ovs(b->t, b->t->links[link].node[!end]))
		r = gn_offload_disable_checksums(b->batch->fd, interface, err);
	return r ? gn_wrap(err, r, "%s", gn_build_link_name(b, link, name)) : 0;
}

int gn_build_queue_end(struct builder *b, uint32_t link, int end, struct gn_err *err)
{
	const uint32_t direction = 2 * link + (uint32_t)end;
	int r = disable_offloads(b, link, end, err);

	if (r || b->user)
		return r;
	if (b->netem->base.shapes.has_netem[direction])
		r = gn_shapes_queue(&b->netem->base.shapes, b->batch, direction, false, err);
	if (!r)
		gn_build_queue_hooks(b, link, end);
	return r;
}
