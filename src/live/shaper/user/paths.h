/* SPDX-License-Identifier: MIT */
/*
 * The paths between the hosts of a topology with a hidden switch, inside the userspace shaper.
 *
 * A frame gets the shaping of its path on the link from the switch to the receiving host. The switch has
 * copied a multicast frame by then, so each copy gets the values of its own pair. A matrix of delays thus
 * needs no mesh of links.
 */
#pragma once

#include "live/shaper/frame.h"
#include "live/shaper/readback.h"

struct gn_user_paths {
	const struct gn_topology *t;	   /* borrowed, like @counters */
	struct gn_path_counters *counters; /* by gn_pair_index(), like @shapes */
	struct gn_pair_shape *shapes;
	struct gn_address_map hosts; /* from an IPv4 address to its host */
	gn_dur min_delay;	     /* a time that every frame spends at least on its path */
};

struct gn_path_change {
	uint32_t pair;
	struct gn_pair_shape shape;
};

/* Give the paths the shaping of @t, which has a hidden switch. Call gn_user_paths_done() even after a
 * failure. Return: 0 or -ENOMEM. */
int gn_user_paths_init(struct gn_user_paths *p, const struct gn_topology *t,
		       struct gn_path_counters *counters);
void gn_user_paths_done(struct gn_user_paths *p);

void gn_user_paths_change(struct gn_user_paths *p, const struct gn_path_change *changes, size_t n);

/* Decide what happens to a frame that the switch sends to a host. Return: the number of copies that arrive,
 * whose delays are stored in @ret. */
unsigned gn_user_paths_draw(const struct gn_user_paths *p, const struct gn_frame *f, struct gn_rand *random,
			    gn_dur ret[2]);
