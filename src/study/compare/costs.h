/* SPDX-License-Identifier: MIT */
/*
 * The regression check behind `gossipnet compare --worse-than`: it tests whether the runs of result B are
 * worse than those of result A, and states the verdict on each metric in a table.
 *
 * Each run gives one value per metric, and per client or state. B is worse if the estimated ratio B/A exceeds
 * the user's limit and the ratio's confidence interval lies entirely above 1. B passes only if the runs
 * exclude a regression; between the two, the metric cannot be judged.
 *
 * A time that was not reached before its run ended is censored: only a lower bound is known. The ratio is
 * therefore computed twice, with the values that are best and worst for B. If the two verdicts disagree,
 * the metric cannot be judged. tests/bench/gate.sh measures the error rates.
 */
#pragma once

#include "study/compare/comparison.h"
#include "study/interval.h"

struct gn_cost_change {
	enum gn_metric_id cost;
	char title[128];
	bool is_time;		     /* the values are in ns */
	bool of_many;		     /* as in struct gn_compared_subject; only @separation is judged */
	size_t n_a, n_b;	     /* number of runs that have the metric */
	double a, b;		     /* medians; means if less is worse, or if only some runs have 0 */
	bool a_censored, b_censored; /* the median is only a lower bound */
	/* Neither result reached the time, although both were observed long enough. */
	bool unreached;
	/* Result B divided by result A, valid only if both have the metric. If @bounded, the ratio is only
	 * known to lie between @ratio and @most. */
	struct gn_interval ratio, most;
	bool bounded;
	bool significant; /* B is worse than A by some amount */
	/*
	 * How much worse B is, as ratios on the scale of the limits and without differences that are too
	 * small to measure: the larger of the typical ratio and that of the means; the end of the interval;
	 * the largest ratio of two runs of the same rank; and that of B's best run to A's worst.
	 */
	double estimate, possible, by_rank, separation;
	char unknown[200]; /* "", or why the runs of B do not show how bad the metric is */
};

static inline bool gn_cost_falls(enum gn_metric_id cost)
{
	return gn_metrics[cost].less_is_worse;
}

/* Test whether no run has the metric; or, for crashes and failed checks, whether no run has any. */
static inline bool gn_cost_is_absent(const struct gn_cost_change *c)
{
	return gn_metrics[c->cost].source == GN_FROM_MISHAPS ? !c->a && !c->b : !c->n_a && !c->n_b;
}

/* The bounds of a metric in each of @n runs. They are equal unless the value is censored. */
struct gn_cost_sample {
	double *low, *high;
	size_t n;
};

/* Fill in the figures of @c, whose @cost and @is_time are set, from the runs of A and B. This sorts and
 * overwrites their values. */
void gn_cost_estimate(struct gn_cost_change *c, const struct gn_cost_sample *a,
		      const struct gn_cost_sample *b);

struct gn_cost_changes {
	struct gn_cost_change *all; /* in the order of the table */
	size_t n, cap;
	struct gn_err unusable; /* "", or why the excluded runs prevent a pass */
};

static inline void gn_cost_changes_done(struct gn_cost_changes *c)
{
	free(c->all);
}

/* Measure every metric in the runs of both results. The runs that have a flaw count only for crashes and lost
 * writes. Zero @ret first, and release it even after a failure. Return: 0 or -Exxx. */
int gn_cost_changes(const struct gn_compared_side sides[2], struct gn_cost_changes *ret, struct gn_err *err);

/* The regression limits of `gossipnet compare --worse-than`, as 1 plus the largest allowed relative
 * change. @all is the default, and @of has a limit per metric; 0 means no limit. */
struct gn_cost_limits {
	double all, of[GN_METRICS];
};

/* Return the first metric that has the same name as @cost, under which their limit is stored. */
size_t gn_cost_namesake(size_t cost);

/* Parse a --worse-than argument into @l: a default limit such as "10%", or a list such as
 * "t99=10%,bytes=5%". Return: 0 or -EINVAL. */
int gn_cost_limits_add(struct gn_cost_limits *l, const char *text, struct gn_err *err);
double gn_cost_limit(const struct gn_cost_limits *l, enum gn_metric_id cost);
bool gn_cost_limits_given(const struct gn_cost_limits *l);

enum gn_cost_verdict {
	GN_COST_UNUSED, /* the metric has no limit, or neither result has the metric */
	GN_COST_WITHIN,
	GN_COST_UNREACHED, /* neither result reached the time, so the coverage decides */
	GN_COST_UNJUDGED,
	GN_COST_WORSE,
};

enum gn_cost_verdict gn_cost_verdict(const struct gn_cost_change *c, const struct gn_cost_limits *l);

/* Return the ratio B/A at which the metric @c reaches @limit. */
static inline double gn_cost_allowed(const struct gn_cost_change *c, double limit)
{
	return gn_cost_falls(c->cost) ? GN_MAX(2 - limit, 0.0) : limit;
}

/* The figures of one metric as text. A bound is marked with "<" or ">", and an unknown value is "?". */
struct gn_cost_texts {
	char a[GN_NUMBER_MAX + 1], b[GN_NUMBER_MAX + 1], change[GN_NUMBER_MAX + 1];
	char low[GN_NUMBER_MAX], high[GN_NUMBER_MAX];
};

struct gn_cost_texts gn_cost_texts(const struct gn_cost_change *c, enum gn_cost_verdict verdict);

enum { GN_COSTS_WORSE = 640 };

/**
 * gn_costs_judge() - decide whether result B is worse than result A by more than the limits allow.
 * @f: receives a table of the metrics that have a limit; may be NULL.
 * @ret_worse: receives the metrics that regressed and by how much, or "" if none did.
 *
 * Return: 0; or -ENODATA if no metric regressed but some metric could not be judged.
 */
int gn_costs_judge(const struct gn_cost_changes *changes, const struct gn_cost_limits *l, FILE *f,
		   char ret_worse[GN_COSTS_WORSE], struct gn_err *err);
