/* SPDX-License-Identifier: MIT */
/* Plans a fault that is injected into a running network. */
#pragma once

#include "topo/topology.h"
#include "util/arena.h"

/* The timed actions into which a fault expands when a user injects it into a running network. For example,
 * "kill: n7, for: 3s" becomes a kill and a later restart. */
struct gn_actions {
	struct gn_action *actions; /* sorted by time; owned, together with the data that they point to */
	uint32_t n;
	struct gn_arena arena;
};

/* The manual entry that ends all manual faults. It expands into the result of gn_action_end() for each. */
#define GN_CLEAR_ENTRY "clear: true"

/* Return whether @a starts a fault that lasts until it is ended. */
bool gn_action_lasts(const struct gn_action *a);

/* Return the action that ends the lasting fault of @a at the time @at. It borrows the data of @a. */
struct gn_action gn_action_end(const struct gn_action *a, gn_time at);

/**
 * gn_topology_plan_action() - convert a fault that a user injects into the running network into timed
 * actions.
 * @text: the fault, written like an entry of `schedule:` but without braces and without `at`, such as
 * "kill: n7, for: 3s".
 * @now: the time at which the fault starts, in ns after the start of the run.
 * @ret: receives the actions, which are valid as long as @t. Release them with gn_actions_done().
 *
 * If the fault changes a link's shaping (`set`), the caller must check that the new values are compatible
 * with the link's current settings.
 *
 * Return: 0, or -EINVAL or -E2BIG with a message in @err.
 */
int gn_topology_plan_action(const struct gn_topology *t, const char *text, gn_time now,
			    struct gn_actions *ret, struct gn_err *err);
void gn_actions_done(struct gn_actions *a);

/* Like gn_shape_beyond_netem(), for the settings of the `set` actions among the @n @actions. */
const char *gn_actions_beyond_netem(const struct gn_action *actions, uint32_t n);
