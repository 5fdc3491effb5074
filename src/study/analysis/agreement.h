/* SPDX-License-Identifier: MIT */
/* Tests whether the live and simulated runs of the same point have the same distribution. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

/* Compare live and simulated runs wherever the study has both for the same parameters, and store the
 * results in the table `agreement`.
 *
 * Two series may share a label, and two points of a series may have the same number of members. */
int gn_study_compare_backends(sqlite3 *db, struct gn_err *err);
