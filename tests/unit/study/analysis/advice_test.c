/* SPDX-License-Identifier: MIT */
/* Follows the advice on undecided studies with known laws, and counts how often it leads to a verdict. */
#include "growth.h"

#include <stdio.h>
#include <string.h>

#include "study/analysis/verdict.h"

struct outcome {
	enum gn_law law;
	struct gn_advice advice; /* if undecided */
};

/* Judge the study @s with @runs runs per size. A larger number keeps the runs of a smaller one. */
static struct outcome judge(struct study *s, uint64_t seed, size_t runs)
{
	GN_CLEANUP(gn_free_p) double *values = gn_alloc(SIZES_MAX * runs, sizeof(*values));
	GN_CLEANUP(gn_fit_done) struct gn_fit f = { .windows = NULL };
	struct gn_verdict v;

	make_up(s, seed);
	for (size_t i = 0; i < s->n; i++) {
		struct gn_point *p = &s->points[i];
		struct gn_rand r;

		gn_rand_init(&r, seed, GN_RAND_SCHEDULE, 1 + i);
		for (size_t k = 0; k < runs; k++)
			values[i * runs + k] = a_run(s, p->n, (double)(seed % 7) / 7, &r);
		p->values = values + i * runs;
		p->n_values = runs;
		gn_point_measure(p);
	}
	gn_fit(s->points, s->n, seed, &f);
	gn_growth_verdict(s->points, s->n, &f, &v);
	return (struct outcome){ v.law, v.law == GN_N_LAWS ? gn_growth_advice(s->points, &f)
							   : (struct gn_advice){ 0 } };
}

struct tally {
	int undecided, advised;
	int verdicts[GN_N_LAWS + 1]; /* after following the advice */
	int decided_by_quarter;	     /* with a quarter of the additional runs */
};

static struct tally follow_advice(struct study s, uint64_t studies)
{
	struct tally t = { 0 };

	s.runs = GN_RUNS_NEEDED;
	for (uint64_t seed = 0; seed < studies; seed++) {
		const struct outcome first = judge(&s, seed, s.runs);
		const size_t runs = s.runs * first.advice.factor;

		t.undecided += first.law == GN_N_LAWS;
		if (!runs)
			continue;
		t.advised++;
		t.verdicts[judge(&s, seed, runs).law]++;
		t.decided_by_quarter += judge(&s, seed, s.runs + (runs - s.runs) / 4).law != GN_N_LAWS;
	}
	printf("# %d undecided, %d advised: %d log N, %d sqrt(log N), %d log log N, %d undecided; a quarter decides %d\n",
	       t.undecided, t.advised, t.verdicts[GN_LAW_LOG], t.verdicts[GN_LAW_SQRT_LOG],
	       t.verdicts[GN_LAW_LOG_LOG], t.verdicts[GN_N_LAWS], t.decided_by_quarter);
	return t;
}

static void the_advised_runs_decide(void **state)
{
	static const struct {
		double (*law)(double n);
		double deviation;
		enum noise noise;
		enum gn_law wrong;
	} cases[] = { { push, 2.5, NORMAL, GN_LAW_LOG_LOG },
		      { push_pull, 1, LAST_ROUND, GN_LAW_LOG_LOG },
		      { sqrt_log, 0.5, NORMAL, GN_LAW_LOG },
		      { log_log, 0.5, LAST_ROUND, GN_LAW_LOG } };
	int advised = 0, decided = 0, by_quarter = 0, wrong = 0;

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const struct tally t = follow_advice((struct study){ .from = 100,
								     .to = 1e5,
								     .per_decade = 3,
								     .law = cases[i].law,
								     .deviation = cases[i].deviation,
								     .noise = cases[i].noise },
						     40);

		assert_true(t.undecided >= 15 && t.advised >= 0.8 * t.undecided);
		advised += t.advised;
		decided += t.advised - t.verdicts[GN_N_LAWS];
		by_quarter += t.decided_by_quarter;
		wrong += t.verdicts[cases[i].wrong];
	}
	assert_in_range(100 * decided / advised, 90, 99);
	/* The advice must not be wasteful either. */
	assert_in_range(100 * by_quarter / advised, 0, 60);
	assert_in_range(100 * wrong / advised, 0, 3);
}

static double zigzag(double n)
{
	return log(n) + 0.3 * sin(4 * log(n));
}

static void no_runs_are_advised_where_they_do_not_help(void **state)
{
	static const struct {
		double (*law)(double n);
		double to, deviation;
		const char *obstacle;
	} cases[] = { { constant, 1e6, 0.5, "no growth is visible" },
		      { falling, 1e6, 0.5, "no growth is visible" },
		      { linear, 1e6, 0.5, "all three laws are already refuted" },
		      { zigzag, 1e5, 0.2, "the means scatter" },
		      { push_pull, 1001, 2, "even 100 times as many" } };

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct study s = { .from = 100,
				   .to = cases[i].to,
				   .per_decade = 4,
				   .runs = GN_RUNS_NEEDED,
				   .law = cases[i].law,
				   .deviation = cases[i].deviation };
		const struct outcome o = judge(&s, 1, s.runs);

		if (!o.advice.obstacle || !strstr(o.advice.obstacle, cases[i].obstacle))
			fail_msg("case %zu: factor %u, %s", i, o.advice.factor,
				 o.advice.obstacle ?: "no obstacle");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_advised_runs_decide),
		cmocka_unit_test(no_runs_are_advised_where_they_do_not_help),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
