/* SPDX-License-Identifier: MIT */
/*
 * Makes a node's TCP stack forget its connections. SOCK_DESTROY alone cannot do that: the guest kernel lacks
 * it, older kernels ignore it for orphaned sockets, and it sends a reset to the peer.
 *
 * Instead, a temporary route makes the address of each peer local to the node. A segment that seems to come
 * from the peer and lies outside the window makes the socket send an ACK (RFC 9293, 3.10.7.4). The ACK loops
 * back, finds no socket, and is answered with a reset that has exactly the sequence number that the socket
 * expects (3.10.7.1). None of these packets leaves the node.
 */
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <string.h>
#include <linux/rtnetlink.h>

#include "live/net/connections.h"
#include "live/net/state.h"
#include "live/netlink/tcp_sockets.h"

#define RETRY_DELAY (200 * GN_USEC) /* doubles each time; lets the kernel process deferred packets */

enum {
	ATTEMPTS = 10,
	ROUTE_METRIC = 1 /* tells the temporary routes from those of the node's own addresses */
};

struct sweep {
	struct gn_nl_batch *batch;
	int route;  /* rtnetlink socket */
	int raw[2]; /* for IPv4 and IPv6; -1 if the kernel lacks the family */
	unsigned attempt;
	uint32_t n_sources; /* the number of the node's routing tables besides the main one */
	struct gn_tcp_sockets sockets;
};

/* ---- routes ---- */

static uint32_t interface_of(const struct gn_tcp_socket *s)
{
	return s->diag.id.idiag_if ? s->diag.id.idiag_if : GN_LOOPBACK;
}

static int compare_peers(const void *pa, const void *pb)
{
	const struct gn_tcp_socket *a = pa, *b = pb;
	const int order = gn_ip_compare(&a->remote, &b->remote);

	return order ? order : (interface_of(a) > interface_of(b)) - (interface_of(a) < interface_of(b));
}

static void route_peer(struct sweep *w, uint16_t type, const struct gn_tcp_socket *s, uint32_t table)
{
	struct nlmsghdr *m = gn_nl_request(w->batch, "cannot change a local route");
	struct rtmsg *route = mnl_nlmsg_put_extra_header(m, sizeof(*route));

	m->nlmsg_type = type;
	m->nlmsg_flags |= type == RTM_NEWROUTE ? NLM_F_CREATE : 0;
	*route = (struct rtmsg){ .rtm_family = s->remote.family,
				 .rtm_dst_len = s->remote.bits,
				 .rtm_protocol = RTPROT_STATIC,
				 .rtm_scope = RT_SCOPE_HOST,
				 .rtm_type = RTN_LOCAL };
	mnl_attr_put(m, RTA_DST, gn_ip_size(&s->remote), s->remote.bytes);
	mnl_attr_put_u32(m, RTA_OIF, interface_of(s));
	mnl_attr_put_u32(m, RTA_PRIORITY, ROUTE_METRIC);
	mnl_attr_put_u32(m, RTA_TABLE, table);
	gn_nl_flush(w->batch, NULL);
}

/* Add or delete the local route of each peer. A failure shows as a socket that remains. An IPv6 socket
 * notices only changes to the table that its cached route came from. */
static void route_peers(struct sweep *w, uint16_t type)
{
	for (const struct gn_tcp_socket *s = w->sockets.all; s < w->sockets.all + w->sockets.n; s++) {
		if (s > w->sockets.all && !compare_peers(s - 1, s))
			continue;
		route_peer(w, type, s, s->remote.family == AF_INET ? RT_TABLE_LOCAL : RT_TABLE_MAIN);
		for (uint32_t k = 0; s->remote.family == AF_INET6 && k < w->n_sources; k++)
			route_peer(w, type, s, GN_FIRST_SOURCE_TABLE + k);
	}
}

/* ---- segments ---- */

/* Linux limits the rate of its replies to segments without data. */
struct segment {
	struct tcphdr header;
	uint8_t data[4];
};

/* No window covers all of the sequence numbers of four consecutive attempts. */
static struct segment segment_for(const struct gn_tcp_socket *s, unsigned attempt)
{
	struct segment g = { .header = { .source = s->diag.id.idiag_dport,
					 .dest = s->diag.id.idiag_sport,
					 .seq = htonl(attempt << 30),
					 .doff = sizeof(g.header) / 4,
					 .ack = 1 } };
	uint64_t sum = gn_ip_sum(IPPROTO_TCP + sizeof(g), &g, sizeof(g));

	sum = gn_ip_sum(sum, s->local.bytes, gn_ip_size(&s->local));
	sum = gn_ip_sum(sum, s->remote.bytes, gn_ip_size(&s->remote));
	g.header.check = htons((uint16_t)~gn_ip_fold(sum));
	return g;
}

static void provoke_ipv4(const struct sweep *w, const struct gn_tcp_socket *s)
{
	struct sockaddr_in to = { .sin_family = AF_INET };
	struct {
		struct iphdr ip;
		struct segment tcp;
	} p = { { .version = 4, .ihl = sizeof(p.ip) / 4, .ttl = MAXTTL, .protocol = IPPROTO_TCP },
		segment_for(s, w->attempt) };

	memcpy(&p.ip.saddr, s->remote.bytes, sizeof(p.ip.saddr));
	memcpy(&p.ip.daddr, s->local.bytes, sizeof(p.ip.daddr));
	to.sin_addr.s_addr = p.ip.daddr;
	sendto(w->raw[0], &p, sizeof(p), MSG_DONTWAIT, (struct sockaddr *)&to, sizeof(to));
}

static void provoke_ipv6(const struct sweep *w, const struct gn_tcp_socket *s)
{
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_scope_id = s->diag.id.idiag_if };
	struct {
		struct ip6_hdr ip;
		struct segment tcp;
	} p = { .tcp = segment_for(s, w->attempt) };

	p.ip.ip6_flow = htonl(6u << 28);
	p.ip.ip6_plen = htons(sizeof(p.tcp));
	p.ip.ip6_nxt = IPPROTO_TCP;
	p.ip.ip6_hlim = MAXTTL;
	memcpy(&p.ip.ip6_src, s->remote.bytes, sizeof(p.ip.ip6_src));
	memcpy(&p.ip.ip6_dst, s->local.bytes, sizeof(p.ip.ip6_dst));
	to.sin6_addr = p.ip.ip6_dst;
	sendto(w->raw[1], &p, sizeof(p), MSG_DONTWAIT, (struct sockaddr *)&to, sizeof(to));
}

/* Try to remove all listed sockets. SOCK_DESTROY helps if a firewall drops the segments. */
static void remove_listed(struct sweep *w)
{
	const struct timespec pause = gn_timespec(RETRY_DELAY << w->attempt);

	qsort(w->sockets.all, w->sockets.n, sizeof(*w->sockets.all), compare_peers);
	route_peers(w, RTM_NEWROUTE);
	for (const struct gn_tcp_socket *s = w->sockets.all; s < w->sockets.all + w->sockets.n; s++) {
		(s->remote.family == AF_INET ? provoke_ipv4 : provoke_ipv6)(w, s);
		if (w->attempt)
			gn_tcp_sockets_abort(&w->sockets, s);
	}
	if (w->attempt)
		nanosleep(&pause, NULL);
	route_peers(w, RTM_DELROUTE);
}

/* List the sockets that remain to be removed. A connection within the node gets only the first attempt: no
 * segment can reset it while both ends exist, and it ends with its processes. */
static int list_remaining(struct sweep *w, uint32_t states, struct gn_err *err)
{
	struct gn_tcp_sockets *s = &w->sockets;
	const int r = gn_tcp_sockets_read(s, states, err);
	size_t kept = 0;

	for (size_t i = 0; i < s->n; i++)
		if (!w->attempt || !gn_tcp_socket_is_internal(&s->all[i]))
			s->all[kept++] = s->all[i];
	s->n = kept;
	return r;
}

static int remove_all(struct sweep *w, uint32_t states, struct gn_err *err)
{
	int r;

	gn_nl_use(w->batch, w->route);
	for (; (r = list_remaining(w, states, err)) == 0 && w->sockets.n; w->attempt++) {
		const struct gn_tcp_socket *s = w->sockets.all;

		if (w->attempt == ATTEMPTS)
			return gn_fail(err, -EBUSY,
				       "cannot remove its TCP connection from port %u to %s port %u",
				       ntohs(s->diag.id.idiag_sport), GN_IP(&s->remote),
				       ntohs(s->diag.id.idiag_dport));
		remove_listed(w);
	}
	return r;
}

static void sweep_done(struct sweep *w)
{
	gn_tcp_sockets_done(&w->sockets);
	gn_close_p(&w->route);
	gn_close_p(&w->raw[0]);
	gn_close_p(&w->raw[1]);
	free(w->batch);
}

int gn_connections_forget(const struct gn_network *net, uint32_t node, bool time_wait, struct gn_err *err)
{
	GN_CLEANUP(sweep_done)
	struct sweep w = { .batch = gn_alloc(1, sizeof(*w.batch)),
			   .route = -1,
			   .raw = { -1, -1 },
			   .sockets = GN_TCP_SOCKETS_NONE };
	GN_NETNS_GUARD home = { .fd = -1 };

	if (gn_network_netns(net, node) < 0 || gn_is_sidecar(net->topology, node))
		return 0;
	if (net->topology->ethernet)
		w.n_sources = net->topology->ethernet->setups[node].n_sources;
	int r = gn_netns_guard_open(&home, err);

	if (r == 0)
		r = gn_netns_open(gn_network_netns(net, node), &w.route, err);
	if (r < 0)
		return r;
	w.raw[0] = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
	if (w.raw[0] < 0)
		return gn_fail(err, -errno, "cannot open a raw socket to remove its connections: %m");
	w.raw[1] = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
	return remove_all(&w, GN_TCP_CONNECTED & ~(time_wait ? 0 : 1u << TCP_TIME_WAIT), err);
}
