/* SPDX-License-Identifier: MIT */
#include "live/net/tree_watch.h"

#include <linux/rtnetlink.h>
#include <string.h>

#include "live/net/bridges.h"
#include "live/net/daemons/ovs.h"
#include "live/net/rstp.h"
#include "live/net/state.h"

struct gn_tree_watch {
	struct gn_network *net;
	struct gn_event_loop *loop;
	struct gn_descriptor kernel, ovs; /* sources of port change notifications */
	int socket;			  /* for requests */
	struct gn_nl_batch batch;
};

void gn_tree_watch_flush(struct gn_tree_watch *w)
{
	const struct gn_topology *t = w->net->topology;
	struct gn_err ignored; /* the user may have removed a bridge */

	if (w->net->ovs)
		gn_ovs_flush_fdb(w->net->ovs);
	gn_nl_use(&w->batch, w->socket);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (!t->ethernet->setups[v].stp || !gn_is_local(t, v) || gn_rstp_uses_ovs(t, v))
			continue;
		char name[IFNAMSIZ];

		gn_bridge_ifname(&(struct gn_bridge){ .node = v, .leaf = GN_NONE }, name);
		gn_msg_flush_fdb(gn_nl_request(&w->batch, "cannot flush the forwarding table of a bridge"),
				 name);
	}
	gn_nl_flush(&w->batch, &ignored);
}

static void flush_tables(struct gn_tree_watch *w)
{
	gn_network_tell_agents(w->net, (struct gn_network_change){ .what = GN_CHANGE_TREE });
	gn_tree_watch_flush(w);
}

static bool is_port_of_tree(const struct gn_topology *t, const struct ifinfomsg *i)
{
	const uint32_t end = (uint32_t)i->ifi_index - gn_link_ifindex(0, 0);

	return i->ifi_family == AF_BRIDGE && end < 2 * t->n_links &&
	       t->ethernet->setups[t->links[end / 2].node[end % 2]].stp;
}

static void on_kernel(struct gn_descriptor *d)
{
	struct gn_tree_watch *w = d->context;
	struct {
		struct nlmsghdr header;
		struct ifinfomsg link;
	} m; /* the rest of the message is truncated */
	bool changed = false;

	while (recv(d->fd, &m, sizeof(m), MSG_DONTWAIT) == sizeof(m))
		changed |= is_port_of_tree(w->net->topology, &m.link);
	if (changed || errno == ENOBUFS)
		flush_tables(w);
}

static void on_ovs(struct gn_descriptor *d)
{
	struct gn_tree_watch *w = d->context;

	if (gn_ovs_has_changed(w->net->ovs))
		flush_tables(w);
	if (d->ready & EPOLLHUP) /* gn_daemons_check() reports the exit */
		gn_descriptor_watch(w->loop, d, 0);
}

static int subscribe(struct gn_tree_watch *w, struct gn_err *err)
{
	const struct sockaddr_nl links = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };
	int r = gn_netns_socket(w->net->netns.switches, &w->socket, err);

	if (!r)
		r = gn_netns_socket(w->net->netns.switches, &w->kernel.fd, err);
	if (r)
		return r;
	r = bind(w->kernel.fd, (const struct sockaddr *)&links, sizeof(links)) ? -errno : 0;
	if (!r)
		r = gn_descriptor_watch(w->loop, &w->kernel, EPOLLIN);
	if (!r && w->net->ovs)
		r = gn_descriptor_watch(w->loop, &w->ovs, EPOLLIN);
	return r ? gn_fail(err, r, "cannot watch the spanning trees: %s", strerror(-r)) : 0;
}

bool gn_any_switch_runs_stp(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		if (t->ethernet->setups[v].stp)
			return true;
	return false;
}

int gn_tree_watch_new(struct gn_network *net, struct gn_event_loop *loop, struct gn_tree_watch **ret,
		      struct gn_err *err)
{
	if (net->netns.switches < 0 || !gn_any_switch_runs_stp(net->topology))
		return 0;
	struct gn_tree_watch *w = gn_alloc(1, sizeof(*w));

	w->net = net;
	w->loop = loop;
	w->socket = -1;
	w->kernel = (struct gn_descriptor){ .fd = -1, .on_ready = on_kernel, .context = w };
	if (net->ovs)
		w->ovs =
			(struct gn_descriptor){ .fd = gn_ovs_fd(net->ovs), .on_ready = on_ovs, .context = w };
	const int r = subscribe(w, err);

	*ret = net->trees = r ? gn_tree_watch_free(w) : w;
	return r;
}

struct gn_tree_watch *gn_tree_watch_free(struct gn_tree_watch *w)
{
	if (!w)
		return NULL;
	w->net->trees = NULL;
	gn_descriptor_watch(w->loop, &w->kernel, 0);
	gn_descriptor_watch(w->loop, &w->ovs, 0);
	gn_close_p(&w->kernel.fd);
	gn_close_p(&w->socket);
	free(w);
	return NULL;
}
