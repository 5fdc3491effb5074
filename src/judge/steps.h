/* SPDX-License-Identifier: MIT */
/* The steps of gn_judge_check() that have files of their own. Each returns 0 or -Exxx. */
#pragma once

#include "judge/judge.h"
#include "metrics/metrics.h"

/* ---- bounds.c ---- */

/* The best and the worst value that a metric can have had, by the records alone. */
struct gn_bounds {
	double best, worst;
	double margin; /* see struct gn_evidence */
	const struct gn_topology *topology;
	char why[400]; /* what allows the worst value, and what would lower it */
};

/* Widen the @estimate of the metric of @c by what its clients or polls can have missed. */
int gn_bound_metric(const struct gn_topology *t, sqlite3 *db, const struct gn_check *c,
		    const struct gn_measurement *estimate, struct gn_bounds *ret, struct gn_err *err);

/* ---- exposure.c ---- */

int gn_examine_exposure(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			struct gn_evidence *e, struct gn_err *err);

/* ---- audit.c ---- */

int gn_examine_audit(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
		     struct gn_evidence *e, struct gn_err *err);

/* Record a gap for each failure that only an audit has seen, whether or not it bears on a check. */
int gn_record_failed_audits(sqlite3 *db, const struct gn_topology *t, struct gn_err *err);

/* ---- recovery.c ---- */

/* Examine whether the clients or the states of the check @c have recovered. */
int gn_examine_clients(sqlite3 *db, const struct gn_check *c, struct gn_evidence *e, struct gn_err *err);
int gn_examine_states(sqlite3 *db, const struct gn_check *c, struct gn_evidence *e, struct gn_err *err);

/* Note a doubt if a program crashes at intervals without any fault, and may do so again. */
int gn_examine_crash_loops(sqlite3 *db, struct gn_evidence *e, struct gn_err *err);

/* ---- gaps.c ---- */

/* Note an excuse if a gap could have caused the violation, or a doubt if a gap could hide one. */
int gn_apply_gaps(sqlite3 *db, const struct gn_check *c, enum gn_standard standard, struct gn_evidence *e,
		  struct gn_err *err);

/* Like gn_apply_gaps(), for the command of a test. */
int gn_apply_gaps_to_test(sqlite3 *db, struct gn_evidence *e, struct gn_err *err);

/* Record a gap for each fault that cannot affect any check of @t. */
int gn_record_unrelated_faults(sqlite3 *db, const struct gn_topology *t, struct gn_err *err);
