/* SPDX-License-Identifier: MIT */
/* Plans a packet capture that starts during a run. */
#pragma once

#include "topo/topology.h"
#include "util/arena.h"

/* The settings (links, filter and size limits) of a packet capture that a user starts on a running
 * network, together with the arena in which they are allocated. */
struct gn_owned_capture_plan {
	struct gn_capture_plan plan; /* valid as long as the arena */
	struct gn_arena arena;
};

/*
 * Parse and validate the settings of a packet capture on the network @t. @text is one line of YAML in the
 * syntax of the topology key `capture:`, such as "{nodes: n7, filter: icmp}". The caller releases
 * ret->arena with gn_arena_done(). Return 0, or -EINVAL with a message in @err.
 */
int gn_topology_plan_capture(const struct gn_topology *t, const char *text, struct gn_owned_capture_plan *ret,
			     struct gn_err *err);
