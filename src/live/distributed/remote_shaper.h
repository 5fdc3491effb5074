/* SPDX-License-Identifier: MIT */
/* The shaper of the coordinator's network. It shapes nothing, because the agents execute the faults, but it
 * adds up the counters of their shapers and merges their packet captures. */
#pragma once

#include "live/channel/dispatcher.h"
#include "live/shaper/shaper.h"

/* The arguments are borrowed. */
struct gn_shaper *gn_remote_shaper_new(const struct gn_topology *t, struct gn_dispatcher *agents);

/* In an agent, answer a GN_MESSAGE_LINK_COUNTERS with the counters of the local shaper @s. */
int gn_remote_shaper_answer(struct gn_shaper *s, struct gn_dispatcher *coordinator, struct gn_err *err);
