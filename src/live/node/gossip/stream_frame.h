/* SPDX-License-Identifier: MIT */
/*
 * The wire format of a stream (struct gn_stream_message), without any I/O. A stream is a sequence of frames.
 * Numbers are big endian.
 *
 *	event (4) | length (4) | size (2) | kind (1) | 0 (1) | wait (8) | data (size) | payload (length)
 *
 * The wait is the time in ns that the message spent in the sender's queue. The content of the payload has
 * no meaning.
 */
#pragma once

#include "link/stream_queue.h"
#include "topo/topology.h"

#define GN_STREAM_HEAD_MAX (GN_STREAM_FRAME_HEADER + GN_DATAGRAM_MAX) /* bytes before the payload */

struct gn_stream_frame {
	uint32_t event, length;
	uint16_t size;
	uint8_t kind;
	gn_dur wait;
	const uint8_t *data;
};

/* The parser of one stream. Zeroed memory is the state at the start of a stream. */
struct gn_stream_parser {
	struct gn_stream_frame frame; /* valid once the header is complete */
	uint32_t have;		      /* bytes of the current frame that have arrived */
	uint8_t head[GN_STREAM_HEAD_MAX];
};

/* What the receiver knows about the run, and checks each header against. */
struct gn_stream_rules {
	const struct gn_topology *topology;
	uint32_t max_events; /* as in struct gn_cluster */
	gn_dur elapsed;	     /* since the start of the run */
};

/* Write the part of @m's frame that precedes the payload. Return: its size. */
size_t gn_stream_frame_write(uint8_t head[GN_STREAM_HEAD_MAX], const struct gn_queued_message *m);

/*
 * Parse the next @n bytes of a stream, up to the end of the current frame, and store the number of parsed
 * bytes in @ret_used. Bytes of a payload are only counted and never read. Return: 1 if @p->frame is complete,
 * which it remains until the next call; 0 if it needs more bytes; -EBADMSG if the header breaks @rules, which
 * ends the stream.
 */
int gn_stream_parse(struct gn_stream_parser *p, const struct gn_stream_rules *rules, const uint8_t *bytes,
		    size_t n, size_t *ret_used);

/* Return how many of the next bytes of the stream are known to be payload. */
uint32_t gn_stream_payload_left(const struct gn_stream_parser *p);
