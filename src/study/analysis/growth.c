/* SPDX-License-Identifier: MIT */
#include "study/analysis/growth.h"

#include <math.h>

#include "store/reader.h"
#include "study/analysis/verdict.h"
#include "study/plan.h"
#include "study/statistics.h"
#include "study/tables.h"

/* ---- reading ---- */

/* All runs of one cluster size. */
struct size {
	int64_t n;
	size_t first; /* index into growth.values */
	size_t runs;  /* uncensored runs */
	size_t censored;
	double counted;	 /* counted members, summed over all runs */
	double t_ns;	 /* sum over the uncensored runs */
	const char *why; /* reason why the size is not fitted, or NULL */
};

/* The time to one quantile as a function of the cluster size, for one series. */
struct growth {
	int64_t series;
	int quantile;
	int64_t study_runs; /* the runs of the whole study */
	struct size *sizes; /* ascending */
	size_t n, cap;
	double *values; /* rounds of the uncensored runs, grouped by size */
	size_t n_values, cap_values;
};

static void growth_done(struct growth *g)
{
	free(g->sizes);
	free(g->values);
}

static void add_run(struct growth *g, sqlite3_stmt *q)
{
	const int64_t n = sqlite3_column_int64(q, 0);

	if (!g->n || g->sizes[g->n - 1].n != n) {
		*GN_APPEND(g->sizes, g->n, g->cap) = (struct size){ .n = n, .first = g->n_values };
	}
	struct size *s = &g->sizes[g->n - 1];

	s->counted += sqlite3_column_double(q, 3);
	if (gn_db_is_null(q, 1)) {
		s->censored++;
		return;
	}
	*GN_APPEND(g->values, g->n_values, g->cap_values) = sqlite3_column_double(q, 1);
	s->t_ns += sqlite3_column_double(q, 2);
	s->runs++;
}

static int load_growth(sqlite3 *db, struct growth *g, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (
		q, db,
		"SELECT p.n, CASE WHEN count(x.rounds) = count(*) THEN avg(x.rounds) END, avg(x.t_ns), r.counted"
		" FROM point AS p JOIN run AS r ON r.point = p.id JOIN result AS x ON x.run = r.id"
		" WHERE p.series = ? AND x.quantile = ? GROUP BY p.n, r.id ORDER BY p.n, r.id",
		GN_ROW(gn_integer(g->series), gn_integer(g->quantile)), r, err)
		add_run(g, q);
	return r;
}

/* ---- choosing the sizes to fit ---- */

#define NODES_BEYOND 10

static const char few_runs[] = "few runs";

/*
 * Return the reason why a size must be excluded from the fit, or NULL. Censored runs are the slow ones, so
 * a mean without them is too low by an unknown amount. With only a few nodes beyond the quantile, the time
 * measures the last node instead: from N = 10 to 1000, T99 changes from T100 to its true value.
 */
static const char *why_excluded(const struct size *s, int quantile)
{
	if (s->censored)
		return "censored";
	const double counted = s->counted / (double)(s->runs + s->censored);

	if (counted < 2 || (quantile < 100 && counted * (100 - quantile) < 100 * NODES_BEYOND))
		return "few nodes";
	return s->runs < 2 ? few_runs : NULL;
}

/* A size needs GN_RUNS_NEEDED runs. If fewer than GN_SIZES_NEEDED sizes have that many, all sizes are
 * fitted for a first impression, and the verdict remains undecided. */
static void choose_sizes(struct growth *g)
{
	size_t counting = 0;

	for (size_t i = 0; i < g->n; i++) {
		g->sizes[i].why = why_excluded(&g->sizes[i], g->quantile);
		counting += !g->sizes[i].why && g->sizes[i].runs >= GN_RUNS_NEEDED;
	}
	for (size_t i = 0; i < g->n; i++)
		if (counting >= GN_SIZES_NEEDED && !g->sizes[i].why && g->sizes[i].runs < GN_RUNS_NEEDED)
			g->sizes[i].why = few_runs;
}

static size_t points_of(const struct growth *g, struct gn_point *points)
{
	size_t n = 0;

	for (size_t i = 0; i < g->n; i++) {
		const struct size *s = &g->sizes[i];

		if (s->why)
			continue;
		points[n] = (struct gn_point){ .n = (double)s->n,
					       .values = g->values + s->first,
					       .n_values = s->runs };
		gn_point_measure(&points[n++]);
	}
	return n;
}

/* ---- writing ---- */

static int write_sizes(sqlite3 *db, const struct growth *g, struct gn_err *err)
{
	int r = 0;

	for (size_t i = 0; i < g->n && !r; i++) {
		const struct size *s = &g->sizes[i];
		struct gn_point p = { .values = g->values + s->first, .n_values = s->runs };
		double mean = NAN, error = NAN;

		if (s->runs) {
			gn_point_measure(&p);
			mean = p.mean;
			error = s->runs > 1 ? p.error : NAN;
		}
		r = gn_db_execute(db, "INSERT INTO growth VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
				  GN_ROW(gn_integer(g->series), gn_integer(g->quantile), gn_integer(s->n),
					 gn_integer((int64_t)(s->runs + s->censored)),
					 gn_integer((int64_t)s->censored), gn_rounded(mean),
					 gn_rounded(error),
					 gn_rounded(s->runs ? s->t_ns / (double)s->runs : NAN),
					 gn_integer(!s->why), gn_text(s->why)),
				  err);
	}
	return r;
}

static int write_laws(sqlite3 *db, const struct growth *g, const struct gn_range *whole, struct gn_err *err)
{
	const int64_t dof = (int64_t)whole->n - 2;
	double best = INFINITY;
	int r = 0;

	for (int law = 0; law < GN_N_LAWS; law++)
		best = GN_MIN(best, whole->laws[law].chi2);
	for (int law = 0; law < GN_N_LAWS && !r; law++) {
		const struct gn_line *l = &whole->laws[law];

		r = gn_db_execute(db, "INSERT INTO fit VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
				  GN_ROW(gn_integer(g->series), gn_integer(g->quantile),
					 gn_text(gn_law_names[law]), gn_rounded(l->a), gn_rounded(l->a_error),
					 gn_rounded(l->b), gn_rounded(l->b_error), gn_rounded(l->chi2),
					 gn_integer(dof), gn_rounded(l->chi2 + 4), gn_rounded(l->chi2 - best),
					 gn_rounded(gn_chi2_probability(l->chi2, (unsigned)dof))),
				  err);
	}
	return r;
}

static int write_window(sqlite3 *db, const struct growth *g, const struct gn_point *points,
			const struct gn_range *w, struct gn_err *err)
{
	const struct gn_line *l = &w->laws[GN_LAW_LOG];

	return gn_db_execute(db, "INSERT INTO window VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(g->series), gn_integer(g->quantile),
				    gn_integer((int64_t)points[w->first].n),
				    gn_integer((int64_t)points[w->first + w->n - 1].n),
				    gn_rounded(w->lambda.value), gn_rounded(w->lambda.low),
				    gn_rounded(w->lambda.high), gn_rounded(l->b * log(10)),
				    gn_rounded(l->b_error * log(10))),
			     err);
}

static int write_fit(sqlite3 *db, const struct growth *g, const struct gn_point *points,
		     const struct gn_fit *f, struct gn_err *err)
{
	const struct gn_range *w = &f->whole;
	int r = write_laws(db, g, w, err);

	if (!r)
		r = gn_db_execute(db, "INSERT INTO boxcox VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
				  GN_ROW(gn_integer(g->series), gn_integer(g->quantile),
					 gn_rounded(w->lambda.value), gn_rounded(w->lambda.low),
					 gn_rounded(w->lambda.high), gn_rounded(w->curve.a),
					 gn_rounded(w->curve.b), gn_rounded(w->curve.chi2),
					 gn_integer((int64_t)w->n - 3), gn_rounded(f->scatter),
					 gn_rounded(w->lambda_two_terms)),
				  err);
	for (size_t i = 0; i < f->n_windows && !r; i++)
		r = write_window(db, g, points, &f->windows[i], err);
	return r;
}

/* ---- advice on an undecided verdict ---- */

/* Return why the sizes allow no verdict with any number of runs, or NULL. */
static const char *why_sizes_fail(const struct growth *g)
{
	int64_t usable = 0, smallest = 0, largest = 0;
	bool censored = false;

	for (const struct size *s = g->sizes; s < g->sizes + g->n; s++) {
		censored |= s->censored > 0;
		if (s->why && s->why != few_runs)
			continue;
		smallest = usable++ ? smallest : s->n;
		largest = s->n;
	}
	if (usable >= GN_SIZES_NEEDED && largest >= GN_SPAN_NEEDED * smallest)
		return NULL;
	if (censored)
		return "some runs ended before they informed that many nodes; try a longer duration";
	if (usable >= GN_SIZES_NEEDED)
		return "the usable sizes must span a factor of ten; add larger ones";
	if (g->n < GN_SIZES_NEEDED && usable == (int64_t)g->n)
		return "a verdict needs five sizes; add more";
	return "a verdict needs five sizes with ten nodes beyond the quantile; add larger ones";
}

/* Return the factor that gives every usable size the runs that a verdict needs. */
static unsigned factor_for_minimum(const struct growth *g)
{
	size_t fewest = GN_RUNS_NEEDED;

	for (const struct size *s = g->sizes; s < g->sizes + g->n; s++)
		if (!s->why || s->why == few_runs)
			fewest = GN_MIN(fewest, s->runs);
	return (unsigned)((GN_RUNS_NEEDED + fewest - 1) / fewest);
}

/* The errors of a few runs are too uncertain for an estimate, so those are first raised to the minimum. @fit
 * is NULL if there was too little data for a verdict. */
static int write_advice(sqlite3 *db, const struct growth *g, const struct gn_point *points,
			const struct gn_fit *fit, struct gn_err *err)
{
	const char *obstacle = why_sizes_fail(g);
	struct gn_advice a = { .obstacle = obstacle };

	if (!obstacle && fit)
		a = gn_growth_advice(points, fit);
	else if (!obstacle)
		a.factor = factor_for_minimum(g);
	const long long runs = a.factor * g->study_runs;
	const bool helps = runs > 0 && runs <= GN_STUDY_RUNS_MAX;
	GN_CLEANUP(gn_free_p) char *sentence = NULL;

	if (!helps)
		sentence = gn_format("more runs %s help: %s", obstacle ? "cannot" : "are unlikely to",
				     runs ? "the study would become too large" : a.obstacle);
	else if (fit)
		sentence = gn_format("%u times as many runs would probably decide it: use --runs %lld",
				     a.factor, runs);
	else
		sentence = gn_format("a verdict needs at least %d runs of each size: use --runs %lld",
				     GN_RUNS_NEEDED, runs);
	return gn_db_execute(db, "INSERT INTO advice VALUES(?, ?, ?, ?)",
			     GN_ROW(gn_integer(g->series), gn_integer(g->quantile),
				    helps ? gn_integer(runs) : GN_NULL, gn_text(sentence)),
			     err);
}

/* ---- one series ---- */

static int analyze_growth(sqlite3 *db, const struct growth *g, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_point *points = gn_alloc(g->n, sizeof(*points));
	GN_CLEANUP(gn_fit_done) struct gn_fit fit = { .windows = NULL };
	struct gn_verdict verdict;

	size_t n = points_of(g, points);
	const bool enough = n >= GN_FIT_POINTS;
	uint64_t index = (uint64_t)g->series * 128 + (uint64_t)g->quantile;

	if (enough)
		gn_fit(points, n, index, &fit);
	gn_growth_verdict(points, n, enough ? &fit : NULL, &verdict);
	int r = write_sizes(db, g, err);

	if (!r && enough)
		r = write_fit(db, g, points, &fit, err);
	if (!r)
		r = gn_db_execute(db, "INSERT INTO verdict VALUES(?, ?, ?, ?)",
				  GN_ROW(gn_integer(g->series), gn_integer(g->quantile),
					 gn_text(gn_verdict_name(&verdict)), gn_text(verdict.sentence)),
				  err);
	if (!r && verdict.law == GN_N_LAWS && gn_run_meta_int(db, "complete", 1))
		r = write_advice(db, g, points, verdict.sufficient ? &fit : NULL, err);
	return r;
}

int gn_study_analyze_growth(sqlite3 *db, int64_t series, int64_t study_runs, struct gn_err *err)
{
	int r = 0;

	for (int i = 0; i < GN_STUDY_N_QUANTILES && !r; i++) {
		GN_CLEANUP(growth_done)
		struct growth g = { .series = series,
				    .quantile = gn_study_quantiles[i],
				    .study_runs = study_runs };

		r = load_growth(db, &g, err);
		if (r || !g.n)
			continue;
		choose_sizes(&g);
		r = analyze_growth(db, &g, err);
	}
	return r;
}
