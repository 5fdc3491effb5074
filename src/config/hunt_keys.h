/* SPDX-License-Identifier: MIT */
/* The keys of the `hunt:` block, which narrows the faults that `gossipnet hunt` draws, and those of
 * `retest:`, which a finding has instead. */
#pragma once

#include "config/keys.h"

enum { GN_FAULTS_MAX = 20 }; /* in one run */

/* In the order of the keywords of `hunt.feedback`. Stored corpora depend on these values. */
enum gn_feedback_source {
	GN_FEEDBACK_OUTPUT,
	GN_FEEDBACK_STATES,
	GN_FEEDBACK_FILES,
	GN_FEEDBACK_COVERAGE,
	GN_FEEDBACK_ASSERTIONS,
	GN_FEEDBACK_SOURCES
};

struct gn_raw_hunt {
	struct gn_raw raw;
	struct gn_field kinds, except, targets, max_faults, shortest, longest, max_broken, after, quiet,
		ignore, triggers, openings, feedback;
};

struct gn_raw_retest {
	struct gn_raw raw;
	struct gn_field property, time, vary, lengthen, ignore_crashes, failed, of, digest;
};

enum { GN_RETEST_RUNS_MAX = 10000 };

extern const struct gn_schema gn_hunt_schema, gn_retest_schema;
extern const char *const gn_retest_times[], *const gn_feedback_names[];
