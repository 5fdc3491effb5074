/* SPDX-License-Identifier: MIT */
/* The planning steps for `gossip:` and `events:`; see plan/planning.h. */
#pragma once

#include "topo/graph.h"
#include "topo/plan/planning.h"

int gn_planning_members(struct gn_planning *p);	 /* which nodes gossip */
int gn_planning_gossip(struct gn_planning *p);	 /* the gossip protocol and its parameters */
int gn_planning_events(struct gn_planning *p);	 /* `events:` */
void gn_planning_streams(struct gn_planning *p); /* large events, and the keys that concern streams */
/* After gn_planning_ethernet(): warn if no stream can reach a member behind its firewall. */
void gn_planning_outbound_only(struct gn_planning *p);
int gn_planning_overlay(struct gn_planning *p);	    /* nodes is NULL in an ideal network (t.ideal) */
int gn_planning_prepare(struct gn_planning *p);	    /* let the protocol validate its configuration */
void gn_planning_configured(struct gn_planning *p); /* list the effective `gossip:` settings */

/* Choose the node that publishes each event for which the topology file names no node. Only nodes in the
 * largest connected component of the gossip overlay are eligible. */
int gn_planning_origins(struct gn_planning *p);

/*
 * Resolve @join, the value of the topology key `gossip.join`, to the seed nodes that the other nodes
 * contact to join the cluster. The value is a name or a list of names. Add input errors to @p->diag.
 */
void gn_planning_join(struct gn_planning *p, const struct gn_key *key, const struct gn_yaml *join);

/* Return the default value of the gossip overlay parameter named @key, such as "degree", or 0 if the
 * parameter has no default. */
uint64_t gn_overlay_default(const struct gn_planning *p, const char *key);

/*
 * Read the edges of the gossip overlay, pairs of nodes that may exchange messages, from the file that the
 * topology value @file names. @ret is an empty edge list that receives the pairs as gossip member numbers;
 * the caller frees ret->e even on failure.
 */
int gn_overlay_read_pairs(struct gn_planning *p, const struct gn_field *file, struct gn_edges *ret);

/* Check that all gossiping nodes can reach each other over IP. If two cannot, report an error at the file
 * position @at. */
void gn_overlay_check_reachable(struct gn_planning *p, struct gn_location at);

struct gn_gossip_census {
	uint32_t hosts, programs; /* hosts without a program; nodes with a program */
	bool informed;		  /* some programs report the events that they receive */
	bool maelstrom, others;	  /* some report through the Maelstrom protocol; some by other means */
};

/* Return whether gossip is off: a file with commands, checks, clients or explicit addresses must request
 * gossip or events. */
bool gn_gossip_is_off(const struct gn_planning *p);

/* Validate the `gossip:` keys that select the members and the overlay. */
void gn_gossip_check_keys(struct gn_planning *p, const struct gn_raw_gossip *g,
			  const struct gn_gossip_census *c);

/* Return the YAML value that the file sets for a key of `gossip:`, or NULL. */
const struct gn_yaml *gn_gossip_written(const struct gn_planning *p, const char *key);
