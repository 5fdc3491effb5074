/* SPDX-License-Identifier: MIT */
/*
 * Recognizes the events of the table `connection` in the TCP headers that nodes send. Each event follows from
 * the segments of one sender, so it does not matter whether they arrive, or on which machine the peer runs.
 */
#pragma once

#include "live/features/usage/flows.h"

enum gn_tcp_event {
	GN_TCP_NO_EVENT,
	GN_TCP_ACCEPTED,
	GN_TCP_UNANSWERED,
	GN_TCP_REFUSED,
	GN_TCP_RESET,
	GN_TCP_CLOSED,
	GN_TCP_STUCK,
	GN_TCP_RESUMED,
	GN_TCP_FULL,
	GN_TCP_EVENTS
};

extern const char *const gn_tcp_event_names[GN_TCP_EVENTS];

enum { GN_TCP_SLOT_BITS = 14 };

/* Two direct-mapped caches, which begin zeroed. A collision can hide an event or repeat it. */
struct gn_tcp_events {
	struct gn_tcp_sender {
		uint64_t key;
		uint32_t next, repeated; /* sequence numbers: the first unsent, and the last retransmitted */
		uint32_t repeats;	 /* of that segment, since the last new data */
	} senders[1 << GN_TCP_SLOT_BITS];
	struct gn_tcp_report {
		uint64_t key;
		gn_time t;
	} reports[1 << GN_TCP_SLOT_BITS];
};

/* Return the event that the segment @s, sent at @t, shows. The same event of the same nodes and server port
 * is returned at most once in 100 ms. */
enum gn_tcp_event gn_tcp_events_add(struct gn_tcp_events *e, const struct gn_tcp_segment *s, gn_time t);
