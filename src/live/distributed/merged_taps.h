/* SPDX-License-Identifier: MIT */
/*
 * The coordinator's side of packet capture. A merged tap has a ring like that of a local tap, so its readers
 * are the same. The records of all agents enter it in the order of their times, with times and packet numbers
 * of the coordinator. Both records of a packet on a link come from one agent.
 */
#ifndef GN_LIVE_DISTRIBUTED_MERGED_TAPS_H
#define GN_LIVE_DISTRIBUTED_MERGED_TAPS_H

#include "live/channel/dispatcher.h"
#include "live/distributed/tap_messages.h"

struct gn_merged_taps {
	const struct gn_topology *t; /* borrowed, like @agents */
	struct gn_dispatcher *agents;
	struct gn_merged_tap *slots[GN_REMOTE_TAPS];
};

/* Implement gn_network_capture(). With @waits, return only when all agents capture, which requires that they
 * have built their networks. */
int gn_merged_taps_open(struct gn_merged_taps *all, const struct gn_tap_options *o, bool waits,
			struct gn_tap **ret, struct gn_err *err);

#endif
