/* SPDX-License-Identifier: MIT */
/* Plots the estimated mean of each metric against each topology key that a study varies. */
#include <math.h>

#include "store/reader.h"
#include "study/analysis/panels.h"
#include "study/analysis/reports.h"
#include "study/statistics.h"

#define AXIS_CHARS 28 /* characters that fit side by side along an axis */

/* Panel dimensions in plot units. Rotated category labels need the extra height WORDS. */
enum { PANEL_WIDTH = 312, PLOT_HEIGHT = 170, TITLE = 35, TICS = 68, WORDS = 50, KEY_WIDTH = 350 };

struct drawing {
	sqlite3 *db;
	struct gn_plot_script figure;
	FILE *f; /* the gnuplot script */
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
		gn_panel_line_style(d->f, i);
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

		gn_panel_place(d->f, (left + 68) / width, (left + PANEL_WIDTH - 12) / width,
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
		gn_panel_legend(&d->figure, 1 - (KEY_WIDTH - 20) / width, line_name, d->lines, d->lines->n);
	}
	fputs("unset multiplot\n", d->f);
	return 0;
}

static int draw_file(struct drawing d, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, d.lines->file);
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

/* Metrics without any mean are left out, because gnuplot fails on an empty plot. */
int gn_study_draw_estimates(const struct gn_analyzed_study *s, const char *dir, struct gn_err *err)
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
