/* SPDX-License-Identifier: MIT */
/* Analyzes how the dissemination time of a series grows with the cluster size: chooses the sizes to fit,
 * and stores the fits (fit.h), their verdict (verdict.h) and any advice in study.db. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

/* @study_runs is the number of runs in the whole study. */
int gn_study_analyze_growth(sqlite3 *db, int64_t series, int64_t study_runs, struct gn_err *err);
