/* SPDX-License-Identifier: MIT */
/* Computes the mean coverage curve (informed nodes over time) for each cluster size of a study's series. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

enum { GN_COVERAGE_STEPS = 200 };

/* Callback that receives the mean curve of the runs with @n members: @percent[i] is the percentage of
 * nodes that were informed after i * @end / GN_COVERAGE_STEPS rounds. */
typedef void gn_coverage_of_size(void *context, int64_t n, double end,
				 const double percent[GN_COVERAGE_STEPS + 1]);

/* Compute, for each cluster size in the study's series number @series, the mean percentage of informed
 * nodes over time, and pass that curve to @each. The sizes come in ascending order. Return: 0 or -Exxx. */
int gn_study_coverage(sqlite3 *db, int64_t series, gn_coverage_of_size *each, void *context,
		      struct gn_err *err);
