/* SPDX-License-Identifier: MIT */
/*
 * The log of membership beliefs in a live run. A belief is one cluster member's view of whether another
 * member is alive. Changes of beliefs arrive out of order, because the nodes' ring buffers are read one
 * after another. The log therefore keeps all changes, and at the end of the run sorts them by time and
 * compares them with the true state of the members.
 */
#pragma once

#include "store/membership/presence.h"

/* Estimated memory for logging membership changes, in bytes per pair of cluster members. It assumes that
 * each member logs one change about every other member, and covers the ring buffers, the log and sorting. */
#define GN_BELIEF_LOG_MEMORY 160

/* One log entry: a change in a member's true state, or in another member's view of that state. */
struct gn_belief_entry;

struct gn_belief_log {
	struct gn_presence presence; /* true state of the members, updated by fault injection */
	gn_time *born;		     /* per member: time of its latest restart */
	struct gn_belief_entry *all;
	size_t n, cap;
	bool is_incomplete; /* memory ran out */
	/* one array per network partition, which gives the side that each member is on */
	uint32_t **parts;
	size_t n_parts, cap_parts;
};

/* Create an empty log of membership changes, which the caller owns. @t and @s are borrowed. Return: 0 or
 * -Exxx. */
int gn_belief_log_new(const struct gn_topology *t, struct gn_store *s, struct gn_belief_log **ret);
struct gn_belief_log *gn_belief_log_free(struct gn_belief_log *o);

/* Log the new belief @b of @observer, @t ns after the start of the run. The member numbers must be valid. Log
 * all earlier changes of an observer before recording its restart. */
void gn_belief_log_add(struct gn_belief_log *o, gn_time t, uint32_t observer, const struct gn_belief *b);

/* Log that the process of @member exited unexpectedly at time @t. The log @o may be NULL, which is the
 * case if the gossip protocol does not track membership. */
void gn_belief_log_exited(struct gn_belief_log *o, gn_time t, uint32_t member);

/* Compute the members' beliefs at the time @until. The caller frees *@ret even after a failure. */
int gn_belief_log_replay(struct gn_belief_log *o, gn_time until, struct gn_beliefs **ret, struct gn_err *err);

/* At the end of the run, write to the result database how long the members took to detect each failure,
 * and when they wrongly suspected a live member. */
int gn_belief_log_write(struct gn_belief_log *o, struct gn_err *err);
