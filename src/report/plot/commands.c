/* SPDX-License-Identifier: MIT */
/* Plots the executed schedule of a run that has commands but no events. */
#include <sqlite3.h>

#include "report/plot/plot.h"
#include "store/reader.h"
#include "util/err.h"

enum { COMMAND_COLUMNS = 36 };

/* Select as many rows as fit, preferring commands that did not pass, and sort them by time. */
static const char command_rows[] =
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

static void command_frame(const struct gn_plot_script *g, int shown, int all)
{
	gn_plot_style(g);
	fprintf(g->script, "set xrange [0:*]\nset yrange [%d:0]\nset key below height 1.2\n", shown + 1);
	fputs("set xlabel 'time since the start (s)", g->script);
	if (shown < all)
		fprintf(g->script, "; %d of %d entries", shown, all);
	fputs("'\n", g->script);
}

/* Plot a point at the end of each command. Those of other kinds lie outside the plot, because gnuplot crashes
 * on a series of characters without a defined point. */
static void command_ends(const struct gn_plot_script *g, sqlite3 *db)
{
	FILE *f = g->script;
	int y = 0;

	fputs("$ends << END\n", f);
	GN_EACH_OPTIONAL_ROW (q, db, command_rows, GN_NO_ARGS)
		fprintf(f, "%g %d %d\n", sqlite3_column_double(q, 2), ++y, sqlite3_column_int(q, 3));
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
	int n = 0, all = 0, r = 0;

	GN_EACH_ROW (q, db, command_rows, GN_NO_ARGS, r, err) {
		fputs(n++ ? "set ytics add (" : "set ytics (", g->script);
		gn_plot_tic_label(g, gn_db_string(q, 0), COMMAND_COLUMNS);
		fprintf(g->script,
			" %d)\nset arrow from %g, %d to %g, %d nohead linewidth 4 linecolor rgb '%s'\n", n,
			sqlite3_column_double(q, 1), n, sqlite3_column_double(q, 2), n,
			kinds[sqlite3_column_int(q, 3)].color);
		all = sqlite3_column_int(q, 4);
	}
	if (r || !n)
		return r ? r : gn_fail(err, -ENODATA, "nothing to plot: no command was started in this run");
	command_frame(g, n, all);
	gn_plot_titles(g, db, gn_run_meta_int(db, "nodes", 0));
	command_ends(g, db);
	return gn_plot_end(g, err);
}
