/* SPDX-License-Identifier: MIT */
/* Estimates the change of one metric from its samples in result A and result B. */
#include <math.h>

#include "study/compare/costs.h"

/* The scheduling of a live run moves a time by this much. A smaller difference counts only if it is
 * significant. */
#define RESOLUTION (2.0 * GN_MSEC)

static double mean(const struct gn_cost_sample *s)
{
	return gn_mean(s->low, s->n).mean;
}

/* Return the largest ratio of two values at the same quantile of the sorted samples @a and @b. With @falls,
 * return 2 minus the smallest. */
static double by_rank(const double *a, size_t n_a, const double *b, size_t n_b, bool falls)
{
	double worst = 0;

	for (size_t i = 0; i < n_b; i++) {
		const double ratio = gn_ratio(a[(2 * i + 1) * n_a / (2 * n_b)], b[i]);

		worst = fmax(worst, falls ? 2 - ratio : ratio);
	}
	return worst;
}

static size_t count_zeros(const struct gn_cost_sample *s)
{
	size_t n = 0;

	while (n < s->n && s->low[n] == 0)
		n++;
	return n;
}

static double log_choose(size_t n, size_t k)
{
	return lgamma((double)n + 1) - lgamma((double)k + 1) - lgamma((double)(n - k) + 1);
}

/* Return the probability that B has so few of the zeros by chance (Fisher's exact test, one-sided). */
static double p_of_zeros(const struct gn_cost_sample *a, const struct gn_cost_sample *b)
{
	const size_t in_b = count_zeros(b), all = count_zeros(a) + in_b;
	double p = 0;

	for (size_t k = all > a->n ? all - a->n : 0; k <= in_b; k++)
		p += exp(log_choose(b->n, k) + log_choose(a->n, all - k) - log_choose(a->n + b->n, all));
	return p;
}

/* What happens in only some runs moves no median, so the means are compared, and the number of those runs is
 * tested. If A never crashed, lost a write or failed a check, once is too often. */
static void estimate_occasional(struct gn_cost_change *c, const struct gn_cost_sample *a,
				const struct gn_cost_sample *b)
{

	c->a = mean(a);
	c->b = mean(b);
	if (isinf(a->high[a->n - 1])) /* the mean of A may be much larger */
		return;
	c->ratio.value = gn_ratio(c->a, c->b);
	c->ratio.high = fmax(c->ratio.high, c->ratio.value);
	c->ratio.low = fmin(c->ratio.low, c->ratio.value);
	if (isfinite(b->high[b->n - 1]))
		c->most = c->ratio;
	c->significant |= (gn_metrics[c->cost].intolerable && c->a == 0) || p_of_zeros(a, b) < 0.025;
}

/* Find how much worse B may be. */
static void find_doubts(struct gn_cost_change *c, const struct gn_cost_sample *a,
			const struct gn_cost_sample *b)
{
	const bool falls = gn_cost_falls(c->cost);

	for (size_t i = 0; c->is_time && gn_metrics[c->cost].source == GN_FROM_SERVICE && i < b->n; i++) {
		b->low[i] = fmax(b->low[i] - RESOLUTION, 0);
		b->high[i] = fmax(b->high[i] - RESOLUTION, 0);
	}
	const struct gn_interval ratio = gn_ratio_interval(a->low, a->n, b->high, b->n);
	const double of_means = gn_ratio(mean(a), mean(b));

	c->estimate = falls ? 2 - fmin(ratio.value, of_means) : fmax(ratio.value, of_means);
	c->possible = falls ? 2 - ratio.low : ratio.high;
	c->by_rank = fmax(by_rank(a->low, a->n, b->low, b->n, falls),
			  by_rank(a->high, a->n, b->high, b->n, falls));
	c->separation = gn_ratio(a->high[a->n - 1], b->low[0]);
}

void gn_cost_estimate(struct gn_cost_change *c, const struct gn_cost_sample *a,
		      const struct gn_cost_sample *b)
{
	const enum gn_metric_source source = gn_metrics[c->cost].source;
	const bool falls = gn_cost_falls(c->cost);

	c->n_a = a->n;
	c->n_b = b->n;
	if (!a->n || !b->n)
		return;
	gn_sort(a->low, a->n);
	gn_sort(a->high, a->n);
	gn_sort(b->low, b->n);
	gn_sort(b->high, b->n);
	c->a = falls ? mean(a) : gn_sorted_median(a->low, a->n);
	c->b = falls ? mean(b) : gn_sorted_median(b->low, b->n);
	c->a_censored = !falls && gn_sorted_median(a->high, a->n) > c->a;
	c->b_censored = !falls && gn_sorted_median(b->high, b->n) > c->b;
	c->ratio = gn_ratio_interval(a->high, a->n, b->low, b->n);
	c->most = gn_ratio_interval(a->low, a->n, b->high, b->n);
	c->significant = falls ? c->ratio.high < 1 : c->ratio.low > 1;
	if ((source == GN_FROM_SERVICE || source == GN_FROM_MISHAPS) && (a->low[0] == 0 || b->low[0] == 0))
		estimate_occasional(c, a, b);
	c->bounded = c->ratio.value != c->most.value || c->ratio.low != c->most.low ||
		     c->ratio.high != c->most.high;
	find_doubts(c, a, b);
}
