/* SPDX-License-Identifier: MIT */
/*
 * Tracks the ground truth about members during fault injection: whether each is up, and on which side of a
 * partition. Live runs and simulations use it to write the table `presence` and to evaluate the failure
 * detector (beliefs.h).
 */
#pragma once

#include "store/membership/beliefs.h"
#include "store/store.h"
#include "topo/schedule/components.h"

struct gn_presence {
	const struct gn_topology *topology; /* the topology being run; borrowed, as is the store below */
	struct gn_store *store;		    /* NULL to write no rows */
	/* Callback that reports that the true state of @member changed to @now, as for
	 * gn_beliefs_presence(). */
	void (*on_member)(void *context, gn_time t, uint32_t member, enum gn_member_status now);
	/* Callback that reports a changed partition; @part gives the side that each member is on. */
	void (*on_partition)(void *context, gn_time t, const uint32_t *part);
	void *context;
	/* Each member's current enum gn_member_status and its side of the partition; allocated by
	 * gn_presence_init(). */
	uint8_t *absence;
	uint32_t *part;
	gn_time latest; /* time of the latest change; no later change is recorded with an earlier time */
	struct gn_components *components;
};

/* Allocate the tracker's arrays, and record a partition if the network is divided from the start. The caller
 * must first set the topology, the store, the callbacks and their context in @p. Return: 0 or -Exxx. */
int gn_presence_init(struct gn_presence *p, struct gn_err *err);
void gn_presence_done(struct gn_presence *p);

/* Record that the true state of @member (running, paused, killed or departed) is @now from time @t on.
 * Nothing happens if the state is unchanged or @member is GN_NONE. */
void gn_presence_set(struct gn_presence *p, gn_time t, uint32_t member, enum gn_member_status now);

/*
 * Record the true state of the member on @node after the fault action @a at time @t. @change is the
 * action's effect on the node: the result of gn_active_faults_apply_node() or, in a live run, the change
 * that was actually made.
 */
void gn_presence_act(struct gn_presence *p, const struct gn_active_faults *f, const struct gn_action *a,
		     uint32_t node, enum gn_node_change change, gn_time t);

/* Recompute which members can reach each other under the active faults @f, and record any change at time
 * @t. Call this after any fault action; @f may be NULL if only the states of members have changed. */
void gn_presence_repartition(struct gn_presence *p, const struct gn_active_faults *f, gn_time t);
