/* SPDX-License-Identifier: MIT */
/*
 * Unplugging the cable of a link. A veth pair has carrier while both ends are up, so one end is set down.
 * The kernel then deletes the routes, permanent neighbors and IPv6 addresses of that end and of its VLANs.
 * They are saved first and restored later, because the plan does not include what DHCP or the user has
 * added. If the link leads to another machine, the wire takes the carrier from the other end.
 */
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/ioctl.h>

#include "live/net/state.h"

#define TIMEOUT	      (2 * GN_SEC) /* the kernel's link watch worker may delay a change by a second */
#define POLL_INTERVAL (200 * GN_USEC)

struct end {
	uint32_t index;
	int socket;
};

int gn_interface_flags(int socket, uint32_t index)
{
	struct ifreq r = { .ifr_ifindex = (int)index };

	return ioctl(socket, SIOCGIFNAME, &r) || ioctl(socket, SIOCGIFFLAGS, &r) ? 0 : r.ifr_flags;
}

/* ---- saving and restoring settings ---- */

/* The kernel and routing daemons restore their own routes. */
static uint32_t interface_of_route(const struct nlmsghdr *m)
{
	const struct rtmsg *route = mnl_nlmsg_get_payload(m);
	const uint8_t protocol = route->rtm_protocol;
	const struct nlattr *attr;

	if (protocol != RTPROT_BOOT && protocol != RTPROT_STATIC && protocol != RTPROT_DHCP)
		return 0;
	mnl_attr_for_each(attr, m, sizeof(*route))
	{
		if (mnl_attr_get_type(attr) == RTA_OIF)
			return mnl_attr_get_u32(attr);
	}
	return 0;
}

/* Return the interface of an address, neighbor or route that must be restored; otherwise 0. */
static uint32_t interface_of(const struct nlmsghdr *m)
{
	const struct ifaddrmsg *address = mnl_nlmsg_get_payload(m);
	const struct ndmsg *neighbour = mnl_nlmsg_get_payload(m);

	if (m->nlmsg_type == RTM_NEWADDR)
		return address->ifa_family == AF_INET6 ? address->ifa_index : 0;
	if (m->nlmsg_type == RTM_NEWNEIGH)
		return neighbour->ndm_state & NUD_PERMANENT ? (uint32_t)neighbour->ndm_ifindex : 0;
	return m->nlmsg_type == RTM_NEWROUTE ? interface_of_route(m) : 0;
}

static int save_message(const struct nlmsghdr *m, void *buffer)
{
	if (!interface_of(m) || m->nlmsg_len > GN_NL_REQUEST_MAX)
		return 0;
	return gn_buffer_add(buffer, (const char *)m, m->nlmsg_len, INT32_MAX) ? 0 : -ENOMEM;
}

static int read_settings(int socket, struct gn_buffer *ret, struct gn_err *err)
{
	static const uint16_t types[] = { RTM_GETADDR, RTM_GETNEIGH, RTM_GETROUTE };
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(types); i++)
		r = gn_nl_dump_all(socket, types[i], AF_UNSPEC, sizeof(struct rtgenmsg), save_message, ret,
				   err);
	return r;
}

/* Copy the messages of @all whose interface is now down. */
static int save_lost(int socket, const struct gn_buffer *all, struct gn_buffer *ret, struct gn_err *err)
{
	int left = (int)all->n;

	for (const struct nlmsghdr *m = (void *)all->text; mnl_nlmsg_ok(m, left);
	     m = mnl_nlmsg_next(m, &left))
		if (!(gn_interface_flags(socket, interface_of(m)) & IFF_UP) && save_message(m, ret))
			return gn_fail(err, -ENOMEM, "out of memory");
	return 0;
}

/* Return whether the kernel accepted all settings. It rejects those that exist again or are obsolete. */
static bool write_settings(struct gn_nl_batch *b, const struct gn_buffer *lost)
{
	int left = (int)lost->n;
	struct gn_err ignored;
	bool all = true;

	for (const struct nlmsghdr *m = (void *)lost->text; mnl_nlmsg_ok(m, left);
	     m = mnl_nlmsg_next(m, &left)) {
		struct nlmsghdr *request = gn_nl_request(b, "cannot restore an address, neighbor or route");
		const size_t size = mnl_nlmsg_get_payload_len(m);
		void *payload =
			memcpy(mnl_nlmsg_put_extra_header(request, size), mnl_nlmsg_get_payload(m), size);

		request->nlmsg_type = m->nlmsg_type;
		request->nlmsg_flags |= NLM_F_CREATE | (m->nlmsg_type == RTM_NEWNEIGH ? NLM_F_REPLACE : 0);
		if (m->nlmsg_type == RTM_NEWROUTE) /* the other flags only report state */
			((struct rtmsg *)payload)->rtm_flags &= RTNH_F_ONLINK;
		all &= !gn_nl_flush(b, &ignored);
	}
	return all;
}

/* ---- unplugging and plugging in ---- */

static int send_request(struct gn_nl_batch *b, const struct end *e,
			void (*message)(struct nlmsghdr *m, uint32_t index), struct gn_err *err)
{
	gn_nl_use(b, e->socket);
	message(gn_nl_request(b, "cannot change the carrier"), e->index);
	return gn_nl_flush(b, err);
}

/*
 * Wait for the carrier change. A kernel worker notifies the qdisc and the bridge, and a link request
 * blocks until the worker is done. A timeout is no error: an interface that the user has set down gets no
 * carrier.
 */
static int await(struct gn_nl_batch *b, const struct end *e, bool carrier, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(POLL_INTERVAL);
	const gn_time deadline = gn_now() + TIMEOUT;

	for (;;) {
		const bool has = gn_interface_flags(e->socket, e->index) & IFF_RUNNING;
		const int r = send_request(b, e, gn_msg_get_link, err);

		if (r || has == carrier || gn_now() > deadline)
			return r;
		nanosleep(&pause, NULL);
	}
}

static int pull(struct gn_nl_batch *b, const struct end *e, struct gn_cable *c, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer before = { 0 };
	int r = read_settings(e->socket, &before, err);

	if (!r)
		r = send_request(b, e, gn_msg_down, err);
	c->pulled = !r;
	return r ? r : save_lost(e->socket, &before, &c->lost, err);
}

static int plug(struct gn_nl_batch *b, const struct end *e, struct gn_cable *c, struct gn_err *err)
{
	int r = send_request(b, e, gn_msg_up, err);

	if (!r)
		r = await(b, e, true, err);
	if (r)
		return r;
	if (!write_settings(b, &c->lost)) /* a route may precede the route to its gateway */
		write_settings(b, &c->lost);
	gn_buffer_done(&c->lost);
	*c = (struct gn_cable){ .pulled = false };
	return 0;
}

/* Choose the end to set down: a switch has no settings to lose, and a host should only see the carrier
 * drop. */
static int end_to_set_down(const struct gn_topology *t, const struct gn_link *l)
{
	const enum gn_kind a = t->nodes[l->node[0]].kind, b = t->nodes[l->node[1]].kind;

	return !gn_bridges(a) && (gn_bridges(b) || (gn_forwards(b) && !gn_forwards(a)));
}

static void pass_carrier(struct gn_network *net, uint32_t link_end, bool up)
{
	if (!gn_end_is_local(net->topology, link_end) || !gn_end_is_local(net->topology, link_end ^ 1))
		gn_wire_note_end(gn_network_wire(net), link_end, up);
	else if (net->shaper->ops->pass_carrier)
		net->shaper->ops->pass_carrier(net->shaper, link_end / 2);
}

static int change(struct gn_network *net, uint32_t link, bool pulled, struct gn_err *err)
{
	const struct gn_link *l = &net->topology->links[link];
	const int down_end = end_to_set_down(net->topology, l);
	struct end ends[2] = { { gn_link_ifindex(link, 0), -1 }, { gn_link_ifindex(link, 1), -1 } };
	GN_CLEANUP(gn_free_p) struct gn_nl_batch *b = gn_alloc(1, sizeof(*b));
	int r = 0;

	for (int e = 0; !r && e < 2; e++)
		if (gn_is_local(net->topology, l->node[e]))
			r = gn_netns_socket(gn_network_link_netns(net, l->node[e]), &ends[e].socket, err);
	if (!r && ends[down_end].socket >= 0)
		r = (pulled ? pull : plug)(b, &ends[down_end], &net->cables[link], err);
	else if (!r)
		net->cables[link].pulled = pulled;
	if (!r)
		pass_carrier(net, 2 * link + (uint32_t)down_end, !pulled);
	if (!r && ends[!down_end].socket >= 0)
		r = await(b, &ends[!down_end], !pulled, err);
	for (int e = 0; e < 2; e++)
		gn_close_p(&ends[e].socket);
	return r;
}

int gn_network_unplug(struct gn_network *net, uint32_t link, bool pulled, struct gn_err *err)
{
	const struct gn_topology *t = net->topology;
	const struct gn_link *l = &t->links[link];

	if (l->blocked || pulled == (net->cables && net->cables[link].pulled))
		return 0;
	if (!gn_is_local(t, l->node[0]) && !gn_is_local(t, l->node[1]))
		return 0;
	if (!net->cables)
		net->cables = gn_alloc(t->n_links, sizeof(*net->cables));
	const int r = change(net, link, pulled, err);

	return r ? gn_wrap(err, r, "link %s - %s", t->nodes[l->node[0]].name, t->nodes[l->node[1]].name) : 0;
}
