/* SPDX-License-Identifier: MIT */
/* Keeps the parts of a network that spans several machines consistent with each other. */
#include "live/net/state.h"
#include "live/net/tree_watch.h"

static bool spans_machines(const struct gn_topology *t)
{
	for (uint32_t v = 1; t->placement && v < t->n_nodes; v++)
		if (t->placement->machine_of[v] != t->placement->machine_of[0])
			return true;
	return false;
}

/* An agent takes the DHCP addresses of other machines' nodes from the plan, for its DNS servers and for the
 * peers of a reset. */
int gn_network_check_placement(const struct gn_topology *t, struct gn_err *err)
{
	if (!t->ethernet || !t->ethernet->untuned || !spans_machines(t))
		return 0;
	for (const struct gn_interface *i = NULL; (i = gn_next_interface(t, i));)
		if (i->dhcp_client)
			return gn_fail(
				err, -EINVAL,
				"node %s: with `tuned: false`, the other machines cannot know its DHCP "
				"address; remove `tuned: false`, or run on one machine",
				t->nodes[i->node].name);
	return 0;
}

struct gn_network *gn_network_of_coordinator(const struct gn_topology *t, struct gn_shaper *shaper)
{
	struct gn_network *net = gn_network_new(t);

	shaper->netns = &net->netns;
	net->shaper = shaper;
	return net;
}

int gn_network_await_agents(const struct gn_network *net, struct gn_err *err)
{
	return net->barrier.wait ? net->barrier.wait(net->barrier.context, err) : 0;
}

static void on_end_changed(void *net, uint32_t link_end, bool up)
{
	gn_network_tell_agents(
		net, (struct gn_network_change){ up ? GN_CHANGE_END_UP : GN_CHANGE_END_DOWN, link_end });
}

void gn_network_on_change(struct gn_network *net, gn_network_notify *notify, void *context)
{
	net->notify = notify;
	net->notify_context = context;
	gn_network_wire(net)->on_end_changed = on_end_changed;
	gn_network_wire(net)->context = net;
}

void gn_network_follow(struct gn_network *net, const struct gn_network_change *n)
{
	const struct gn_topology *t = net->topology;

	if (n->what == GN_CHANGE_TREE && net->trees)
		gn_tree_watch_flush(net->trees);
	if (n->what != GN_CHANGE_TREE && n->link_end < 2 * t->n_links &&
	    gn_end_is_local(t, n->link_end ^ 1) && !gn_end_is_local(t, n->link_end))
		gn_wire_note_end(gn_network_wire(net), n->link_end, n->what == GN_CHANGE_END_UP);
}
