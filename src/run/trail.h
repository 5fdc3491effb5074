/* SPDX-License-Identifier: MIT */
/* Where the packets of one ping went, by what a tap saw. Their data tell them from all others, also behind
 * NAT and within tunnels. */
#ifndef GN_RUN_TRAIL_H
#define GN_RUN_TRAIL_H

#include "net/tap.h"

enum {
	GN_TRAIL_BYTES = 512 /* of a frame, with its tunnels */,
	GN_TRAIL_WAY_MAX = 255,
	GN_TRAIL_PATTERN = 15
};

/* For ping -s and -p: so few bytes that it puts no time stamp before them. */
#define GN_TRAIL_SIZE "7"
void gn_trail_pattern(uint32_t ping, char ret[GN_TRAIL_PATTERN]);

struct gn_trail {
	uint32_t from, to;	   /* nodes; all else is zero at first */
	struct gn_trail_hop *hops; /* for free() */
	size_t n, cap;
	uint32_t arrivals;
	uint32_t answered; /* the hop of the last request that @to has answered, from 1; 0: none */
	bool overrun;	   /* there were too many */
};

/* Give a record to whom it concerns, of the pings @first to @first + @n - 1. */
void gn_trails_take(const struct gn_topology *t, struct gn_trail *trails, uint32_t first, uint32_t n,
		    const struct gn_tap_record *r);

/* The nodes that the answered request passed between its ends. Return: how many. */
uint32_t gn_trail_way(const struct gn_trail *trail, uint32_t ret[GN_TRAIL_WAY_MAX]);

/* The node that a request came to last; @from if none has left. */
uint32_t gn_trail_end(const struct gn_trail *trail);

#endif
