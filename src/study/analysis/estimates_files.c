/* SPDX-License-Identifier: MIT */
/* Exports the estimates and differences of a study as CSV files. */
#include <inttypes.h>
#include <string.h>

#include "store/reader.h"
#include "study/analysis/analysis.h"
#include "study/analysis/estimates.h"
#include "study/analysis/grid.h"
#include "study/analysis/metrics.h"
#include "report/export/csv.h"

struct file {
	FILE *f;
	struct gn_grid grid;
	struct gn_metric *metrics;
	size_t n;
};

static void file_done(struct file *f)
{
	free(f->metrics);
	gn_grid_done(&f->grid);
}

/* Write a CSV field; an empty string gives an empty field. */
static void text(FILE *f, const char *s)
{
	if (*s)
		gn_csv_text(f, s, strlen(s));
}

/* Write a comma and a number, or only the comma if the value is NULL. */
static void number(FILE *f, const struct gn_metric *what, sqlite3_stmt *q, int column)
{
	fputc(',', f);
	if (sqlite3_column_type(q, column) != SQLITE_NULL)
		fprintf(f, "%.9g", gn_metric_display_value(what, sqlite3_column_double(q, column)));
}

static void point(const struct file *f, const struct gn_grid_point *p)
{
	text(f->f, p->name);
	fprintf(f->f, ",%" PRId64 ",", p->n);
}

/* ---- rows ---- */

/* The columns of @q are point, runs, censored, zeros, mean, low, high and at_least. */
static void estimate_row(const struct file *f, const struct gn_metric *what, sqlite3_stmt *q)
{
	const struct gn_grid_point *p = gn_grid_find(&f->grid, sqlite3_column_int64(q, 0));

	point(f, p);
	for (size_t i = 0; i < f->grid.n_axes; i++) {
		if (p->values[i])
			text(f->f, f->grid.axes[i].values[p->values[i]]);
		fputc(',', f->f);
	}
	fprintf(f->f, "%s,%s", what->title, what->is_time ? "s" : "");
	for (int i = 1; i < 4; i++)
		fprintf(f->f, ",%" PRId64, (int64_t)sqlite3_column_int64(q, i));
	for (int i = 4; i < 8; i++)
		number(f->f, what, q, i);
	fputc('\n', f->f);
}

static void difference_row(const struct file *f, const struct gn_metric *what, sqlite3_stmt *q)
{
	point(f, gn_grid_find(&f->grid, sqlite3_column_int64(q, 0)));
	point(f, gn_grid_find(&f->grid, sqlite3_column_int64(q, 1)));
	fprintf(f->f, "%s,%s", what->title, what->is_time ? "s" : "");
	for (int i = 2; i < 5; i++)
		number(f->f, what, q, i);
	for (int i = 5; i < 7; i++)
		if (sqlite3_column_type(q, i) == SQLITE_NULL)
			fputc(',', f->f);
		else
			fprintf(f->f, ",%.4g", sqlite3_column_double(q, i));
	fprintf(f->f, ",%s\n", (const char *)sqlite3_column_text(q, 7));
}

/* Write the rows of all metrics. @sql selects those of one metric, ?1. */
static int rows(sqlite3 *db, const struct file *f, const char *sql,
		void (*row)(const struct file *f, const struct gn_metric *what, sqlite3_stmt *q),
		struct gn_err *err)
{
	for (size_t i = 0; i < f->n; i++) {
		GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
		int step = SQLITE_DONE,
		    r = gn_db_select(db, sql, GN_ROW(gn_text(f->metrics[i].key)), &q, err);

		if (r)
			return r;
		while ((step = sqlite3_step(q)) == SQLITE_ROW)
			row(f, &f->metrics[i], q);
		r = gn_run_end(db, step, err);
		if (r)
			return r;
	}
	return 0;
}

/* ---- files ---- */

static int begin(sqlite3 *db, struct file *f, struct gn_err *err)
{
	int r = gn_grid_load(db, &f->grid, err);

	return r ? r : gn_metrics_load(db, &f->metrics, &f->n, err);
}

static int write_estimates(sqlite3 *db, FILE *out, struct gn_err *err)
{
	GN_CLEANUP(file_done) struct file f = { .f = out };
	int r = begin(db, &f, err);

	if (r)
		return r;
	fputs("series,n,", out);
	for (size_t i = 0; i < f.grid.n_axes; i++) {
		text(out, f.grid.axes[i].key);
		fputc(',', out);
	}
	fputs("quantity,unit,runs,censored,zeros,mean,low,high,at_least\n", out);
	return rows(
		db, &f,
		"SELECT point, runs, censored, zeros, mean, low, high, at_least FROM estimate WHERE quantity = ?"
		" ORDER BY point",
		estimate_row, err);
}

static int write_differences(sqlite3 *db, FILE *out, struct gn_err *err)
{
	GN_CLEANUP(file_done) struct file f = { .f = out };
	int r = begin(db, &f, err);

	if (r)
		return r;
	fputs("series,n,other_series,other_n,quantity,unit,difference,low,high,p,p_holm,verdict\n", out);
	return rows(db, &f,
		    "SELECT point, other, difference, low, high, p, p_holm, verdict FROM difference"
		    " WHERE quantity = ? ORDER BY point, other",
		    difference_row, err);
}

int gn_study_estimates_save(sqlite3 *db, const char *dir, struct gn_err *err)
{
	int r = gn_study_save(db, dir, "estimates.csv", write_estimates, err);

	return r ? r : gn_study_save(db, dir, "differences.csv", write_differences, err);
}
