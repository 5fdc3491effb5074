/* SPDX-License-Identifier: MIT */
/*
 * The far ends of the veth pairs of hosts and routers, where everything that these nodes send and receive
 * can be observed without entering them. With the userspace shaper, all far ends are in the wire namespace.
 * With netem, they are in the namespace of the switches, or in that of a directly connected node.
 */
#pragma once

#include "live/net/network.h"

struct gn_far_ends {
	int *netns; /* the namespaces, borrowed from the network; those with the most far ends come first */
	uint32_t n_netns;
	/* By link direction: the index in @netns at which it arrives; GN_NONE if its sender is a switch or on
	 * another machine. */
	uint32_t *netns_of;
	uint32_t n_directions;
	uint32_t first_ifindex, flip; /* direction d arrives at the interface first_ifindex + (d ^ flip) */
};

void gn_far_ends_init(struct gn_far_ends *f, const struct gn_network *net, enum gn_shaper_kind shaper);
void gn_far_ends_done(struct gn_far_ends *f);

/* Return the link direction that arrives at an interface of f->netns[@netns], or GN_NONE if the interface is
 * not a far end. */
static inline uint32_t gn_far_end_direction(const struct gn_far_ends *f, uint32_t netns, uint32_t ifindex)
{
	const uint32_t direction = (ifindex - f->first_ifindex) ^ f->flip;

	return direction < f->n_directions && f->netns_of[direction] == netns ? direction : GN_NONE;
}
