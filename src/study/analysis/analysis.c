/* SPDX-License-Identifier: MIT */
#include "study/analysis/analysis.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "store/reader.h"
#include "study/analysis/estimates.h"
#include "study/analysis/reports.h"
#include "study/analysis/verdict.h"
#include "study/plan.h"
#include "study/statistics.h"
#include "study/tables.h"
#include "util/save.h"

/* Tests whether the live and simulated runs of the same point have the same distribution. */

/* One cluster size of a series that was run on both backends. */
struct size {
	int64_t live, simulated; /* series IDs */
	int64_t n;
};

/* A quantity to compare. The query returns one value per run, NULL if it is censored; ?1 is the series, ?2
 * the number of members, and ?3 the quantile. */
struct quantity {
	char name[16];
	const char *values;
	int quantile;
};

static const char times[] =
	"SELECT CASE WHEN count(x.rounds) = count(*) THEN avg(x.rounds) END AS value"
	" FROM point AS p JOIN run AS r ON r.point = p.id JOIN result AS x ON x.run = r.id"
	" WHERE p.series = ?1 AND p.n = ?2 AND x.quantile = ?3 GROUP BY r.id ORDER BY value NULLS LAST";

/* Datagrams per round, because a live run continues briefly until it notices that all nodes are informed. */
static const char datagrams[] =
	"SELECT d.value * r.period_ns / e.value AS value FROM point AS p JOIN run AS r ON r.point = p.id"
	" JOIN metric AS d ON d.run = r.id AND d.key = 'datagrams_per_node'"
	" JOIN metric AS e ON e.run = r.id AND e.key = 'ended_ns'"
	" WHERE p.series = ?1 AND p.n = ?2 AND e.value > 0 ORDER BY value";

/* A metric of the runs with streams, which are those that count control messages. */
#define OF_STREAMS(key)                                                    \
	"SELECT m.value FROM point AS p JOIN run AS r ON r.point = p.id"   \
	" JOIN metric AS c ON c.run = r.id AND c.key = 'control_per_node'" \
	" JOIN metric AS m ON m.run = r.id AND m.key = '" key "'"          \
	" WHERE p.series = ?1 AND p.n = ?2 ORDER BY m.value"

/* Rounds until one other member, or all members, detected that a member died or left. */
#define DETECTION(key)                                                                                  \
	"SELECT m.value / r.period_ns AS value FROM point AS p JOIN run AS r ON r.point = p.id"         \
	" JOIN metric AS c ON c.run = r.id AND c.key = 'departures' AND c.value > 0"                    \
	" LEFT JOIN metric AS m ON m.run = r.id AND m.key = '" key "' WHERE p.series = ?1 AND p.n = ?2" \
	" ORDER BY value NULLS LAST"

struct sample {
	double *values; /* ascending */
	size_t n, cap;
};

static void sample_done(struct sample *s)
{
	free(s->values);
}

static int load(sqlite3 *db, const struct quantity *what, int64_t series, int64_t n, struct sample *ret,
		struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, what->values,
		     GN_ROW(gn_integer(series), gn_integer(n), gn_integer(what->quantile)), r, err) {
		*GN_APPEND(ret->values, ret->n, ret->cap) =
			sqlite3_column_type(q, 0) == SQLITE_NULL ? INFINITY : sqlite3_column_double(q, 0);
	}
	return r;
}

/* Return the mean, or NAN (stored as NULL) if any value is censored. */
static double mean_of(const struct sample *s)
{
	const double mean = gn_mean(s->values, s->n).mean;

	return isfinite(mean) ? mean : NAN;
}

static int compare(sqlite3 *db, const struct size *size, const struct quantity *what, struct gn_err *err)
{
	GN_CLEANUP(sample_done) struct sample live = { .n = 0 };
	GN_CLEANUP(sample_done) struct sample simulated = { .n = 0 };
	int r = load(db, what, size->live, size->n, &live, err);

	if (!r)
		r = load(db, what, size->simulated, size->n, &simulated, err);
	if (r || !live.n || !simulated.n)
		return r;
	const struct gn_ks ks = gn_ks_test(live.values, live.n, simulated.values, simulated.n);

	return gn_db_execute(db, "INSERT INTO agreement VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(size->live), gn_integer(size->n), gn_text(what->name),
				    gn_integer(size->simulated), gn_integer((int64_t)live.n),
				    gn_integer((int64_t)simulated.n), gn_rounded(mean_of(&live)),
				    gn_rounded(mean_of(&simulated)), gn_rounded(ks.d), gn_rounded(ks.p),
				    gn_text(gn_ks_verdict(ks.p, live.n, simulated.n))),
			     err);
}

static int compare_size(sqlite3 *db, const struct size *size, struct gn_err *err)
{
	struct quantity what = { .values = times };
	int r = 0;

	for (int i = 0; i < GN_STUDY_N_QUANTILES && !r; i++) {
		what.quantile = gn_study_quantiles[i];
		snprintf(what.name, sizeof(what.name), "T%d", what.quantile);
		r = compare(db, size, &what, err);
	}
	static const struct quantity others[] = {
		{ .name = "datagrams", .values = datagrams },
		{ .name = "duplicates", .values = OF_STREAMS("duplicates") },
		{ .name = "bytes", .values = OF_STREAMS("bytes_per_node") },
		{ .name = "detected", .values = DETECTION("detected_ns") },
		{ .name = "detected by all", .values = DETECTION("all_detected_ns") },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(others) && !r; i++)
		r = compare(db, size, &others[i], err);
	return r;
}

/* Compare live and simulated runs wherever the study has both for the same parameters, and store the
 * results in the table `agreement`.
 *
 * Two series may share a label, and two points of a series may have the same number of members. */
static int compare_backends(sqlite3 *db, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db,
		     "WITH place AS (SELECT id, backend, label, row_number() OVER (PARTITION BY backend,"
		     " label ORDER BY id) AS number FROM series)"
		     " SELECT DISTINCT l.id, s.id, p.n FROM place AS l JOIN place AS s USING (label, number)"
		     " JOIN point AS p ON p.series = l.id"
		     " WHERE l.backend = 'live' AND s.backend = 'sim' ORDER BY l.id, p.n",
		     GN_NO_ARGS, r, err) {
		const struct size size = { .live = sqlite3_column_int64(q, 0),
					   .simulated = sqlite3_column_int64(q, 1),
					   .n = sqlite3_column_int64(q, 2) };

		r = compare_size(db, &size, err);
	}
	return r;
}

static const char tables[] =
	"DROP TABLE IF EXISTS growth; DROP TABLE IF EXISTS fit; DROP TABLE IF EXISTS boxcox;"
	"DROP TABLE IF EXISTS window; DROP TABLE IF EXISTS verdict; DROP TABLE IF EXISTS agreement;"
	"DROP TABLE IF EXISTS advice;"
	"CREATE INDEX IF NOT EXISTS point_series ON point(series);" /* there may be thousands of series */
	/* Each run gives one value, the mean over its events. A run is censored if any event did not reach
	 * the quantile; rounds and t_ns are means over the uncensored runs. */
	"CREATE TABLE growth(series INTEGER NOT NULL, quantile INTEGER NOT NULL, n INTEGER NOT NULL,"
	"  runs INTEGER NOT NULL, censored INTEGER NOT NULL, rounds REAL, rounds_se REAL, t_ns REAL,"
	"  fitted INTEGER NOT NULL, why TEXT, PRIMARY KEY(series, quantile, n)) WITHOUT ROWID;"
	"CREATE TABLE fit(series INTEGER NOT NULL, quantile INTEGER NOT NULL, law TEXT NOT NULL,"
	"  a REAL, a_se REAL, b REAL, b_se REAL, chi2 REAL, dof INTEGER, aic REAL, delta_aic REAL, p REAL,"
	"  PRIMARY KEY(series, quantile, law)) WITHOUT ROWID;"
	"CREATE TABLE boxcox(series INTEGER NOT NULL, quantile INTEGER NOT NULL, lambda REAL,"
	"  low REAL, high REAL, a REAL, b REAL, chi2 REAL, dof INTEGER, scatter REAL, lambda_two_terms REAL,"
	"  PRIMARY KEY(series, quantile)) WITHOUT ROWID;"
	"CREATE TABLE window(series INTEGER NOT NULL, quantile INTEGER NOT NULL,"
	"  n_low INTEGER NOT NULL, n_high INTEGER NOT NULL, lambda REAL, low REAL, high REAL,"
	"  per_decade REAL, per_decade_se REAL, PRIMARY KEY(series, quantile, n_low)) WITHOUT ROWID;"
	"CREATE TABLE verdict(series INTEGER NOT NULL, quantile INTEGER NOT NULL,"
	"  verdict TEXT NOT NULL, sentence TEXT NOT NULL, PRIMARY KEY(series, quantile)) WITHOUT ROWID;"
	"CREATE TABLE advice(series INTEGER NOT NULL, quantile INTEGER NOT NULL, runs INTEGER,"
	"  sentence TEXT NOT NULL, PRIMARY KEY(series, quantile)) WITHOUT ROWID;"
	"CREATE TABLE agreement(live INTEGER NOT NULL, n INTEGER NOT NULL, quantity TEXT NOT NULL,"
	"  simulated INTEGER NOT NULL, runs_live INTEGER NOT NULL, runs_simulated INTEGER NOT NULL,"
	"  mean_live REAL, mean_simulated REAL, d REAL NOT NULL, p REAL NOT NULL, verdict TEXT NOT NULL,"
	"  PRIMARY KEY(live, n, quantity)) WITHOUT ROWID;";

/* ---- reading ---- */

/* All runs of one cluster size. */
struct analysis_size {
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
	int64_t study_runs;	     /* the runs of the whole study */
	struct analysis_size *sizes; /* ascending */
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
		*GN_APPEND(g->sizes, g->n, g->cap) = (struct analysis_size){ .n = n, .first = g->n_values };
	}
	struct analysis_size *s = &g->sizes[g->n - 1];

	s->counted += sqlite3_column_double(q, 3);
	if (sqlite3_column_type(q, 1) == SQLITE_NULL) {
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
static const char *why_excluded(const struct analysis_size *s, int quantile)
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
		const struct analysis_size *s = &g->sizes[i];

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
		const struct analysis_size *s = &g->sizes[i];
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

	for (const struct analysis_size *s = g->sizes; s < g->sizes + g->n; s++) {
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

	for (const struct analysis_size *s = g->sizes; s < g->sizes + g->n; s++)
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

/* ---- the complete analysis ---- */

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

static int analyze_series(sqlite3 *db, int64_t series, int64_t study_runs, struct gn_err *err)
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

static int analyze_runs(sqlite3 *db, struct gn_err *err)
{
	int r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);

	if (r)
		return r;
	if (sqlite3_exec(db, tables, NULL, NULL, NULL) ||
	    sqlite3_exec(db, gn_estimate_tables, NULL, NULL, NULL))
		r = gn_db_error(db, err);
	GN_EACH_ROW (q, db, "SELECT id, (SELECT count(*) FROM run) FROM series ORDER BY id", GN_NO_ARGS, r,
		     err)
		r = analyze_series(db, sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1), err);
	r = r ? r : compare_backends(db, err);
	r = r ? r : gn_study_estimate(db, err);
	r = r ? r : gn_db_execute(db, "COMMIT", GN_NO_ARGS, err);
	if (r)
		sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
	return r;
}

static int write_report(const void *study, FILE *f, struct gn_err *err)
{
	return gn_study_write_report(study, f, err);
}

int gn_study_analyze(sqlite3 *db, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_analyzed_study_done) struct gn_analyzed_study s = { 0 };
	GN_CLEANUP(gn_free_p)
	char *report = gn_format("%s/report.md", dir), *html = gn_format("%s/report.html", dir);
	int r = analyze_runs(db, err);

	r = r ? r : gn_analyzed_study_load(db, &s, err);
	r = r ? r : gn_save(report, write_report, &s, err);
	r = r ? r : gn_study_estimates_save(&s, dir, err);
	r = r ? r : gn_study_html(&s, html, err);
	return r && r != -ENOTSUP ? r : gn_study_draw(&s, dir, err); /* a build may lack HTML reports */
}

/* ---- reporting on a stored study ---- */

/* Check whether the database already has all the analysis tables of this version. */
static bool is_analyzed(sqlite3 *db)
{
	return gn_run_meta_int(db, "complete", 0) &&
	       sqlite3_exec(db, "SELECT at_least FROM estimate, difference, advice LIMIT 0", NULL, NULL,
			    NULL) == SQLITE_OK;
}

static int analyzed_copy(sqlite3 *db, sqlite3 **ret, struct gn_err *err)
{
	if (sqlite3_open(":memory:", ret))
		return gn_fail(err, -ENOMEM, "out of memory");
	sqlite3_backup *copy = sqlite3_backup_init(*ret, "main", db, "main");

	sqlite3_backup_step(copy, -1);
	if (sqlite3_backup_finish(copy))
		return gn_db_error(*ret, err);
	return analyze_runs(*ret, err);
}

int gn_study_html_from_dir(const char *dir, const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_db_close_p) sqlite3 *copy = NULL;
	GN_CLEANUP(gn_analyzed_study_done) struct gn_analyzed_study s = { 0 };
	int r = gn_database_open(path, GN_STUDY_SCHEMA_VERSION, &db, err);

	if (!r && !is_analyzed(db))
		r = analyzed_copy(db, &copy, err);
	r = r ? r : gn_analyzed_study_load(copy ? copy : db, &s, err);
	return r ? r : gn_study_html(&s, out, err);
}

int gn_study_print_conclusions(const char *dir, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_database_open(path, GN_STUDY_SCHEMA_VERSION, &db, err);

	return r ? r : gn_study_write_conclusions(db, f, err);
}
