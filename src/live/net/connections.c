/* SPDX-License-Identifier: MIT */
#include "live/net/connections.h"

#include <dirent.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <linux/rtnetlink.h>

#include "live/net/state.h"
#include "live/netlink/namespace.h"
#include "live/netlink/netlink.h"
#include "live/netlink/tcp_sockets.h"
#include "topo/ethernet.h"
#include "util/compat.h"

/*
 * Makes a node's TCP stack forget its connections. SOCK_DESTROY alone cannot do that: the guest kernel lacks
 * it, older kernels ignore it for orphaned sockets, and it sends a reset to the peer.
 *
 * Instead, a temporary route makes the address of each peer local to the node. A segment that seems to come
 * from the peer and lies outside the window makes the socket send an ACK (RFC 9293, 3.10.7.4). The ACK loops
 * back, finds no socket, and is answered with a reset that has exactly the sequence number that the socket
 * expects (3.10.7.1). None of these packets leaves the node.
 */

#define RETRY_DELAY (200 * GN_USEC) /* doubles each time; lets the kernel process deferred packets */

enum {
	ATTEMPTS = 10,
	LOOPBACK = 1,	 /* interface index */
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
	return s->diag.id.idiag_if ? s->diag.id.idiag_if : LOOPBACK;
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

/*
 * Resets connections with SOCK_DESTROY. The guest kernel and some others lack it. There, each socket is
 * borrowed from its process with pidfd_getfd(2) and disconnected, which also sends a reset and wakes the
 * owner.
 */

static int enter(const struct gn_network *net, uint32_t node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int unused = -1;

	return gn_netns_open(gn_network_netns(net, node), &unused, err);
}

/* ---- choosing the connections ---- */

static bool has_address(const struct ifaddrs *i, const struct gn_ip *ip)
{
	for (; i; i = i->ifa_next) {
		const struct sockaddr_in *v4 = (const void *)i->ifa_addr;
		const struct sockaddr_in6 *v6 = (const void *)i->ifa_addr;

		if (v4 && v4->sin_family == ip->family &&
		    !memcmp(ip->family == AF_INET ? (const void *)&v4->sin_addr : &v6->sin6_addr, ip->bytes,
			    gn_ip_size(ip)))
			return true;
	}
	return false;
}

static bool has_planned_address(const struct gn_topology *t, uint32_t node, const struct gn_ip *ip)
{
	const struct gn_setup *s = t->ethernet ? &t->ethernet->setups[node] : NULL;
	const struct gn_ip only = gn_ip_from_u32(t->nodes[node].ip, 32);

	for (uint32_t k = 0; s && k < s->n_interfaces; k++)
		if (gn_interface_has(&s->interfaces[k], ip) || !gn_ip_compare(&s->interfaces[k].reserved, ip))
			return true;
	return !s && !gn_ip_compare(&only, ip);
}

/* Move the sockets from index *@n on that are connected to @peer to that index, and advance it. The addresses
 * of a local peer come from the kernel, because the plan lacks those that the node has added. */
static int gather(const struct gn_network *net, uint32_t peer, struct gn_tcp_sockets *s, size_t *n,
		  struct gn_err *err)
{
	const bool is_local = gn_is_local(net->topology, peer);
	struct ifaddrs *addresses = NULL;
	const int r = is_local ? enter(net, peer, err) : 0;

	if (r < 0 || (is_local && getifaddrs(&addresses) < 0))
		return r < 0 ? r : gn_fail(err, -errno, "cannot read the addresses of a node: %m");
	for (size_t i = *n; i < s->n; i++) {
		const struct gn_tcp_socket socket = s->all[i];

		if (is_local ? !has_address(addresses, &socket.remote)
			     : !has_planned_address(net->topology, gn_network_owner(net->topology, peer),
						    &socket.remote))
			continue;
		s->all[i] = s->all[*n];
		s->all[(*n)++] = socket;
	}
	freeifaddrs(addresses);
	return 0;
}

static bool has_port(const struct gn_tcp_socket *s, uint16_t port)
{
	return !port || s->diag.id.idiag_sport == htons(port) || s->diag.id.idiag_dport == htons(port);
}

/* Keep only the sockets that pass the filter. */
static int choose(const struct gn_network *net, uint32_t node, const struct gn_connection_filter *filter,
		  struct gn_tcp_sockets *s, struct gn_err *err)
{
	size_t internal = 0, kept = 0;
	int r = gather(net, node, s, &internal, err);
	size_t end = filter->n_peers ? internal : s->n;

	for (uint32_t i = 0; r == 0 && i < filter->n_peers && end < s->n; i++)
		r = gather(net, filter->peers[i], s, &end, err);
	for (size_t i = internal; i < end; i++)
		if (has_port(&s->all[i], filter->port) && !gn_tcp_socket_is_internal(&s->all[i]))
			s->all[kept++] = s->all[i];
	s->n = kept;
	return r;
}

/* ---- without SOCK_DESTROY ---- */

static int compare_inodes(const void *pa, const void *pb)
{
	const uint32_t a = ((const struct gn_tcp_socket *)pa)->diag.idiag_inode;
	const uint32_t b = ((const struct gn_tcp_socket *)pb)->diag.idiag_inode;

	return (a > b) - (a < b);
}

/* Disconnect the descriptor @number of a process if it is one of the sockets. The copy is examined instead of
 * the original, which the process can replace at any time. */
static void disconnect(int pidfd, int number, const struct gn_tcp_sockets *s, uint32_t *ret_count)
{
	GN_CLEANUP(gn_close_p) int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
	const struct sockaddr none = { .sa_family = AF_UNSPEC };
	struct tcp_info info;
	struct stat st;

	if (fd < 0 || getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof(info) }) < 0 ||
	    info.tcpi_state == TCP_CLOSE || fstat(fd, &st) < 0)
		return;
	const struct gn_tcp_socket key = { .diag.idiag_inode = (uint32_t)st.st_ino };

	if (bsearch(&key, s->all, s->n, sizeof(*s->all), compare_inodes))
		*ret_count += connect(fd, &none, sizeof(none)) == 0;
}

static void disconnect_in(pid_t pid, const struct gn_tcp_sockets *s, uint32_t *ret_count)
{
	GN_CLEANUP(gn_close_p) int pidfd = pidfd_open(pid, 0);
	char path[32], target[sizeof("socket:") - 1];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	DIR *dir = pidfd < 0 ? NULL : opendir(path);

	if (!dir)
		return;
	for (const struct dirent *e; (e = readdir(dir));)
		if (readlinkat(dirfd(dir), e->d_name, target, sizeof(target)) == sizeof(target) &&
		    !memcmp(target, "socket:", sizeof(target)))
			disconnect(pidfd, atoi(e->d_name), s, ret_count);
	closedir(dir);
}

/* Search the processes of the namespace @netns for the sockets. */
static int disconnect_all(int netns, struct gn_tcp_sockets *s, struct gn_reset_counts *ret,
			  struct gn_err *err)
{
	struct stat node, its;
	DIR *proc = fstat(netns, &node) < 0 ? NULL : opendir("/proc");

	if (!proc)
		return gn_fail(err, -errno, "cannot list the processes: %m");
	qsort(s->all, s->n, sizeof(*s->all), compare_inodes);
	for (const struct dirent *e; ret->reset < s->n && (e = readdir(proc));) {
		const pid_t pid = atoi(e->d_name);
		char path[32];

		snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)pid);
		if (pid > 0 && stat(path, &its) == 0 && its.st_ino == node.st_ino)
			disconnect_in(pid, s, &ret->reset);
	}
	closedir(proc);
	ret->out_of_reach = (uint32_t)s->n - ret->reset;
	return 0;
}

int gn_connections_reset(const struct gn_network *net, uint32_t node,
			 const struct gn_connection_filter *filter, struct gn_reset_counts *ret,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_tcp_sockets_done) struct gn_tcp_sockets s = GN_TCP_SOCKETS_NONE;
	GN_NETNS_GUARD home = { .fd = -1 };
	int r = gn_netns_guard_open(&home, err);

	*ret = (struct gn_reset_counts){ 0 };
	if (!gn_is_local(net->topology, node))
		return r;
	if (r == 0)
		r = enter(net, node, err);
	if (r == 0)
		r = gn_tcp_sockets_read(&s, GN_TCP_ESTABLISHED, err);
	if (r == 0)
		r = choose(net, node, filter, &s, err);
	for (size_t i = 0; r == 0 && i < s.n; i++) {
		const int aborted = gn_tcp_sockets_abort(&s, &s.all[i]);

		if (aborted == -EOPNOTSUPP)
			return disconnect_all(gn_network_netns(net, node), &s, ret, err);
		if (aborted < 0 && aborted != -ENOENT && aborted != -ESTALE)
			r = gn_fail(err, aborted, "cannot reset a connection: %s", strerror(-aborted));
		ret->reset += aborted == 0;
	}
	return r;
}
