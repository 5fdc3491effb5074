/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/wire.h"

#include <linux/ethtool.h>
#include <linux/if_ether.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>

#include "live/netlink/namespace.h"
#include "live/shaper/hooks.h"
#include "live/shaper/shapes.h"

static void name_of(uint32_t link_end, char name[IFNAMSIZ])
{
	snprintf(name, IFNAMSIZ, "wire%" PRIu32, link_end);
}

static void describe(const struct gn_wire *w, uint32_t direction, const char *problem,
		     char what[GN_NL_WHAT_MAX])
{
	char name[GN_DIRECTION_NAME_MAX];

	gn_shapes_direction_name(w->t, direction, name);
	snprintf(what, GN_NL_WHAT_MAX, "%.220s: %.60s", name, problem);
}

int gn_wire_open(struct gn_wire *w, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_netns_settings_done) struct gn_netns_settings settings = { .proc = -1 };
	GN_NETNS_GUARD home = { .fd = -1 };

	w->t = t;
	w->netns = w->socket = w->changes.fd = -1;
	w->has_id = gn_alloc(t->n_nodes + 1, sizeof(*w->has_id));
	w->end_is_down = gn_alloc(2 * (size_t)t->n_links + 1, sizeof(*w->end_is_down));
	int r = gn_netns_guard_open(&home, err);

	if (!r)
		r = gn_netns_new(GN_NETNS_SWITCHES, &settings, &w->netns, err);
	if (!r)
		r = gn_nl_open(NETLINK_ROUTE, &w->socket, err);
	if (!r)
		r = gn_nl_open(NETLINK_ROUTE, &w->changes.fd, err);
	gn_nl_use(&w->batch, w->socket);
	return r;
}

void gn_wire_close(struct gn_wire *w)
{
	if (w->loop)
		gn_descriptor_watch(w->loop, &w->changes, 0);
	gn_close_p(&w->changes.fd);
	gn_close_p(&w->socket);
	gn_close_p(&w->netns);
	free(w->has_id);
	free(w->end_is_down);
}

/* ---- interfaces ---- */

/* On every change to a veth, the kernel finds the ID of the peer's namespace by a linear search from the
 * lowest ID. With these IDs, the search ends at once for the switches and for the newest node. */
static void queue_netns_id(struct gn_wire *w, uint32_t link_end, int netns, const char *what)
{
	const uint32_t node = w->t->links[link_end / 2].node[link_end % 2];
	const uint32_t owner = gn_bridges(w->t->nodes[node].kind) ? w->t->n_nodes : node;

	if (w->has_id[owner])
		return;
	gn_msg_netns_id(gn_nl_request(&w->batch, "%s", what), netns, w->t->n_nodes - owner);
	w->has_id[owner] = true;
}

static void queue_state(struct gn_wire *w, uint32_t link_end, bool up, const char *what)
{
	(up ? gn_msg_up : gn_msg_down)(gn_nl_request(&w->batch, "%s", what), gn_wire_ifindex(link_end));
}

void gn_wire_queue_end(struct gn_wire *w, uint32_t link_end, const struct gn_veth_end *outer, bool bypassed)
{
	/* Only the MTUs of the outer interfaces limit the frames. */
	struct gn_veth_end ends[2] = {
		{ .index = gn_wire_ifindex(link_end), .mac = { 2, 2 }, .netns = -1, .mtu = ETH_MAX_MTU },
		*outer,
	};
	char what[GN_NL_WHAT_MAX];

	name_of(link_end, ends[0].name);
	describe(w, link_end, "cannot connect the link to the shaper", what);
	queue_netns_id(w, link_end, outer->netns, what);
	gn_msg_veth(gn_nl_request(&w->batch, "%s", what), ends, 0);
	if (bypassed)
		gn_hooks_queue(&w->batch, w->t->n_links, ends[0].index, what);
	queue_state(w, link_end, true, what);
}

bool gn_wire_can_bypass(struct gn_wire *w)
{
	struct gn_nl_batch *b = &w->batch;
	struct gn_err ignored;
	gn_msg_clsact(gn_nl_request(b, "cannot add a clsact qdisc"), GN_LOOPBACK);
	gn_msg_redirect(gn_nl_request(b, "cannot add a mirred redirect"), GN_LOOPBACK, true, GN_LOOPBACK);
	gn_msg_remove_clsact(gn_nl_request(b, "cannot remove a clsact qdisc"), GN_LOOPBACK);
	return !gn_nl_flush(b, &ignored);
}

void gn_wire_queue_bypass(struct gn_wire *w, uint32_t direction, bool add)
{
	char what[GN_NL_WHAT_MAX];

	describe(w, direction, add ? "cannot bypass the shaper" : "cannot divert the link to the shaper",
		 what);
	struct nlmsghdr *m = gn_nl_request(&w->batch, "%s", what);

	if (add)
		gn_msg_redirect(m, gn_wire_ifindex(direction), true, gn_wire_ifindex(direction ^ 1));
	else
		gn_msg_remove_redirect(m, gn_wire_ifindex(direction), true);
	gn_hooks_address(w->t->n_links, m);
}

/* ---- carrier ---- */

bool gn_wire_is_deleted(const struct gn_wire *w, uint32_t link_end)
{
	struct ifreq r = { .ifr_flags = 0 };

	name_of(link_end, r.ifr_name);
	return ioctl(w->socket, SIOCGIFFLAGS, &r) && errno == ENODEV;
}

static bool is_up(const struct gn_wire *w, uint32_t link_end)
{
	struct ifreq r = { .ifr_flags = 0 };

	name_of(link_end, r.ifr_name);
	return !ioctl(w->socket, SIOCGIFFLAGS, &r) && r.ifr_flags & IFF_UP;
}

/* The flag IFF_RUNNING would follow the carrier only after a delay. */
static bool has_carrier(const struct gn_wire *w, uint32_t link_end)
{
	struct ethtool_value link = { .cmd = ETHTOOL_GLINK };
	struct ifreq r = { .ifr_data = (void *)&link };

	name_of(link_end, r.ifr_name);
	return !ioctl(w->socket, SIOCETHTOOL, &r) && link.data;
}

static void set_inner(struct gn_wire *w, uint32_t link_end, bool up)
{
	struct gn_err ignored; /* the user may have deleted the interface */

	if (up == is_up(w, link_end))
		return;
	queue_state(w, link_end, up, "cannot change the carrier");
	gn_nl_flush(&w->batch, &ignored);
}

/* The inner interface stays up while the local node's own interface is down. Otherwise, if both nodes set
 * their interfaces down at once, neither machine would see them come up again. */
static void pass_carrier_across(struct gn_wire *w, uint32_t end)
{
	bool *down = w->end_is_down;

	set_inner(w, end, down[end] || !down[end ^ 1]);
	if (has_carrier(w, end) != down[end] || (!is_up(w, end) && !gn_wire_is_deleted(w, end)))
		return;
	down[end] = !down[end];
	set_inner(w, end, down[end] || !down[end ^ 1]);
	if (w->on_end_changed)
		w->on_end_changed(w->context, end, !down[end]);
}

void gn_wire_note_end(struct gn_wire *w, uint32_t link_end, bool up)
{
	w->end_is_down[link_end] = !up;
	gn_wire_pass_carrier(w, link_end / 2);
}

/* An inner interface has a carrier while its node's interface is up, but only if it is up itself. Bringing
 * the first end up may therefore reveal that it has no carrier, so that end is checked twice. */
void gn_wire_pass_carrier(struct gn_wire *w, uint32_t link)
{
	const bool local[2] = { gn_end_is_local(w->t, 2 * link), gn_end_is_local(w->t, 2 * link + 1) };

	if (local[0] != local[1])
		pass_carrier_across(w, 2 * link + local[1]);
	for (uint32_t i = 0; local[0] && local[1] && i < 3; i++) {
		const uint32_t end = 2 * link + i % 2;

		if (is_up(w, end) || gn_wire_is_deleted(w, end))
			set_inner(w, end ^ 1, has_carrier(w, end));
	}
}

static void on_change(struct gn_descriptor *d)
{
	struct gn_wire *w = d->context;
	struct {
		struct nlmsghdr header;
		struct ifinfomsg link;
	} m; /* the rest of the message is truncated */

	while (recv(d->fd, &m, sizeof(m), MSG_DONTWAIT) == sizeof(m)) {
		const uint32_t link = ((uint32_t)m.link.ifi_index - gn_wire_ifindex(0)) / 2;

		if (link < w->t->n_links)
			gn_wire_pass_carrier(w, link);
	}
	for (uint32_t link = errno == ENOBUFS ? w->t->n_links : 0; link--;) /* notifications were lost */
		gn_wire_pass_carrier(w, link);
}

int gn_wire_watch(struct gn_wire *w, struct gn_event_loop *loop, struct gn_err *err)
{
	const struct sockaddr_nl links = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };
	int r = bind(w->changes.fd, (const struct sockaddr *)&links, sizeof(links)) ? -errno : 0;

	w->loop = loop;
	w->changes.on_ready = on_change;
	w->changes.context = w;
	if (!r)
		r = gn_descriptor_watch(loop, &w->changes, EPOLLIN);
	return r ? gn_fail(err, r, "cannot watch the carrier of the links: %s", strerror(-r)) : 0;
}
