/* SPDX-License-Identifier: MIT */
/*
 * The streams of a gossip process (struct gn_stream_message): one TCP connection to each member to which it
 * sends, and one from each member that sends to it. Nothing blocks. When the process is killed, the kernel
 * resets its connections and transmits nothing more.
 *
 * TCP_NOTSENT_LOWAT keeps a message in the process until the earlier bytes have been transmitted, so that the
 * protocol can still cancel it. A payload is written from the zero page, and the receiver discards it without
 * a copy. Sockets are created before privileges are dropped, and reused after a failure, because a machine
 * may reserve CUBIC for privileged processes.
 *
 * If only one of two members accepts connections, both streams share one connection (topo/dialing.h). Each
 * stream still has a descriptor of its own, so that epoll can watch the two directions in different modes.
 */
#pragma once

#include "live/node/addresses.h"
#include "live/node/gossip/stream_frame.h"
#include "live/node/shared.h"

struct gn_streams;

struct gn_stream_callbacks {
	void *context;
	void (*received)(void *context, uint32_t from, const struct gn_stream_frame *f);
	void (*disconnected)(void *context, uint32_t to); /* see GN_DISCONNECTED */
	void (*waited)(void *context, gn_time since);	  /* a socket has been ready at least since then */
};

static inline bool gn_has_streams(const struct gn_topology *t)
{
	return t->gossip.n_members && !t->gossip.by_programs && gn_cluster_of(t).streams;
}

/* Return the number of descriptors that the streams of one member of @t need at most. */
static inline unsigned gn_streams_descriptors(const struct gn_topology *t)
{
	/* Two per peer, the listener, the epoll instance, and a connection that is being accepted. */
	return 2 * (t->gossip.n_members - 1) + 3;
}

/*
 * Create the sockets of @member in the current network namespace. Call this before dropping privileges,
 * which the choice of a congestion control algorithm may need. @addresses and @counters are borrowed.
 * Return: 0 or -Exxx.
 */
int gn_streams_new(const struct gn_addresses *addresses, uint32_t member, struct gn_counters *counters,
		   struct gn_streams **ret, struct gn_err *err);

/* Close all connections, and free @s. If @gracefully, the kernel still transmits what it has accepted. */
void gn_streams_close(struct gn_streams *s, bool gracefully);

/* Start to accept connections on the gossip port. Return: 0 or -Exxx. */
int gn_streams_listen(struct gn_streams *s, struct gn_err *err);

/* These three implement the functions of struct gn_output. The caller has validated the arguments. */
int gn_streams_put(struct gn_streams *s, const struct gn_stream_message *m, gn_time now, struct gn_err *err);
struct gn_stream_backlog gn_streams_backlog(const struct gn_streams *s, uint32_t to);
uint32_t gn_streams_cancel(struct gn_streams *s, uint32_t to, uint32_t event);

/* Start to transmit the messages that were put since the last call. */
void gn_streams_flush(struct gn_streams *s, gn_time now);

/* Return a descriptor that is readable while gn_streams_dispatch() has work. */
int gn_streams_fd(const struct gn_streams *s);

/* Accept, read and write on a batch of the connections that are ready. The run began at @start. */
void gn_streams_dispatch(struct gn_streams *s, const struct gn_stream_callbacks *cb, gn_time start);
