/* SPDX-License-Identifier: MIT */
/* Gives the checks their final grades from the rows of a finished run.db. Bounds and claims `eventually` are
 * judged here; a check of the network becomes unjudged if it never ran, or passed although a fault was
 * missed. */
#pragma once

#include <sqlite3.h>

#include "topo/check.h"

/* Add a row to the table `grade` for each check that has none yet. @db is writable and has the derived
 * tables. */
int gn_checks_evaluate_bounds(const struct gn_topology *t, sqlite3 *db, struct gn_err *err);

/* Judge the check @c of @t, for which gn_check_is_bound() holds, from a finished run. @db has the derived
 * tables. @why is empty if the check passes. The caller must consider whether the run itself failed. */
int gn_check_judge_record(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			  enum gn_check_outcome *ret, struct gn_err *why, struct gn_err *err);
