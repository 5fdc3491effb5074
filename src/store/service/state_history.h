/* SPDX-License-Identifier: MIT */
/* Reads the history of each named state in all nodes that have it from run.db, and hands it to the analyses,
 * such as those of agreement.c and leadership.c. Times are in ns since the start of the run. */
#pragma once

#include "store/service/faults.h"

struct gn_state_change {
	int64_t earliest, t; /* the change happened between these times */
	const char *value;   /* NULL if unknown */
	bool is_running;     /* the node is neither stopped nor paused */
	bool is_leader;
	bool may_be_leader; /* also true if a running node did not answer */
	bool is_starting;   /* the node has not shown the state since it started */
	bool is_fallback;   /* the value is that of the key `otherwise` */
	bool has_own_role;  /* a synchronous standby, or a learner that has never been a voter */
};

struct gn_state_holder {
	int64_t id;
	const char *name, *ip;		 /* ip may be NULL */
	struct gn_state_change *changes; /* in order of time; the node is stopped before the first */
	size_t n, cap;
	bool had_value, had_match, was_voter;
};

struct gn_state_history {
	const char *name;
	int64_t leaders;	       /* expected number of leaders; 0 if the state is not a role */
	int64_t end;		       /* of the observation */
	struct gn_state_holder *nodes; /* sorted by ID */
	size_t n, cap;
	const struct gn_recorded_faults *faults; /* those that are related to the nodes */
};

/* Return the position of the first node in @h whose ID is at least @id. */
static inline size_t gn_holder_from(const struct gn_state_history *h, int64_t id)
{
	return GN_BISECT(i, 0, h->n, h->nodes[i].id < id);
}

static inline bool gn_is_holder(const struct gn_state_history *h, int64_t id)
{
	return gn_holder_from(h, id) < gn_holder_from(h, id + 1);
}

/* Return the last change of @node before the time @t. */
const struct gn_state_change *gn_state_before(const struct gn_state_holder *node, int64_t t);

/* Return the names of the nodes that are leaders just before @t, separated by ", ", as a string to free().
 * @among selects nodes by their position in @h, and may be NULL for all. */
char *gn_state_leaders(const struct gn_state_history *h, const bool *among, int64_t t);

/* Insert the rows of the tables `agreement` and `convergence` for the state @h. */
int gn_derive_agreement(sqlite3 *db, const struct gn_state_history *h, struct gn_err *err);

/* Raise *@longest to the longest time to agree after a fault, if a fault has no further effects once the
 * nodes have agreed for the time @settled. */
int gn_time_to_agree(sqlite3 *db, const struct gn_state_history *h, int64_t settled, int64_t *longest,
		     struct gn_err *err);

/* Whether the nodes agree at one instant. */
struct gn_agreement {
	enum gn_agreement_degree { GN_NODES_AGREE, GN_NODES_MAY_DISAGREE, GN_NODES_DISAGREE } degree;
	char why[512];
};

struct gn_final_agreement {
	struct gn_agreement last;
	int64_t since;	 /* when the latest period without agreement began */
	bool had_value;	 /* in any node, at any time */
	bool is_divided; /* a running node is outside the largest part of the network */
};

int gn_final_agreement_read(sqlite3 *db, const struct gn_state_history *h, struct gn_final_agreement *ret,
			    struct gn_err *err);

/* Insert the rows of the table `leadership` for the role @h. */
int gn_derive_leadership(sqlite3 *db, const struct gn_state_history *h, struct gn_err *err);

/* Insert the rows of the tables agreement, convergence and leadership. */
int gn_derive_states(sqlite3 *db, struct gn_err *err);

typedef int gn_state_visitor(sqlite3 *db, const struct gn_state_history *h, void *context,
			     struct gn_err *err);

/* Call @visit for the state that is called @name, or for each state if @name is NULL. */
int gn_states_visit(sqlite3 *db, const char *name, gn_state_visitor *visit, void *context,
		    struct gn_err *err);
