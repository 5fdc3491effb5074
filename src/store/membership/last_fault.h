/* SPDX-License-Identifier: MIT */
/* Finds the last start or end of a fault that concerns the gossip members. The final stretch of the check
 * `eventually: agreed` depends on that time, so a fault on an unrelated node must not move it. */
#pragma once

#include "topo/schedule/active_faults.h"

struct gn_last_fault {
	gn_time at; /* ns after the start of the run; 0 without such a fault, or without that check */
	const struct gn_topology *t;
	/* By node: a member uses its network, or it may carry the members' packets. NULL without the check.
	 */
	bool *matters;
	struct gn_reach_copy cuts; /* as of the last action on them */
};

/* @t is borrowed. */
void gn_last_fault_init(struct gn_last_fault *l, const struct gn_topology *t);
void gn_last_fault_done(struct gn_last_fault *l);

/* Take note that the action @a had an effect on @node at the time @at, with this @change of its process. */
void gn_last_fault_on_node(struct gn_last_fault *l, const struct gn_action *a, uint32_t node,
			   enum gn_node_change change, gn_time at);

/* The same for an action on links, paths or cuts, which has been applied to @active. */
void gn_last_fault_on_network(struct gn_last_fault *l, const struct gn_action *a,
			      const struct gn_active_faults *active, gn_time at);
