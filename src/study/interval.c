/* SPDX-License-Identifier: MIT */
#include "study/interval.h"

#include <math.h>

#include "util/util.h"

#define ALPHA 0.05 /* significance level of the confidence intervals */

/* ---- distributions ---- */

/* Evaluate the continued fraction of the incomplete beta function (DLMF 8.17.22) by Lentz's method. */
static double beta_fraction(double x, double a, double b)
{
	double c = 1, d = 1 - (a + b) * x / (a + 1), f;

	d = 1 / d;
	f = d;
	for (int m = 1; m < 10000; m++) {
		const double even = m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m));
		const double odd = -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1));

		d = 1 / (1 + even * d);
		c = 1 + even / c;
		f *= c * d;
		d = 1 / (1 + odd * d);
		c = 1 + odd / c;
		f *= c * d;
		if (fabs(c * d - 1) < 1e-15)
			break;
	}
	return f;
}

/* The regularized incomplete beta function I_x(a, b). */
static double beta_probability(double x, double a, double b)
{
	if (x <= 0 || x >= 1)
		return x > 0;
	const double front = exp(lgamma(a + b) - lgamma(a) - lgamma(b) + a * log(x) + b * log1p(-x));

	return x < (a + 1) / (a + b + 2) ? front * beta_fraction(x, a, b) / a
					 : 1 - front * beta_fraction(1 - x, b, a) / b;
}

/* Return the x for which I_x(a, b) = @p. */
static double beta_quantile(double p, double a, double b)
{
	double low = 0, high = 1;

	for (int halvings = 0; halvings < 50; halvings++) {
		const double x = (low + high) / 2;

		if (beta_probability(x, a, b) < p)
			low = x;
		else
			high = x;
	}
	return (low + high) / 2;
}

/* Return the two-sided p-value of @t in Student's distribution with @dof degrees of freedom. */
static double student_probability(double t, double dof)
{
	return beta_probability(dof / (dof + t * t), dof / 2, 0.5);
}

/* Return the two-sided 5 % critical value of Student's t distribution. */
static double student_critical_value(double dof)
{
	const double x = beta_quantile(ALPHA, dof / 2, 0.5);

	return sqrt(dof * (1 / x - 1));
}

/* ---- means ---- */

/* Correct the quantile @t of Student's distribution for @n samples with skewness @skew (Hall, J. R. Stat.
 * Soc. B 54, 1992). */
static double skewed(double t, double skew, size_t n)
{
	const double root = sqrt((double)n), slant = skew / (3 * root);

	return fabs(skew) < 1e-6 ? t : (cbrt(1 + 3 * slant * (t - skew / (6 * root))) - 1) / slant;
}

static double skewness(const double *values, const struct gn_mean *m)
{
	const double n = (double)m->n;
	double cubes = 0;

	for (size_t i = 0; i < m->n; i++)
		cubes += pow(values[i] - m->mean, 3);
	return cubes / n / pow(m->deviation * sqrt((n - 1) / n), 3);
}

struct gn_interval gn_mean_interval(const double *values, size_t n)
{
	const struct gn_mean m = gn_mean(values, n);
	struct gn_interval i = { .value = m.mean, .low = NAN, .high = NAN };
	size_t zeros = 0, negative = 0;

	for (size_t k = 0; k < n; k++) {
		zeros += values[k] == 0;
		negative += values[k] < 0;
	}
	if (m.deviation <= 1e-12 * fabs(m.mean) || (zeros && !negative && n - zeros < GN_EVENTS_NEEDED))
		return i;
	const double skew = skewness(values, &m), t = student_critical_value((double)(n - 1));

	i.low = m.mean - m.error * skewed(t, skew, n);
	i.high = m.mean - m.error * skewed(-t, skew, n);
	if (!negative)
		i.low = GN_MAX(i.low, 0);
	return i;
}

/* ---- differences ---- */

struct gn_difference gn_mean_difference(const double *a, size_t n_a, const double *b, size_t n_b)
{
	const struct gn_mean x = gn_mean(a, n_a), y = gn_mean(b, n_b);
	const double size = fabs(x.mean) + fabs(y.mean);
	const double u = x.error * x.error, v = y.error * y.error;
	struct gn_difference d = { .of = { y.mean - x.mean, NAN, NAN }, .p = NAN };

	if (n_a < 2 || n_b < 2)
		return d;
	if (sqrt(u + v) <= 1e-12 * size) { /* both samples are constant */
		const double least_p = gn_ks_min_p(n_a, n_b);

		if (fabs(d.of.value) <= 1e-9 * size)
			d.p = 1;
		else if (least_p < ALPHA)
			d.p = least_p;
		return d;
	}
	const double dof = (u + v) * (u + v) / (u * u / (double)(n_a - 1) + v * v / (double)(n_b - 1));
	const double width = student_critical_value(dof) * sqrt(u + v);

	d.of.low = d.of.value - width;
	d.of.high = d.of.value + width;
	d.p = student_probability(d.of.value / sqrt(u + v), dof);
	return d;
}

double gn_ratio(double a, double b)
{
	return a == b ? 1 : isinf(a) ? 0 : b / a;
}

struct gn_interval gn_ratio_interval(const double *a, size_t n_a, const double *b, size_t n_b)
{
	const size_t n = n_a * n_b;
	GN_CLEANUP(gn_free_p) double *pairs = gn_alloc(n, sizeof(*pairs));

	for (size_t i = 0; i < n; i++)
		pairs[i] = gn_ratio(a[i / n_b], b[i % n_b]);
	gn_sort(pairs, n);
	/* Compute the 2.5 % quantile of the Mann-Whitney statistic from its normal approximation, which is
	 * off by at most one if each sample has three or more values. */
	const double deviation = sqrt((double)n * (double)(n_a + n_b + 1) / 12);
	const double outside = rint((double)n / 2 - 1.96 * deviation);
	const size_t low = outside > 1 ? (size_t)outside - 1 : 0;

	return (struct gn_interval){ .value = gn_sorted_median(pairs, n),
				     .low = pairs[low],
				     .high = pairs[n - 1 - low] };
}

static int ascending(const void *a, const void *b)
{
	const double x = **(double *const *)a, y = **(double *const *)b;

	return (x > y) - (x < y);
}

void gn_holm(double *p, size_t n)
{
	GN_CLEANUP(gn_free_p) double **order = gn_alloc(n, sizeof(*order));
	size_t n_tests = 0;
	double least = 0;

	for (size_t i = 0; i < n; i++)
		if (!isnan(p[i]))
			order[n_tests++] = &p[i];
	qsort(order, n_tests, sizeof(*order), ascending);
	for (size_t i = 0; i < n_tests; i++) {
		least = GN_MAX(least, *order[i] * (double)(n_tests - i));
		*order[i] = GN_MIN(least, 1);
	}
}
