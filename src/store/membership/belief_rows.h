/* SPDX-License-Identifier: MIT */
/* Writes the membership tables of run.db: `belief`, `presence`, `detection` and `false_alarm`. Nodes are
 * given as node IDs, and times in ns since the start of the run. */
#pragma once

#include "store/membership/beliefs.h"
#include "store/store.h"

/* Return the name of a believed state, or of the reason for its change, in the table `belief`. */
const char *gn_state_name(enum gn_state state);
const char *gn_reason_name(enum gn_reason why);
/* Return the name of a member's true state in the table `presence`; @now must not be GN_PARTITIONED. */
const char *gn_presence_name(enum gn_member_status now);
/* Return the name of a kind of absence in the table `detection`; @what must not be GN_PRESENT. */
const char *gn_absence_name(enum gn_member_status what);

/* Record in the table `belief` that, from time @t on, the node @observer considers the node @subject to be
 * in a different state (alive, suspected, dead or left). */
void gn_store_belief(struct gn_store *s, uint32_t observer, uint32_t subject, gn_time t,
		     const struct gn_belief *belief);

/* Record in the table `presence` that the true state of @node, or its side of a partition, has changed. */
void gn_store_presence(struct gn_store *s, uint32_t node, gn_time t, enum gn_member_status now,
		       uint32_t part);

/* At the end of a run, write the tables `detection` and `false_alarm`, and the membership totals in
 * `node_stat` and `meta`. */
void gn_store_detections(struct gn_store *s, const struct gn_topology *t, const struct gn_beliefs *b);
