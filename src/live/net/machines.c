/* SPDX-License-Identifier: MIT */
/* Keeps the parts of a network that spans several machines in step: the agents wait for each other, and
 * pass on changes of carriers and spanning trees. */
#include "live/net/state.h"
#include "live/net/tree_watch.h"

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
