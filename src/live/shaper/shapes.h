/* SPDX-License-Identifier: MIT */
/*
 * The current shaping parameters ("shapes": delay, loss, rate and so on) of all links of a network, and
 * the netem qdiscs that apply them.
 *
 * A link direction that is shaped, or that the schedule will shape, has a netem at the root of its sending
 * interface. That netem is never removed, because removing it would drop its queued packets.
 *
 * The links of a switch can share one rate limit. Such a switch has two ifb devices, one for the traffic
 * to the switch and one for the traffic from it, each with a netem that applies the shared rate. The netem
 * of each link applies the remaining parameters.
 */
#pragma once

#include "live/shaper/qdisc.h"

/* The two directions of traffic at a switch whose links share one rate limit. Each direction has its own
 * ifb device, which enforces the limit. */
enum gn_shared_dir { GN_TO_SWITCH, GN_FROM_SWITCH };

/* First interface index of the ifb devices that enforce shared rate limits. It is above the indexes of all
 * links and bridges. */
#define GN_SHARED_INDEX (UINT32_C(1) << 30)

/* Return the interface index of the ifb device that limits the combined rate of all links of the switch
 * @node in the direction @way. */
static inline uint32_t gn_shared_ifindex(uint32_t node, enum gn_shared_dir way)
{
	return GN_SHARED_INDEX + 2 * node + (uint32_t)way;
}

/* The shaping state of a network. The arrays are indexed by 2 * link + direction. */
struct gn_shapes {
	const struct gn_topology *t; /* borrowed */
	struct gn_shape *current;    /* current parameters */
	bool *has_netem;	     /* whether the direction has a netem */
	bool *had_table;	     /* whether that netem has ever had a distribution table */
	uint32_t *changes;	     /* number of changes since the network was built */
};

void gn_shapes_init(struct gn_shapes *s, const struct gn_topology *t);

struct gn_shapes gn_shapes_copy(const struct gn_shapes *s);
void gn_shapes_done(struct gn_shapes *s);

/* Record new shaping parameters for a link direction, without changing the kernel. */
void gn_shapes_set(struct gn_shapes *s, uint32_t direction, const struct gn_shape *shape);

bool gn_shapes_any(const struct gn_shapes *s);

/* Return the number of queues that a network can have. The first are those of the link directions. Two per
 * node follow, which only a switch with a shared rate uses. */
static inline uint32_t gn_shapes_queues(const struct gn_topology *t)
{
	return 2 * (t->n_links + t->n_nodes);
}

/* Return the queue that limits the combined rate to or from the switch @node. */
static inline uint32_t gn_shapes_shared_queue(const struct gn_topology *t, uint32_t node,
					      enum gn_shared_dir way)
{
	return 2 * (t->n_links + node) + (uint32_t)way;
}

/* Return the queue of the rate that a link direction shares with others, or GN_NONE. */
uint32_t gn_shapes_shared_queue_at(const struct gn_topology *t, uint32_t direction);

/* Return the queues of @n distinct link @directions and of the rates that they share, as an array to free().
 */
uint32_t *gn_shapes_queues_of(const struct gn_topology *t, const uint32_t *directions, uint32_t n,
			      uint32_t *ret_n);

bool gn_shapes_has_queue(const struct gn_shapes *s, uint32_t queue);

/* Compute the settings of a queue. Return: 0; or -EINVAL if its limit is 0, or if the links that share it are
 * configured with different rates. */
int gn_shapes_of_queue(const struct gn_shapes *s, uint32_t queue, struct gn_shape *ret, struct gn_err *err);

/* Like gn_shapes_of_queue(), in the units of netem. */
int gn_shapes_netem(const struct gn_shapes *s, uint32_t queue, struct gn_netem *ret, struct gn_err *err);

/* Queue the netlink requests that install the netem qdisc of @queue. The socket of @b must be in
 * the namespace of the sending interface. Set @built if the qdisc may exist already. */
int gn_shapes_queue(const struct gn_shapes *s, struct gn_nl_batch *b, uint32_t queue, bool built,
		    struct gn_err *err);

/* Size of a buffer for gn_shapes_direction_name(), in bytes. */
#define GN_DIRECTION_NAME_MAX 288

/* Format the name of a link direction for error messages: "link A - B, A to B". */
void gn_shapes_direction_name(const struct gn_topology *t, uint32_t direction,
			      char name[GN_DIRECTION_NAME_MAX]);
