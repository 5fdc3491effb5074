/* SPDX-License-Identifier: MIT */
/*
 * Describes the metrics that a study measures per run: the dissemination times in the table `result` of
 * study.db, and the named values in the table `metric`. In the analysis tables, a metric is called a
 * "quantity".
 */
#ifndef GN_STUDY_ANALYSIS_METRICS_H
#define GN_STUDY_ANALYSIS_METRICS_H

#include <sqlite3.h>
#include <stdbool.h>

#include "util/err.h"

enum { GN_METRIC_KEY = 48, GN_METRIC_GROUPS = 10 };

/* The start of the keys that count one kind of stream message, such as "sent_iwant". */
#define GN_METRIC_OF_KIND "sent_"

/* The start of the key of a censored metric's lower bound, such as "at_least_outage_ns". */
#define GN_METRIC_AT_LEAST "at_least_"

struct gn_metric {
	char key[GN_METRIC_KEY];
	char title[GN_METRIC_KEY]; /* display name */
	unsigned group;		   /* metrics of one group are shown side by side */
	bool is_time;		   /* stored in ns, displayed in seconds */
	/* for a dissemination time, its percentage of informed members; 0 for any other metric */
	int quantile;
	bool of_service; /* a censored value has a lower bound, and need not rank after the others */
	bool constant;	 /* every run has the same value */
	double value;	 /* the common value, if constant */
	/*
	 * Key of another metric, or NULL. A run in which that other metric is positive should have this
	 * metric too. If it does not, the value counts as censored (not reached before the run ended)
	 * rather than as not applicable.
	 */
	const char *expected_if;
};

/* The caption of the report table for each group of metrics. */
extern const char *const gn_metric_groups[GN_METRIC_GROUPS];

/* List the metrics that the runs in study.db have or are expected to have, in display order. The caller
 * frees *@ret. Return: 0 or -Exxx. */
int gn_metrics_load(sqlite3 *db, struct gn_metric **ret, size_t *ret_n, struct gn_err *err);

/* Convert a stored metric value for display: times from ns to seconds. */
static inline double gn_metric_display_value(const struct gn_metric *q, double value)
{
	return q->is_time ? value / 1e9 : value;
}

#endif
