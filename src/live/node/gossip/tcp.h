/* SPDX-License-Identifier: MIT */
/*
 * The TCP connections of a member, for the messages that proto/membership/transport.h assigns to
 * TCP. The two ends of a connection take turns. A turn is a sequence of messages, each preceded by its
 * length (2 bytes, big endian), and ends with the length 0. An end that has no answer to a turn closes the
 * connection. Nothing blocks, and the messages of a connection that fails are lost, like datagrams.
 */
#pragma once

#include "live/node/addresses.h"
#include "util/err.h"
#include "util/time.h"

enum {
	/* Limit for accepted and, separately, for outgoing connections. hashicorp/memberlist serves as many
	 * push-pulls at once. Further incoming connections wait in the kernel. */
	GN_TCP_CONNECTIONS_MAX = 128,
	GN_TCP_FDS_MAX = 2 * GN_TCP_CONNECTIONS_MAX + 2, /* including the listener and the epoll instance */
};

struct gn_tcp;

struct gn_tcp_callbacks {
	void *context;
	void (*sent)(void *context, size_t size); /* the kernel has accepted a message */
	void (*received)(void *context, uint32_t from, const uint8_t *data, size_t size);
	void (*malformed)(void *context); /* a connection was closed because of its source or content */
	void (*failed)(void *context);	  /* this node lacked the resources to send or answer a message */
};

/* Create the listening socket of @member. @addresses is borrowed. Return: 0 or -Exxx. */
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

/* Close the connections that have expired, and watch the others for what they need next. Call this after
 * sending or dispatching. Return: the time of the next expiry, or GN_NEVER. */
gn_time gn_tcp_update(struct gn_tcp *t, gn_time now);

/* Return a descriptor that is readable while gn_tcp_dispatch() has work. */
int gn_tcp_fd(const struct gn_tcp *t);

/* Accept, read and write on a batch of the connections that are ready. */
void gn_tcp_dispatch(struct gn_tcp *t, const struct gn_tcp_callbacks *cb, gn_time now);
