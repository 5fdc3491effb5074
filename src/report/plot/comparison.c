/* SPDX-License-Identifier: MIT */
#include "report/plot/comparison.h"

#include "report/format.h"
#include "report/plot/detection_curves.h"
#include "report/plot/plot.h"
#include "store/curves.h"
#include "store/reader.h"

enum { GRID = 400 };

/* One side of a comparison: the coverage curves of all events of its runs. */
struct side {
	struct gn_curves *runs;
	size_t n, n_events;
	double *fractions; /* scratch space: the fraction of informed nodes for each event */
	int64_t last;	   /* time of the last arrival, in ns since publication */
	int64_t end;	   /* half of the events were observed for this long; INT64_MAX: unlimited */
};

static void side_done(struct side *s)
{
	for (size_t i = 0; i < s->n; i++)
		gn_curves_done(&s->runs[i]);
	free(s->runs);
	free(s->fractions);
}

/* Load the detection curves of the members that were killed or left, limited to the length of each absence.
 */
static int load_departures(sqlite3 *db, struct gn_curves *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_detection_curves_done) struct gn_detection_curves all = { 0 };
	int r = gn_detection_curves_load(db, &all, err);

	ret->members = GN_DETECTION_SCALE;
	for (size_t i = 0; i < all.gone.n && !r; i++) {
		const struct gn_detection *d = &all.absences[i];
		struct gn_curve *c = &all.gone.curves[i];

		if (d->what != GN_KILLED && d->what != GN_DEPARTED)
			continue;
		c->observed = GN_MIN(c->observed, gn_absence_length(d));
		for (size_t k = 0; k < c->n && c->points[k].t <= c->observed; k++)
			ret->last = GN_MAX(ret->last, c->points[k].t);
		*GN_APPEND(ret->curves, ret->n, ret->cap) = *c;
		*c = (struct gn_curve){ 0 };
	}
	return r;
}

static int load_run(const char *path, bool members, struct gn_curves *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_run_open(path, &db, err);

	if (!r)
		r = members ? load_departures(db, ret, err) : gn_curves_load(db, ret, err);
	return r == -ENODATA ? gn_wrap(err, r, "%s", path) : r;
}

static void choose_end(struct side *s)
{
	GN_CLEANUP(gn_free_p) int64_t *observed = gn_alloc(s->n_events, sizeof(*observed));
	size_t n = 0;

	s->last = 1;
	for (size_t i = 0; i < s->n; i++) {
		s->last = GN_MAX(s->last, s->runs[i].last);
		for (size_t k = 0; k < s->runs[i].n; k++)
			observed[n++] = s->runs[i].curves[k].observed;
	}
	s->end = gn_half_observed(observed, n);
}

static int load_side(const struct gn_comparison_side *c, struct side *s, struct gn_err *err)
{
	s->runs = gn_alloc(c->n, sizeof(*s->runs));
	for (; s->n < c->n; s->n++) {
		int r = load_run(c->databases[s->n], c->members, &s->runs[s->n], err);

		/* a run without absences is acceptable if others have some */
		if (r && !(c->members && r == -ENODATA)) {
			gn_curves_done(&s->runs[s->n]);
			return r;
		}
		s->n_events += s->runs[s->n].n;
	}
	if (!s->n_events)
		return -ENODATA;
	s->fractions = gn_alloc(s->n_events, sizeof(*s->fractions));
	choose_end(s);
	return 0;
}

static int ascending(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

/* Store the sorted fractions of informed nodes at time @t for the events observed that long. Return: their
 * number. */
static size_t collect_fractions(struct side *s, int64_t t)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n; i++)
		for (size_t k = 0; k < s->runs[i].n; k++)
			if (s->runs[i].curves[k].observed >= t)
				s->fractions[n++] = (double)gn_curve_at(&s->runs[i].curves[k], t) /
						    (double)s->runs[i].members;
	qsort(s->fractions, n, sizeof(*s->fractions), ascending);
	return n;
}

/* Uses the same definition as gn_curves_quantile(). */
static double quantile(const struct side *s, size_t n, size_t percent)
{
	size_t rank = (n * percent + 99) / 100;

	if (percent == 50 && n)
		return (s->fractions[(n - 1) / 2] + s->fractions[n / 2]) / 2;
	return s->fractions[rank ? rank - 1 : 0];
}

static void add_point(struct side *s, double t, struct gn_compared_curve *ret)
{
	/* After the last arrival nothing changes. */
	const size_t n = collect_fractions(s, GN_MIN((int64_t)t, GN_MIN(s->end, s->last)));

	*GN_APPEND(ret->points, ret->n, ret->cap) = (struct gn_compared_point){
		.t_ns = t,
		.low = 100 * quantile(s, n, 5),
		.median = 100 * quantile(s, n, 50),
		.high = 100 * quantile(s, n, 95),
	};
}

static void make_curve(struct side *s, double last, struct gn_compared_curve *ret)
{
	const double end = (double)s->end;

	ret->n_events = s->n_events;
	for (int i = 0; i <= GRID && last * i / GRID < end; i++)
		add_point(s, last * i / GRID, ret);
	if (end <= last)
		add_point(s, end, ret);
}

int gn_compared_curves_load(const struct gn_comparison_side sides[2], struct gn_compared_curves *ret,
			    struct gn_err *err)
{
	struct side loaded[2] = { { .n = 0 }, { .n = 0 } };
	int r = load_side(&sides[0], &loaded[0], err);

	if (!r)
		r = load_side(&sides[1], &loaded[1], err);
	if (!r)
		ret->last_ns = 1.06 * (double)GN_MAX(GN_MIN(loaded[0].last, loaded[0].end),
						     GN_MIN(loaded[1].last, loaded[1].end));
	for (int i = 0; i < 2 && !r; i++)
		make_curve(&loaded[i], ret->last_ns, &ret->of[i]);
	side_done(&loaded[0]);
	side_done(&loaded[1]);
	return r;
}

void gn_compared_curves_done(struct gn_compared_curves *c)
{
	free(c->of[0].points);
	free(c->of[1].points);
}

enum { NAME_COLUMNS = 40 };

static void side_data(const struct gn_compared_curve *c, FILE *f, size_t number, double unit_ns)
{
	fprintf(f, "$side%zu << end_of_side\n", number);
	for (size_t i = 0; i < c->n; i++)
		fprintf(f, "%.7g %.7g %.7g %.7g\n", c->points[i].t_ns / unit_ns, c->points[i].low,
			c->points[i].median, c->points[i].high);
	fputs("end_of_side\n", f);
}

static void plot(const struct gn_plot_script *figure, const struct gn_comparison_side sides[2],
		 const struct gn_compared_curve *curves)
{
	FILE *f = figure->script;

	fputs("plot ", f);
	for (size_t i = 0; i < 2 && figure->format; i++)
		if (curves[i].n_events > 1)
			fprintf(f,
				"$side%zu using 1:2:4 with filledcurves fillcolor rgb '%s' fillstyle transparent"
				" solid 0.2 noborder notitle, ",
				i, gn_plot_palette[i]);
	for (size_t i = 0; i < 2; i++) {
		fprintf(f, "%s$side%zu using 1:3 with steps", i ? ", " : "", i);
		if (figure->format)
			fprintf(f, " linewidth 1.6 linecolor rgb '%s' dashtype %s", gn_plot_palette[i],
				i ? gn_plot_dashes : "1");
		gn_plot_legend(figure, curves[i].n_events > 1 ? "%s: median and 5 to 95 %% of %zu %s" : "%s",
			       GN_PRINTABLE(sides[i].name, NAME_COLUMNS), curves[i].n_events,
			       sides[i].members ? "departures" : "events");
	}
	fputc('\n', f);
}

int gn_plot_comparison(const struct gn_comparison_side sides[2], const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_compared_curves_done) struct gn_compared_curves curves = { .last_ns = 0 };
	GN_CLEANUP(gn_plot_done) struct gn_plot_script figure = { 0 };
	const int r =
		gn_compared_curves_load(sides, &curves, err) ?: gn_plot_begin(&figure, out, 800, 500, err);
	const bool in_ms = curves.last_ns < 1.06 * 2e9;
	const double unit_ns = in_ms ? 1e6 : 1e9;

	if (r)
		return r;
	fprintf(figure.script,
		"set xrange [0:%.7g]\nset yrange [0:100]\nset xlabel 'time since %s (%s)'\n"
		"set ylabel '%s (%%)'\nset tics nomirror\nset key below maxcols 1 height 1\n",
		curves.last_ns / unit_ns,
		sides->members ? "the member died or left" : "the event was published", in_ms ? "ms" : "s",
		sides->members ? "members that declared it dead" : "informed nodes");
	gn_plot_style(&figure);
	for (size_t i = 0; i < 2; i++)
		side_data(&curves.of[i], figure.script, i, unit_ns);
	plot(&figure, sides, curves.of);
	return gn_plot_end(&figure, err);
}
