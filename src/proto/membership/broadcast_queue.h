/* SPDX-License-Identifier: MIT */
/*
 * A broadcast queue for events, like that of hashicorp/memberlist. Each outgoing datagram carries the
 * events that were transmitted least often, up to a retransmission limit. A periodic push-pull exchange of
 * digests (anti-entropy sync) repairs what the broadcasts miss.
 */
#pragma once

#include "gossipnet/protocol.h"

/* The datagram kinds that the broadcast queue sends. A protocol that adds datagram kinds of its own
 * numbers them from GN_BROADCAST_KINDS. */
enum gn_broadcast_kind {
	GN_MSG_GOSSIP = 1, /* broadcast events */
	GN_MSG_DIGEST,	   /* push-pull sync, step 1: the initiator's digest (bitmap of known events) */
	/* push-pull sync, step 2: the events that the initiator lacks, and the peer's digest */
	GN_MSG_ANSWER,
	GN_MSG_REST, /* push-pull sync, step 3: the events that the peer lacks */
	GN_BROADCAST_KINDS,
};

/* The small, fixed-size part of a member's broadcast queue. It is stored in the member's `head` state
 * block, which holds the data that every input touches. */
struct gn_broadcast_head {
	struct gn_rumors_head rumors;
	uint32_t queue; /* number of the first event in the queue + 1, or 0 if the queue is empty */
	uint32_t turn;	/* sequence number of the next push-pull sync */
};

/* A handle to a member's broadcast queue, passed by value. */
struct gn_broadcast {
	struct gn_rumors table;
	struct gn_broadcast_head *head;
	uint32_t limit;		 /* transmissions after which an event leaves the queue */
	uint32_t sync_datagrams; /* limit for the events of one sync, in each direction; 0: the default */
};

size_t gn_broadcast_size(const struct gn_cluster *c);
/* Return a handle to the broadcast queue whose state is stored in @head and @body. Each event in the queue
 * is transmitted up to @mult * ceil(log10(members + 1)) times. */
struct gn_broadcast gn_broadcast(const struct gn_cluster *c, struct gn_broadcast_head *head, void *body,
				 uint32_t mult);
uint32_t gn_transmit_limit(const struct gn_cluster *c, uint32_t mult);

/* Append events from the broadcast queue @n to the datagram @w, as long as the datagram stays within @end
 * bytes. An event leaves the queue when it reaches its transmission limit. */
void gn_broadcast_fill(struct gn_broadcast n, struct gn_wire_writer *w, size_t end);

void gn_broadcast_start_sync(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out,
			     uint32_t to);

/* Return true if @d is a well-formed datagram of one of the broadcast queue's kinds. */
bool gn_broadcast_is_valid(const struct gn_wire_datagram *d);
/* Store the events of the received datagram @d in the broadcast queue @n. If the datagram is a step of a
 * push-pull sync, send the next step. */
void gn_broadcast_receive(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out,
			  struct gn_wire_datagram *d);
int gn_broadcast_publish(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out);

/* Return the configured @interval, lengthened for large clusters like pushPullScale() of
 * hashicorp/memberlist. With GN_CLOCK_ROUNDS it is rounded up to whole rounds. */
uint64_t gn_push_pull_interval(const struct gn_cluster *c, uint64_t interval);
/* Return the time of a member's first push-pull sync. It comes after a random delay of up to @interval,
 * which staggers the members, plus one gn_push_pull_interval(). */
uint64_t gn_first_push_pull(const struct gn_cluster *c, const struct gn_input *in, uint64_t interval);
