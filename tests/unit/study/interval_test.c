/* SPDX-License-Identifier: MIT */
/* Tests of confidence intervals against published tables and examples, and of their coverage by
 * simulation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "study/interval.h"
#include "util/rand.h"
#include "util/util.h"

static void near(double got, double want, double within)
{
	if (!(fabs(got - want) <= within))
		fail_msg("%.12g is not within %g of %.12g", got, within, want);
}

/* With a standard error of 1, the half-width of the interval is Student's t at 0.975 (NIST/SEMATECH
 * e-Handbook of Statistical Methods, 1.3.6.7.2). */
static void the_interval_is_students(void **state)
{
	static const struct {
		size_t n;
		double t;
	} rows[] = {
		{ 2, 12.706 }, { 4, 3.182 }, { 6, 2.571 }, { 10, 2.262 }, { 30, 2.045 }, { 100, 1.984 }
	};
	double values[100];

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++) {
		const size_t n = rows[i].n;

		for (size_t k = 0; k < n; k++)
			values[k] = 100 + (k % 2 ? 1 : -1) * sqrt((double)n - 1);
		const struct gn_interval got = gn_mean_interval(values, n);

		near(got.value, 100, 1e-9);
		near(got.high - 100, rows[i].t, 0.0006);
		near(100 - got.low, rows[i].t, 0.0006);
	}
}

/* Equal values give no interval, and neither do nine false alarms in 30 runs. */
static void few_events_say_little(void **state)
{
	double values[30] = { 0 };

	(void)state;
	assert_true(isnan(gn_mean_interval(values, 30).low));
	for (int i = 0; i < 9; i++)
		values[3 * i] = 1 + i % 2;
	assert_true(isnan(gn_mean_interval(values, 30).low));
	values[1] = 1;
	assert_true(gn_mean_interval(values, 30).low > 0);
	values[2] = -1; /* with a negative value, the sample is not a count of events */
	values[3] = values[6] = 0;
	assert_false(isnan(gn_mean_interval(values, 30).low));
}

/* A long right tail extends the interval to the right. */
static void the_interval_leans_to_the_tail(void **state)
{
	static const double values[] = { 1, 1.1, 1.2, 1.3, 1.4, 1.6, 2, 4 };
	const struct gn_interval i = gn_mean_interval(values, GN_ARRAY_LEN(values));

	(void)state;
	assert_true(i.high - i.value > 1.5 * (i.value - i.low));
	assert_true(i.low > 0);
}

/* Welch's test, with 24.99 degrees of freedom; p and the limits are Simpson's integral of Student's density.
 */
static void the_difference_is_welchs(void **state)
{
	static const double a[] = { 27.5, 21.0, 19.0, 23.6, 17.0, 17.9, 16.9, 20.1,
				    21.9, 22.6, 23.1, 19.6, 19.0, 21.7, 21.4 };
	static const double b[] = { 27.1, 22.0, 20.8, 23.4, 23.4, 23.5, 25.8, 22.0,
				    24.8, 20.2, 21.9, 22.1, 22.9, 20.5, 24.4 };
	const struct gn_difference d = gn_mean_difference(a, 15, b, 15);

	(void)state;
	near(d.of.value, 13.0 / 6, 1e-12);
	near(d.p, 0.0213780015, 1e-9);
	near(d.of.low, 0.349237066, 1e-7);
	near(d.of.high, 3.984096267, 1e-7);
}

static void constants_are_compared_by_counting(void **state)
{
	static const double ones[5] = { 1, 1, 1, 1, 1 }, twos[5] = { 2, 2, 2, 2, 2 };
	const struct gn_difference d = gn_mean_difference(ones, 5, twos, 5);

	(void)state;
	near(d.of.value, 1, 0);
	assert_true(isnan(d.of.low));
	near(d.p, 2.0 / 252, 1e-12); /* 2 / binomial(10, 5) */
	/* p would be 1/3 even for separated samples */
	assert_true(isnan(gn_mean_difference(ones, 2, twos, 2).p));
	assert_true(isnan(gn_mean_difference(ones, 1, twos, 5).p));
	near(gn_mean_difference(ones, 5, ones, 5).p, 1, 0);
}

/* The permeability of membranes, with the shift of their logarithms and its interval of 95 %: Hollander and
 * Wolfe, Nonparametric Statistical Methods, 1973, as in R's documentation of wilcox.test. */
static void ratios_need_no_distribution(void **state)
{
	double early[] = { 1.15, 0.88, 0.90, 0.74, 1.21 };
	double term[] = { 0.80, 0.83, 1.89, 1.04, 1.45, 1.38, 1.91, 1.64, 0.73, 1.46 };
	const double never[] = { 1, INFINITY, INFINITY }, once[] = { 2 };
	struct gn_interval i;

	(void)state;
	for (size_t k = 0; k < GN_ARRAY_LEN(early); k++)
		early[k] = exp(early[k]);
	for (size_t k = 0; k < GN_ARRAY_LEN(term); k++)
		term[k] = exp(term[k]);
	i = gn_ratio_interval(early, 5, term, 10);
	near(log(i.low), -0.15, 1e-9);
	near(log(i.value), 0.305, 1e-3); /* the two middle values are averaged as ratios, not as logarithms */
	near(log(i.high), 0.76, 1e-9);
	i = gn_ratio_interval(once, 1, never, 3);
	assert_true(isinf(i.value) && i.low == 0.5);
	i = gn_ratio_interval(never, 3, never, 3);
	assert_true(i.value == 1);
}

/* The example of Holm's method in R's documentation of p.adjust, plus one missing p-value. */
static void many_questions_are_harder(void **state)
{
	double p[] = { 0.01, 0.02, NAN, 0.03, 0.04, 0.05 };
	static const double want[] = { 0.05, 0.08, NAN, 0.09, 0.09, 0.09 };

	(void)state;
	gn_holm(p, GN_ARRAY_LEN(p));
	for (size_t i = 0; i < GN_ARRAY_LEN(p); i++)
		if (isnan(want[i]))
			assert_true(isnan(p[i]));
		else
			near(p[i], want[i], 1e-12);
}

/* ---- by simulation ---- */

static struct gn_rand rng;

static double uniform(void)
{
	return ((double)(gn_rand_next(&rng) >> 11) + 0.5) / 9007199254740992.0;
}

static double normal(void)
{
	return sqrt(-2 * log(uniform())) * cos(6.283185307179586 * uniform());
}

/* The limiting distribution of the time at which the last node is informed. */
static double gumbel(void)
{
	return -log(-log(uniform()));
}

static double exponential(void)
{
	return -log(uniform());
}

static double count(double mean)
{
	const double x = uniform();
	double p = exp(-mean), n = 0, below = p;

	while (x > below && n < 100) {
		p *= mean / ++n;
		below += p;
	}
	return n;
}

static double rare(void)
{
	return count(0.1);
}

static double common(void)
{
	return count(3);
}

enum { TRIALS = 4000 };

/* Measure the coverage of the intervals of means and differences, and the false positive rate. */
static void intervals_hold_the_truth(void **state)
{
	static const struct {
		const char *name;
		double (*draw)(void);
		double mean;
		size_t n;
		double least, most; /* bounds on the coverage of means; 4000 trials are off by up to 0.01 */
	} cases[] = {
		{ "normal", normal, 0, 3, 0.94, 0.96 },
		{ "normal", normal, 0, 30, 0.94, 0.96 },
		{ "last node", gumbel, 0.5772156649, 30, 0.935, 0.96 },
		{ "exponential", exponential, 1, 5, 0.9, 0.96 },
		{ "exponential", exponential, 1, 30, 0.935, 0.96 },
		{ "rare", rare, 0.1, 30, 0, 1 }, /* only the differences are checked */
		{ "common", common, 3, 30, 0.94, 0.96 },
	};

	(void)state;
	gn_rand_init(&rng, 1, GN_RAND_RESAMPLE, 0);
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		double means = 0, known = 0, zeros = 0, differ = 0;

		for (int trial = 0; trial < TRIALS; trial++) {
			double a[30], b[30];

			for (size_t k = 0; k < cases[i].n; k++) {
				a[k] = cases[i].draw();
				b[k] = cases[i].draw();
			}
			const struct gn_interval m = gn_mean_interval(a, cases[i].n);
			const struct gn_difference d = gn_mean_difference(a, cases[i].n, b, cases[i].n);

			known += !isnan(m.low);
			means += m.low <= cases[i].mean && cases[i].mean <= m.high;
			zeros += isnan(d.of.low) || (d.of.low <= 0 && 0 <= d.of.high);
			differ += d.p < 0.05;
		}
		print_message("# %s, %zu runs: means %.3f, differences %.3f, wrong ones %.3f\n",
			      cases[i].name, cases[i].n, means / known, zeros / TRIALS, differ / TRIALS);
		assert_true(means >= cases[i].least * known && means <= cases[i].most * known);
		assert_true(zeros / TRIALS >= 0.94);
		assert_true(differ / TRIALS <= 0.06);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_interval_is_students),
		cmocka_unit_test(few_events_say_little),
		cmocka_unit_test(the_interval_leans_to_the_tail),
		cmocka_unit_test(the_difference_is_welchs),
		cmocka_unit_test(constants_are_compared_by_counting),
		cmocka_unit_test(ratios_need_no_distribution),
		cmocka_unit_test(many_questions_are_harder),
		cmocka_unit_test(intervals_hold_the_truth),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
