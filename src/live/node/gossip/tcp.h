/* SPDX-License-Identifier: MIT */
/*
 * The TCP connections of a gossip process, for the messages that proto/membership/transport.h assigns to
 * TCP. The two ends of a connection take turns. A turn is a sequence of messages, each preceded by its
 * length (2 bytes, big endian), and ends with the length 0. An end that has no answer to a turn closes the
 * connection. Nothing blocks, and the messages of a connection that fails are lost, like datagrams.
 */
#pragma once

#include <poll.h>

#include "live/node/addresses.h"
#include "util/err.h"
#include "util/time.h"

enum {
	/* Limit for accepted and, separately, for outgoing connections. hashicorp/memberlist serves as many
	 * push-pulls at once. Further incoming connections wait in the kernel. */
	GN_TCP_CONNECTIONS_MAX = 128,
	GN_TCP_FDS_MAX = 2 * GN_TCP_CONNECTIONS_MAX + 1, /* including the listening socket */
};

struct gn_tcp;

struct gn_tcp_callbacks {
	void *context;
	void (*sent)(void *context, size_t size); /* the kernel has accepted a message */
	void (*received)(void *context, uint32_t from, const uint8_t *data, size_t size);
	void (*malformed)(void *context); /* a connection was closed because of its source or content */
	void (*failed)(void *context);	  /* this node lacked the resources to send or answer a message */
};

/* Create the listening socket of @member in the current network namespace. @addresses is borrowed. Return:
 * 0 or -Exxx. */
int gn_tcp_new(const struct gn_addresses *addresses, uint32_t member, struct gn_tcp **ret,
	       struct gn_err *err);
struct gn_tcp *gn_tcp_free(struct gn_tcp *t);

/* Start to accept connections on the gossip port. Return: 0 or -Exxx. */
int gn_tcp_listen(struct gn_tcp *t, struct gn_err *err);

/* Queue a message of 1 to GN_DATAGRAM_MAX bytes for the member @to. An answer to the message that is being
 * received uses the same connection. Other messages to one member share a new connection until
 * gn_tcp_flush(). */
void gn_tcp_send(struct gn_tcp *t, const struct gn_tcp_callbacks *cb, uint32_t to, const uint8_t *data,
		 size_t size, gn_time now);
/* End the first turn of the connections that gn_tcp_send() has opened. */
void gn_tcp_flush(struct gn_tcp *t);

/* Fill @fds, which has room for GN_TCP_FDS_MAX entries, and lower *@wake to the next timeout. Return: the
 * number of entries. */
unsigned gn_tcp_prepare_poll(struct gn_tcp *t, struct pollfd *fds, gn_time *wake);
/* Accept, read and write according to the @n entries of gn_tcp_prepare_poll(), after they were polled. */
void gn_tcp_dispatch(struct gn_tcp *t, const struct gn_tcp_callbacks *cb, const struct pollfd *fds,
		     unsigned n, gn_time now);
