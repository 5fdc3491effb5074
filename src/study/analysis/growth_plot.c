/* SPDX-License-Identifier: MIT */
/* Plots how the spreading times of a study grow with the number of nodes, beside the fitted laws. */
#include <math.h>
#include <string.h>

#include "store/reader.h"
#include "study/analysis/coverage.h"
#include "study/analysis/fit.h"
#include "study/analysis/panels.h"
#include "study/analysis/reports.h"
#include "study/tables.h"

struct drawing {
	sqlite3 *db;
	struct gn_plot_script figure;
	FILE *f; /* the gnuplot script */
};

/* ---- data and axes ---- */

static double log_log_of(double n)
{
	return log(log(n));
}

/* A horizontal axis for the cluster size N. */
static const struct axis {
	const char *title;
	double (*x)(double n);
	const char *column; /* x() as a gnuplot expression of the first column */
	const char *l;	    /* ln N as a gnuplot expression of x */
} axes[] = {
	{ "N, on a scale of log N", log10, "(log10($1))", "(x*log(10))" },
	{ "N, on a scale of log log N", log_log_of, "(log(log($1)))", "exp(x)" },
};

/* Write the gnuplot data block "$<name><series>_<number>" with the rows of @sql for ?1 = @series and ?2 =
 * @number. */
static int data(struct drawing *d, const char *name, int64_t series, int number, const char *sql,
		struct gn_err *err)
{
	int r = 0;

	fprintf(d->f, "$%s%lld_%d << end_of_data\n", name, (long long)series, number);
	GN_EACH_ROW (q, d->db, sql, GN_ROW(gn_integer(series), gn_integer(number)), r, err) {
		for (int i = 0; i < sqlite3_column_count(q); i++)
			fprintf(d->f, "%.7g ", sqlite3_column_double(q, i));
		fputc('\n', d->f);
	}
	/* gnuplot fails on an empty data block. */
	fputs("NaN NaN NaN NaN NaN\nend_of_data\n", d->f);
	return r;
}

/* The columns are N, rounds, standard error, whether the size is fitted, and the number of censored runs. */
static int growth_data(struct drawing *d, int64_t series, int quantile, struct gn_err *err)
{
	return data(
		d, "growth", series, quantile,
		"SELECT n, rounds, coalesce(rounds_se, 0), fitted, censored FROM growth WHERE series = ?1 AND quantile = ?2"
		" AND rounds IS NOT NULL AND n > 1 ORDER BY n",
		err);
}

/* The columns are the smallest and largest N of a window, lambda, and its interval. */
static int window_data(struct drawing *d, int64_t series, int quantile, struct gn_err *err)
{
	return data(d, "window", series, quantile,
		    "SELECT n_low, n_high, lambda, low, high FROM window WHERE series = ?1 AND quantile = ?2"
		    " ORDER BY n_low",
		    err);
}

/* Write the coverage curve of one size. The columns are rounds, percent and log10 N. */
static void size_data(void *f, int64_t n, double end, const double percent[GN_COVERAGE_STEPS + 1])
{
	for (int i = 0; i <= GN_COVERAGE_STEPS; i++)
		fprintf(f, "%.7g %.7g %.7g\n", end * i / GN_COVERAGE_STEPS, percent[i], log10((double)n));
	fputc('\n', f); /* a blank line ends the curve */
}

static int coverage_data(struct drawing *d, int64_t series, struct gn_err *err)
{
	fprintf(d->f, "$coverage%lld << end_of_data\n", (long long)series);
	int r = gn_study_coverage(d->db, series, size_data, d->f, err);

	fputs("NaN NaN NaN\nend_of_data\n", d->f);
	return r;
}

/* Put tics at powers of ten, and also at 2 and 5 if the range is less than two decades. */
static void n_axis(struct drawing *d, const struct axis *axis, double low, double high)
{
	static const char *const digits[] = { "⁰", "¹", "²", "³", "⁴", "⁵", "⁶", "⁷", "⁸", "⁹" };
	const bool wide = high >= 99 * low;
	const char *separator = "";

	fprintf(d->f, "set xlabel '%s'\nset xrange [%.7g:%.7g]\nset xtics (", axis->title,
		axis->x(low / 1.15), axis->x(high * 1.15));
	for (int power = 0; power < 10; power++)
		for (int digit = 1; digit <= (wide ? 1 : 5); digit += digit == 2 ? 3 : 1) {
			double n = digit * pow(10, power);

			if (n < low * 0.999 || n > high * 1.001)
				continue;
			if (wide && power > 3)
				fprintf(d->f, "%s'10%s' %.7g", separator, digits[power], axis->x(n));
			else
				fprintf(d->f, "%s'%.0f' %.7g", separator, n, axis->x(n));
			separator = ", ";
		}
	fputs(")\n", d->f);
}

/* Find the range of sizes of a series, or of all series if @series is 0. */
static int n_range(struct drawing *d, int64_t series, double *low, double *high, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(d->db, "SELECT min(n), max(n) FROM growth WHERE n > 1 AND ?1 IN (series, 0)",
				 GN_ROW(gn_integer(series)), &q, err);

	if (r)
		return r;
	*low = GN_MAX(sqlite3_column_double(q, 0), 2);
	*high = GN_MAX(sqlite3_column_double(q, 1), 2 * *low);
	return 0;
}

/* Set the range of the vertical axis, in rounds. A @series or @quantile of 0 means all. */
static int rounds_axis(struct drawing *d, int64_t series, int quantile, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(d->db,
				 "SELECT max(rounds + coalesce(rounds_se, 0)) FROM growth"
				 " WHERE n > 1 AND ?1 IN (series, 0) AND ?2 IN (quantile, 0)",
				 GN_ROW(gn_integer(series), gn_integer(quantile)), &q, err);

	if (!r)
		fprintf(d->f, "set yrange [0:%.7g]\n", 1.05 * GN_MAX(sqlite3_column_double(q, 0), 0.1));
	return r;
}

static const char *color(size_t i)
{
	return gn_plot_palette[i % GN_PLOT_COLORS];
}

/* ---- all series in one plot ---- */

struct series {
	int64_t id;
	char *name;
};

/* Sizes with censored runs are omitted, because their means are too low. */
static void all_series_panel(struct drawing *d, const struct axis *axis, int quantile, const struct series *s,
			     size_t n)
{
	fprintf(d->f, "set ylabel 'T%d (rounds)' offset 1\nplot ", quantile);
	for (size_t i = 0; i < n; i++) {
		fprintf(d->f, "%s$growth%lld_%d using %s:($5 > 0 ? NaN : $2):3", i ? ", " : "",
			(long long)s[i].id, quantile, axis->column);
		gn_panel_line_style(d->f, i);
	}
	fputc('\n', d->f);
}

static const char *series_name(const void *series, size_t i)
{
	return ((const struct series *)series)[i].name;
}

static int draw_all_series(struct drawing *d, const struct series *s, size_t n, struct gn_err *err)
{
	static const int quantiles[] = { 50, 100 };
	double low, high;
	int r = n_range(d, 0, &low, &high, err);

	for (size_t i = 0; i < n && !r; i++)
		for (size_t k = 0; k < GN_ARRAY_LEN(quantiles) && !r; k++)
			r = growth_data(d, s[i].id, quantiles[k], err);
	if (r)
		return r;
	gn_plot_style(&d->figure);
	fputs("set multiplot\nunset key\n", d->f);
	for (size_t row = 0; row < GN_ARRAY_LEN(quantiles) && !r; row++)
		for (size_t column = 0; column < GN_ARRAY_LEN(axes) && !r; column++) {
			r = rounds_axis(d, 0, quantiles[row], err);
			gn_panel_place(d->f, column ? 0.4 : 0.055, column ? 0.68 : 0.335, row ? 0.1 : 0.59,
				       row ? 0.49 : 0.98);
			n_axis(d, &axes[column], low, high);
			all_series_panel(d, &axes[column], quantiles[row], s, n);
		}
	gn_panel_legend(&d->figure, 0.69, series_name, s, n);
	fputs("unset multiplot\n", d->f);
	return r;
}

/* ---- one series ---- */

/* Define the fitted laws of one quantile as gnuplot functions of ln N. */
static int define_laws(struct drawing *d, int64_t series, int quantile, struct gn_err *err)
{
	int r = 0;

	fprintf(d->f, "law0_%d(l) = NaN\nlaw1_%d(l) = NaN\nlaw2_%d(l) = NaN\n", quantile, quantile, quantile);
	GN_EACH_ROW (q, d->db, "SELECT law, a, b FROM fit WHERE series = ? AND quantile = ?",
		     GN_ROW(gn_integer(series), gn_integer(quantile)), r, err)
		for (int law = 0; law <= GN_LAW_LOG_LOG; law++)
			if (!strcmp(gn_db_text(q, 0), gn_law_names[law]))
				fprintf(d->f, "law%d_%d(l) = %.9g + %.9g * %s\n", law, quantile,
					sqlite3_column_double(q, 1), sqlite3_column_double(q, 2),
					(const char *[]){ "l", "sqrt(l)", "log(l)" }[law]);
	return r;
}

static const char *const law_dashes[] = { "1", "(2,4)", "(10,5)" };

static void times_panel(struct drawing *d, const struct axis *axis, int64_t series)
{
	fputs("set ylabel 'time (rounds)' offset 1\nplot ", d->f);
	for (int i = 0; i < GN_STUDY_N_QUANTILES; i++) {
		const int quantile = gn_study_quantiles[i];

		for (int law = 0; law <= GN_LAW_LOG_LOG; law++)
			fprintf(d->f,
				"law%d_%d(%s) with lines linecolor rgb '%s' dashtype %s linewidth 1 notitle, ",
				law, quantile, axis->l, color((size_t)i), law_dashes[law]);
		/* Filled markers show the fitted sizes. */
		fprintf(d->f,
			"$growth%lld_%d using %s:($4 > 0 ? $2 : NaN):3 with yerrorbars linecolor rgb '%s' pointtype 7"
			" pointsize 0.6 title 'T%d', "
			"'' using %s:($4 > 0 ? NaN : $2) with points linecolor rgb '%s' pointtype 6 pointsize 0.6 notitle, ",
			(long long)series, quantile, axis->column, color((size_t)i), quantile, axis->column,
			color((size_t)i));
	}
	for (int law = 0; law <= GN_LAW_LOG_LOG; law++)
		fprintf(d->f, "NaN with lines linecolor rgb '#404040' dashtype %s title '%s'%s",
			law_dashes[law], gn_law_names[law], law < GN_LAW_LOG_LOG ? ", " : "\n");
	fputs("unset key\n", d->f);
}

static void coverage_panel(struct drawing *d, int64_t series, double low, double high)
{
	fprintf(d->f,
		"set xlabel 'time since the event was published (rounds)'\n"
		"set xtics autofreq\n"
		"set xrange [0:*]\n"
		"set ylabel 'informed nodes (%%)' offset 1\nset yrange [0:100]\n"
		"set palette defined (0 '#56b4e9', 0.5 '#0072b2', 1 '#d55e00')\n"
		"set cbrange [%.7g:%.7g]\n"
		"set cbtics 1 format '%%.0f' scale 0.3\n"
		"set cblabel 'log10 N' offset 0.6\n"
		"set colorbox vertical user origin 0.38, 0.12 size 0.012, 0.3\n"
		"plot $coverage%lld using 1:2:3 with lines palette linewidth 1\n",
		log10(low), log10(high), (long long)series);
}

/* Plot lambda at the center of each window, with the quantiles side by side. Triangles at the edge mark
 * values that are out of range. */
static void lambda_panel(struct drawing *d, int64_t series)
{
	fputs("set ylabel 'lambda' offset 1\nset yrange [-1.5:2.5]\n"
	      "set ytics (-1, 'log log N   0' 0, 'sqrt(log N)   ½' 0.5, 'log N   1' 1, 2)\nplot ",
	      d->f);
	for (int i = 0; i < GN_STUDY_N_QUANTILES; i++) {
		const double offset = 0.03 * (i - 1.5);

		fprintf(d->f,
			"%s$window%lld_%d using (log10($1 * $2) / 2 + %g):3:4:5 with yerrorbars linecolor rgb '%s'"
			" pointtype 7 pointsize 0.6 notitle",
			i ? ", " : "", (long long)series, gn_study_quantiles[i], offset, color((size_t)i));
		for (int up = 0; up < 2; up++)
			fprintf(d->f,
				", '' using (log10($1 * $2) / 2 + %g):(%s ? %s : NaN) with points linecolor rgb '%s'"
				" pointtype %d pointsize 0.9 notitle",
				offset, up ? "$3 > 2.5" : "$3 < -1.5", up ? "2.42" : "-1.42",
				color((size_t)i), up ? 9 : 11);
	}
	fputc('\n', d->f);
}

static int series_data(struct drawing *d, int64_t series, struct gn_err *err)
{
	int r = coverage_data(d, series, err);

	for (int i = 0; i < GN_STUDY_N_QUANTILES && !r; i++) {
		r = growth_data(d, series, gn_study_quantiles[i], err);
		if (!r)
			r = window_data(d, series, gn_study_quantiles[i], err);
		if (!r)
			r = define_laws(d, series, gn_study_quantiles[i], err);
	}
	return r;
}

static int draw_series(struct drawing *d, const struct series *s, struct gn_err *err)
{
	double low, high;
	int r = n_range(d, s->id, &low, &high, err);

	if (!r)
		r = series_data(d, s->id, err);
	if (r)
		return r;
	gn_plot_style(&d->figure);
	r = rounds_axis(d, s->id, 0, err);
	fputs("set multiplot\nset key at screen 0.5, 0.51 center center maxrows 1 width -2\n", d->f);
	for (size_t column = 0; column < GN_ARRAY_LEN(axes); column++) {
		gn_panel_place(d->f, column ? 0.57 : 0.07, column ? 0.98 : 0.48, 0.63, 0.98);
		n_axis(d, &axes[column], low, high);
		times_panel(d, &axes[column], s->id);
	}
	gn_panel_place(d->f, 0.07, 0.37, 0.08, 0.46);
	coverage_panel(d, s->id, low, high);
	gn_panel_place(d->f, 0.63, 0.98, 0.08, 0.46);
	n_axis(d, &axes[0], low, high);
	fputs("set xlabel 'N in the middle of the window'\n", d->f);
	lambda_panel(d, s->id);
	fputs("unset multiplot\n", d->f);
	return r;
}

/* ---- files ---- */

/* Draw the comparison of all @n series if @all is set, otherwise the plot of the single series @s. */
static int draw_file(sqlite3 *db, const char *path, const struct series *s, size_t n, bool all,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_plot_done) struct gn_plot_script figure = { 0 };
	int r = gn_plot_begin(&figure, path, all ? 1350 : 1200, 900, err);

	if (r)
		return r;
	struct drawing d = { .db = db, .figure = figure, .f = figure.script };

	r = all ? draw_all_series(&d, s, n, err) : draw_series(&d, s, err);
	return r ? r : gn_plot_end(&figure, err);
}

int gn_study_draw_growth(sqlite3 *db, const char *dir, struct gn_err *err)
{
	static const char sql[] = "SELECT s.id, " GN_SERIES_NAME
				  " FROM series AS s WHERE id IN (SELECT series FROM growth) ORDER BY id";
	GN_CLEANUP(gn_free_p) char *all = gn_format("%s/growth.svg", dir);
	GN_CLEANUP(gn_free_p) struct series *s = NULL;
	size_t n = 0, cap = 0;
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		*GN_APPEND(s, n, cap) =
			(struct series){ sqlite3_column_int64(q, 0), gn_strdup(gn_db_text(q, 1)) };
	if (!r && n)
		r = draw_file(db, all, s, n, true, err);
	for (size_t i = 0; i < n; i++) {
		GN_CLEANUP(gn_free_p) char *one = gn_format("%s/series-%lld.svg", dir, (long long)s[i].id);

		r = r ? r : draw_file(db, one, &s[i], 1, false, err);
		free(s[i].name);
	}
	return r;
}
