/* SPDX-License-Identifier: MIT */
#include "study/analysis/analysis.h"

#include <sys/stat.h>

#include "store/reader.h"
#include "study/analysis/agreement.h"
#include "study/analysis/estimates.h"
#include "study/analysis/growth.h"
#include "study/analysis/reports.h"
#include "study/tables.h"
#include "util/save.h"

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

static int analyze_runs(sqlite3 *db, struct gn_err *err)
{
	int r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);

	if (r)
		return r;
	r = gn_db_script(db, tables, err) ?: gn_db_script(db, gn_estimate_tables, err);
	GN_EACH_ROW (q, db, "SELECT id, (SELECT count(*) FROM run) FROM series ORDER BY id", GN_NO_ARGS, r,
		     err)
		r = gn_study_analyze_growth(db, sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1), err);
	r = r ? r : gn_study_compare_backends(db, err);
	r = r ? r : gn_study_estimate(db, err);
	r = r ? r : gn_db_execute(db, "COMMIT", GN_NO_ARGS, err);
	if (r)
		sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
	return r;
}

/* The caller zeroes @ret, and releases it even after a failure. */
static int analyzed_study_load(sqlite3 *db, struct gn_analyzed_study *ret, struct gn_err *err)
{
	const int r = gn_grid_load(db, &ret->grid, err);

	if (r)
		return r;
	ret->db = db;
	ret->plots = gn_lines_find(&ret->grid, &ret->n_plots);
	return gn_metrics_load(db, &ret->metrics, &ret->n_metrics, err);
}

static void analyzed_study_done(struct gn_analyzed_study *s)
{
	free(s->metrics);
	gn_grid_done(&s->grid);
}

static int write_report(const void *study, FILE *f, struct gn_err *err)
{
	return gn_study_write_report(study, f, err);
}

static int draw_plots(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/figures", dir);

	if (mkdir(path, 0777) < 0 && errno != EEXIST)
		return gn_fail(err, -errno, "cannot create directory %s: %m", path);
	const int r = s->grid.has_laws ? gn_study_draw_growth(s->db, path, err) : 0;

	return r ? r : gn_study_draw_estimates(s, path, err);
}

int gn_study_analyze(sqlite3 *db, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(analyzed_study_done) struct gn_analyzed_study s = { 0 };
	GN_CLEANUP(gn_free_p)
	char *report = gn_format("%s/report.md", dir), *html = gn_format("%s/report.html", dir);
	int r = analyze_runs(db, err);

	r = r ? r : analyzed_study_load(db, &s, err);
	r = r ? r : gn_save(report, write_report, &s, err);
	r = r ? r : gn_study_estimates_save(&s, dir, err);
	r = r ? r : gn_study_html(&s, html, err);
	return r && r != -ENOTSUP ? r : draw_plots(&s, dir, err); /* a build may lack HTML reports */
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
	GN_CLEANUP(analyzed_study_done) struct gn_analyzed_study s = { 0 };
	int r = gn_database_open(path, GN_STUDY_SCHEMA_VERSION, &db, err);

	if (!r && !is_analyzed(db))
		r = analyzed_copy(db, &copy, err);
	r = r ? r : analyzed_study_load(copy ? copy : db, &s, err);
	return r ? r : gn_study_html(&s, out, err);
}

int gn_study_print_conclusions(const char *dir, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_database_open(path, GN_STUDY_SCHEMA_VERSION, &db, err);

	return r ? r : gn_study_write_conclusions(db, f, err);
}
