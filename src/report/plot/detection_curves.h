/* SPDX-License-Identifier: MIT */
/* Failure detection curves for plots. For each absence in a run (such as a killed node), a curve gives the
 * fraction of the other nodes that had detected the absence, against the time since it began. */
#pragma once

#include "store/curves.h"
#include "store/membership/replay.h"

enum { GN_DETECTION_SCALE = 1000000 }; /* fractions are in parts per million */

struct gn_detection_curves {
	struct gn_replay run;
	const struct gn_detection *absences;
	/*
	 * One curve per absence, over ns since its start. @gone is the fraction of beliefs that are "dead"
	 * or "left"; @doubted also counts "suspect". A curve ends at the member's next absence or at the
	 * end of the run.
	 */
	struct gn_curves doubted, gone;
};

/* The caller zeroes @ret and releases it, even after a failure. Return: 0, -ENODATA if the run has no
 * absences or no failure detection records, or another -Exxx. */
int gn_detection_curves_load(sqlite3 *db, struct gn_detection_curves *ret, struct gn_err *err);
void gn_detection_curves_done(struct gn_detection_curves *c);

/* Return the length of an absence or partition in ns, or INT64_MAX if it lasted until the end of the run. */
int64_t gn_absence_length(const struct gn_detection *d);
