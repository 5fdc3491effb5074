/* SPDX-License-Identifier: MIT */
/*
 * Pulling a cable. A veth pair has a carrier while both ends are up, so one is set down. With that the kernel
 * deletes the routes, permanent neighbours and IPv6 addresses of this end and of its VLANs. They are read
 * before and written again afterwards: the plan does not know what DHCP or a person has added.
 */
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/ioctl.h>

#include "net/internal.h"
#include "net/request.h"
#include "util/buffer.h"

#define PATIENCE (2 * GN_SEC) /* the kernel's worker may put a change off by a second */
#define PAUSE	 (200 * GN_USEC)

struct gn_cable {
	bool pulled;
	struct gn_buffer lost; /* netlink messages */
};

struct end {
	uint32_t index;
	int socket;
};

/* IFF_UP and the others; 0 for an interface that is not there. */
static int flags_of(int socket, uint32_t index)
{
	struct ifreq r = { .ifr_ifindex = (int)index };

	return ioctl(socket, SIOCGIFNAME, &r) || ioctl(socket, SIOCGIFFLAGS, &r) ? 0 : r.ifr_flags;
}

/* ---- what an interface loses ---- */

/* The kernel and routing daemons bring their own back themselves. */
static uint32_t interface_of_route(const struct nlmsghdr *m)
{
	const struct rtmsg *route = mnl_nlmsg_get_payload(m);
	const uint8_t by = route->rtm_protocol;
	const struct nlattr *attr;

	if (by != RTPROT_BOOT && by != RTPROT_STATIC && by != RTPROT_DHCP)
		return 0;
	mnl_attr_for_each(attr, m, sizeof(*route))
	{
		if (mnl_attr_get_type(attr) == RTA_OIF)
			return mnl_attr_get_u32(attr);
	}
	return 0;
}

/* Of an address, neighbour or route that would not come back; else 0. */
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

static int keep(const struct nlmsghdr *m, void *buffer)
{
	if (!interface_of(m) || m->nlmsg_len > GN_NL_REQUEST_MAX)
		return 0;
	return gn_buffer_add(buffer, (const char *)m, m->nlmsg_len, INT32_MAX) ? 0 : -ENOMEM;
}

static int read_settings(int socket, struct gn_buffer *ret, struct gn_err *err)
{
	static const uint16_t types[] = { RTM_GETADDR, RTM_GETNEIGH, RTM_GETROUTE };
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(types); i++) {
		_Alignas(8) char buffer[64] = { 0 };
		struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);

		mnl_nlmsg_put_extra_header(request, sizeof(struct rtgenmsg));
		request->nlmsg_type = types[i];
		r = gn_nl_dump(socket, request, keep, ret, err);
	}
	return r;
}

/* Those of @all whose interface is down now. */
static int keep_lost(int socket, const struct gn_buffer *all, struct gn_buffer *ret, struct gn_err *err)
{
	int left = (int)all->n;

	for (const struct nlmsghdr *m = (void *)all->text; mnl_nlmsg_ok(m, left);
	     m = mnl_nlmsg_next(m, &left))
		if (!(flags_of(socket, interface_of(m)) & IFF_UP) && keep(m, ret))
			return gn_fail(err, -ENOMEM, "out of memory");
	return 0;
}

/* Return: whether all were taken. The kernel refuses what is there again, or has lost its meaning. */
static bool write_settings(struct gn_nl_batch *b, const struct gn_buffer *lost)
{
	int left = (int)lost->n;
	struct gn_err ignored;
	bool all = true;

	for (const struct nlmsghdr *m = (void *)lost->text; mnl_nlmsg_ok(m, left);
	     m = mnl_nlmsg_next(m, &left)) {
		struct nlmsghdr *request = gn_nl_request(b, "cannot restore a setting");
		const size_t size = mnl_nlmsg_get_payload_len(m);
		void *payload =
			memcpy(mnl_nlmsg_put_extra_header(request, size), mnl_nlmsg_get_payload(m), size);

		request->nlmsg_type = m->nlmsg_type;
		request->nlmsg_flags |= NLM_F_CREATE | (m->nlmsg_type == RTM_NEWNEIGH ? NLM_F_REPLACE : 0);
		if (m->nlmsg_type == RTM_NEWROUTE) /* the other flags tell its state */
			((struct rtmsg *)payload)->rtm_flags &= RTNH_F_ONLINK;
		gn_nl_end(b, request);
		all &= !gn_nl_flush(b, &ignored);
	}
	return all;
}

/* ---- the cable ---- */

static int ask(struct gn_nl_batch *b, const struct end *e,
	       void (*message)(struct nlmsghdr *m, uint32_t index), struct gn_err *err)
{
	gn_nl_use(b, e->socket);
	struct nlmsghdr *m = gn_nl_request(b, "cannot change the carrier");

	message(m, e->index);
	gn_nl_end(b, m);
	return gn_nl_flush(b, err);
}

/* A worker of the kernel tells the interface's queue and bridge; a request waits until that is through. What
 * somebody else has set down gets no carrier, which is no failure of ours. */
static int await(struct gn_nl_batch *b, const struct end *e, bool carrier, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(PAUSE);
	const gn_time deadline = gn_now() + PATIENCE;

	for (;;) {
		const bool has = flags_of(e->socket, e->index) & IFF_RUNNING;
		const int r = ask(b, e, gn_msg_get_link, err);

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
		r = ask(b, e, gn_msg_down, err);
	c->pulled = !r;
	return r ? r : keep_lost(e->socket, &before, &c->lost, err);
}

static int plug(struct gn_nl_batch *b, const struct end *e, struct gn_cable *c, struct gn_err *err)
{
	int r = ask(b, e, gn_msg_up, err);

	if (!r)
		r = await(b, e, true, err);
	if (r)
		return r;
	if (!write_settings(b, &c->lost)) /* a route may have come before the one to its gateway */
		write_settings(b, &c->lost);
	gn_buffer_done(&c->lost);
	*c = (struct gn_cable){ .pulled = false };
	return 0;
}

/* The end to set down: a switch has nothing to lose, and a host is to see no more than a pulled cable. */
static int lowered_end(const struct gn_topology *t, const struct gn_link *l)
{
	const enum gn_kind a = t->nodes[l->node[0]].kind, b = t->nodes[l->node[1]].kind;

	return !gn_bridges(a) && (gn_bridges(b) || (gn_forwards(b) && !gn_forwards(a)));
}

static int change(struct gn_network *net, uint32_t link, bool pulled, struct gn_err *err)
{
	const struct gn_link *l = &net->topology->links[link];
	const int lowered = lowered_end(net->topology, l);
	struct end ends[2] = { { gn_plan_index(link, 0), -1 }, { gn_plan_index(link, 1), -1 } };
	GN_NETNS_HOME home = { .fd = -1 };
	GN_CLEANUP(gn_free_p) struct gn_nl_batch *b = calloc(1, sizeof(*b));
	int r = b ? gn_netns_home_open(&home, err) : gn_fail(err, -ENOMEM, "out of memory");

	for (int e = 0; !r && e < 2; e++)
		r = gn_netns_open(gn_network_netns(net, l->node[e]), &ends[e].socket, err);
	if (!r)
		r = (pulled ? pull : plug)(b, &ends[lowered], &net->cables[link], err);
	if (!r)
		r = await(b, &ends[!lowered], !pulled, err);
	for (int e = 0; e < 2; e++)
		gn_close_p(&ends[e].socket);
	return r;
}

int gn_network_pull(struct gn_network *net, uint32_t link, bool pulled, struct gn_err *err)
{
	const struct gn_topology *t = net->topology;
	const struct gn_link *l = &t->links[link];

	if (l->blocked || pulled == (net->cables && net->cables[link].pulled))
		return 0;
	if (!net->cables)
		net->cables = calloc(t->n_links, sizeof(*net->cables));
	const int r = net->cables ? change(net, link, pulled, err) : gn_fail(err, -ENOMEM, "out of memory");

	return r ? gn_wrap(err, r, "link %s - %s", t->nodes[l->node[0]].name, t->nodes[l->node[1]].name) : 0;
}

void gn_network_forget_cables(struct gn_network *net)
{
	for (uint32_t i = 0; net->cables && i < net->topology->n_links; i++)
		gn_buffer_done(&net->cables[i].lost);
	free(net->cables);
}
