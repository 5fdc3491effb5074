/* SPDX-License-Identifier: MIT */
/* The segments that a TCP sender has not seen acknowledged, and their loss detection by RACK (RFC 8985). */
#ifndef GN_SIM_STREAM_SCOREBOARD_H
#define GN_SIM_STREAM_SCOREBOARD_H

#include "sim/pool.h"
#include "util/time.h"

/* The segments from @first to @end - 1. */
struct gn_segment_range {
	uint32_t first, end;
};

/* Consecutive segments of one message that were last sent together. */
struct gn_span {
	struct gn_span *next;
	gn_time sent;
	uint32_t first, end;
	uint32_t missing; /* bytes by which the last segment is shorter than the MSS */
	bool is_lost, is_repeated;
};

/* Zeroed memory is an empty scoreboard. */
struct gn_scoreboard {
	struct gn_span *first, *last; /* ascending */
	uint32_t in_flight, lost;     /* segments in the spans, without and with @is_lost */
	gn_time newest_sent;	      /* RACK.xmit_ts */
	gn_dur newest_rtt;	      /* RACK.rtt */
	uint32_t newest_end;	      /* RACK.end_seq */
	uint32_t highest;	      /* RACK.fack */
	uint32_t extra_windows;	      /* RACK.reo_wnd_mult - 1 */
	bool has_seen_reordering;
};

/* Append a copy of @span, which is in flight. Return: false if out of memory. */
bool gn_scoreboard_add(struct gn_scoreboard *b, struct gn_pool *pool, const struct gn_span *span);

/* Remove the acknowledged segments @acked. @stamp is the timestamp that the acknowledgment echoes. Return:
 * false if out of memory. */
bool gn_scoreboard_acknowledge(struct gn_scoreboard *b, struct gn_pool *pool, struct gn_segment_range acked,
			       gn_time stamp, gn_time now);

/* Mark the segments as lost that a later segment has overtaken by more than @window. Return: when the next
 * one will be overdue, or GN_NEVER. */
gn_time gn_scoreboard_detect(struct gn_scoreboard *b, gn_time now, gn_dur window);

/* Mark all segments as lost, or all as in flight. */
void gn_scoreboard_mark_all(struct gn_scoreboard *b, bool is_lost);

/* Record the retransmission of the first lost segments, at most @most. There must be one. Return: their span,
 * or NULL if out of memory. */
const struct gn_span *gn_scoreboard_repeat_lost(struct gn_scoreboard *b, struct gn_pool *pool, uint32_t most,
						gn_time now);
/* The same for the last segment, which must be in flight. */
const struct gn_span *gn_scoreboard_repeat_last(struct gn_scoreboard *b, struct gn_pool *pool, gn_time now);

/* Free a list of spans. */
void gn_spans_free(struct gn_span **list, struct gn_pool *pool);

#endif
