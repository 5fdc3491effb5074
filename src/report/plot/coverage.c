/* SPDX-License-Identifier: MIT */
/* Plots the spread of a run's events over time, with markers for the faults. */
#include <inttypes.h>
#include <math.h>
#include <sqlite3.h>
#include <string.h>

#include "report/commands.h"
#include "report/format.h"
#include "report/plot/plot.h"
#include "store/curves.h"
#include "store/reader.h"
#include "util/arena.h"

/* ---- markers, such as "kill n7", for the faults that were injected while an event was spreading ---- */

struct fault_mark {
	int64_t event, t; /* event ID; time in ns since the event was published */
	const char *text; /* label such as "kill n7" */
	size_t others;	  /* number of further faults merged into this marker */
};

struct fault_marks {
	struct fault_mark *marks; /* sorted by event, then by time */
	size_t n, cap;
};

/* Load the markers of the faults within @until ns after the publication of each event. Faults less than
 * @min_gap ns apart share one marker. The caller zeroes @ret and frees its array, even after a failure. */
static int load_fault_marks(sqlite3 *db, int64_t until, int64_t min_gap, struct gn_arena *texts,
			    struct fault_marks *ret, struct gn_err *err)
{
	static const char sql[] =
		"SELECT e.id, a.t_ns - e.t_ns, a.what || coalesce(' ' || a.target, '') FROM event AS e"
		" JOIN action AS a ON a.t_ns BETWEEN e.t_ns AND e.t_ns + ?"
		" WHERE a.what NOT IN ('publish', 'unpublished') ORDER BY e.id, a.t_ns, a.rowid";
	struct fault_mark *last = NULL;
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_ROW(gn_integer(until)), r, err) {
		const int64_t event = sqlite3_column_int64(q, 0), t = sqlite3_column_int64(q, 1);

		if (last && last->event == event && t - last->t < min_gap) {
			last->others++;
		} else {
			last = GN_APPEND(ret->marks, ret->n, ret->cap);
			*last = (struct fault_mark){
				event, t, .text = gn_arena_format(texts, "%s", gn_db_string(q, 2))
			};
		}
	}
	return r;
}

/* ---- the number of informed nodes over time ---- */

enum {
	LABEL_COLUMNS = 20,
	CURVES_MAX = GN_PLOT_COLORS, /* with more events, plot their median and a band */
	GRID = 400,		     /* number of times at which the quantiles are sampled */
	POINTS_MAX = 2000,	     /* per curve; exceeds the width of any plot in pixels */
	FAULTS_MAX = 100,	     /* marks per curve */
	FAULTS_NAMED = 12	     /* with more faults, the marks have no labels */
};

struct figure {
	const struct gn_plot_script *figure;
	FILE *f; /* the gnuplot script */
	const struct gn_curves *curves;
	struct gn_arena *texts;		     /* titles and labels */
	struct fault_marks faults;	     /* only with up to CURVES_MAX events */
	const struct gn_plot_format *format; /* NULL for text output to the terminal */
	double unit_ns;			     /* unit of the x axis */
	const char *unit;
	double x_max; /* in units of @unit_ns */
	/* Used with more than CURVES_MAX events. INT64_MAX means unlimited or never. */
	struct {
		/* end of the median and the band in ns; half of the events were observed until then */
		int64_t end;
		int64_t complete_at; /* time at which the median reaches all nodes */
		double informed;     /* final value of the median */
	} summary;
};

static bool is_summary(const struct gn_curves *c)
{
	return c->n > CURVES_MAX;
}

/* ---- legend ---- */

/* Return "event 3: all after 1.234 s" or "alert: 47 of 50 in 9.500 s". */
static const char *title_text(const struct figure *g, const char *name, int64_t complete_at, double informed,
			      int64_t observed)
{
	const char *printable = GN_PRINTABLE(name, LABEL_COLUMNS);

	if (complete_at != INT64_MAX)
		return gn_arena_format(g->texts, "%s: all after %s", printable, GN_DURATION(complete_at));
	return gn_arena_format(g->texts, "%s: %.15g of %" PRId64 " in %s", printable, informed,
			       g->curves->members, GN_DURATION(observed));
}

/* Return the time since which all nodes are informed or, if some have died since, the time at which all
 * first were. Return INT64_MAX if that never happened. */
static int64_t completion_time(const struct figure *g, const struct gn_curve *c)
{
	const int64_t complete_at = gn_curve_complete(g->curves, c);

	for (size_t i = 0; i < c->n && complete_at == INT64_MAX; i++)
		if (c->points[i].informed >= g->curves->members)
			return c->points[i].t;
	return complete_at;
}

/* If informed nodes died later, the title is like "event 3: all after 1.234 s, 49 at the end". */
static const char *event_title(const struct figure *g, const struct gn_curve *c)
{
	const int64_t known = completion_time(g, c), left = gn_curve_informed(c);
	char number[GN_NUMBER_MAX + 8];

	snprintf(number, sizeof(number), "event %" PRId64, c->event);
	const char *title = title_text(g, c->label ? c->label : number, known, (double)left, c->observed);

	return known != INT64_MAX && left < g->curves->members
		       ? gn_arena_format(g->texts, "%s, %" PRId64 " at the end", title, left)
		       : title;
}

static const char *median_title(const struct figure *g)
{
	char name[48];

	snprintf(name, sizeof(name), "median of %zu events", g->curves->n);
	return title_text(g, name, g->summary.complete_at, g->summary.informed,
			  GN_MIN(g->summary.end, g->curves->last));
}

static const char *incomplete_title(const struct figure *g)
{
	return gn_arena_format(g->texts, "%zu events did not reach all nodes",
			       g->curves->n - g->curves->complete);
}

/* ---- data ---- */

static void point(const struct figure *g, int64_t t, int64_t y)
{
	fprintf(g->f, "%.7g %" PRId64 "\n", (double)t / g->unit_ns, y);
}

/* Write the steps of a curve up to the end of its observation. Steps closer than a pixel are merged. */
static void curve_data(const struct figure *g, const struct gn_curve *c, size_t number)
{
	const struct gn_curve_point *p = c->points;
	int64_t apart = (int64_t)(g->x_max * g->unit_ns / POINTS_MAX), drawn = INT64_MIN;

	fprintf(g->f, "$curve%zu << end_of_curve\n", number);
	for (size_t k = 0; k < c->n; k++) {
		bool last = k + 1 == c->n || p[k + 1].t > p[k].t;

		if (k + 1 < c->n && (!last || (c->n > POINTS_MAX && p[k].t < drawn + apart)))
			continue;
		point(g, p[k].t, p[k].informed);
		drawn = p[k].t;
	}
	fprintf(g->f, "%.7g %" PRId64 "\nend_of_curve\n", GN_MIN(g->x_max, (double)c->observed / g->unit_ns),
		gn_curve_informed(c));
}

/* Draw a dot where the curve reaches all nodes. */
static void mark_complete(const struct figure *g, int64_t at, const char *color)
{
	if (at == INT64_MAX || !g->format)
		return;
	fprintf(g->f,
		", '+' using (%.7g):(%" PRId64 ") every ::::0 with points pointtype 7 pointsize 1.5"
		" linecolor rgb '%s' notitle",
		(double)at / g->unit_ns, g->curves->members, color);
}

/* Write a label such as "kill n7 and 3 more". The label is empty if there are many faults. */
static void fault_label(const struct figure *g, const struct fault_mark *m)
{
	const char *text =
		m->others ? gn_arena_format(g->texts, "%s and %zu more", m->text, m->others) : m->text;

	fputs("set label ", g->f);
	gn_plot_string(g->figure, g->faults.n <= FAULTS_NAMED ? text : "", LABEL_COLUMNS);
	fprintf(g->f, " font ',%d' textcolor rgb '#606060'", g->format->text_size);
}

/* With a single event, a fault is a vertical line. */
static void fault_line(const struct figure *g, const struct fault_mark *m)
{
	const double x = (double)m->t / g->unit_ns;

	fprintf(g->f,
		"set arrow from %.7g, graph 0 to %.7g, graph 1 nohead back linewidth 0.8 dashtype 3"
		" linecolor rgb '#a0a0a0'\n",
		x, x);
	fault_label(g, m);
	fprintf(g->f, " at %.7g, graph 0.97 right rotate by 90 offset character 0.7, 0\n", x);
}

/* With several events, a fault is a cross on each curve. */
static void fault_cross(const struct figure *g, const struct fault_mark *m)
{
	const struct gn_curve *c = g->curves->curves;

	while (c->event != m->event)
		c++;
	if (m->t > c->observed)
		return;
	fault_label(g, m);
	fprintf(g->f,
		" at %.7g, %" PRId64 " point pointtype 2 pointsize 1.8 linewidth 1.4 linecolor rgb '#404040'"
		" offset character 0.5, -0.8\n",
		(double)m->t / g->unit_ns, gn_curve_at(c, m->t));
}

static void mark_faults(const struct figure *g)
{
	for (size_t i = 0; i < g->faults.n && g->format; i++)
		(g->curves->n == 1 ? fault_line : fault_cross)(g, &g->faults.marks[i]);
}

static void curves_by_event(const struct figure *g)
{
	const struct gn_curves *all = g->curves;

	for (size_t i = 0; i < all->n; i++)
		curve_data(g, &all->curves[i], i);
	fputs("plot ", g->f);
	for (size_t i = 0; i < all->n; i++) {
		const struct gn_curve *c = &all->curves[i];

		fprintf(g->f, "%s$curve%zu using 1:2 with steps", i ? ", " : "", i);
		if (g->format)
			fprintf(g->f, " linewidth 1.6 linecolor rgb '%s' dashtype %s", gn_plot_palette[i],
				i < CURVES_MAX / 2 ? "1" : gn_plot_dashes);
		gn_plot_legend(g->figure, "%s", event_title(g, c));
		mark_complete(g, gn_curve_complete(all, c), gn_plot_palette[i]);
	}
	if (all->n > 1 && g->faults.n > FAULTS_NAMED && g->format)
		fputs(", NaN with points pointtype 2 pointsize 1.8 linecolor rgb "
		      "'#404040' title 'start or end of a fault'",
		      g->f);
	fputc('\n', g->f);
}

/* Write the quantiles at @x. They are held constant after the last arrival, instead of being recomputed
 * from ever fewer events. */
static void band_row(const struct figure *g, double x)
{
	static const unsigned percent[] = { 5, 50, 95 };
	int64_t t = GN_MIN((int64_t)(x * g->unit_ns), GN_MIN(g->summary.end, g->curves->last));

	fprintf(g->f, "%.7g", x);
	for (size_t k = 0; k < GN_ARRAY_LEN(percent); k++)
		fprintf(g->f, " %.15g", gn_curves_quantile(g->curves, t, percent[k]));
	fputc('\n', g->f);
}

static void band_data(const struct figure *g)
{
	fputs("$band << end_of_band\n", g->f);
	const double end = (double)g->summary.end / g->unit_ns;

	for (int i = 0; i <= GRID && g->x_max * i / GRID < end; i++)
		band_row(g, g->x_max * i / GRID);
	if (end <= g->x_max)
		band_row(g, end);
	fputs("end_of_band\n", g->f);
}

static void median_and_band(const struct figure *g)
{
	band_data(g);
	if (!g->format)
		fputs("plot $band using 1:2 with steps title '5 %', $band using 1:4 with steps title '95 %'",
		      g->f);
	else
		fprintf(g->f,
			"plot $band using 1:2:4 with filledcurves fillcolor rgb '%s' fillstyle transparent solid 0.22"
			" noborder title '5 to 95 %% of the events'",
			gn_plot_palette[0]);
	fputs(", $band using 1:3 with steps", g->f);
	if (g->format)
		fprintf(g->f, " linewidth 1.6 linecolor rgb '%s'", gn_plot_palette[0]);
	gn_plot_legend(g->figure, "%s", median_title(g));
	mark_complete(g, g->summary.complete_at, gn_plot_palette[0]);
	if (g->curves->complete < g->curves->n) {
		fputs(", NaN with lines linecolor rgb 'white'", g->f);
		gn_plot_legend(g->figure, "%s", incomplete_title(g));
	}
	fputc('\n', g->f);
}

/* ---- frame ---- */

/* Round up to 1, 2 or 5 times a power of ten, and to at least 1, because node counts are integers. */
static int64_t nice_step(double raw)
{
	double power = pow(10, floor(log10(GN_MAX(raw, 1))));
	double digit = raw / power;

	return (int64_t)(power * (digit <= 1 ? 1 : digit <= 2 ? 2 : digit <= 5 ? 5 : 10));
}

/* Place ticks at round numbers and at the total number of nodes. */
static void y_tics(const struct figure *g)
{
	int64_t members = g->curves->members, step = nice_step((double)members / 5);

	fputs("set ytics (", g->f);
	for (int64_t y = 0; y + step / 2 < members; y += step)
		fprintf(g->f, "%" PRId64 ", ", y);
	fprintf(g->f, "%" PRId64 ")\n", members);
}

/* Return the width of the legend (gnuplot's "key") as a fraction of the plot area. */
static double key_width(const struct figure *g)
{
	size_t length = 0;

	if (is_summary(g->curves))
		length = GN_MAX(strlen(median_title(g)), strlen(incomplete_title(g)));
	else
		for (size_t i = 0; i < g->curves->n; i++)
			length = GN_MAX(length, strlen(event_title(g, &g->curves->curves[i])));
	return g->format->key.frame_width + g->format->key.character * (double)length;
}

static double key_height(const struct figure *g)
{
	const size_t rows =
		is_summary(g->curves) ? 3 : g->curves->n + (g->curves->n > 1 && g->faults.n > FAULTS_NAMED);

	return g->format->key.frame_height + g->format->key.row * (double)rows;
}

/* Compute the minimum of the curves from time @t on, and the maximum of their final values. */
static void extent(const struct gn_curves *c, int64_t t, int64_t *low, int64_t *high)
{
	*low = c->members;
	*high = 0;
	for (size_t i = 0; i < c->n; i++) {
		if (c->curves[i].observed >= t)
			*low = GN_MIN(*low, GN_MIN(gn_curve_at(&c->curves[i], t),
						   gn_curve_informed(&c->curves[i])));
		*high = GN_MAX(*high, gn_curve_informed(&c->curves[i]));
	}
}

/* Place the legend where it hides nothing: below curves that rise early, above curves that stay low, or
 * else outside the plot area. */
static const char *key_place(const struct figure *g)
{
	const struct gn_curves *c = g->curves;
	const double height = key_height(g) * (double)c->members;
	int64_t low, high;

	extent(c, (int64_t)((1 - key_width(g)) * g->x_max * g->unit_ns), &low, &high);
	if ((double)low > height)
		return "bottom right height 0.4 opaque";
	if ((double)high < (double)c->members - height)
		return "top right height 0.4 opaque";
	return "below height 1.2";
}

static void coverage_frame(const struct figure *g)
{
	fprintf(g->f, "set xrange [0:%.7g]\nset yrange [0:%" PRId64 "]\n", g->x_max, g->curves->members);
	fprintf(g->f, "set xlabel 'time since the event was published (%s)'\n", g->unit);
	fputs("set ylabel 'informed nodes'\n", g->f);
	y_tics(g);
	if (!g->format) {
		fputs("set key below maxcols 1\nset tics nomirror\n", g->f);
		return;
	}
	gn_plot_style(g->figure);
	fprintf(g->f, "set key %s\n", key_place(g));
}

/* Extend the x axis slightly beyond the last point. Its unit is ms below 2 s. */
static void choose_axis(struct figure *g, sqlite3 *db)
{
	int64_t last = GN_MIN(g->curves->last, g->summary.end);

	if (last <= 0) /* no event left its origin, so show the whole run */
		last = gn_run_meta_int(db, "ended_ns", 0);
	if (last <= 0)
		last = 1000000000;
	g->unit_ns = last < 2000000000 ? 1e6 : 1e9;
	g->unit = last < 2000000000 ? "ms" : "s";
	g->x_max = (double)last / g->unit_ns * 1.06;
}

static void summarize(struct figure *g)
{
	const struct gn_curves *c = g->curves;

	g->summary.end = gn_curves_half_observed(c);
	g->summary.complete_at = gn_curves_median_complete(c);
	g->summary.informed = gn_curves_quantile(c, GN_MIN(g->summary.end, c->last), 50);
}

static int write_script(struct figure *g, sqlite3 *db, struct gn_err *err)
{
	g->summary.end = INT64_MAX;
	if (is_summary(g->curves))
		summarize(g);
	choose_axis(g, db);
	const int64_t length = (int64_t)(g->x_max * g->unit_ns);
	int r = is_summary(g->curves)
			? 0
			: load_fault_marks(db, length, length / FAULTS_MAX, g->texts, &g->faults, err);

	if (r)
		return r;
	coverage_frame(g);
	gn_plot_titles(g->figure, db, g->curves->members);
	mark_faults(g);
	if (!is_summary(g->curves))
		curves_by_event(g);
	else
		median_and_band(g);
	return 0;
}

/* ---- output ---- */

int gn_plot_coverage(const char *path, const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_plot_done) struct gn_plot_script figure = { 0 };
	GN_CLEANUP(gn_curves_done) struct gn_curves curves = { 0 };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_plot_begin(&figure, out, 800, 500, err);

	if (!r)
		r = gn_run_open(path, &db, err);
	if (!r)
		r = gn_curves_load(db, &curves, err);
	if (r == -ENODATA && gn_run_meta_is(db, "beliefs", NULL))
		return gn_fail(err, r,
			       "nothing to plot: no event was published in this run; use "
			       "--members to plot failure detection");
	GN_CLEANUP(gn_free_p) char *commands = r == -ENODATA ? gn_commands_total(db) : NULL;

	if (commands)
		return gn_plot_commands(&figure, db, err);
	if (r)
		return r;
	GN_CLEANUP(gn_arena_done) struct gn_arena texts = { 0 };
	struct figure g = { &figure, figure.script, &curves, &texts, .format = figure.format };

	r = write_script(&g, db, err);
	free(g.faults.marks);
	return r ? r : gn_plot_end(&figure, err);
}
