/* SPDX-License-Identifier: MIT */
#include "study/analysis/html_report.h"

#include "store/reader.h"
#include "study/analysis/analysis.h"
#include "study/analysis/coverage.h"
#include "study/analysis/lines.h"
#include "study/analysis/metrics.h"
#include "study/tables.h"
#include "util/save.h"
#include "report/json_rows.h"
#include "report/html_template.h"

/* Larger studies get no charts in the HTML report; estimates.csv and study.db have their data. */
enum { SERIES_MAX = 100, POINTS_MAX = 1000 };

enum { COVERAGE_EVERY = 4 };

/* ---- growth ---- */

static const struct {
	const char *name, *query;
} growth[] = {
	{ "series", "SELECT s.id, " GN_SERIES_NAME
		    " AS name FROM series AS s WHERE id IN (SELECT series FROM growth)" },
	{ "growth", "SELECT series, quantile, n, rounds, rounds_se, fitted, censored FROM growth"
		    " WHERE rounds IS NOT NULL AND n > 1 ORDER BY series, quantile, n" },
	{ "window", "SELECT series, quantile, n_low, n_high, lambda, low, high FROM window" },
	{ "fit", "SELECT series, quantile, law, a, b FROM fit WHERE delta_aic = 0" },
};

struct coverage {
	struct gn_json *j;
	int64_t series;
};

static void coverage_of_size(void *context, int64_t n, double end,
			     const double percent[GN_COVERAGE_STEPS + 1])
{
	const struct coverage *c = context;

	gn_json_open(c->j, NULL, '[');
	gn_json_integer(c->j, NULL, c->series);
	gn_json_integer(c->j, NULL, n);
	gn_json_real(c->j, NULL, end);
	gn_json_open(c->j, NULL, '[');
	for (int i = 0; i <= GN_COVERAGE_STEPS; i += COVERAGE_EVERY)
		gn_json_real(c->j, NULL, (double)(int)(10 * percent[i] + 0.5) / 10);
	gn_json_close(c->j, ']');
	gn_json_close(c->j, ']');
}

static int coverage(struct gn_json *j, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step = SQLITE_DONE, r = gn_run_query(db, "SELECT DISTINCT series FROM growth", &q, err);

	gn_json_open_table(j, "coverage", "series n rounds percent");
	while (!r && (step = sqlite3_step(q)) == SQLITE_ROW) {
		struct coverage c = { j, sqlite3_column_int64(q, 0) };

		r = gn_study_coverage(db, c.series, coverage_of_size, &c, err);
	}
	gn_json_close_table(j);
	return r ? r : gn_run_end(db, step, err);
}

static int growths(struct gn_json *j, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_run_query(db, "SELECT count(*) FROM series", &q, err);

	if (r || sqlite3_step(q) != SQLITE_ROW || sqlite3_column_int64(q, 0) > SERIES_MAX)
		return r;
	for (size_t i = 0; i < GN_ARRAY_LEN(growth) && !r; i++)
		r = gn_json_query(j, growth[i].name, db, growth[i].query, err);
	return r ? r : coverage(j, db, err);
}

/* ---- estimates ---- */

static int quantities(struct gn_json *j, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_metric *metrics = NULL;
	size_t n = 0;
	int r = gn_metrics_load(db, &metrics, &n, err);

	gn_json_open_table(j, "quantity", "key title is_time");
	for (size_t i = 0; i < n && !r; i++) {
		if (metrics[i].constant)
			continue;
		gn_json_open(j, NULL, '[');
		gn_json_text(j, NULL, metrics[i].key);
		gn_json_text(j, NULL, metrics[i].title);
		gn_json_bool(j, NULL, metrics[i].is_time);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
	return r;
}

static void texts(struct gn_json *j, const char *key, const char *const *of, size_t n)
{
	gn_json_open(j, key, '[');
	for (size_t i = 0; i < n; i++)
		gn_json_text(j, NULL, of[i]);
	gn_json_close(j, ']');
}

/* Write the x axis and the lines of the chart that replaces the plot @l->file. */
static void figure(struct gn_json *j, const struct gn_grid *g, const struct gn_lines *l)
{
	gn_json_open(j, NULL, '{');
	gn_json_text(j, "file", l->file);
	gn_json_text(j, "title", l->title);
	gn_json_bool(j, "logarithmic", l->logarithmic);
	if (l->categories)
		texts(j, "words", l->categories, l->n_categories);
	texts(j, "lines", l->names, l->n);
	gn_json_open_table(j, "place", "point line x");
	for (size_t i = 0; i < g->n; i++) {
		if (l->places[i].line == GN_LINE_NONE)
			continue;
		gn_json_open(j, NULL, '[');
		gn_json_integer(j, NULL, g->points[i].id);
		gn_json_integer(j, NULL, l->places[i].line);
		gn_json_real(j, NULL, l->places[i].x);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
	gn_json_close(j, '}');
}

static int estimates(struct gn_json *j, sqlite3 *db, struct gn_grid *g, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_lines *lines = NULL;
	size_t n = 0;

	if (gn_lines_find(g, &lines, &n))
		return gn_fail(err, -ENOMEM, "out of memory");
	gn_json_open(j, "figures", '[');
	for (size_t i = 0; i < n; i++)
		figure(j, g, &lines[i]);
	gn_json_close(j, ']');
	int r = quantities(j, db, err);

	return r ? r
		 : gn_json_query(
			   j, "estimate", db,
			   "SELECT point, quantity, runs, censored, mean, low, high, at_least FROM estimate",
			   err);
}

/* ---- the complete report ---- */

static int report(struct gn_json *j, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;
	FILE *f = open_memstream(&text, &n);
	int r = f ? gn_study_write_report(db, f, err) : 0;

	if (!f || fclose(f))
		return gn_fail(err, -ENOMEM, "out of memory");
	gn_json_text(j, "report", text);
	return r;
}

static int write_data(sqlite3 *db, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_grid_done) struct gn_grid g = { .n = 0 };
	struct gn_json j = { .f = f };
	int r = gn_grid_load(db, &g, err);

	if (r)
		return r;
	gn_json_open(&j, NULL, '{');
	gn_json_text(&j, "kind", "study");
	gn_json_integer(&j, "format", 1);
	r = report(&j, db, err);
	if (!r && g.has_laws)
		r = growths(&j, db, err);
	if (!r && g.n <= POINTS_MAX)
		r = estimates(&j, db, &g, err);
	gn_json_close(&j, '}');
	return r;
}

static int write_html(const void *context, FILE *f, struct gn_err *err)
{
	sqlite3 *db = (sqlite3 *)context;
	char name[256];

	gn_run_meta(db, "name", name, sizeof(name));
	int r = gn_html_begin(f, name, err);

	if (!r)
		r = write_data(db, f, err);
	if (!r)
		gn_html_end(f);
	return r;
}

int gn_study_html(sqlite3 *db, const char *out, struct gn_err *err)
{
	return gn_save(out, write_html, db, err);
}

/* ---- reporting on a stored study ---- */

/* Check whether the database already has all the analysis tables of this version. */
static bool is_analyzed(sqlite3 *db)
{
	return gn_run_meta_int(db, "complete", 0) &&
	       sqlite3_exec(db, "SELECT at_least FROM estimate, difference LIMIT 0", NULL, NULL, NULL) ==
		       SQLITE_OK;
}

static int analyzed_copy(sqlite3 *db, sqlite3 **ret, struct gn_err *err)
{
	if (sqlite3_open(":memory:", ret))
		return gn_fail(err, -ENOMEM, "out of memory");
	sqlite3_backup *copy = sqlite3_backup_init(*ret, "main", db, "main");

	sqlite3_backup_step(copy, -1);
	if (sqlite3_backup_finish(copy))
		return gn_run_end(*ret, SQLITE_ERROR, err);
	return gn_study_analyze_runs(*ret, err);
}

int gn_study_html_from_dir(const char *dir, const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_db_close_p) sqlite3 *copy = NULL;

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_database_open(path, GN_STUDY_SCHEMA_VERSION, &db, err);

	if (!r && !is_analyzed(db))
		r = analyzed_copy(db, &copy, err);
	return r ? r : gn_study_html(copy ? copy : db, out, err);
}
