/* SPDX-License-Identifier: MIT */
/* The failure detection plot: the fraction of the other members that consider a member dead, over the time
 * since its absence began. */
#include <inttypes.h>

#include "report/format.h"
#include "report/plot/detection_curves.h"
#include "report/plot/plot.h"
#include "report/report.h"
#include "store/membership/belief_rows.h"
#include "store/reader.h"

enum {
	EACH_MAX = GN_PLOT_COLORS, /* with more absences, plot a median and a band per kind of absence */
	GRID = 300,		   /* number of times at which the medians and bands are sampled */
	POINTS_MAX = 2000,	   /* per curve; exceeds the width of the plot in pixels */
	KINDS = GN_PARTITIONED + 1,
};

struct figure {
	const struct gn_plot_script *figure;
	FILE *f; /* the gnuplot script */
	struct gn_detection_curves curves;
	double unit_ns, x_max; /* unit and end of the x axis */
	const char *unit;
};

/* ---- the axis ---- */

/* Return the time at which the curve reached its maximum, considering only times up to @until. */
static int64_t peak_time(const struct gn_curve *c, int64_t until)
{
	int64_t highest = 0, t = 0;

	for (size_t i = 0; i < c->n && c->points[i].t <= until; i++)
		if (c->points[i].informed > highest) {
			highest = c->points[i].informed;
			t = c->points[i].t;
		}
	return t;
}

/* Fit the x axis to all detections, and to the recoveries too unless they would dwarf the detections. */
static void choose_axis(struct figure *g)
{
	int64_t noticed = 0, back = 0;

	for (size_t i = 0; i < g->curves.gone.n; i++) {
		const struct gn_detection *d = &g->curves.absences[i];
		const int64_t t = peak_time(&g->curves.gone.curves[i], gn_absence_length(d));

		noticed = GN_MAX(noticed, t);
		if (d->back != GN_NEVER)
			back = GN_MAX(back, gn_absence_length(d) + (int64_t)d->back);
	}
	if (g->curves.gone.n <= EACH_MAX && back <= 6 * noticed)
		noticed = GN_MAX(noticed, back);
	if (!noticed)
		noticed = GN_MAX(back, (int64_t)GN_SEC);
	g->unit_ns = noticed < 2000000000 ? 1e6 : 1e9;
	g->unit = noticed < 2000000000 ? "ms" : "s";
	g->x_max = (double)noticed / g->unit_ns * 1.06;
}

static const char dots[] = "(3,3)";

static void frame(const struct figure *g)
{
	fprintf(g->f, "set xrange [0:%.7g]\nset yrange [0:100]\n", g->x_max);
	fprintf(g->f, "set xlabel 'time since the outage or partition began (%s)'\n", g->unit);
	fputs("set ylabel 'members that declared it dead (%)'\n", g->f);
	gn_plot_style(g->figure);
	fputs(g->figure->format ? "set key below height 1.2 maxcols 2\n"
				: "set key below maxcols 1\nset tics nomirror\n",
	      g->f);
}

/* ---- one curve per absence ---- */

/* Write the steps of a curve. Steps closer than a pixel are merged. */
static void data(const struct figure *g, const char *name, size_t i, const struct gn_curve *c)
{
	const int64_t apart = (int64_t)(g->x_max * g->unit_ns / POINTS_MAX);
	int64_t drawn = 0;

	fprintf(g->f, "$%s%zu << end\n0 0\n", name, i);
	for (size_t k = 0; k < c->n; k++) {
		if (c->n > POINTS_MAX && k + 1 < c->n && c->points[k + 1].t < drawn + apart)
			continue;
		drawn = c->points[k].t;
		fprintf(g->f, "%.7g %.4g\n", (double)drawn / g->unit_ns,
			(double)c->points[k].informed * 100 / GN_DETECTION_SCALE);
	}
	fprintf(g->f, "%.7g %.4g\nend\n", GN_MIN(g->x_max, (double)c->observed / g->unit_ns),
		(double)gn_curve_informed(c) * 100 / GN_DETECTION_SCALE);
}

/* Write a title such as "n7 killed at 5.000 s: all after 5.900 s" or "n7 killed at 5.000 s: 7 of 8
 * others". */
static void print_title(const struct figure *g, const struct gn_detection *d)
{
	GN_CLEANUP(gn_free_p)
	char *name =
		gn_absence_text(gn_absence_name(d->what),
				d->subject == GN_NO_MEMBER ? NULL : g->curves.run.names[d->subject], d->t);

	if (d->dead.all == GN_NEVER)
		gn_plot_legend(g->figure, "%s: %" PRIu64 " of %" PRIu64 " %s", name, d->changed, d->beliefs,
			       d->subject == GN_NO_MEMBER ? "beliefs" : "others");
	else
		gn_plot_legend(g->figure, "%s: all after %s", name, GN_DURATION((int64_t)d->dead.all));
}

static void print_line(const struct figure *g, const char *data_name, int column, const char *color,
		       bool dotted)
{
	fprintf(g->f, "%s using 1:%d with steps", data_name, column);
	if (g->figure->format)
		fprintf(g->f, " linewidth %s linecolor rgb '%s' dashtype %s", dotted ? "1.2" : "1.6", color,
			dotted ? dots : "1");
}

static void mark_recovery(const struct figure *g, size_t i)
{
	const struct gn_detection *d = &g->curves.absences[i];

	if (d->until == GN_NEVER || !g->figure->format)
		return;
	fprintf(g->f,
		", '+' using (%.7g):(%.4g) every ::::0 with points pointtype 6 pointsize 1.5 linecolor rgb '%s'"
		" notitle",
		(double)gn_absence_length(d) / g->unit_ns,
		(double)gn_curve_at(&g->curves.gone.curves[i], gn_absence_length(d)) * 100 /
			GN_DETECTION_SCALE,
		gn_plot_palette[i]);
}

static void plot_each_absence(const struct figure *g)
{
	char name[32];

	for (size_t i = 0; i < g->curves.gone.n; i++) {
		data(g, "gone", i, &g->curves.gone.curves[i]);
		data(g, "doubted", i, &g->curves.doubted.curves[i]);
	}
	fputs("plot ", g->f);
	for (size_t i = 0; i < g->curves.gone.n; i++) {
		snprintf(name, sizeof(name), "%s$doubted%zu", i ? ", " : "", i);
		if (g->figure->format) {
			print_line(g, name, 2, gn_plot_palette[i], true);
			fputs(" notitle, ", g->f);
		}
		snprintf(name, sizeof(name), "%s$gone%zu", i && !g->figure->format ? ", " : "", i);
		print_line(g, name, 2, gn_plot_palette[i], false);
		print_title(g, &g->curves.absences[i]);
		mark_recovery(g, i);
	}
}

/* ---- medians and bands ---- */

/* Store shallow copies of the curves of one kind of absence in @ret, each limited to the length of its
 * absence. */
static size_t choose_kind(const struct figure *g, const struct gn_curves *from, enum gn_member_status kind,
			  struct gn_curve *ret)
{
	size_t n = 0;

	for (size_t i = 0; i < from->n; i++)
		if (g->curves.absences[i].what == kind) {
			ret[n] = from->curves[i];
			ret[n].observed = GN_MIN(ret[n].observed, gn_absence_length(&g->curves.absences[i]));
			n++;
		}
	return n;
}

/* Write the quantiles for one kind of absence, for as long as half of the absences last. Return: their
 * number. */
static int kind_data(const struct figure *g, enum gn_member_status kind)
{
	GN_CLEANUP(gn_free_p) struct gn_curve *gone = gn_alloc(g->curves.gone.n, sizeof(*gone));
	GN_CLEANUP(gn_free_p) struct gn_curve *doubted = gn_alloc(g->curves.gone.n, sizeof(*doubted));
	const struct gn_curves g_all = { .curves = gone, .n = choose_kind(g, &g->curves.gone, kind, gone) };
	const struct gn_curves d_all = { .curves = doubted,
					 .n = choose_kind(g, &g->curves.doubted, kind, doubted) };

	if (!g_all.n)
		return 0;
	const int64_t end = gn_curves_half_observed(&g_all);

	fprintf(g->f, "$kind%d << end\n", kind);
	for (int i = 0; i <= GRID; i++) {
		const int64_t t = (int64_t)(g->x_max * g->unit_ns * i / GRID);
		const double percent = 100.0 / GN_DETECTION_SCALE;

		if (t > end)
			break;
		fprintf(g->f, "%.7g %.4g %.4g %.4g %.4g\n", (double)t / g->unit_ns,
			gn_curves_quantile(&g_all, t, 5) * percent,
			gn_curves_quantile(&g_all, t, 50) * percent,
			gn_curves_quantile(&g_all, t, 95) * percent,
			gn_curves_quantile(&d_all, t, 50) * percent);
	}
	fputs("end\n", g->f);
	return (int)g_all.n;
}

static void medians_and_bands(const struct figure *g)
{
	int n[KINDS] = { 0 };
	const char *comma = "plot ";
	char name[32];

	for (int kind = GN_PAUSED; kind < KINDS; kind++)
		n[kind] = kind_data(g, (enum gn_member_status)kind);
	for (int kind = GN_PAUSED; kind < KINDS; kind++) {
		const char *color = gn_plot_palette[kind - GN_PAUSED];

		if (!n[kind])
			continue;
		snprintf(name, sizeof(name), "$kind%d", kind);
		fputs(comma, g->f);
		if (g->figure->format) {
			fprintf(g->f,
				"%s using 1:2:4 with filledcurves fillcolor rgb '%s' fillstyle transparent solid 0.2"
				" noborder notitle, ",
				name, color);
			print_line(g, name, 5, color, true);
			fputs(" notitle, ", g->f);
		}
		print_line(g, name, 3, color, false);
		fprintf(g->f, n[kind] > 1 ? " title '%s: median of %d'" : " title '%s: %d'",
			gn_absence_name((enum gn_member_status)kind), n[kind]);
		comma = ", ";
	}
}

/* ---- the plot ---- */

static void finish_legend(const struct figure *g)
{
	if (g->figure->format)
		fprintf(g->f,
			", NaN with lines linewidth 1.2 linecolor rgb '#404040' "
			"dashtype %s title 'suspected or declared dead'",
			dots);
	if (g->figure->format && g->curves.gone.n <= EACH_MAX)
		fputs(", NaN with points pointtype 6 pointsize 1.5 linecolor rgb "
		      "'#404040' title 'end of the outage'",
		      g->f);
	else if (g->figure->format)
		fputs(", NaN with lines linecolor rgb 'white' title "
		      "'bands: 5 to 95 % of the outages'",
		      g->f);
	fputc('\n', g->f);
}

static void draw(struct figure *g, sqlite3 *db)
{
	g->f = g->figure->script;
	choose_axis(g);
	frame(g);
	gn_plot_titles(g->figure, db, g->curves.run.n);
	if (g->curves.gone.n <= EACH_MAX)
		plot_each_absence(g);
	else
		medians_and_bands(g);
	finish_legend(g);
}

int gn_plot_members(const char *path, const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_plot_done) struct gn_plot_script figure = { 0 };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct figure g = { .figure = &figure };
	int r = gn_run_open(path, &db, err);

	if (!r)
		r = gn_detection_curves_load(db, &g.curves, err);
	if (!r) /* each absence adds a legend line below the axes */
		r = gn_plot_begin(&figure, out, 800,
				  500 + (g.curves.gone.n <= EACH_MAX ? 20 * (unsigned)g.curves.gone.n : 0),
				  err);
	if (!r) {
		draw(&g, db);
		r = gn_plot_end(&figure, err);
	}
	gn_detection_curves_done(&g.curves);
	return r;
}
