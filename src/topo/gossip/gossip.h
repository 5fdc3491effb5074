/* SPDX-License-Identifier: MIT */
/* The planning steps for `gossip:` and `events:`; see plan/planning.h. */
#pragma once

#include "topo/plan/planning.h"

int gn_planning_members(struct gn_planning *p);	   /* which nodes gossip */
int gn_planning_gossip(struct gn_planning *p);	   /* the gossip protocol and its parameters */
int gn_planning_events(struct gn_planning *p);	   /* `events:` */
int gn_planning_streams(struct gn_planning *p);	   /* large events, and the keys that concern streams */
int gn_planning_overlay(struct gn_planning *p);	   /* nodes is NULL in an ideal network (t.ideal) */
int gn_planning_prepare(struct gn_planning *p);	   /* let the protocol validate its configuration */
int gn_planning_configured(struct gn_planning *p); /* list the effective `gossip:` settings */

/* Choose the node that publishes each event for which the topology file names no node. Only nodes in the
 * largest connected component of the gossip overlay are eligible. */
int gn_planning_origins(struct gn_planning *p);

/*
 * Resolve @join, the value of the topology key `gossip.join`, to the seed nodes that the other nodes
 * contact to join the cluster. The value is a name or a list of names. Add input errors to @p->diag.
 */
void gn_planning_join(struct gn_planning *p, const struct gn_key *key, const struct gn_yaml *join);

/* Check that the parameters of the gossip overlay graph (such as its degree) are consistent with each
 * other and with the number of gossiping nodes, which must be at least two. Errors are added to @p->diag. */
void gn_overlay_check_values(struct gn_planning *p);

/* Return the default value of the gossip overlay parameter named @key, such as "degree", or 0 if the
 * parameter has no default. */
uint64_t gn_overlay_default(const struct gn_planning *p, const char *key);
