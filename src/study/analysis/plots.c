/* SPDX-License-Identifier: MIT */
/* Draws the plots of a study: the growth plots, and the estimates against a varied key. */
#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "report/plot/plot.h"
#include "store/reader.h"
#include "study/analysis/coverage.h"
#include "study/analysis/fit.h"
#include "study/analysis/reports.h"
#include "study/statistics.h"
#include "study/tables.h"

/* ---- panels that share one set of lines and one legend ---- */

enum { NAME_COLUMNS = 34 };

/* Set the position of the next panel, in fractions of the whole plot. */
static void panel_place(FILE *f, double left, double right, double bottom, double top)
{
	fprintf(f,
		"set lmargin at screen %g\nset rmargin at screen %g\nset bmargin at screen %g\n"
		"set tmargin at screen %g\n",
		left, right, bottom, top);
}

/* Write the gnuplot style of line @i, with error bars. */
static void panel_line_style(FILE *f, size_t i)
{
	static const int marks[] = { 7, 5, 9, 13 }; /* circle, square, triangle, diamond */
	const size_t cycle = i / GN_PLOT_COLORS;

	fprintf(f,
		" with yerrorlines linecolor rgb '%s' linewidth 1.2 dashtype %s pointtype %d pointsize 0.5",
		gn_plot_palette[i % GN_PLOT_COLORS], cycle % 2 ? gn_plot_dashes : "1",
		marks[cycle / 2 % GN_ARRAY_LEN(marks)]);
}

/*
 * Draw the legend for @n lines as a separate panel, from the horizontal position @left to the right edge
 * of the plot. Inside a data panel, gnuplot would wrap a legend that is taller than the panel. The
 * callback @name returns the name of line i.
 */
static void panel_legend(struct gn_plot_script *figure, double left,
			 const char *(*name)(const void *context, size_t i), const void *context, size_t n)
{
	FILE *f = figure->script;

	panel_place(f, left, 0.99, 0.02, 0.98);
	fputs("unset border\nunset tics\nunset xlabel\nunset ylabel\nset key left top\nplot ", f);
	for (size_t i = 0; i < n; i++) {
		fprintf(f, "%s'+' using (0):(NaN):(0)", i ? ", " : "");
		panel_line_style(f, i);
		fputs(" title ", f);
		gn_plot_string(figure, name(context, i), NAME_COLUMNS);
	}
	fputc('\n', f);
}

/* ---- estimates against a varied key, with one panel per metric ---- */

#define AXIS_CHARS 28 /* characters that fit side by side along an axis */

/* Panel dimensions in plot units. Rotated category labels need the extra height WORDS. */
enum { PANEL_WIDTH = 312, PLOT_HEIGHT = 170, TITLE = 35, TICS = 68, WORDS = 50, KEY_WIDTH = 350 };

struct drawing {
	sqlite3 *db;
	struct gn_plot_script figure;
	FILE *f; /* the gnuplot script */
	/* Only for the estimates: */
	const struct gn_grid *grid;
	const struct gn_lines *lines;
	const struct gn_study_metric *metrics; /* only the metrics that are not constant */
	size_t n;
};

/* Write the data block "$d<metric>_<line>": x, mean, low, high, and whether any run is censored. */
static int line_data(const struct drawing *d, size_t metric, uint32_t line, struct gn_err *err)
{
	static const char sql[] =
		"SELECT coalesce(at_least, mean) AS y, coalesce(low, mean), coalesce(high, mean), censored > 0"
		" FROM estimate WHERE point = ? AND quantity = ? AND y IS NOT NULL";
	const struct gn_study_metric *m = &d->metrics[metric];
	int r = 0;

	fprintf(d->f, "$d%zu_%u << end_of_data\n", metric, line);
	for (size_t i = 0; i < d->grid->n; i++) {
		if (d->lines->places[i].line != line)
			continue;
		GN_EACH_ROW (q, d->db, sql, GN_ROW(gn_integer(d->grid->points[i].id), gn_text(m->key)), r,
			     err) {
			fprintf(d->f, "%.7g", d->lines->places[i].x);
			for (int k = 0; k < 3; k++)
				fprintf(d->f, " %.7g",
					gn_metric_display_value(m, sqlite3_column_double(q, k)));
			fprintf(d->f, " %d\n", sqlite3_column_int(q, 3));
		}
	}
	/* gnuplot fails on an empty data block. */
	fputs("NaN NaN NaN NaN NaN\nend_of_data\n", d->f);
	return r;
}

/* Return the distinct x values in ascending order. The caller frees them. */
static double *find_values(const struct drawing *d, size_t *ret_n)
{
	double *x = gn_alloc(d->grid->n, sizeof(*x));
	size_t n = 0, kept = 0;

	for (size_t i = 0; i < d->grid->n; i++)
		if (d->lines->places[i].line != GN_LINE_NONE)
			x[n++] = d->lines->places[i].x;
	gn_sort(x, n);
	for (size_t i = 0; i < n; i++)
		if (!i || x[i] != x[kept - 1])
			x[kept++] = x[i];
	*ret_n = kept;
	return x;
}

/* Put a tic at each value, unless the labels would overlap. */
static void number_axis(const struct drawing *d)
{
	const bool log = d->lines->logarithmic;
	size_t n;
	GN_CLEANUP(gn_free_p) double *x = find_values(d, &n);
	bool labels_fit = true;

	const double from = log ? log10(x[0]) : x[0], to = log ? log10(x[n - 1]) : x[n - 1];
	const double margin = 0.05 * (to - from);
	const double label_chars = (double)snprintf(NULL, 0, "%.7g", x[n - 1]) + 1;

	for (size_t i = 1; i < n; i++)
		labels_fit &= (log ? log10(x[i] / x[i - 1]) : x[i] - x[i - 1]) >
			      label_chars / AXIS_CHARS * (to - from);
	if (log)
		fprintf(d->f, "set logscale x\nset xrange [%.7g:%.7g]\nset xtics ", pow(10, from - margin),
			pow(10, to + margin));
	else
		fprintf(d->f, "set xrange [%.7g:%.7g]\nset xtics ", from - margin, to + margin);
	for (size_t i = 0; i < n && labels_fit; i++)
		fprintf(d->f, "%s%.7g", i ? ", " : "(", x[i]);
	fputs(labels_fit ? ")\n" : "autofreq\n", d->f);
}

static void category_axis(const struct drawing *d)
{
	const struct gn_lines *l = d->lines;

	fprintf(d->f, "set xrange [-0.5:%g]\nset xtics %s(", (double)l->n_categories - 0.5,
		l->rotate_labels ? "rotate by 30 right " : "");
	for (size_t i = 0; i < l->n_categories; i++) {
		fputs(i ? ", " : "", d->f);
		gn_plot_tic_label(&d->figure, l->categories[i], 24);
		fprintf(d->f, " %zu", i);
	}
	fputs(")\n", d->f);
}

static void panel(const struct drawing *d, size_t metric)
{
	const struct gn_study_metric *m = &d->metrics[metric];
	const char *separator = "plot ";
	char title[sizeof(m->title) + sizeof(" (s)")];

	snprintf(title, sizeof(title), "%s%s", m->title, m->is_time ? " (s)" : "");
	fputs("set title ", d->f);
	gn_plot_string(&d->figure, title, SIZE_MAX);
	fputs(" offset 0, -0.6\n", d->f);
	for (size_t i = 0; i < d->lines->n; i++) {
		fprintf(d->f, "%s$d%zu_%zu using 1:($5 > 0 ? NaN : $2):3:4", separator, metric, i);
		panel_line_style(d->f, i);
		/* Hollow markers show means that are too low because of censored runs. */
		fprintf(d->f,
			", '' using 1:($5 > 0 ? $2 : NaN) with points pointtype 6 pointsize 0.6 linecolor rgb '%s'",
			gn_plot_palette[i % GN_PLOT_COLORS]);
		separator = ", ";
	}
	fputc('\n', d->f);
}

static double panel_height(const struct gn_lines *l)
{
	return TITLE + PLOT_HEIGHT + TICS + (l->rotate_labels ? WORDS : 0);
}

/* Each group of metrics forms one row of panels. */
static void panels(const struct drawing *d, size_t rows, double width)
{
	const double height = panel_height(d->lines) * (double)rows;
	size_t row = 0, column = 0;

	for (size_t i = 0; i < d->n; i++, column++) {
		if (i && d->metrics[i].group != d->metrics[i - 1].group) {
			row++;
			column = 0;
		}
		const double left = (double)column * PANEL_WIDTH;
		const double top = height - TITLE - panel_height(d->lines) * (double)row;

		panel_place(d->f, (left + 68) / width, (left + PANEL_WIDTH - 12) / width,
			    (top - PLOT_HEIGHT) / height, top / height);
		panel(d, i);
	}
}

static const char *line_name(const void *lines, size_t i)
{
	return ((const struct gn_lines *)lines)->names[i];
}

static int draw(struct drawing *d, size_t rows, double width, struct gn_err *err)
{
	int r = 0;

	for (size_t i = 0; i < d->n && !r; i++)
		for (uint32_t line = 0; line < d->lines->n && !r; line++)
			r = line_data(d, i, line, err);
	if (r)
		return r;
	gn_plot_style(&d->figure);
	fputs("set multiplot\nunset key\nset yrange [0:*]\nset xlabel offset 0, 0.4 ", d->f);
	gn_plot_string(&d->figure, d->lines->title, 40);
	fputc('\n', d->f);
	if (d->lines->categories)
		category_axis(d);
	else
		number_axis(d);
	panels(d, rows, width);
	if (d->lines->n > 1) {
		fputs("unset title\nunset logscale\nset xrange [0:1]\nset yrange [0:1]\n", d->f);
		panel_legend(&d->figure, 1 - (KEY_WIDTH - 20) / width, line_name, d->lines, d->lines->n);
	}
	fputs("unset multiplot\n", d->f);
	return 0;
}

static int draw_file(struct drawing d, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/figures/%s", dir, d.lines->file);
	GN_CLEANUP(gn_plot_done) struct gn_plot_script figure = { 0 };
	size_t rows = 1, columns = 1, column = 1;

	for (size_t i = 1; i < d.n; i++) {
		const bool same = d.metrics[i].group == d.metrics[i - 1].group;

		rows += !same;
		column = same ? column + 1 : 1;
		columns = GN_MAX(columns, column);
	}
	const size_t width = columns * PANEL_WIDTH + (d.lines->n > 1 ? KEY_WIDTH : 0);
	int r = gn_plot_begin(&figure, path, (unsigned)width,
			      (unsigned)(panel_height(d.lines) * (double)rows), err);

	if (r)
		return r;
	d.figure = figure;
	d.f = figure.script;
	r = draw(&d, rows, (double)width, err);
	return r ? r : gn_plot_end(&figure, err);
}

/* Plot the estimated mean of each metric against each topology key that the study varies. Metrics without any
 * mean are left out, because gnuplot fails on an empty plot. */
static int draw_estimates(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err)
{
	static const char sql[] =
		"SELECT 1 FROM estimate WHERE quantity = ? AND coalesce(at_least, mean) NOT NULL LIMIT 1";
	GN_CLEANUP(gn_free_p) struct gn_study_metric *metrics = gn_alloc(s->n_metrics, sizeof(*metrics));
	struct drawing d = { .db = s->db, .grid = &s->grid, .metrics = metrics };
	int r = 0;

	for (size_t i = 0; i < s->n_metrics; i++)
		GN_EACH_ROW (q, s->db, sql, GN_ROW(gn_text(s->metrics[i].key)), r, err)
			if (!s->metrics[i].constant)
				metrics[d.n++] = s->metrics[i];
	for (d.lines = s->plots; d.lines < s->plots + s->n_plots && d.n && !r; d.lines++)
		r = draw_file(d, dir, err);
	return r;
}

/* ---- growth: data and axes ---- */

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

/* ---- growth: all series in one plot ---- */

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
		panel_line_style(d->f, i);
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
			panel_place(d->f, column ? 0.4 : 0.055, column ? 0.68 : 0.335, row ? 0.1 : 0.59,
				    row ? 0.49 : 0.98);
			n_axis(d, &axes[column], low, high);
			all_series_panel(d, &axes[column], quantiles[row], s, n);
		}
	panel_legend(&d->figure, 0.69, series_name, s, n);
	fputs("unset multiplot\n", d->f);
	return r;
}

/* ---- growth: one series ---- */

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
		panel_place(d->f, column ? 0.57 : 0.07, column ? 0.98 : 0.48, 0.63, 0.98);
		n_axis(d, &axes[column], low, high);
		times_panel(d, &axes[column], s->id);
	}
	panel_place(d->f, 0.07, 0.37, 0.08, 0.46);
	coverage_panel(d, s->id, low, high);
	panel_place(d->f, 0.63, 0.98, 0.08, 0.46);
	n_axis(d, &axes[0], low, high);
	fputs("set xlabel 'N in the middle of the window'\n", d->f);
	lambda_panel(d, s->id);
	fputs("unset multiplot\n", d->f);
	return r;
}

/* ---- files ---- */

/* Draw the comparison of all @n series if @all is set, otherwise the plot of the single series @s. */
static int draw_growth_file(sqlite3 *db, const char *path, const struct series *s, size_t n, bool all,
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

static int draw_growth(sqlite3 *db, const char *dir, struct gn_err *err)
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
		r = draw_growth_file(db, all, s, n, true, err);
	for (size_t i = 0; i < n; i++) {
		GN_CLEANUP(gn_free_p) char *one = gn_format("%s/series-%lld.svg", dir, (long long)s[i].id);

		r = r ? r : draw_growth_file(db, one, &s[i], 1, false, err);
		free(s[i].name);
	}
	return r;
}

int gn_study_draw(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/figures", dir);

	if (mkdir(path, 0777) < 0 && errno != EEXIST)
		return gn_fail(err, -errno, "cannot create directory %s: %m", path);
	const int r = s->grid.has_laws ? draw_growth(s->db, path, err) : 0;

	return r ? r : draw_estimates(s, dir, err);
}
