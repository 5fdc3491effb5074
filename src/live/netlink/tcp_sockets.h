/* SPDX-License-Identifier: MIT */
/* Listing and aborting the TCP sockets of a network namespace; see sock_diag(7). */
#pragma once

#include <linux/inet_diag.h>
#include <netinet/tcp.h>

#include "util/err.h"
#include "util/ip.h"

/* Masks of TCP states. */
#define GN_TCP_ESTABLISHED (1u << TCP_ESTABLISHED)
#define GN_TCP_CONNECTED \
	(((1u << (TCP_CLOSING + 1)) - 1) & ~(1u << TCP_SYN_SENT | 1u << TCP_CLOSE | 1u << TCP_LISTEN))

struct gn_tcp_socket {
	struct gn_ip local, remote; /* an IPv4-mapped address appears as IPv4 */
	struct inet_diag_msg diag;
};

struct gn_tcp_sockets {
	int fd; /* netlink socket, or -1 before the first read */
	struct gn_tcp_socket *all;
	size_t n, cap;
};

#define GN_TCP_SOCKETS_NONE \
	{                   \
		.fd = -1    \
	}

/* Replace the list with the sockets of the current network namespace that are in one of the @states. */
int gn_tcp_sockets_read(struct gn_tcp_sockets *s, uint32_t states, struct gn_err *err);
void gn_tcp_sockets_done(struct gn_tcp_sockets *s);

/* Return whether the addresses of @socket show that both of its ends are in this namespace. */
bool gn_tcp_socket_is_internal(const struct gn_tcp_socket *socket);

/* Abort a listed socket: its owner gets ECONNABORTED, and its peer a reset. Return: 0; -EOPNOTSUPP if the
 * kernel lacks CONFIG_INET_DIAG_DESTROY; -ENOENT or -ESTALE if the socket is gone; or another negative errno.
 */
int gn_tcp_sockets_abort(const struct gn_tcp_sockets *s, const struct gn_tcp_socket *socket);
