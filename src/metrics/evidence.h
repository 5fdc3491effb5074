/* SPDX-License-Identifier: MIT */
/*
 * What the records of a run prove: the bounds of its clients' metrics, whether its clients are served and its
 * states agree at the end, and which gaps put that in doubt. gossipnet-service(7) has the definitions. Call
 * gn_run_derive_missing() first.
 */
#pragma once

#include "metrics/metrics.h"
#include "store/judgment.h"

/* The values of gn_metric.bound. */
gn_bound_function gn_bound_outage, gn_bound_downtime, gn_bound_error_rate, gn_bound_latency,
	gn_bound_lost_writes, gn_bound_agreement, gn_bound_split_brain, gn_bound_elections;

/* Add to @j the judgment of the clients that are called @name, or of all clients if @name is NULL. */
int gn_judge_clients(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err);

/* Like gn_judge_clients(), for states. */
int gn_judge_states(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err);

/* Withdraw the pass @j if a program crashes at intervals without any fault, and may do so again. */
int gn_judge_crash_loops(sqlite3 *db, struct gn_judgment *j, struct gn_err *err);

/* Return whether @c can fail only through lost writes or wrong reads, which no delay excuses. */
bool gn_check_forbids_wrong_data(const struct gn_check *c);

/* Withdraw the pass @j of the check @c if a related gap could hide a failure, and its failure if one could
 * have caused it. Actions without effect count only if the check @needs_all_faults. */
int gn_judge_gaps(sqlite3 *db, const struct gn_check *c, bool needs_all_faults, struct gn_judgment *j,
		  struct gn_err *err);

/* If none of the faults that are related to the clients met a packet, let their gaps prevent a pass. */
int gn_escalate_idle_faults(sqlite3 *db, struct gn_err *err);

/* Record a gap for each fault that cannot affect any check of @t. */
int gn_record_unrelated_faults(sqlite3 *db, const struct gn_topology *t, struct gn_err *err);
