/* SPDX-License-Identifier: MIT */
/*
 * Reads the actions of a run as data. Results of versions up to 0.13 have neither the table `action_outcome`
 * nor `manual_entry`, and only this module interprets the wording of their details instead.
 */
#pragma once

#include "store/reader.h"

/* An SQL expression for the outcome of a row of the table `action`, which must not have an alias. */
#define GN_ACTION_OUTCOME_SQL                                                                      \
	"coalesce((SELECT o.outcome FROM action_outcome AS o WHERE o.action = action.rowid), CASE" \
	" WHEN what = 'crash' THEN iif(detail LIKE '%tolerated', 'tolerated', 'expected')"         \
	" WHEN detail LIKE '%no effect%' THEN 'no effect' ELSE 'applied' END)"

/* The table `grade` with its column `outcome`, which the oldest results also have only in their wording. */
#define GN_GRADES_SQL                                                                                         \
	"(SELECT id, title, possible, reason, hint, coalesce(outcome, CASE WHEN reason IS NULL THEN 'passed'" \
	" WHEN reason LIKE 'cannot be judged%' THEN 'unjudged' ELSE 'failed' END) AS outcome"                 \
	" FROM grade NATURAL LEFT JOIN (SELECT NULL AS outcome))"

/* A schedule entry without selectors that a user injected into the running network. */
struct gn_manual_entry {
	const char *text; /* for gn_topology_plan_action() */
	int64_t planned;  /* the time for which it was planned, which also seeds its random choices */
	int64_t t;	  /* the time at which it took effect */
};

/* Call @take for each manual entry, in the order of time. The entry is borrowed for the call. */
int gn_run_manual_entries(sqlite3 *db, void (*take)(void *context, const struct gn_manual_entry *entry),
			  void *context, struct gn_err *err);
