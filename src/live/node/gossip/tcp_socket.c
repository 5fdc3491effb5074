/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/tcp_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "live/node/gossip/socket_server.h"
#include "live/node/socket.h"

enum { BACKLOG = 4096 };

static struct sockaddr_in address_of(const struct gn_topology *t, uint32_t member, uint16_t port)
{
	return gn_socket_address(gn_address_of(t, member), port);
}

static int enable(int fd, int level, int option)
{
	return setsockopt(fd, level, option, &(int){ 1 }, sizeof(int));
}

int gn_tcp_socket_open(uint32_t member)
{
	GN_CLEANUP(gn_close_p) int fd = gn_member_socket(member, SOCK_STREAM);

	return fd < 0 || enable(fd, IPPROTO_TCP, TCP_NODELAY) < 0 ? -errno : gn_steal_fd(&fd);
}

int gn_tcp_socket_listen(int fd, const struct gn_topology *t, uint32_t self, struct gn_err *err)
{
	const struct sockaddr_in here = address_of(t, self, t->gossip.port);

	/* After a restart, the connections of the previous process may still hold the port. */
	if (enable(fd, SOL_SOCKET, SO_REUSEADDR) < 0 ||
	    bind(fd, (const struct sockaddr *)&here, sizeof(here)) < 0 || listen(fd, BACKLOG) < 0)
		return gn_fail(err, -errno, "cannot listen on TCP port %d: %m; choose another gossip.port",
			       t->gossip.port);
	return 0;
}

/* The peer identifies this member by the source address, so a node with several addresses must bind. */
int gn_tcp_socket_connect(int fd, const struct gn_topology *t, uint32_t self, uint32_t peer)
{
	const struct sockaddr_in here = address_of(t, self, 0), there = address_of(t, peer, t->gossip.port);

	if (enable(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT) < 0 ||
	    bind(fd, (const struct sockaddr *)&here, sizeof(here)) < 0 ||
	    (connect(fd, (const struct sockaddr *)&there, sizeof(there)) < 0 && errno != EINPROGRESS))
		return -errno;
	return 0;
}

int gn_tcp_socket_accept(int listener, const struct gn_addresses *a, uint32_t self, uint32_t *ret_peer)
{
	struct sockaddr_in from = { 0 };
	socklen_t size = sizeof(from);
	GN_CLEANUP(gn_close_p)
	int fd = accept4(listener, (struct sockaddr *)&from, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM))
		return -ENOBUFS;
	if (fd < 0)
		return -EAGAIN;
	*ret_peer = gn_addresses_find(a, ntohl(from.sin_addr.s_addr));
	return *ret_peer == GN_NONE || *ret_peer == self ? -EACCES : gn_steal_fd(&fd);
}
