/* SPDX-License-Identifier: MIT */
/* Plots the cumulative distribution of the arrival latency, which is the default for a run with streams. */
#include "report/format.h"
#include "report/plot/plot.h"
#include "store/latency.h"
#include "store/messages.h"

static double percent_at(const struct gn_latency_curve *c, size_t i)
{
	return 100.0 * (double)c->points[i].informed / (double)c->expected;
}

/* Write a legend entry such as "slow: p50 1.204 s, p90 2.310 s, p99 3.002 s, last 3.511 s". */
static void title(const struct gn_plot_script *figure, const struct gn_latency_curve *c)
{
	char buffers[GN_SPREAD_TIMES][GN_NUMBER_MAX];
	const char *t[GN_SPREAD_TIMES];

	for (int i = 0; i < GN_SPREAD_TIMES; i++)
		t[i] = c->t[i] == INT64_MAX ? "never" : gn_duration(buffers[i], c->t[i]);
	gn_plot_legend(figure, "%s: p50 %s, p90 %s, p99 %s, last %s",
		       GN_PRINTABLE(c->name ? c->name : "all nodes", 16), t[GN_T50], t[GN_T90], t[GN_T99],
		       t[GN_T100]);
}

static void write_script(const struct gn_plot_script *figure, const struct gn_latency *l)
{
	const int64_t last = l->curves[0].points[l->curves[0].n - 1].t;
	const double unit = last < 2000000000 ? 1e6 : 1e9, end = last ? 1.06 * (double)last / unit : 1;
	FILE *f = figure->script;

	for (size_t i = 0; i < l->n; i++) {
		const struct gn_latency_curve *c = &l->curves[i];

		fprintf(f, "$curve%zu << end_of_curve\n0 0\n", i);
		for (size_t k = 0; k < c->n; k++)
			fprintf(f, "%.7g %.7g\n", (double)c->points[k].t / unit, percent_at(c, k));
		fprintf(f, "%.7g %.7g\nend_of_curve\n", end, c->n ? percent_at(c, c->n - 1) : 0);
	}
	fputs("set tics nomirror\n", f);
	gn_plot_style(figure);
	fprintf(f,
		"set xrange [0:%.7g]\nset yrange [0:100]\nset key below maxcols 1%s\n"
		"set xlabel 'time since publication (%s)'\nset ylabel 'nodes that have the event (%%)'\nplot ",
		end, figure->format ? " height 1.2" : "", unit < 1e9 ? "ms" : "s");
	for (size_t i = 0; i < l->n; i++) {
		fprintf(f, "%s$curve%zu using 1:2 with steps", i ? ", " : "", i);
		if (figure->format)
			fprintf(f, " linewidth %s linecolor rgb '%s'", i ? "1.2" : "2.4",
				i ? gn_plot_palette[i - 1] : "#404040");
		title(figure, &l->curves[i]);
	}
	fputc('\n', f);
}

int gn_plot_cdf(const char *path, const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_plot_done) struct gn_plot_script figure = { 0 };
	GN_CLEANUP(gn_latency_done) struct gn_latency latency = { 0 };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_run_open(path, &db, err);

	if (!r)
		r = gn_latency_load(db, &latency, err);
	if (!r && (!latency.curves[0].n || latency.curves[0].expected <= 0))
		r = gn_fail(err, -ENODATA, "nothing to plot: no event arrived at any node in this run");
	if (!r)
		r = gn_plot_begin(&figure, out, 900, 500 + 20 * (unsigned)latency.n, err);
	if (r)
		return r;
	gn_plot_titles(&figure, db, latency.curves[0].nodes);
	write_script(&figure, &latency);
	return gn_plot_end(&figure, err);
}

bool gn_plot_prefers_cdf(const char *path)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;

	return !gn_run_open(path, &db, NULL) && gn_run_has_streams(db);
}
