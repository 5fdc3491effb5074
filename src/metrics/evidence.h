/* SPDX-License-Identifier: MIT */
/* Judges whether a run's clients observed enough to prove a bound, and the checks `eventually` that concern a
 * service: whether its clients are served again and its states agree at the end. gossipnet-checks(5) has the
 * definitions. Call gn_run_derive_missing() first. */
#ifndef GN_METRICS_EVIDENCE_H
#define GN_METRICS_EVIDENCE_H

#include "store/judgment.h"
#include "metrics/metrics.h"

/* Make @j unjudged if it has passed, but the clients of the check @c could have missed a value of @metric
 * above its bound. */
int gn_judge_evidence(sqlite3 *db, enum gn_metric_id metric, const struct gn_check *c, struct gn_judgment *j,
		      struct gn_err *err);

/* Add to @j the judgment of the clients that are called @name, or of all clients if @name is NULL. */
int gn_judge_clients(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err);

/* Like gn_judge_clients(), for states. */
int gn_judge_states(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err);

#endif
