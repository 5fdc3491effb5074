/* SPDX-License-Identifier: MIT */
/* The reports, tables and plots of an analyzed study. Each function returns 0 or -Exxx. */
#pragma once

#include "study/analysis/lines.h"
#include "study/analysis/metrics.h"

/* What all reports read. */
struct gn_analyzed_study {
	sqlite3 *db; /* borrowed */
	struct gn_grid grid;
	struct gn_study_metric *metrics;
	size_t n_metrics;
	struct gn_lines *plots;
	size_t n_plots;
};

/* Write the text of report.md, or only its sections "Estimates" and "Differences". */
int gn_study_write_report(const struct gn_analyzed_study *s, FILE *f, struct gn_err *err);
int gn_study_estimates_report(const struct gn_analyzed_study *s, FILE *f, struct gn_err *err);

/* Write the verdicts of the report as plain text for a terminal. */
int gn_study_write_conclusions(sqlite3 *db, FILE *f, struct gn_err *err);

/* Write user-supplied text to a Markdown report, escaping all Markdown and HTML markup characters. */
void gn_study_report_text(FILE *f, const char *text);

/* Export the tables `estimate` and `difference` as estimates.csv and differences.csv in @dir. */
int gn_study_estimates_save(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err);

/* Write the HTML report to the file @out. Fails with -ENOTSUP in a build without HTML reports. */
int gn_study_html(const struct gn_analyzed_study *s, const char *out, struct gn_err *err);

/* Draw plots into the directory @dir. Both fail with -ENOENT if gnuplot is missing. */
int gn_study_draw_growth(sqlite3 *db, const char *dir, struct gn_err *err);
int gn_study_draw_estimates(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err);
