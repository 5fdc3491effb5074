/* SPDX-License-Identifier: MIT */
/* Remembers the first sender of the packets that the userspace shaper hands to a switch or router, so that it
 * recognizes them when they return, even with the addresses that NAT has given them. */
#ifndef GN_LIVE_SHAPER_USER_SENDERS_H
#define GN_LIVE_SHAPER_USER_SENDERS_H

#include "live/shaper/user/frame.h"

struct gn_senders;

/* Return an empty table for the caller to free(), or NULL if out of memory. Threads may share it. */
struct gn_senders *gn_senders_new(void);

/* Store f->history, in place of that of a packet from long ago. */
void gn_senders_remember(struct gn_senders *s, const struct gn_frame *f);

/* Restore f->history if the packet has been remembered. */
void gn_senders_recall(struct gn_senders *s, struct gn_frame *f);

#endif
