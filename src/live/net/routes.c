/* SPDX-License-Identifier: MIT */
#include "live/net/routes.h"

#include <linux/rtnetlink.h>
#include <string.h>

#include "live/net/state.h"
#include "util/log.h"

static void queue_route(struct gn_nl_batch *b, const struct gn_topology *t, const struct gn_ip_route *r)
{
	gn_msg_ip_route(gn_nl_request(b, "node %s: cannot add the route to %s",
				      t->nodes[r->interface->node].name, GN_PREFIX(&r->to)),
			r);
}

/* Multicast leaves through the first IPv4 interface, even on a LAN without a gateway. */
static bool takes_multicast(const struct gn_setup *s, const struct gn_interface *i)
{
	for (const struct gn_interface *first = s->interfaces; first <= i; first++)
		if (gn_interface_ip(first, AF_INET) || first->dhcp_client)
			return first == i;
	return false;
}

typedef void route_adder(struct gn_nl_batch *b, const struct gn_topology *t, const struct gn_ip_route *r);

static void add_routes(struct gn_nl_batch *b, const struct gn_topology *t, const struct gn_interface *i,
		       route_adder *add)
{
	const struct gn_setup *s = &t->ethernet->setups[i->node];

	if (!t->ethernet->untuned && takes_multicast(s, i))
		add(b, t, &(struct gn_ip_route){ .to = { AF_INET, { 224 }, 4 }, .interface = i });
	for (uint32_t k = 0; k < s->n_routes; k++)
		if (s->routes[k].interface == i)
			add(b, t, &s->routes[k]);
}

void gn_routes_queue(struct gn_nl_batch *b, const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *s = &t->ethernet->setups[node];

	for (uint32_t k = 0; k < s->n_sources; k++)
		gn_msg_source_rule(
			gn_nl_request(
				b,
				"node %s: cannot add the rule for packets from %s, which needs CONFIG_%s_MULTIPLE_TABLES",
				t->nodes[node].name, GN_PREFIX(&s->sources[k]),
				s->sources[k].family == AF_INET ? "IP" : "IPV6"),
			&s->sources[k], GN_FIRST_SOURCE_TABLE + k);
	for (uint32_t k = 0; k < s->n_interfaces; k++)
		add_routes(b, t, &s->interfaces[k], queue_route);
}

/* ---- the watch ---- */

struct watched_node {
	struct gn_route_watch *watch;
	uint32_t node;
	struct gn_descriptor links; /* notifications about the node's interfaces */
};

struct gn_route_watch {
	struct gn_nl_batch batch; /* must be first */
	struct gn_network *net;
	struct gn_event_loop *loop;
	struct watched_node *nodes;
	uint32_t n_nodes;
};

/* Add the route unless it exists, or its interface is down again. */
static void restore_route(struct gn_nl_batch *b, const struct gn_topology *t, const struct gn_ip_route *r)
{
	struct nlmsghdr *m = gn_nl_request(b, "node %s: cannot restore the route to %s",
					   t->nodes[r->interface->node].name, GN_PREFIX(&r->to));
	struct gn_err err;

	gn_msg_ip_route(m, r);
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	const int result = gn_nl_flush(b, &err);

	if (!result || result == -EEXIST || !(gn_interface_flags(b->fd, r->interface->index) & IFF_UP))
		return;
	gn_log(GN_LOG_WARNING, "%s", err.text);
	((struct gn_route_watch *)b)->net->lacks_routes = true;
}

/* Restore the routes of the interface with the kernel's @index, or of all interfaces if it is 0. */
static void restore(const struct watched_node *n, uint32_t index)
{
	struct gn_route_watch *w = n->watch;
	const struct gn_topology *t = w->net->topology;
	const struct gn_setup *s = &t->ethernet->setups[n->node];
	GN_CLEANUP(gn_close_p) int socket = -1;
	struct gn_err err;

	if (gn_netns_socket(w->net->netns.nodes[n->node], &socket, &err)) {
		gn_log(GN_LOG_WARNING, "node %s: cannot restore its routes: %s", t->nodes[n->node].name,
		       err.text);
		w->net->lacks_routes = true;
		return;
	}
	gn_nl_use(&w->batch, socket);
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++)
		if (!index || i->index == index)
			add_routes(&w->batch, t, i, restore_route);
}

static void on_links(struct gn_descriptor *d)
{
	struct {
		struct nlmsghdr header;
		struct ifinfomsg link;
	} m; /* the rest of the message is truncated */

	while (recv(d->fd, &m, sizeof(m), MSG_DONTWAIT) == sizeof(m))
		if (m.link.ifi_change & m.link.ifi_flags & IFF_UP)
			restore(d->context, (uint32_t)m.link.ifi_index);
	if (errno == ENOBUFS)
		restore(d->context, 0);
}

static int subscribe(struct gn_route_watch *w, uint32_t node, struct gn_err *err)
{
	const struct sockaddr_nl links = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };
	struct watched_node *n = &w->nodes[w->n_nodes++];

	*n = (struct watched_node){ w, node, { .fd = -1, .on_ready = on_links, .context = n } };
	int r = gn_netns_socket(w->net->netns.nodes[node], &n->links.fd, err);

	if (r)
		return r;
	r = bind(n->links.fd, (const struct sockaddr *)&links, sizeof(links)) ? -errno : 0;
	if (!r)
		r = gn_descriptor_watch(w->loop, &n->links, EPOLLIN);
	return r ? gn_fail(err, r, "node %s: cannot watch its interfaces: %s",
			   w->net->topology->nodes[node].name, strerror(-r))
		 : 0;
}

static bool is_watched(const struct gn_topology *t, uint32_t node)
{
	return t->ethernet->setups[node].fails_over && gn_is_local(t, node);
}

uint32_t gn_route_watch_descriptors(const struct gn_topology *t)
{
	uint32_t n = 0;

	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		n += is_watched(t, v);
	return n;
}

int gn_route_watch_new(struct gn_network *net, struct gn_event_loop *loop, struct gn_route_watch **ret,
		       struct gn_err *err)
{
	const uint32_t n = gn_route_watch_descriptors(net->topology);
	int r = 0;

	if (!n)
		return 0;
	struct gn_route_watch *w = *ret = gn_alloc(1, sizeof(*w));

	w->net = net;
	w->loop = loop;
	w->nodes = gn_alloc(n, sizeof(*w->nodes));
	for (uint32_t v = 0; !r && v < net->topology->n_nodes; v++)
		if (is_watched(net->topology, v))
			r = subscribe(w, v, err);
	return r;
}

struct gn_route_watch *gn_route_watch_free(struct gn_route_watch *w)
{
	if (!w)
		return NULL;
	for (struct watched_node *n = w->nodes; n < w->nodes + w->n_nodes; n++) {
		gn_descriptor_watch(w->loop, &n->links, 0);
		gn_close_p(&n->links.fd);
	}
	free(w->nodes);
	free(w);
	return NULL;
}
