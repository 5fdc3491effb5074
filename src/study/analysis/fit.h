/* SPDX-License-Identifier: MIT */
/*
 * Fits models of how the time that an event takes to reach all of a cluster grows with the cluster size N.
 * With L = ln N, the three models, called growth laws, are a + b L ("log N"), a + b sqrt(L), and a + b ln
 * L ("log log N").
 *
 * The Box-Cox family a + b (L^lambda - 1) / lambda contains all three, at lambda = 1, 1/2 and 0 (Box and
 * Cox, J. R. Stat. Soc. B 26, 1964).
 */
#pragma once

#include "study/statistics.h"
#include "util/err.h"

/* One data point for fitting dissemination time against cluster size: the measured times of all runs of
 * one size. */
struct gn_point {
	double n; /* number of members, at least 2 */
	/* dissemination time of each run, in rounds; every run reached the measured quantile */
	const double *values;
	size_t n_values;      /* at least 2 */
	double mean, error;   /* mean and its standard error (> 0) */
	double assumed_error; /* the standard error that is assumed if all values are equal, otherwise 0 */
};

enum gn_law {
	GN_LAW_LOG,
	GN_LAW_SQRT_LOG,
	GN_LAW_LOG_LOG,
	/*
	 * Time grows as log3(N) + log2(ln N), as proven for push-pull gossip (Karp, Schindelhauer,
	 * Shenker, Voecking, FOCS 2000). Among the known logarithmic growth laws, this one has the largest
	 * log log N term.
	 */
	GN_LAW_TWO_TERMS,
	GN_N_LAWS
};

extern const char *const gn_law_names[GN_N_LAWS];

#define GN_LAMBDA_MAX 5 /* the Box-Cox exponent lambda is searched from -5 to 5 */
#define GN_RESAMPLES  2000
/* minimum number of cluster sizes for a fit, because the Box-Cox curve has three parameters */
#define GN_FIT_POINTS	     4
#define GN_WINDOW_MIN_POINTS 5 /* minimum number of cluster sizes in a sliding window of the fit */

/* The fits of all growth laws (log N, log log N and so on) to the dissemination times of a range of
 * consecutive cluster sizes. */
struct gn_range {
	size_t first, n; /* index of the first cluster size in the range, and number of sizes */
	struct gn_line laws[GN_N_LAWS];
	struct gn_line curve; /* the fitted Box-Cox curve, with the best-fitting exponent lambda.value */
	struct gn_interval lambda;
	/* the exponent lambda that a fit would find if the times followed GN_LAW_TWO_TERMS exactly */
	double lambda_two_terms;
};

struct gn_fit {
	struct gn_range whole;
	/* Separate fits to sliding windows of cluster sizes, from the smallest to the largest. Each window
	 * covers half of the sizes, but at least GN_WINDOW_MIN_POINTS. */
	struct gn_range *windows;
	size_t n_windows;
	/*
	 * How much the mean times scatter around the fitted Box-Cox curve beyond what their standard
	 * errors explain, as a standard deviation; 0 if the standard errors explain all of it. The extra
	 * scatter comes from discrete rounds and from terms that the model omits.
	 */
	double scatter;
};

/**
 * gn_fit() - fit the growth laws (log N, log log N and so on) to dissemination times by cluster size.
 * @points: the times at @n >= GN_FIT_POINTS cluster sizes, in ascending order of size.
 * @index: selects the random number stream for resampling.
 * @ret: receives the fit, which the caller releases with gn_fit_done().
 *
 * The confidence intervals of the Box-Cox exponent lambda are percentiles of GN_RESAMPLES bootstrap
 * samples. Each sample redraws the runs of every size with replacement and adds noise with the standard
 * deviation gn_fit.scatter.
 */
void gn_fit(const struct gn_point *points, size_t n, uint64_t index, struct gn_fit *ret);
void gn_fit_done(struct gn_fit *f);

/* Predict the standard error of lambda if each size in @points had @factor times as many runs. More runs do
 * not reduce @scatter, the standard deviation of the true means around the curve. @whole must grow with N. */
double gn_lambda_error(const struct gn_point *points, const struct gn_range *whole, double factor,
		       double scatter);

/*
 * Compute @p->mean and its standard error @p->error from the run times in @p->values. If all runs took the
 * same number of rounds, the error would be 0 although the mean is not known exactly. The error is then
 * computed as if one run had differed by one round.
 */
void gn_point_measure(struct gn_point *p);
