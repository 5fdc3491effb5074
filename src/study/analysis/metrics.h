/* SPDX-License-Identifier: MIT */
/* Lists the metrics that a study has measured per run, with their titles and groups in the reports: the
 * dissemination times in the table `result` of study.db, and the named values in the table `metric`. In the
 * analysis tables, a metric is called a "quantity". */
#pragma once

#include "metrics/metrics.h"
#include "study/tables.h"

enum { GN_METRIC_KEY = 48 };

struct gn_study_metric {
	char key[GN_METRIC_KEY];
	char title[GN_METRIC_KEY]; /* display name */
	unsigned group;		   /* metrics of one group are shown side by side */
	bool is_time;		   /* stored in ns, displayed in seconds */
	/* for a dissemination time, its percentage of informed members; 0 for any other metric */
	int quantile;
	bool of_service;	 /* a censored value has a lower bound, and need not rank after the others */
	bool constant;		 /* every run has the same value */
	double value;		 /* the common value, if constant */
	const char *expected_if; /* as in struct gn_metric */
};

/* The caption of the report table for each group of metrics. */
extern const char *const gn_metric_groups[GN_METRIC_GROUPS];

/* List the metrics that the runs in study.db have or are expected to have, in display order. The caller
 * zeroes *@ret and *@ret_n, and frees *@ret even after a failure. Return: 0 or -Exxx. */
int gn_metrics_load(sqlite3 *db, struct gn_study_metric **ret, size_t *ret_n, struct gn_err *err);

/* Convert a stored metric value for display: times from ns to seconds. */
static inline double gn_metric_display_value(const struct gn_study_metric *q, double value)
{
	return q->is_time ? value / 1e9 : value;
}
