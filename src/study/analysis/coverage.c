/* SPDX-License-Identifier: MIT */
#include "study/analysis/coverage.h"

#include <math.h>
#include <string.h>

#include "store/reader.h"

/* Accumulates the mean coverage curve of the runs of one cluster size, on a regular time grid. */
struct coverage {
	gn_coverage_of_size *each;
	void *context;
	double end; /* last time of the grid, rounds */
	double sums[GN_COVERAGE_STEPS + 1];
	int64_t n, run; /* current size and run */
	unsigned runs;
	int next;	    /* first grid step that the current run has not reached */
	double t, fraction; /* previous point of the run: time and informed fraction */
};

/* Extend the current run's curve linearly to (@t, @fraction). */
static void coverage_to(struct coverage *c, double t, double fraction)
{
	for (; c->next <= GN_COVERAGE_STEPS && c->end * c->next / GN_COVERAGE_STEPS <= t; c->next++) {
		double at = c->end * c->next / GN_COVERAGE_STEPS;

		c->sums[c->next] +=
			t > c->t ? c->fraction + (fraction - c->fraction) * (at - c->t) / (t - c->t)
				 : fraction;
	}
	c->t = t;
	c->fraction = fraction;
}

static void coverage_end_run(struct coverage *c)
{
	if (c->run)
		coverage_to(c, INFINITY, c->fraction);
	c->next = 0;
	c->t = 0;
	c->fraction = 0;
}

static void coverage_end_size(struct coverage *c)
{
	coverage_end_run(c);
	for (int i = 0; i <= GN_COVERAGE_STEPS && c->runs; i++)
		c->sums[i] = 100 * c->sums[i] / c->runs;
	if (c->runs)
		c->each(c->context, c->n, c->end, c->sums);
	memset(c->sums, 0, sizeof(c->sums));
	c->runs = 0;
}

int gn_study_coverage(sqlite3 *db, int64_t series, gn_coverage_of_size *each, void *context,
		      struct gn_err *err)
{
	struct coverage c = { .each = each, .context = context };
	int r = 0;

	GN_EACH_ROW (
		q, db,
		"SELECT p.n, r.id, 1.0 * c.t_ns / r.period_ns, 1.0 * c.informed / r.counted,"
		" max(1.0 * c.t_ns / r.period_ns) OVER () FROM point AS p JOIN run AS r ON r.point = p.id"
		" JOIN curve AS c ON c.run = r.id WHERE p.series = ? ORDER BY p.n, r.id, c.t_ns, c.informed",
		GN_ROW(gn_integer(series)), r, err) {
		c.end = sqlite3_column_double(q, 4);
		if (c.n != sqlite3_column_int64(q, 0))
			coverage_end_size(&c);
		else if (c.run != sqlite3_column_int64(q, 1))
			coverage_end_run(&c);
		c.runs += c.run != sqlite3_column_int64(q, 1);
		c.n = sqlite3_column_int64(q, 0);
		c.run = sqlite3_column_int64(q, 1);
		coverage_to(&c, sqlite3_column_double(q, 2), sqlite3_column_double(q, 3));
	}
	coverage_end_size(&c);
	return r;
}
