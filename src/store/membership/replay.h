/* SPDX-License-Identifier: MIT */
/* Replays the membership history of a run from its run.db in time order, to reconstruct the members'
 * beliefs and true states at any moment. */
#pragma once

#include <sqlite3.h>

#include "store/membership/beliefs.h"

struct gn_replay {
	uint32_t n;		    /* number of members */
	char **names;		    /* name of each member */
	struct gn_beliefs *beliefs; /* the members' views of each other at time t */
	uint8_t *absence;	    /* each member's enum gn_member_status at time t */
	uint32_t *part;		    /* each member's side of the partition at time t */
	gn_time t;		    /* current time of the replay, ns since the start of the run */

	/* Private fields. */
	sqlite3 *db;
	sqlite3_stmt *presence, *belief; /* positioned at the next row; NULL after the last */
	uint32_t *members;		 /* member index of each node ID */
	uint32_t n_nodes;
};

/**
 * gn_replay_begin() - start replaying a run from its beginning.
 * @db: borrowed; rows that are written after this call are not replayed.
 * @until: the last time to replay, or GN_NEVER for the whole run.
 * @ret: zeroed by the caller, and released with gn_replay_done() even after a failure.
 *
 * Return: 0; -ENODATA if the run recorded no beliefs, with the reason in @err; or another -Exxx.
 */
int gn_replay_begin(sqlite3 *db, gn_time until, struct gn_replay *ret, struct gn_err *err);

/* Apply all changes that have the next timestamp, unless *@failed is nonzero; a failure stores -Exxx there.
 * Return: whether there were changes, and no failure. */
bool gn_replay_step(struct gn_replay *r, int *failed, struct gn_err *err);

void gn_replay_done(struct gn_replay *r);
