/* SPDX-License-Identifier: MIT */
/* Non-blocking TCP sockets between the gossip ports of members, for tcp.h and streams.h. */
#pragma once

#include "live/node/addresses.h"
#include "util/err.h"

/* Create a socket of @member with TCP_NODELAY, which is Go's default. Return: the socket, or -errno, which is
 * also left in errno. */
int gn_tcp_socket_open(uint32_t member);

/* Make @fd accept connections on the gossip port of the member @self. Return: 0 or -Exxx. */
int gn_tcp_socket_listen(int fd, const struct gn_topology *t, uint32_t self, struct gn_err *err);

/* Start to connect @fd from the member @self to the member @peer. Return: 0 or -errno. */
int gn_tcp_socket_connect(int fd, const struct gn_topology *t, uint32_t self, uint32_t peer);

/*
 * Accept a connection to the member @self, and store the member that opened it in @ret_peer. Return: the
 * socket; -EAGAIN if no connection is waiting; -EACCES if it did not come from another member and was
 * closed; -ENOBUFS if the process lacks descriptors or memory.
 */
int gn_tcp_socket_accept(int listener, const struct gn_addresses *a, uint32_t self, uint32_t *ret_peer);
