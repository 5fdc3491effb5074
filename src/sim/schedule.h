/* SPDX-License-Identifier: MIT */
/* Resolves the selectors in the schedule of a simulation. Only the schedule stops or pauses a simulated
 * node, so each choice is known before the simulation starts. */
#pragma once

#include "topo/schedule/selectors.h"

struct gn_sim_schedule {
	/* The actions in the order of execution. A stand-in with .chooses and .choice precedes the actions of
	 * each entry with selectors; there are no other stand-ins. */
	const struct gn_action *actions;
	uint32_t n;
	/* The memory of the actions, unless they are the topology's own. */
	struct gn_action *resolved;
	size_t cap;
	struct gn_actions *planned;
	size_t n_planned, cap_planned;
	struct gn_arena choices;
};

/* Fill the zeroed @ret, which must be released even after a failure. Return: 0, or -EINVAL if the chosen
 * nodes do not suit their entry. */
int gn_sim_schedule_init(struct gn_sim_schedule *ret, const struct gn_topology *t, struct gn_err *err);

void gn_sim_schedule_done(struct gn_sim_schedule *s);
