/* SPDX-License-Identifier: MIT */
/* Exports a study's estimates and their differences as CSV files. */
#include <inttypes.h>
#include <string.h>

#include "report/export/export.h"
#include "store/reader.h"
#include "study/analysis/reports.h"
#include "util/save.h"

/* Write a CSV field; an empty string gives an empty field. */
static void text(FILE *f, const char *s)
{
	if (*s)
		gn_csv_text(f, s, strlen(s));
}

/* Write a comma and a number, or only the comma if the value is NULL. */
static void number(FILE *f, const struct gn_study_metric *what, sqlite3_stmt *q, int column)
{
	fputc(',', f);
	if (!gn_db_is_null(q, column))
		fprintf(f, "%.9g", gn_metric_display_value(what, sqlite3_column_double(q, column)));
}

static void point(FILE *f, const struct gn_grid_point *p)
{
	text(f, p->name);
	fprintf(f, ",%" PRId64 ",", p->n);
}

/* The columns of @q are point, runs, censored, zeros, mean, low, high and at_least. */
static void estimate_row(FILE *f, const struct gn_grid *g, const struct gn_study_metric *what,
			 sqlite3_stmt *q)
{
	const struct gn_grid_point *p = gn_grid_find(g, sqlite3_column_int64(q, 0));

	point(f, p);
	for (size_t i = 0; i < g->n_axes; i++) {
		if (p->values[i])
			text(f, g->axes[i].values[p->values[i]]);
		fputc(',', f);
	}
	fprintf(f, "%s,%s", what->title, what->is_time ? "s" : "");
	for (int i = 1; i < 4; i++)
		fprintf(f, ",%" PRId64, (int64_t)sqlite3_column_int64(q, i));
	for (int i = 4; i < 8; i++)
		number(f, what, q, i);
	fputc('\n', f);
}

static void difference_row(FILE *f, const struct gn_grid *g, const struct gn_study_metric *what,
			   sqlite3_stmt *q)
{
	point(f, gn_grid_find(g, sqlite3_column_int64(q, 0)));
	point(f, gn_grid_find(g, sqlite3_column_int64(q, 1)));
	fprintf(f, "%s,%s", what->title, what->is_time ? "s" : "");
	for (int i = 2; i < 5; i++)
		number(f, what, q, i);
	for (int i = 5; i < 7; i++)
		if (gn_db_is_null(q, i))
			fputc(',', f);
		else
			fprintf(f, ",%.4g", sqlite3_column_double(q, i));
	fprintf(f, ",%s\n", gn_db_text(q, 7));
}

static int write_estimates(const void *study, FILE *f, struct gn_err *err)
{
	static const char sql[] =
		"SELECT point, runs, censored, zeros, mean, low, high, at_least FROM estimate"
		" WHERE quantity = ? ORDER BY point";
	const struct gn_analyzed_study *s = study;
	int r = 0;

	fputs("series,n,", f);
	for (size_t i = 0; i < s->grid.n_axes; i++) {
		text(f, s->grid.axes[i].key);
		fputc(',', f);
	}
	fputs("quantity,unit,runs,censored,zeros,mean,low,high,at_least\n", f);
	for (size_t i = 0; i < s->n_metrics; i++)
		GN_EACH_ROW (q, s->db, sql, GN_ROW(gn_text(s->metrics[i].key)), r, err)
			estimate_row(f, &s->grid, &s->metrics[i], q);
	return r;
}

static int write_differences(const void *study, FILE *f, struct gn_err *err)
{
	static const char sql[] =
		"SELECT point, other, difference, low, high, p, p_holm, verdict FROM difference"
		" WHERE quantity = ? ORDER BY point, other";
	const struct gn_analyzed_study *s = study;
	int r = 0;

	fputs("series,n,other_series,other_n,quantity,unit,difference,low,high,p,p_holm,verdict\n", f);
	for (size_t i = 0; i < s->n_metrics; i++)
		GN_EACH_ROW (q, s->db, sql, GN_ROW(gn_text(s->metrics[i].key)), r, err)
			difference_row(f, &s->grid, &s->metrics[i], q);
	return r;
}

int gn_study_estimates_save(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *estimates = gn_format("%s/estimates.csv", dir);
	GN_CLEANUP(gn_free_p) char *differences = gn_format("%s/differences.csv", dir);
	const int r = gn_save(estimates, write_estimates, s, err);

	return r ? r : gn_save(differences, write_differences, s, err);
}
