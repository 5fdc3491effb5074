/* SPDX-License-Identifier: MIT */
/*
 * Resets connections with SOCK_DESTROY. The guest kernel and some others lack it. There, each socket is
 * borrowed from its process with pidfd_getfd(2) and disconnected, which also sends a reset and wakes the
 * owner.
 */
#include <dirent.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/stat.h>

#include "live/net/connections.h"
#include "live/net/state.h"
#include "live/netlink/tcp_sockets.h"
#include "util/compat.h"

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
	const struct gn_tcp_socket *a = pa, *b = pb;

	return gn_compare_ids(&a->diag.idiag_inode, &b->diag.idiag_inode);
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
