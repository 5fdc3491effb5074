/* SPDX-License-Identifier: MIT */
/* Basic statistics for studies: medians and means, weighted linear regression, the chi-squared distribution
 * and the Kolmogorov-Smirnov test. Confidence intervals are in interval.h. */
#pragma once

#include <stddef.h>

void gn_sort(double *values, size_t n); /* in ascending order */

/* Return the median of @n sorted values, or NAN if @n is 0. */
double gn_sorted_median(const double *values, size_t n);

struct gn_mean {
	double mean;
	double deviation; /* sample standard deviation; 0 with fewer than 2 values */
	double error;	  /* standard error of the mean */
	size_t n;
};

/* Return the mean, standard deviation and standard error of @n > 0 values. */
struct gn_mean gn_mean(const double *values, size_t n);

struct gn_interval {
	double value, low, high; /* an estimate and its 95 % confidence interval */
};

/* The result of a weighted linear regression y = a + b x. */
struct gn_line {
	double a, b;
	double a_error, b_error; /* standard errors, derived only from the errors of the points */
	double chi2;		 /* sum of ((y - a - b x) / error)^2 */
};

/* Fit a line by least squares, weighting each point by 1 / @error^2. All errors must be positive, and @x
 * must contain at least two different values. */
struct gn_line gn_line_fit(const double *x, const double *y, const double *error, size_t n);

/* Return the probability that a chi-squared variable with @dof > 0 degrees of freedom is at least @chi2. */
double gn_chi2_probability(double chi2, unsigned dof);

struct gn_ks {
	double d; /* largest distance between the two empirical distribution functions */
	double p; /* p-value for the hypothesis that both samples have the same distribution */
};

/**
 * gn_ks_test() - perform the two-sided, two-sample Kolmogorov-Smirnov test.
 * @a, @b: nonempty samples in ascending order. INFINITY is a valid value and stands for a time that was
 * never reached.
 *
 * If the product of the sample sizes is at most 10^7, the p-value is exact, ties included (Hodges, Arkiv
 * for Matematik 3, 1958; Schroeer and Trenkler, Computational Statistics & Data Analysis 20, 1995).
 * Otherwise it comes from Kolmogorov's asymptotic distribution, which is conservative if there are ties.
 */
struct gn_ks gn_ks_test(const double *a, size_t n_a, const double *b, size_t n_b);

/* Return the smallest p-value that the Kolmogorov-Smirnov test can give for sample sizes @n and @m, which
 * is 2 / binomial(n + m, n). */
double gn_ks_min_p(size_t n, size_t m);

#define GN_KS_DIFFER 0.001 /* significance level: samples differ if the p-value is lower */

/* Translate a Kolmogorov-Smirnov p-value into a verdict: "agree", "differ", or "too few to tell" if
 * samples of these sizes can never reach significance. */
const char *gn_ks_verdict(double p, size_t n_a, size_t n_b);
