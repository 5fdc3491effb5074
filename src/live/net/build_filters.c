/* SPDX-License-Identifier: MIT */
/* Attaches the tc filters at link ends, for fault injection, shared rates, the fast path of large switches
 * and the bypasses of the userspace shaper. */
#include "live/net/builder.h"
#include "live/net/rstp.h"
#include "live/shaper/hooks.h"

/* Return whether this link end is a member port of a switch with a shared rate. */
static bool has_shared_rate(const struct builder *b, uint32_t link, int end)
{
	return b->t->nodes[b->t->links[link].node[end]].shared && !gn_build_is_switch(b, link, !end);
}

static bool has_filters(const struct builder *b, uint32_t link, int end)
{
	return !b->t->links[link].blocked && (b->netem->cut || has_shared_rate(b, link, end));
}

void gn_build_queue_hooks(struct builder *b, uint32_t link, int end)
{
	char what[GN_NL_WHAT_MAX], name[GN_LINK_NAME_MAX];

	if (!has_filters(b, link, end))
		return;
	snprintf(what, sizeof(what), "%s: cannot add a clsact qdisc", gn_build_link_name(b, link, name));
	gn_hooks_queue(b->batch, b->t->n_links, gn_link_ifindex(link, end), what);
}

static void queue_redirect(struct builder *b, const char *name, uint32_t index, bool ingress, uint32_t to)
{
	struct nlmsghdr *m =
		gn_nl_request(b->batch, "%s: cannot redirect packets to the queue for the shared rate", name);

	gn_msg_redirect(m, index, ingress, to);
	gn_hooks_address(b->t->n_links, m);
}

static void queue_shortcut(struct builder *b, const char *name, uint32_t index, int program)
{
	struct nlmsghdr *m =
		gn_nl_request(b->batch, "%s: cannot attach the eBPF forwarding program of the switch", name);

	gn_msg_shortcut(m, index, program);
	gn_hooks_address(b->t->n_links, m);
}

/* @shortcut is the fast path program of the switch at this end, or -1. */
static void queue_filters(struct builder *b, uint32_t link, int end, int shortcut)
{
	const uint32_t index = gn_link_ifindex(link, end), node = b->t->links[link].node[end];
	char what[GN_NL_WHAT_MAX], name[GN_LINK_NAME_MAX];

	if (!has_filters(b, link, end))
		return;
	gn_build_link_name(b, link, name);
	snprintf(what, sizeof(what), "%s: cannot attach the eBPF program for fault injection", name);
	if (b->netem->cut)
		gn_cut_queue(b->batch, b->netem->cut, index, gn_rstp_uses_ovs(b->t, node), what);
	if (shortcut >= 0)
		queue_shortcut(b, name, index, shortcut);
	if (!has_shared_rate(b, link, end))
		return;
	queue_redirect(b, name, index, true, gn_shared_ifindex(node, GN_TO_SWITCH));
	queue_redirect(b, name, index, false, gn_shared_ifindex(node, GN_FROM_SWITCH));
}

static int attach_at(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	GN_CLEANUP(gn_close_p) int socket = -1;
	GN_CLEANUP(gn_close_p) int shortcut = -1;
	int r = gn_netns_open(gn_network_link_netns(b->net, node), &socket, err);

	if (!r && b->netem->cut && gn_switch_is_split(b->t, n) && !n->shared)
		r = gn_shortcut_load(b->t, &b->plan, node, &shortcut, err);
	if (r)
		return gn_wrap(err, r, "node %s", n->name);
	gn_nl_use(b->batch, socket);
	for (uint32_t k = n->first_port; k < n->first_port + n->n_ports; k++)
		queue_filters(b, b->t->ports[k].link, b->t->ports[k].end, shortcut);
	r = gn_nl_flush(b->batch, err);
	return r ? r : gn_build_report(b, err);
}

static int attach_bypasses(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (uint32_t d = 0; !r && d < 2 * b->t->n_links; d++) {
		if (gn_user_shaper_bypasses(b->user, d))
			gn_wire_queue_bypass(&b->user->wire, d, true);
		r = gn_build_report(b, err);
	}
	return r ? r : gn_nl_flush(&b->user->wire.batch, err);
}

int gn_build_filters(struct builder *b, struct gn_err *err)
{
	int r = 0;

	if (b->user)
		return attach_bypasses(b, err);
	for (uint32_t i = 0; !r && i < b->t->n_nodes; i++)
		r = attach_at(b, i, err);
	return r;
}
