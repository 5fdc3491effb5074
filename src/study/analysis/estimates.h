/* SPDX-License-Identifier: MIT */
/* Estimates the mean of each metric for each parameter combination of a study, and tests pairs of
 * combinations for significant differences. */
#pragma once

#include "store/reader.h"

/* SQL that recreates the tables `estimate` and `difference`. */
extern const char gn_estimate_tables[];

/* Limits on the pairwise significance tests of a study. The tests are skipped if the study has more
 * parameter combinations (points), or more pairs of them to compare, than these numbers. */
enum { GN_COMPARED_POINTS = 500, GN_COMPARED_PAIRS = 5000 };

/* Fill two tables of study.db from the study's runs: `estimate`, with the mean of each metric per
 * parameter combination, and `difference`, with the pairwise comparisons. */
int gn_study_estimate(sqlite3 *db, struct gn_err *err);
