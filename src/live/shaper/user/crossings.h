/* SPDX-License-Identifier: MIT */
/*
 * How the machines of a distributed run divide the links among their shapers.
 *
 * Each queue is modelled on one machine, which also counts and captures its frames. As a rule, that is the
 * machine of the sender. It exports a frame as soon as the departure time is known, and the frame waits for
 * that time on the next machine, so the link's delay absorbs the transit.
 *
 * The direction from a switch to a host or router is modelled on the receiver's machine instead. A frame on
 * the fast path (switches.h) therefore never visits the switch's machine, and the delays of both links can
 * absorb its transit. A switch with a shared rate is the exception, because all its frames meet in one queue.
 */
#ifndef GN_LIVE_SHAPER_USER_CROSSINGS_H
#define GN_LIVE_SHAPER_USER_CROSSINGS_H

#include "live/shaper/user/links_state.h"

/* Return whether a link direction is modelled on the receiver's machine. */
static inline bool gn_is_modelled_at_receiver(const struct gn_topology *t, uint32_t direction)
{
	const struct gn_node *from = &t->nodes[gn_sender_of(t, direction)];

	return gn_bridges(from->kind) && !from->shared &&
	       !gn_bridges(t->nodes[gn_sender_of(t, direction ^ 1)].kind);
}

/* Return the machine of the node that receives from a link direction. */
static inline uint32_t gn_receiving_machine(const struct gn_topology *t, uint32_t direction)
{
	return t->placement->machine_of[gn_sender_of(t, direction ^ 1)];
}

static inline uint32_t gn_modelling_machine(const struct gn_topology *t, uint32_t direction)
{
	return gn_receiving_machine(t, direction ^ !gn_is_modelled_at_receiver(t, direction));
}

/* Return whether a frame's departure time depends on the frames that entered the queue before it. */
bool gn_depends_on_order(const struct gn_shape *s);

/* Return for how long the admission of frames to a link direction with the shaping @s can be put off, so that
 * frames from other machines take their places in the order of their times. */
gn_dur gn_admission_delay(const struct gn_links *l, uint32_t direction, const struct gn_shape *s);

/* Send a copy of @f to @machine, where it continues in @stage at the time @t. */
void gn_forwarder_export(struct gn_forwarder *fw, uint32_t machine, struct gn_frame *f,
			 enum gn_frame_stage stage, gn_time t);

/* Tell the other machines whether a local switch has learned the host of @link. */
void gn_forwarder_announce_port(struct gn_forwarder *fw, uint32_t link, gn_time t);

/* Count a frame from another machine as late, unless it has been counted before. */
void gn_forwarder_count_late(struct gn_forwarder *fw, struct gn_frame *f, gn_dur lateness);

/* Count a frame that reached this machine after the time @due of its delivery, unless the next link can make
 * up for that. */
void gn_forwarder_judge_late(struct gn_forwarder *fw, struct gn_frame *f, gn_time due);

#endif
