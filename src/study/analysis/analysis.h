/* SPDX-License-Identifier: MIT */
/* Directs the analysis of a study, at its end or later from its directory: creates the analysis tables of
 * study.db, has growth.h, agreement.h and estimates.h fill them, and has reports.h present them. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

/**
 * gn_study_analyze() - analyze the runs in study.db and write all reports and plots.
 * @db: a database with the tables of gn_study_tables and no open transaction. The analysis tables are
 * recreated in one transaction.
 * @dir: the directory that receives report.md, report.html and the plots in figures/.
 *
 * The output is deterministic: resampling uses fixed seeds, and numbers are rounded to nine digits to hide
 * differences between math libraries.
 *
 * Return: 0; -ENOENT if gnuplot is missing, in which case only the plots are lacking; or another -Exxx.
 */
int gn_study_analyze(sqlite3 *db, const char *dir, struct gn_err *err);

/* Write the HTML report of the study in the directory @dir to @out, or to standard output for "-", without
 * modifying study.db. A study that is incomplete or lacks the current analysis tables is analyzed in memory.
 * Return: 0; -ENOTSUP if gossipnet was built without HTML reports; or another -Exxx. */
int gn_study_html_from_dir(const char *dir, const char *out, struct gn_err *err);

/* Print the conclusions of the analyzed study in the directory @dir as plain text. Return: 0 or -Exxx. */
int gn_study_print_conclusions(const char *dir, FILE *f, struct gn_err *err);
