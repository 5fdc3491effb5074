/* SPDX-License-Identifier: MIT */
/* Tests whether two results, or two sets of results, differ significantly. Each metric is compared with the
 * two-sample Kolmogorov-Smirnov test, and times only as far as both sides observed them. */
#pragma once

#include "metrics/totals.h"
#include "report/format.h"
#include "report/plot/comparison.h"
#include "report/settings.h"
#include "study/statistics.h"

struct gn_compared_values {
	double *v;
	size_t n, cap;
};

/* A published event, or the death or departure of a member. */
struct gn_compared_event {
	size_t run;
	int64_t observed; /* how long the event was observed, ns; INT64_MAX if it reached all members */
	double t;	  /* ns; INFINITY if not reached during the observation */
};

struct gn_compared_events {
	struct gn_compared_event *all;
	size_t n, cap;
};

/* A client or a state, which the regression check judges on its own. */
struct gn_compared_subject {
	char *name;   /* such as "write", or "write in n3" for one of several nodes that run the client */
	bool of_many; /* one of so many nodes that some would look worse by chance */
	struct gn_measurement (*of_run)[GN_METRICS];
};

struct gn_compared_run {
	struct gn_totals totals; /* with the counts of mishaps */
	struct gn_spreads spreads;
	int64_t end;
	bool informed; /* it ended because nothing was left to spread */
	bool complete; /* it ended because its work was done, not at a set time */
};

struct gn_compared_side {
	const char *given;
	char **databases; /* path of each run's run.db */
	size_t n, cap;
	size_t suspect, invalid; /* number of runs with each of these fidelity verdicts */
	/* For each run, NULL or why the regression check excludes it, such as "was interrupted". */
	const char **flaws;
	size_t flawed, interrupted; /* the first includes the second */
	struct gn_compared_run *runs;
	struct gn_compared_subject *subjects;
	size_t n_subjects, cap_subjects;
	bool has_service; /* some run has clients or states */
	struct gn_settings settings;
	int64_t fewest_members, most_members;
	/* By metric: */
	struct gn_compared_events events[GN_METRICS];
	size_t left_out[GN_METRICS]; /* events dropped because they were observed too briefly */
	struct gn_compared_values values[GN_METRICS];
};

/* List the databases of the runs that @s->given stands for. Return: 0 or -Exxx. */
int gn_compared_side_find(struct gn_compared_side *s, struct gn_err *err);

/* Read those runs. The caller releases @s even after a failure. Return: 0 or -Exxx. */
int gn_compared_side_load(struct gn_compared_side *s, struct gn_err *err);
void gn_compared_side_done(struct gn_compared_side *s);

/* Append @x, unless it is NAN. */
void gn_compared_values_add(struct gn_compared_values *values, double x);

/* Return the client or state @name of the side @s, or NULL. */
struct gn_compared_subject *gn_compared_subject(const struct gn_compared_side *s, const char *name);

/* The regression check needs most runs of a result, because a regression may be what spoils them. */
static inline bool gn_compared_side_usable(const struct gn_compared_side *s)
{
	return 2 * s->flawed < s->n;
}

struct gn_comparison {
	struct gn_compared_side sides[2];
	bool per_run; /* true: one value per run; false: one value per event */
	/* For each time metric, the cutoff in ns: longer times are compared as "never reached". INT64_MAX
	 * if there is no cutoff. */
	int64_t until[GN_METRICS];
	/* the test result for each metric; valid only if both sides have values for it */
	struct gn_ks tests[GN_METRICS];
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

/* Fill in the row of the comparison table for the metric @quantity. Return: false if neither of the compared
 * results has values for that metric. */
bool gn_comparison_row(const struct gn_comparison *c, int quantity, struct gn_comparison_row *ret);

/* Format a compared value as a duration (@value in ns) or as a plain number. Return: @out. */
const char *gn_comparison_value_text(char out[GN_NUMBER_MAX], bool is_time, double value);

/* Print the notes that explain how to read the comparison table. */
void gn_comparison_print_notes(const struct gn_comparison *c, FILE *f);
