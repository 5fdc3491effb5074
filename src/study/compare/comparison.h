/* SPDX-License-Identifier: MIT */
/* Tests whether two results, or two sets of results, differ significantly. Each metric is compared with
 * the two-sample Kolmogorov-Smirnov test. */
#ifndef GN_STUDY_COMPARE_COMPARISON_H
#define GN_STUDY_COMPARE_COMPARISON_H

#include <stdbool.h>
#include <stdio.h>

#include "store/messages.h"
#include "store/service/metrics.h"
#include "study/statistics.h"
#include "report/numbers.h"
#include "report/plot/comparison_curves.h"
#include "report/settings.h"

enum {
	/* Times from the publication of an event until 50, 90 and 100 % of the members knew it. */
	GN_COMPARE_T50,
	GN_COMPARE_T90,
	GN_COMPARE_T100,
	/* Times from a member's death or departure until the others noticed; only for membership
	 * protocols. */
	GN_COMPARE_SUSPECTED,
	GN_COMPARE_DETECTED,
	GN_COMPARE_ALL_DETECTED,
	GN_COMPARE_TIMES,
	/* Metrics with one value per run. */
	GN_COMPARE_GONE_ACROSS =
		GN_COMPARE_TIMES, /* fraction of members believed dead across a partition at its end */
	GN_COMPARE_HEALED,	  /* time from the end of a partition until all members recover, ns */
	GN_COMPARE_FALSE_ALARMS,
	GN_COMPARE_DATAGRAMS,
	GN_COMPARE_BYTES,    /* only for runs with streams */
	GN_COMPARE_MESSAGES, /* the first of enum gn_message_metric */
	GN_COMPARE_SERVICE =
		GN_COMPARE_MESSAGES + GN_MESSAGE_METRICS, /* the first of enum gn_service_metric */
	GN_COMPARE_QUANTITIES = GN_COMPARE_SERVICE + GN_SERVICE_METRICS
};

/* The two starting points from which compared times are measured: the publication of an event, and the
 * death or departure of a member. GN_COMPARE_TIMES_PER_ORIGIN time metrics are measured from each. */
enum { GN_COMPARE_EVENTS, GN_COMPARE_DEPARTURES, GN_COMPARE_ORIGINS };
enum { GN_COMPARE_TIMES_PER_ORIGIN = GN_COMPARE_TIMES / GN_COMPARE_ORIGINS };

struct gn_compared_values {
	double *v;
	size_t n, cap;
};

struct gn_compared_event {
	size_t run;
	int64_t observed; /* how long the event was observed, ns; INT64_MAX if it reached all members */
	double t[GN_COMPARE_TIMES_PER_ORIGIN]; /* ns; INFINITY if not reached during the observation */
};

struct gn_compared_events {
	struct gn_compared_event *all;
	size_t n, cap;
	int64_t half_observed; /* time for which at least half of the events were observed, ns */
};

/* A client or a state, which the regression check judges on its own. */
struct gn_compared_subject {
	char *name;   /* such as "write", or "write in n3" for one of several nodes that run the client */
	bool of_many; /* one of so many nodes that some would look worse by chance */
	struct gn_service_value (*of_run)[GN_SERVICE_METRICS];
};

struct gn_compared_side {
	const char *given;
	char **databases; /* path of each run's run.db */
	size_t n, cap;
	size_t suspect, invalid; /* number of runs with each of these fidelity verdicts */
	/* For each run, NULL or why the regression check excludes it, such as "was interrupted". */
	const char **flaws;
	size_t flawed, interrupted; /* the first includes the second */
	double *crashes;	    /* for each run, the crashes that its topology did not ask for */
	struct gn_compared_subject *subjects;
	size_t n_subjects, cap_subjects;
	bool has_service; /* some run has clients or states */
	struct gn_settings settings;
	int64_t fewest_members, most_members;
	struct gn_compared_events events[GN_COMPARE_ORIGINS];
	size_t left_out[GN_COMPARE_TIMES]; /* events dropped because they were observed too briefly */
	struct gn_compared_values values[GN_COMPARE_QUANTITIES];
};

/* Return the client or state @name of the side @s, or NULL. */
struct gn_compared_subject *gn_compared_subject(const struct gn_compared_side *s, const char *name);

/* The regression check needs most runs of a result, because a regression may be what spoils them. */
static inline bool gn_compared_side_usable(const struct gn_compared_side *s)
{
	return 2 * s->flawed < s->n;
}

/* Return the samples of the compared side @s that contain the time metric @time: published events for
 * GN_COMPARE_T50 and the like, or member departures for GN_COMPARE_DETECTED and the like. */
static inline const struct gn_compared_events *gn_compared_events_of(const struct gn_compared_side *s,
								     int time)
{
	return &s->events[time / GN_COMPARE_TIMES_PER_ORIGIN];
}

struct gn_comparison {
	struct gn_compared_side sides[2];
	bool per_run; /* true: one value per run; false: one value per event */
	/* For each time metric, the cutoff in ns: longer times are compared as "never reached". INT64_MAX
	 * if there is no cutoff. */
	int64_t until[GN_COMPARE_TIMES];
	/* the test result for each metric; valid only if both sides have values for it */
	struct gn_ks tests[GN_COMPARE_QUANTITIES];
	bool differ;
};

/**
 * gn_compare() - load two sets of results and test each metric for a difference.
 * @a, @b: each is a run as accepted by gn_result_dir_find(), or a directory of results; borrowed.
 * @c: receives the comparison; release it with gn_comparison_done(), even after a failure.
 *
 * Return: 0, or -Exxx with an error message.
 */
int gn_compare(const char *a, const char *b, struct gn_comparison *c, struct gn_err *err);
void gn_comparison_done(struct gn_comparison *c);

/*
 * Describe in @ret what to plot for each of the two compared results. Normally that is the spread of
 * events over time. If either result has no events, and members died or left in both, it is the detection
 * of those members instead.
 */
void gn_comparison_curves(const struct gn_comparison *c, struct gn_comparison_side ret[2]);

/* Print the comparison as text: a description of the two compared results, one row per metric, and
 * explanatory notes. */
void gn_comparison_print(const struct gn_comparison *c, FILE *f);

/* One row of the comparison table, shared by the text output and the HTML report. */
struct gn_comparison_row {
	const char *title, *verdict;
	bool is_time;	   /* the values are in ns */
	size_t n_a, n_b;   /* sample sizes */
	double a, b, d, p; /* medians, test statistic and p-value; NAN unless both sides have values */
};

/* Fill in the row of the comparison table for the metric @quantity (GN_COMPARE_T50 and so on). Return:
 * false if neither of the compared results has values for that metric. */
bool gn_comparison_row(const struct gn_comparison *c, int quantity, struct gn_comparison_row *ret);

/* Format a compared value as a duration (@value in ns) or as a plain number. Return: @out. */
const char *gn_comparison_value_text(char out[GN_NUMBER_MAX], bool is_time, double value);

/* Print the notes that explain how to read the comparison table. */
void gn_comparison_print_notes(const struct gn_comparison *c, FILE *f);

#endif
