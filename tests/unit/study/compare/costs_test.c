/* SPDX-License-Identifier: MIT */
/* Tests of the limits and rules of --worse-than, and a simulation of its error rates. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <string.h>

#include "study/compare/costs.h"
#include "util/rand.h"

static void limits(void **state)
{
	static const struct {
		const char *text;
		double t50, t99, bytes; /* 0: none */
	} cases[] = {
		{ "10%", 1.1, 1.1, 1.1 },
		{ "t99=25%", 0, 1.25, 0 },
		{ "10%,T99=50%", 1.1, 1.5, 1.1 },
		{ "bytes=0%,200%", 3, 3, 1 },
	};
	static const char *const refused[] = { "",	 "10",	    "%",       "ten%",	"-1%",	"inf%",
					       "t99=10", "t98=10%", "10%,",    "=10%",	"t99=", "10%%",
					       "nan%",	 "10% ",    "t99:10%", "t9=10%" };

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_cost_limits l = { 0 };

		assert_int_equal(gn_cost_limits_add(&l, cases[i].text, NULL), 0);
		assert_true(gn_cost_limits_given(&l));
		assert_true(gn_cost_limit(&l, GN_METRIC_T50) == cases[i].t50);
		assert_true(gn_cost_limit(&l, GN_METRIC_T99) == cases[i].t99);
		assert_true(gn_cost_limit(&l, GN_METRIC_BYTES) == cases[i].bytes);
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(refused); i++) {
		struct gn_cost_limits l = { 0 };

		assert_int_equal(gn_cost_limits_add(&l, refused[i], NULL), -EINVAL);
	}
}

enum { TRIALS = 2000, RUNS_MAX = 20 };
enum { OUTAGE = GN_METRIC_OUTAGE, P99 = GN_METRIC_P99, LOST = GN_METRIC_LOST_WRITES };
enum { PASS = GN_COST_WITHIN, OPEN = GN_COST_UNJUDGED, WORSE = GN_COST_WORSE };

struct runs {
	double low[RUNS_MAX], high[RUNS_MAX];
	size_t n;
};

/* Times are in ms, and a negative value stands for a lower bound. */
static void add(struct runs *r, int cost, double value)
{
	r->low[r->n] = fabs(value) * (gn_metrics[cost].unit == GN_IN_NS ? 1e6 : 1);
	r->high[r->n] = value < 0 ? INFINITY : r->low[r->n];
	r->n++;
}

static int judge(int cost, struct runs r[2], const char *limit)
{
	struct gn_cost_limits l = { 0 };
	struct gn_cost_change c = { .cost = cost, .is_time = gn_metrics[cost].unit == GN_IN_NS };

	assert_int_equal(gn_cost_limits_add(&l, limit, NULL), 0);
	gn_cost_estimate(&c, &(struct gn_cost_sample){ r[0].low, r[0].high, r[0].n },
			 &(struct gn_cost_sample){ r[1].low, r[1].high, r[1].n });
	if (c.bounded)
		assert_true(isinf(r[0].high[r[0].n - 1]) || isinf(r[1].high[r[1].n - 1]));
	return gn_cost_verdict(&c, &l);
}

/* One censored run of three changes only the lower end of the interval. */
static void a_lower_bound_in_one_run_marks_the_interval(void **state GN_UNUSED)
{
	double a[] = { 1, 1, 1 }, a_high[] = { 1, 1, INFINITY }, b[] = { 2, 2, 2 };
	struct gn_cost_change c = { .cost = GN_METRIC_T99 };

	gn_cost_estimate(&c, &(struct gn_cost_sample){ a, a_high, 3 }, &(struct gn_cost_sample){ b, b, 3 });
	assert_true(c.bounded && c.ratio.value == 2 && c.ratio.low == 0 && c.most.low == 2);
}

static void each_rule_decides_a_case(void **state)
{
	static const struct {
		const char *why;
		int verdict, cost;
		const char *limit, *runs[2];
	} cases[] = {
		{ "equal, however wide", PASS, OUTAGE, "0%", { "10 900 100 0", "0 100 900 10" } },
		{ "within the limit at each rank", PASS, OUTAGE, "10%", { "100 300 900", "110 330 990" } },
		{ "beyond it at one rank", OPEN, OUTAGE, "10%", { "100 300 900", "120 300 900" } },
		{ "one run is held to the median", OPEN, GN_METRIC_T99, "10%", { "80 100 150", "130" } },
		{ "one run at the median", PASS, GN_METRIC_T99, "10%", { "80 100 150", "100" } },
		{ "an exact hit", PASS, GN_METRIC_T99, "10%", { "100 100", "110 110" } },
		{ "just beyond", WORSE, GN_METRIC_T99, "10%", { "100 100", "111 111" } },
		{ "the interval ends below twice the limit",
		  PASS,
		  GN_METRIC_T99,
		  "10%",
		  { "100 100 100", "90 100 119" } },
		{ "it ends above", OPEN, GN_METRIC_T99, "10%", { "100 100 100", "90 100 121" } },
		{ "a small limit has a small margin",
		  OPEN,
		  GN_METRIC_T99,
		  "2%",
		  { "100 100 100", "90 100 105" } },
		{ "a large one has 10 points", OPEN, GN_METRIC_T99, "50%", { "100 100 100", "90 100 161" } },
		{ "and no less", PASS, GN_METRIC_T99, "50%", { "100 100 100", "90 100 159" } },
		{ "the median alone is beyond", OPEN, GN_METRIC_T99, "10%", { "100 100 100", "90 115 115" } },
		{ "the mean alone is beyond",
		  OPEN,
		  P99,
		  "10%",
		  { "50 50 50 50 50 50 50 50", "50 50 50 50 50 50 50 500" } },
		{ "a difference below the resolution", PASS, P99, "10%", { "3 3 4", "2.5 4.9 5.9" } },
		{ "above it", OPEN, P99, "10%", { "3 3 4", "2.5 4.9 7" } },
		{ "below it, but significant", WORSE, P99, "10%", { "1 1 1 1", "2 2 2 2" } },
		{ "gossip has no such resolution", OPEN, GN_METRIC_T99, "10%", { "3 3 4", "2.5 4.9 5.9" } },
		{ "an outage in 7 of 10",
		  WORSE,
		  OUTAGE,
		  "10%",
		  { "0 0 0 0 0 0 0 0 0 0", "0 0 0 90 90 90 90 90 90 90" } },
		{ "in 5 of 10", WORSE, OUTAGE, "10%", { "0 0 0 0 0 0 0 0 0 0", "0 0 0 0 0 90 90 90 90 90" } },
		{ "in 4 of 10", OPEN, OUTAGE, "10%", { "0 0 0 0 0 0 0 0 0 0", "0 0 0 0 0 0 90 90 90 90" } },
		{ "in 1 of 10", OPEN, OUTAGE, "10%", { "0 0 0 0 0 0 0 0 0 0", "0 0 0 0 0 0 0 0 0 90" } },
		{ "in 8 against 2",
		  WORSE,
		  OUTAGE,
		  "10%",
		  { "0 0 0 0 0 0 0 0 90 90", "0 0 90 90 90 90 90 90 90 90" } },
		{ "in 7 against 2",
		  OPEN,
		  OUTAGE,
		  "10%",
		  { "0 0 0 0 0 0 0 0 90 90", "0 0 0 90 90 90 90 90 90 90" } },
		{ "more often, but far shorter",
		  OPEN,
		  OUTAGE,
		  "10%",
		  { "0 0 0 0 0 0 9000", "90 90 90 90 90 90 90" } },
		{ "less often", PASS, OUTAGE, "10%", { "0 0 90 90", "0 0 0 90" } },
		{ "an outage that did not end", WORSE, OUTAGE, "10%", { "90 90", "-500 -500" } },
		{ "nor did that of A", OPEN, OUTAGE, "10%", { "-90 -90", "500 500" } },
		{ "B ends it", PASS, OUTAGE, "10%", { "-500 -500", "90 90" } },
		{ "a short bound proves nothing", OPEN, GN_METRIC_T99, "10%", { "90 90", "-50 -50" } },
		{ "equal, but mostly censored", OPEN, GN_METRIC_T99, "10%", { "50 -50 -50", "50 -50 -50" } },
		{ "equal, and rarely censored", PASS, GN_METRIC_T99, "10%", { "10 100 -10", "10 100 -10" } },
		{ "longer, but not in every run",
		  OPEN,
		  OUTAGE,
		  "10%",
		  { "80 80 80 80 80 80 80 80 80 80", "0 92 92 92 92 92 92 92 92 92" } },
		{ "less coverage, but not significantly",
		  OPEN,
		  GN_METRIC_COVERAGE,
		  "10%",
		  { "1 1 1", "0.8 0.8 1" } },
		{ "the first lost write", WORSE, LOST, "900%", { "0 0 0 0 0", "0 0 0 0 1" } },
		{ "unless A was not read back", OPEN, LOST, "10%", { "0 0 0 0 -0.1", "0 0 0 0 1" } },
		{ "losses in 4 of 5 against 1", OPEN, LOST, "10%", { "0 0 0 0 9", "0 9 9 9 9" } },
		{ "a crash, under any limit", WORSE, GN_METRIC_CRASHES, "t99=900%", { "0 0 0", "0 0 1" } },
		{ "more crashes", OPEN, GN_METRIC_CRASHES, "900%", { "0 0 1", "0 1 1" } },
		{ "as many crashes", PASS, GN_METRIC_CRASHES, "10%", { "0 0 1", "0 1 0" } },
		{ "crashes with their own limit", PASS, GN_METRIC_CRASHES, "crashes=50%", { "2 2", "3 3" } },
		{ "no crash is no evidence", GN_COST_UNUSED, GN_METRIC_CRASHES, "10%", { "0 0", "0 0" } },
		{ "the first failed check", WORSE, GN_METRIC_FAILED_CHECKS, "10%", { "0 0 0", "0 0 1" } },
		{ "B lacks the metric", OPEN, P99, "10%", { "5 5", "" } },
		{ "less coverage", WORSE, GN_METRIC_COVERAGE, "10%", { "1 1 1", "0.8 0.8 0.89" } },
		{ "exactly the limit less", PASS, GN_METRIC_COVERAGE, "10%", { "1 1 1", "0.9 0.9 0.9" } },
		{ "much less in one run",
		  OPEN,
		  GN_METRIC_COVERAGE,
		  "10%",
		  { "1 1 1 1 1 1 1 1", "1 1 1 1 1 1 1 0.1" } },
		{ "perhaps much less", OPEN, GN_METRIC_COVERAGE, "10%", { "1 1 1", "1 1 0.75" } },
		{ "slightly less in one run", PASS, GN_METRIC_COVERAGE, "10%", { "1 1 1", "1 1 0.85" } },
		{ "more coverage", PASS, GN_METRIC_COVERAGE, "10%", { "0.5 0.5", "1 1" } },
	};
	int wrong = 0;

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct runs r[2] = { { .n = 0 }, { .n = 0 } };

		for (int k = 0; k < 2; k++)
			for (char *text = (char *)cases[i].runs[k]; *text;)
				add(&r[k], cases[i].cost, strtod(text, &text));
		const int verdict = judge(cases[i].cost, r, cases[i].limit);

		if (verdict != cases[i].verdict)
			printf("# %s: the verdict is %d instead of %d\n", cases[i].why, verdict,
			       cases[i].verdict);
		wrong += verdict != cases[i].verdict;
	}
	assert_int_equal(wrong, 0);
}

static struct gn_rand rng;

static double uniform(void)
{
	return ((double)(gn_rand_next(&rng) >> 11) + 0.5) / 9007199254740992.0;
}

/* A system whose metric is 0, or with the probability @p around @mean. */
struct system {
	double p, mean, variation;
};

static double draw(const struct system *s)
{
	const double normal = sqrt(-2 * log(uniform())) * cos(6.283185307179586 * uniform());

	return uniform() < s->p ? s->mean * exp(s->variation * normal) : 0;
}

/* Check the error rates that docs/accuracy.md states. */
static void thresholds_are_right_in_so_many_cases(void **state)
{
	static const struct {
		const char *name;
		int cost;
		size_t runs;
		struct system of[2];
		double passed[2], worse[2]; /* the allowed ranges, in percent */
	} rows[] = {
#define T99(name, runs, factor) name, GN_METRIC_T99, runs, { { 1, 900, 0.13 }, { 1, 900 * (factor), 0.13 } }
		{ T99("equal", 1, 1), { 65, 100 }, { 0, 33 } },
		{ T99("equal", 3, 1), { 55, 100 }, { 0, 6 } },
		{ T99("equal", 10, 1), { 79, 100 }, { 0, 3 } },
		{ T99("equal", 20, 1), { 97, 100 }, { 0, 2 } },
		{ T99("a fifth worse", 1, 1.2), { 0, 35 }, { 65, 100 } },
		{ T99("a fifth worse", 3, 1.2), { 0, 11 }, { 35, 100 } },
		{ T99("a fifth worse", 10, 1.2), { 0, 3 }, { 76, 100 } },
		{ T99("a fifth worse", 20, 1.2), { 0, 2 }, { 96, 100 } },
		{ "equal latency of 3 ms", P99, 5, { { 1, 3, 0.2 }, { 1, 3, 0.2 } }, { 97, 100 }, { 0, 3 } },
		{ "equal outages", OUTAGE, 5, { { 1, 900, 0.03 }, { 1, 900, 0.03 } }, { 99, 100 }, { 0, 1 } },
		{ "equal rare outages",
		  OUTAGE,
		  10,
		  { { 0.2, 900, 0.03 }, { 0.2, 900, 0.03 } },
		  { 55, 100 },
		  { 0, 2 } },
		{ "outages in 70 %",
		  OUTAGE,
		  10,
		  { { 0, 0, 0 }, { 0.7, 900, 0.1 } },
		  { 0, 0.1 },
		  { 92, 100 } },
		{ "losses in 80 % against 20 %",
		  LOST,
		  5,
		  { { 0.2, 9, 0.1 }, { 0.8, 9, 0.1 } },
		  { 0, 4 },
		  { 30, 100 } },
	};
	int wrong = 0;

	(void)state;
	gn_rand_init(&rng, 1, GN_RAND_RESAMPLE, 0);
	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++) {
		int n[WORSE + 1] = { 0 };

		for (int trial = 0; trial < TRIALS; trial++) {
			struct runs r[2] = { { .n = 0 }, { .n = 0 } };

			for (size_t k = 0; k < 2 * rows[i].runs; k++)
				add(&r[k % 2], rows[i].cost, draw(&rows[i].of[k % 2]));
			n[judge(rows[i].cost, r, "10%")]++;
		}
		const double passed = 100.0 * n[PASS] / TRIALS, worse = 100.0 * n[WORSE] / TRIALS;

		printf("# %s, %zu runs: %.1f %% worse, %.1f %% not judged, %.1f %% passed\n", rows[i].name,
		       rows[i].runs, worse, 100.0 * n[OPEN] / TRIALS, passed);
		wrong += passed < rows[i].passed[0] || passed > rows[i].passed[1] ||
			 worse < rows[i].worse[0] || worse > rows[i].worse[1];
	}
	assert_int_equal(wrong, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(limits),
		cmocka_unit_test(a_lower_bound_in_one_run_marks_the_interval),
		cmocka_unit_test(each_rule_decides_a_case),
		cmocka_unit_test(thresholds_are_right_in_so_many_cases),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
