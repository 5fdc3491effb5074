/* SPDX-License-Identifier: MIT */
/*
 * A fast path through switches. If a frame reaches a switch from which another link of the userspace shaper
 * leads to its destination, the frame enters that link at once, with the same result as if the switch's
 * bridge had forwarded it. That saves half of the system calls in a star. All other frames go to the bridge.
 */
#pragma once

#include "live/shaper/frame.h"
#include "live/shaper/user/diversions.h"

struct gn_user_switches {
	const struct gn_topology *t; /* borrowed, like @diversions */
	const struct gn_diversions *diversions;
	struct gn_address_map directions; /* from a switch and a MAC address to the link direction there */
	struct gn_switch_port *ports;	  /* by link */
};

void gn_user_switches_init(struct gn_user_switches *s, const struct gn_topology *t,
			   const struct gn_diversions *diversions);
void gn_user_switches_done(struct gn_user_switches *s);

/*
 * Return the link direction in which a frame continues that has crossed its link at the time @t, or GN_NONE
 * if the frame must be passed to the kernel. With `lan: direct`, a frame that enters a switch is also
 * addressed as by the rule in live/netlink/nft.h, which the kernel may lack.
 *
 * @ret_changed: the link whose host the switch has learned or forgotten through this frame, or GN_NONE. Only
 * the switch's own machine learns from frames.
 */
uint32_t gn_user_switches_forward(struct gn_user_switches *s, struct gn_frame *f, gn_time t,
				  uint32_t *ret_changed);

/* Predict the result of gn_user_switches_forward() for a frame that is still on its link. The frame is
 * addressed in the same way. */
uint32_t gn_user_switches_predict(const struct gn_user_switches *s, struct gn_frame *f, gn_time t);

/* Whether a switch has last seen the host of @link at that link. Other machines keep a copy of this state. */
bool gn_user_switches_has_learned(const struct gn_user_switches *s, uint32_t link);
void gn_user_switches_set_learned(struct gn_user_switches *s, uint32_t link, bool learned);
