/* SPDX-License-Identifier: MIT */
/* Quantifies the uncertainty of a sample's mean, and of the difference or ratio of two samples, by confidence
 * intervals and by p-values that can be adjusted for multiple comparisons. The intervals are nominally 95 %
 * intervals; with only five runs, they still contain the true value at least 90 % of the time. */
#pragma once

#include "study/statistics.h"

#define GN_EVENTS_NEEDED 10

/**
 * gn_mean_interval() - compute the mean of @n > 0 values and its Student's t interval, corrected for
 * skewness.
 *
 * Return: the mean and its interval. The bounds are NAN if the sample cannot support an interval: if all
 * values are equal, or if fewer than GN_EVENTS_NEEDED values are positive and the rest are 0.
 */
struct gn_interval gn_mean_interval(const double *values, size_t n);

struct gn_difference {
	struct gn_interval of; /* the difference; its bounds are NAN if both samples are constant */
	/* The p-value for the hypothesis that both samples have the same mean; NAN if there are too few
	 * values. */
	double p;
};

/* Return the mean of @b minus the mean of @a, for two independent samples (Welch, Biometrika 34, 1947). */
struct gn_difference gn_mean_difference(const double *a, size_t n_a, const double *b, size_t n_b);

/* Return @b / @a. Two infinite times, or two zeros, count as equal. */
double gn_ratio(double a, double b);

/**
 * gn_ratio_interval() - estimate the ratio of @b to @a, two independent samples of any distribution.
 *
 * The estimate is the median ratio over all pairs of one value from each sample (Hodges and Lehmann,
 * Annals of Mathematical Statistics 34, 1963). INFINITY is a valid value and stands for a time that was
 * never reached. A 95 % confidence interval needs four values per sample. With fewer, the interval runs
 * from the smallest to the largest ratio, and its confidence level is lower.
 */
struct gn_interval gn_ratio_interval(const double *a, size_t n_a, const double *b, size_t n_b);

/*
 * Adjust @n p-values in place for multiple comparisons (Holm, Scandinavian Journal of Statistics 6, 1979),
 * so that a threshold of 0.05 limits the family-wise error rate to 5 %. NAN entries are ignored.
 */
void gn_holm(double *p, size_t n);
