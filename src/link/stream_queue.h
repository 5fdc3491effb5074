/* SPDX-License-Identifier: MIT */
/* The sender's queue of one stream (struct gn_stream_message), for the simulator and the gossip process. */
#pragma once

#include "gossipnet/protocol.h"
#include "util/time.h"

/* Bytes of the header that precedes each message on a stream; see live/node/gossip/stream_frame.h. */
#define GN_STREAM_FRAME_HEADER 20

/* A message that has been queued. One allocation holds it, and free() releases it. */
struct gn_queued_message {
	struct gn_queued_message *next;
	gn_time queued; /* when the protocol sent the message */
	gn_dur wait;	/* time spent in the queue; set by gn_stream_queue_take() */
	uint32_t event;
	uint32_t length; /* bytes of the large payload that follows @data, or 0 */
	uint16_t size;
	uint8_t kind;
	bool urgent;
	uint8_t data[];
};

/* Zeroed memory is an empty queue. The urgent messages precede all others. */
struct gn_stream_queue {
	struct gn_queued_message *first, *last_urgent, *last;
	struct gn_stream_backlog backlog;
};

/* What one member counts for one kind of stream message; the columns of the table message_stat. */
struct gn_message_counts {
	uint64_t sent, sent_bytes;	      /* messages that have left the queue */
	uint64_t received, received_bytes;    /* messages that have arrived completely */
	uint64_t duplicates, duplicate_bytes; /* received copies of events that the member already knew */
	uint64_t canceled;		      /* messages that the protocol removed from a queue */
};

/* Return the number of bytes that @m occupies on the stream. */
static inline uint32_t gn_queued_bytes(const struct gn_queued_message *m)
{
	return GN_STREAM_FRAME_HEADER + m->size + m->length;
}

/* Queue a copy of @m, whose event has a large payload of @length bytes. */
void gn_stream_queue_put(struct gn_stream_queue *q, const struct gn_stream_message *m, uint32_t length,
			 gn_time now);

/* Remove the first message. Return: the message, which the caller must free, or NULL if @q is empty. */
struct gn_queued_message *gn_stream_queue_take(struct gn_stream_queue *q, gn_time now);

/* Remove the copies of @event, and count them in @counts, an array indexed by kind. Return: their number. */
uint32_t gn_stream_queue_cancel(struct gn_stream_queue *q, uint32_t event, struct gn_message_counts *counts);

/* Remove all messages. */
void gn_stream_queue_clear(struct gn_stream_queue *q);
