/* SPDX-License-Identifier: MIT */
/*
 * Records for each guarantee whether a checked history violates it, is evidence enough that it holds, or
 * leaves it unjudged. The checkers cannot decide that, since they know nothing of faults.
 *
 * Missing evidence prevents a pass, but does not hide a violation: load and clock errors only widen the
 * intervals of operations, and a missing record only removes constraints. Only a history that points to an
 * error in the setup, such as data from an earlier run, is unjudged as a whole.
 */
#pragma once

#include "history/check.h"
#include "store/consistency/histories.h"
#include "store/service/faults.h"

struct gn_checked_history {
	sqlite3 *db;
	const char *name;
	const struct gn_past_history *p;
	const struct gn_findings *f;
	const struct gn_recorded_faults *faults;
};

/* Return why the history says nothing for or against the service, or NULL. */
const char *gn_find_setup_error(const struct gn_checked_history *s);

/* Store the outcome of each guarantee in the table consistency. Return: 0 or -Exxx. */
int gn_judge_guarantees(const struct gn_checked_history *s, const char *setup_error, struct gn_err *err);
