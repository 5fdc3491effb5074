/* SPDX-License-Identifier: MIT */
/* A timeline plot of the executed schedule, for a run that has commands but no events. */
#include "store/reader.h"
#include "report/commands.h"
#include "report/plot/plot.h"

enum { LABEL_COLUMNS = 36 };

/* Select as many rows as fit, preferring commands that did not pass, and sort them by time. */
static const char rows[] =
	"WITH steps(label, began, ended, kind) AS ("
	"  SELECT min(name) || iif(count(*) > 1, ' +' || (count(*) - 1), '') || ': ' ||"
	"   text, min(t_ns), max(ended_ns), min(outcome = 'passed')"
	"  FROM command JOIN node ON node.id = node WHERE t_ns NOT NULL GROUP BY command.id"
	"  UNION ALL SELECT what || ' ' || coalesce(target, ''), t_ns, t_ns, 2 FROM action)"
	" SELECT label, began / 1e9, ended / 1e9, kind, (SELECT count(*) FROM steps)"
	" FROM (SELECT * FROM steps ORDER BY kind, began LIMIT 24) ORDER BY began";

/* Indexed by the column "kind" of the query. */
static const struct {
	const char *title, *color, *character;
	int point;
} kinds[] = {
	{ "did not pass", "#d55e00", "X", 5 },
	{ "passed", "#009e73", "o", 7 },
	{ "fault", "#404040", "!", 9 },
};

static void frame(const struct gn_plot_script *g, int shown, int all)
{
	if (g->format)
		gn_plot_style(g);
	fprintf(g->script, "set xrange [0:*]\nset yrange [%d:0]\nset key below height 1.2\n", shown + 1);
	fputs("set xlabel 'time since the start (s)", g->script);
	if (shown < all)
		fprintf(g->script, "; %d of %d entries", shown, all);
	fputs("'\n", g->script);
}

/* Plot a point at the end of each command. Those of other kinds lie outside the plot, because gnuplot crashes
 * on a series of characters without a defined point. */
static void plot(const struct gn_plot_script *g, sqlite3_stmt *q)
{
	FILE *f = g->script;

	fputs("$ends << END\n", f);
	sqlite3_reset(q);
	for (int y = 1; sqlite3_step(q) == SQLITE_ROW; y++)
		fprintf(f, "%g %d %d\n", sqlite3_column_double(q, 2), y, sqlite3_column_int(q, 3));
	fputs("END\nplot", f);
	for (size_t k = 0; k < GN_ARRAY_LEN(kinds); k++) {
		fprintf(f, "%s $ends using 1:($3 == %zu ? $2 : -1) title '%s' with points", k ? "," : "", k,
			kinds[k].title);
		if (g->format)
			fprintf(f, " pointtype %d linecolor rgb '%s'", kinds[k].point, kinds[k].color);
		else
			fprintf(f, " pointtype '%s'", kinds[k].character);
	}
	fputc('\n', f);
}

int gn_plot_commands(struct gn_plot_script *g, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, n = 0, all = 0, r = gn_run_query(db, rows, &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		const char *label = (const char *)sqlite3_column_text(q, 0);

		fputs(n++ ? "set ytics add (" : "set ytics (", g->script);
		gn_plot_tic_label(g, label ? label : "", LABEL_COLUMNS);
		fprintf(g->script,
			" %d)\nset arrow from %g, %d to %g, %d nohead linewidth 4 linecolor rgb '%s'\n", n,
			sqlite3_column_double(q, 1), n, sqlite3_column_double(q, 2), n,
			kinds[sqlite3_column_int(q, 3)].color);
		all = sqlite3_column_int(q, 4);
	}
	r = gn_run_end(db, step, err);
	if (r || !n)
		return r ? r : gn_fail(err, -ENODATA, "nothing to plot: no command was started in this run");
	frame(g, n, all);
	if (gn_plot_titles(g, db, gn_run_meta_int(db, "nodes", 0)))
		return gn_fail(err, -ENOMEM, "out of memory");
	plot(g, q);
	return gn_plot_end(g, err);
}
