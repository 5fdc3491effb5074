/* SPDX-License-Identifier: MIT */
/* Reconstructs the path of a ping through the network from the packets captured on the links. A marker in the
 * ICMP payload identifies the ping's packets, even behind NAT and inside tunnels. */
#pragma once

#include "judge/network.h"
#include "live/shaper/tap.h"

enum { GN_TRAIL_BYTES = 512 }; /* captured per frame, including tunnel headers */
enum { GN_TRAIL_PATTERN = 15 };

/* The payload size in bytes for `ping -s`. It is too small for ping's timestamp, so the payload holds only
 * the identifying pattern given with `ping -p`. */
#define GN_TRAIL_SIZE "7"

struct gn_trail {
	/* source and destination node of the ping; the caller zeroes all other fields */
	uint32_t from, to;
	struct trail_hop *hops; /* the caller frees it */
	size_t n, cap;
	uint32_t arrivals;
	/* Position in @hops, counted from 1, at which the last answered echo request reached the
	 * destination; 0 if no request was answered. */
	uint32_t answered;
	bool overrun; /* too many hops were seen */
};

/* Format the hexadecimal payload pattern for `ping -p` that identifies the packets of ping number @ping. */
void gn_trail_pattern(uint32_t ping, char ret[GN_TRAIL_PATTERN]);

/* Add the captured packet @r to the trail (recorded path) of the ping that it belongs to. @trails holds
 * the trails of the @n pings numbered from @first. */
void gn_trails_add(const struct gn_topology *t, struct gn_trail *trails, uint32_t first, uint32_t n,
		   const struct gn_tap_record *r);

/* Store in @p what its @trail shows. */
void gn_trail_summarize(const struct gn_trail *trail, struct gn_ping *p);
