/* SPDX-License-Identifier: MIT */
/* Remembers the first sender of the packets that the userspace shaper hands to a switch or router, so that it
 * recognizes them when they return, even with the addresses that NAT has given them. */
#pragma once

#include <pthread.h>

#include "live/shaper/frame.h"

enum { GN_SENDER_BUCKETS = 4096, GN_SENDER_WAYS = 8 };

struct gn_senders {
	pthread_mutex_t lock;
	struct gn_sender_entry {
		uint64_t identity;
		struct gn_frame_history history;
	} buckets[GN_SENDER_BUCKETS][GN_SENDER_WAYS]; /* the newest first */
};

/* Store f->history, in place of that of a packet from long ago. */
void gn_senders_remember(struct gn_senders *s, const struct gn_frame *f);

/* Restore f->history if the packet has been remembered. */
void gn_senders_recall(struct gn_senders *s, struct gn_frame *f);
