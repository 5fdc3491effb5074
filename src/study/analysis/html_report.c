/* SPDX-License-Identifier: MIT */
/* The HTML report of a study: the text of report.md with interactive charts in place of the plots. The
 * embedded data is documented in gossipnet-view(7), section STUDIES. */
#include "report/html_template.h"
#include "report/json.h"
#include "store/reader.h"
#include "study/analysis/coverage.h"
#include "study/analysis/reports.h"
#include "util/save.h"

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
	int r = 0;

	gn_json_open_table(j, "coverage", "series n rounds percent");
	GN_EACH_ROW (q, db, "SELECT DISTINCT series FROM growth", GN_NO_ARGS, r, err) {
		struct coverage c = { j, sqlite3_column_int64(q, 0) };

		r = gn_study_coverage(db, c.series, coverage_of_size, &c, err);
	}
	gn_json_close_table(j);
	return r;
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

static void quantities(struct gn_json *j, const struct gn_study_metric *metrics, size_t n)
{
	gn_json_open_table(j, "quantity", "key title is_time");
	for (size_t i = 0; i < n; i++) {
		if (metrics[i].constant)
			continue;
		gn_json_open(j, NULL, '[');
		gn_json_text(j, NULL, metrics[i].key);
		gn_json_text(j, NULL, metrics[i].title);
		gn_json_bool(j, NULL, metrics[i].is_time);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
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
		gn_json_row(j, GN_ROW(gn_integer(g->points[i].id), gn_integer(l->places[i].line),
				      gn_real(l->places[i].x)));
	}
	gn_json_close_table(j);
	gn_json_close(j, '}');
}

static int estimates(struct gn_json *j, const struct gn_analyzed_study *s, struct gn_err *err)
{
	gn_json_open(j, "figures", '[');
	for (size_t i = 0; i < s->n_plots; i++)
		figure(j, &s->grid, &s->plots[i]);
	gn_json_close(j, ']');
	quantities(j, s->metrics, s->n_metrics);
	return gn_json_query(
		j, "estimate", s->db,
		"SELECT point, quantity, runs, censored, mean, low, high, at_least FROM estimate", err);
}

/* ---- the complete report ---- */

static int write_html(const void *study, FILE *f, struct gn_err *err)
{
	const struct gn_analyzed_study *s = study;
	struct gn_json j = { .f = f };
	struct gn_string report;
	char name[256];
	int r = gn_study_write_report(s, gn_string_begin(&report), err);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&report);

	gn_run_meta(s->db, "name", name, sizeof(name));
	r = r ? r : gn_html_begin(f, name, err);
	if (r)
		return r;
	gn_json_open(&j, NULL, '{');
	gn_json_text(&j, "kind", "study");
	gn_json_integer(&j, "format", 1);
	gn_json_text(&j, "report", text);
	if (s->grid.has_laws)
		r = growths(&j, s->db, err);
	if (!r && s->grid.n <= POINTS_MAX)
		r = estimates(&j, s, err);
	gn_json_close(&j, '}');
	gn_html_end(f);
	return r;
}

int gn_study_html(const struct gn_analyzed_study *s, const char *out, struct gn_err *err)
{
	return gn_save(out, write_html, s, err);
}
