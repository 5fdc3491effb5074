/* SPDX-License-Identifier: MIT */
/* The timeline plot: faults as bands over panels of request latency, staleness, states, CPU and memory. */
#include <inttypes.h>
#include <string.h>

#include "metrics/derive.h"
#include "report/plot/plot.h"

enum { LANES = 24, FAULT_TITLES = 12, LABEL_COLUMNS = 28 };
/* Sizes in pixels of a plot that is WIDTH wide. */
enum {
	WIDTH = 900,
	LEFT = 110,
	RIGHT = 165,
	TOP = 72,
	BOTTOM = 50,
	GAP = 16,
	LINE = 15,
	CURVES = 90,
	STALENESS = 120,
	LATENCY = 160
};

#define ERROR_COLOR "#cc0000"

struct timeline {
	struct gn_plot_script plot;
	FILE *f; /* the script */
	sqlite3 *db;
	int failed; /* the first error, after which queries have no rows */
	struct gn_err *err;
	int64_t end;	 /* ns */
	int height, top; /* of the plot, and the distance of the next panel from the upper edge */
	int64_t clients, stale, lanes, samples, faults, marks;
};

/* Call @row for each row of a query, whose parameter ?1 is the end of the run. Return: the number of rows. */
static int each(struct timeline *t, const char *sql, void (*row)(struct timeline *t, sqlite3_stmt *q, int i))
{
	int n = 0;

	GN_EACH_ROW (q, t->db, sql, GN_ROW(gn_integer(t->end)), t->failed, t->err)
		row(t, q, n++);
	return n;
}

static void print_numbers(struct timeline *t, sqlite3_stmt *q, int i GN_UNUSED)
{
	for (int k = 0; k < sqlite3_column_count(q); k++)
		fprintf(t->f, "%.9g ", sqlite3_column_double(q, k));
	fputc('\n', t->f);
}

/* Write the rows of a query as the data block @name. gnuplot fails on an empty block, and crashes on a series
 * of characters without a defined point. Points that are not wanted therefore lie before the start. */
static int block(struct timeline *t, const char *name, const char *sql)
{
	fprintf(t->f, "$%s << end\n", name);
	const int n = each(t, sql, print_numbers);

	fputs(n ? "end\n" : "-1 -1 1 NaN NaN\nend\n", t->f);
	return n;
}

/* Start the next panel, which is @height pixels high. The last one has the time axis. */
static void panel(struct timeline *t, int height, const char *title)
{
	const bool last = t->top + height + BOTTOM >= t->height;

	fprintf(t->f, "set ylabel '%s'\nset xlabel '%s'\nset format x '%s'\n", title,
		last || !t->plot.format ? "time since the start (s)" : "",
		last || !t->plot.format ? "%g" : "");
	if (t->plot.format)
		fprintf(t->f, "set tmargin at screen %g\nset bmargin at screen %g\n",
			1 - (double)t->top / t->height, 1 - (double)(t->top + height) / t->height);
	t->top += height + GAP;
}

/* End a `plot` command. The titles and fault labels belong to the first panel only. */
static void end_panel(struct timeline *t)
{
	fputs("\nunset label\nunset logscale\nset ytics autofreq\n", t->f);
}

/* ---- faults ---- */

static const char faults[] =
	"SELECT t_ns / 1e9, coalesce(until_ns, ?1) / 1e9, title FROM fault WHERE id IN"
	" (SELECT id FROM fault ORDER BY coalesce(until_ns, ?1) - t_ns DESC, id LIMIT 200) ORDER BY t_ns, id";

/* The titles are stacked, so that they cannot overlap. */
static int title_rows(const struct timeline *t)
{
	return t->faults <= FAULT_TITLES ? (int)t->faults : 0;
}

static void band(struct timeline *t, sqlite3_stmt *q, int i)
{
	const double from = sqlite3_column_double(q, 0), to = sqlite3_column_double(q, 1);
	const bool left = from * GN_SEC < 0.75 * (double)t->end;

	fprintf(t->f, "set arrow from %g, graph 0 to %g, graph 1 nohead back linecolor rgb '#b07800'\n", from,
		from);
	if (!t->plot.format)
		return;
	fprintf(t->f,
		"set object rectangle from %g, graph 0 to %g, graph 1 back fillcolor rgb '#e69f00'"
		" fillstyle transparent solid 0.15 noborder\n",
		from, to);
	if (i >= title_rows(t))
		return;
	fprintf(t->f, "set label %d ", 10 + i);
	gn_plot_string(&t->plot, gn_db_string(q, 2), 2 * LABEL_COLUMNS);
	fprintf(t->f, " at first %g, screen %g %s font ',%d' textcolor rgb '#805800'\n", from,
		1 - (TOP + LINE * (i + 0.3)) / t->height, left ? "left" : "right", t->plot.format->text_size);
}

/* The longest marked periods each have a row below the titles of the faults. */
static const char marks[] =
	"SELECT * FROM (SELECT t_ns / 1e9 AS a, coalesce(until_ns, ?1) / 1e9 AS b, name FROM mark"
	" ORDER BY b - a DESC LIMIT 12) ORDER BY a";

static void mark(struct timeline *t, sqlite3_stmt *q, int i)
{
	const double from = sqlite3_column_double(q, 0), to = sqlite3_column_double(q, 1);
	const double y = TOP + LINE * (title_rows(t) + i + 0.3);
	const bool left = from * GN_SEC < 0.6 * (double)t->end;

	if (!t->plot.format)
		return;
	fprintf(t->f,
		"set arrow from first %g, screen %g rto first %g, screen 0 nohead linewidth 2 linecolor rgb '#808080'\n"
		"set label %d ",
		from, 1 - (y + LINE / 2.0) / t->height, to - from, 10 + FAULT_TITLES + i);
	gn_plot_string(&t->plot, gn_db_string(q, 2), 2 * LABEL_COLUMNS);
	fprintf(t->f, " at first %g, screen %g %s font ',%d'\n", left ? from : to, 1 - y / t->height,
		left ? "left" : "right", t->plot.format->text_size);
}

/* ---- requests ---- */

/* The plot shows the slowest request of each of 600 intervals. */
#define BUCKET "t_ns * 600 / ?1"
/* Clients with the same name form one series. */
#define SERIES "(SELECT id, dense_rank() OVER (ORDER BY name) - 1 AS series FROM client)"

static void client_series(struct timeline *t, sqlite3_stmt *q, int i)
{
	fprintf(t->f, "$latency using ($1 == %d ? $2 : -1):3 with points ", i);
	if (t->plot.format)
		fprintf(t->f, "pointtype 7 pointsize 0.35 linecolor rgb '%s'",
			gn_plot_palette[i % GN_PLOT_COLORS]);
	else
		fputs("pointtype '*'", t->f);
	fputs(" title ", t->f);
	gn_plot_string(&t->plot, gn_db_string(q, 0), LABEL_COLUMNS / 2);
	fputs(", ", t->f);
}

static void draw_requests(struct timeline *t)
{
	block(t, "latency",
	      "SELECT series, avg(t_ns) / 1e9, max(max(latency_ns), 1000) / 1e6 FROM request"
	      " JOIN " SERIES " ON id = client WHERE outcome = 'ok' GROUP BY series, " BUCKET);
	block(t, "errors",
	      "SELECT avg(t_ns) / 1e9 FROM request WHERE outcome NOT IN ('ok', 'unfinished')"
	      " GROUP BY " BUCKET);
	block(t, "outages",
	      "SELECT t_ns / 1e9, (min(until_ns, ?1) - t_ns) / 1e9 FROM outage"
	      " ORDER BY until_ns - t_ns DESC LIMIT 2000");
	const bool lost = block(t, "lost", "SELECT avg(t_ns) / 1e9 FROM lost_write GROUP BY " BUCKET);

	panel(t, LATENCY, "latency (ms)");
	fputs("low = 1; high = 10\nstats [*:*] [*:*] $latency using 3 name 'L' nooutput\n"
	      "if (exists('L_max')) { low = L_min; high = L_max }\n"
	      "set yrange [0:high * 1.4]\nif (high > 30 * low) { set logscale y; set yrange [low / 2:high * (high / low) ** 0.4] }\n"
	      "set y2range [0:1]\nplot ",
	      t->f);
	each(t, "SELECT DISTINCT name FROM client WHERE ?1 ORDER BY name", client_series);
	if (t->plot.format)
		fputs("$errors using 1:(0.87) axes x1y2 with points pointtype 2 pointsize 0.9 linewidth 0.6"
		      " linecolor rgb '" ERROR_COLOR "' title 'error',"
		      " $outages using 1:(0.96):2:(0) axes x1y2 with vectors nohead linewidth 4"
		      " linecolor rgb '" ERROR_COLOR "' title 'outage'",
		      t->f);
	else
		fputs("$errors using 1:(0.95) axes x1y2 with points pointtype 'X' title 'error'", t->f);
	if (lost)
		fputs(", $lost using 1:(0.78) axes x1y2 with points pointtype 11 pointsize 0.9"
		      " linecolor rgb 'black' title 'lost write'",
		      t->f);
	end_panel(t);
}

/* ---- staleness ---- */

/* One series for each server, from the stalest on. The eighth also stands for all further ones. */
#define SERVERS                                                                                                     \
	"WITH stale AS (SELECT * FROM anomaly WHERE kind = 'stale_read' AND t_ns <= ?1),"                           \
	" servers AS (SELECT target AS id, min(row_number() OVER (ORDER BY max(staleness_ns) DESC, target) - 1, 7)" \
	"  AS series FROM stale GROUP BY target) "

static void server_series(struct timeline *t, sqlite3_stmt *q, int i)
{
	fprintf(t->f,
		"$stale using ($1 == %d ? $2 : -1):3 with points pointtype 7 pointsize 0.35 linecolor rgb '%s' title ",
		i, gn_plot_palette[i]);
	gn_plot_string(&t->plot, gn_db_string(q, 0), LABEL_COLUMNS * 2 / 3);
	fputs(", ", t->f);
}

static void draw_staleness(struct timeline *t)
{
	block(t, "stale",
	      SERVERS "SELECT series, t_ns / 1e9, max(staleness_ns) / 1e9 FROM stale"
		      " JOIN servers AS s ON s.id IS target GROUP BY series, " BUCKET);
	panel(t, STALENESS, "staleness (s)");
	fputs("set yrange [0:0.001 < *]\nplot ", t->f);
	each(t,
	     SERVERS "SELECT iif(count(*) > 1, 'others', ifnull(name, 'unknown')) FROM servers"
		     " LEFT JOIN node USING (id) GROUP BY series ORDER BY series",
	     server_series);
	fputs("NaN notitle", t->f);
	end_panel(t);
}

/* ---- states ---- */

/* One lane for each node and state name, and the values ranked by name, with "leader" first. */
#define STATES                                                                                               \
	"WITH lanes AS (SELECT node, name, row_number() OVER (ORDER BY name, node) AS lane FROM state"       \
	"  WHERE (name, node) IN (SELECT name, node FROM state GROUP BY 1, 2 ORDER BY count(*) DESC, 1, 2"   \
	"  LIMIT 24) GROUP BY name, node),"                                                                  \
	" ranked AS (SELECT value, row_number() OVER (ORDER BY value <> 'leader', count(*) DESC, value) - 1" \
	"  AS rank FROM state JOIN lanes USING (node, name) WHERE value NOT NULL AND ?1 GROUP BY value) "

static void lane_label(struct timeline *t, sqlite3_stmt *q, int i)
{
	fputs(i ? "set ytics add (" : "set ytics (", t->f);
	gn_plot_tic_label(&t->plot, gn_db_string(q, 0), LABEL_COLUMNS / 2);
	fprintf(t->f, " %d)\n", i + 1);
}

static void state_series(struct timeline *t, sqlite3_stmt *q, int i)
{
	static const char *const colors[GN_PLOT_COLORS] = { "#0072b2", "#b5d8ee", "#d55e00", "#009e73",
							    "#cc79a7", "#e69f00", "#000000", "#7f7f7f" };

	fprintf(t->f,
		"$states using 2:($1 == %d ? $4 : NaN):2:3:($4 - 0.36):($4 + 0.36) with boxxyerror"
		" fillstyle solid noborder linecolor rgb '%s' title ",
		i, colors[i]);
	gn_plot_string(&t->plot, gn_db_string(q, 0), LABEL_COLUMNS * 2 / 3);
	fputs(", ", t->f);
}

static int states_height(const struct timeline *t)
{
	return GN_MAX(LINE * (int)GN_MIN(t->lanes, (int64_t)LANES), CURVES);
}

static void draw_states(struct timeline *t)
{
	char title[64] = "";

	block(t, "states",
	      STATES "SELECT min(rank, 7), max(t_ns, 0) / 1e9, max(until_ns, 0) / 1e9, lane FROM"
		     " (SELECT *, lead(t_ns, 1, ?1) OVER (PARTITION BY node, name ORDER BY t_ns, rowid)"
		     "  AS until_ns FROM state) JOIN lanes USING (node, name) JOIN ranked USING (value)");

	if (t->lanes > LANES)
		snprintf(title, sizeof(title), "%d of %" PRId64 " states", LANES, t->lanes);
	panel(t, states_height(t), title);
	const int lanes =
		each(t,
		     STATES "SELECT n.name || CASE WHEN (SELECT count(DISTINCT name) FROM state) > 1"
			    " THEN ' ' || l.name ELSE '' END FROM lanes AS l JOIN node AS n ON n.id = node"
			    " WHERE ?1 ORDER BY lane",
		     lane_label);

	fprintf(t->f, "set yrange [%g:0.4]\nplot ", lanes + 0.6);
	each(t,
	     STATES "SELECT CASE WHEN count(*) > 1 THEN 'other' ELSE value END FROM ranked"
		    " GROUP BY min(rank, 7) ORDER BY min(rank, 7)",
	     state_series);
	fputs("NaN notitle", t->f);
	end_panel(t);
}

/* ---- resources ---- */

/* The nodes that have a process: each on its own if they are few, and otherwise the mean of each group. */
#define USERS                                                                                        \
	"WITH used AS (SELECT id, name, grp FROM node WHERE id IN"                                   \
	"  (SELECT node FROM resource WHERE memory_bytes > 0) AND ?1),"                              \
	" labeled AS (SELECT id, CASE WHEN count(*) OVER () <= 5 OR count(*) OVER own = 1 THEN name" \
	"  ELSE grp || ' (mean)' END AS label FROM used WINDOW own AS (PARTITION BY grp)),"          \
	" busiest AS (SELECT label FROM labeled JOIN resource ON node = id GROUP BY label"           \
	"  ORDER BY max(cpu_ns) DESC, label LIMIT 8),"                                               \
	" users AS (SELECT id, label, dense_rank() OVER (ORDER BY label) - 1 AS series FROM labeled" \
	"  WHERE label IN busiest) "

/* The machines of a distributed run choose their intervals separately, so their samples are matched by time,
 * in slots of the longest interval. Samples are due at multiples of the planned one. NULL for other runs. */
#define SLOT                                                                                          \
	"(t_ns + (SELECT longest.value - planned.value / 2 FROM meta AS longest, meta AS planned"     \
	"  WHERE longest.key = 'resource_interval_max_ns' AND planned.key = 'resource_interval_ns'))" \
	" / (SELECT value FROM meta WHERE key = 'resource_interval_max_ns' AND EXISTS (SELECT 1 FROM machine))"

static void resource_series(struct timeline *t, sqlite3_stmt *q, int i)
{
	fprintf(t->f, "$used using 2:($1 == %d ? column(c) : NaN) with lines linecolor rgb '%s' title ", i,
		gn_plot_palette[i]);
	gn_plot_string(&t->plot, gn_db_string(q, 0), LABEL_COLUMNS * 2 / 3);
	fputs(", ", t->f);
}

static void draw_resources(struct timeline *t)
{
	block(t, "used",
	      USERS
	      "SELECT series, avg(t_ns) / 1e9, avg(cpu), avg(memory) / 1e6 FROM"
	      " (SELECT node, sample, avg(t_ns) AS t_ns, avg(cpu) AS cpu, avg(memory_bytes) AS memory FROM"
	      " (SELECT *, 100.0 * (cpu_ns - lag(cpu_ns) OVER own) / (t_ns - lag(t_ns) OVER own) AS cpu,"
	      "  coalesce(" SLOT ", row_number() OVER own) AS sample FROM resource"
	      "  WINDOW own AS (PARTITION BY node ORDER BY t_ns)) WHERE cpu NOT NULL GROUP BY node, sample)"
	      " JOIN users ON id = node GROUP BY series, sample ORDER BY series, sample");

	for (int i = 0; i < 2; i++) {
		panel(t, CURVES, i ? "memory (MB)" : "CPU (%)");
		/* The two panels have the same series, and so share one legend. */
		fprintf(t->f, "%sc = %d\nset yrange [0:1 < *]\nplot ", i ? "unset key\n" : "", 3 + i);
		each(t, USERS "SELECT DISTINCT label FROM users ORDER BY series", resource_series);
		fputs("0 linecolor rgb '#404040' notitle", t->f);
		end_panel(t);
	}
}

/* ---- the plot ---- */

static int measure(struct timeline *t)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_run_observed(t->db, &t->end, t->err);

	if (!r)
		r = gn_db_select_one(
			t->db,
			"SELECT (SELECT count(*) FROM client), (SELECT count(*) FROM fault),"
			" (SELECT count(*) FROM (SELECT DISTINCT node, name FROM state)),"
			" EXISTS (SELECT 1 FROM resource WHERE memory_bytes > 0),"
			" EXISTS (SELECT 1 FROM anomaly WHERE kind = 'stale_read' AND t_ns <= ?)",
			GN_ROW(gn_integer(t->end)), &q, t->err);
	if (r)
		return r;
	t->clients = sqlite3_column_int64(q, 0);
	t->faults = sqlite3_column_int64(q, 1);
	t->lanes = sqlite3_column_int64(q, 2);
	t->samples = sqlite3_column_int64(q, 3);
	t->stale = sqlite3_column_int64(q, 4);
	t->marks = gn_db_number(t->db, "SELECT min(count(*), 12) FROM mark", GN_NO_ARGS);
	t->top = TOP + LINE * (title_rows(t) + (int)t->marks);
	t->height = t->top + BOTTOM - GAP + (t->clients ? LATENCY + GAP : 0) +
		    (t->stale ? STALENESS + GAP : 0) + (t->lanes ? states_height(t) + GAP : 0) +
		    (t->samples ? 2 * (CURVES + GAP) : 0);
	if (t->end <= 0 || !(t->clients || t->lanes || t->samples))
		return gn_fail(t->err, -ENODATA,
			       "nothing to plot: this run recorded no requests, states or resources");
	return 0;
}

static void frame(struct timeline *t)
{
	gn_plot_titles(&t->plot, t->db, gn_run_meta_int(t->db, "nodes", 0));
	if (t->plot.format) {
		gn_plot_style(&t->plot);
		fprintf(t->f,
			"set multiplot\nset lmargin at screen %g\nset rmargin at screen %g\n"
			"set label 1 at screen %g, %g offset 0, 0\nset label 2 at screen %g, %g offset 0, 0\n"
			"set key at graph 1.01, 1 top left font ',%d' samplen 1.2 spacing 1 width 0\n"
			"set tics font ',%d'\nset ylabel font ',%d'\nset xlabel font ',%d'\n",
			(double)LEFT / WIDTH, 1 - (double)RIGHT / WIDTH, (double)LEFT / WIDTH,
			1 - 22.0 / t->height, (double)LEFT / WIDTH, 1 - 46.0 / t->height,
			t->plot.format->text_size, t->plot.format->text_size, t->plot.format->text_size,
			t->plot.format->text_size);
	}
	fprintf(t->f, "set xrange [0:%g]\n", (double)t->end / GN_SEC);
	each(t, faults, band);
	each(t, marks, mark);
}

int gn_plot_timeline(const char *path, const char *out, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_run_open(path, &db, err);
	struct timeline t = { .db = db, .err = err };

	if (!r)
		r = gn_run_derive_missing(db, err);
	if (!r)
		r = measure(&t);
	if (!r && !t.clients && !strcmp(out, "-"))
		return gn_fail(err, -EINVAL,
			       "the terminal shows only the requests of clients; plot to a file");
	if (!r)
		r = gn_plot_begin(&t.plot, out, WIDTH, (unsigned)t.height, err);
	if (r)
		return r;
	t.f = t.plot.script;
	frame(&t);
	if (t.clients)
		draw_requests(&t);
	if (t.stale && t.plot.format)
		draw_staleness(&t);
	if (t.lanes && t.plot.format)
		draw_states(&t);
	if (t.samples && t.plot.format)
		draw_resources(&t);
	r = t.failed ? t.failed : gn_plot_end(&t.plot, err);
	gn_plot_done(&t.plot);
	return r;
}

bool gn_plot_prefers_timeline(const char *path)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;

	if (gn_run_open(path, &db, NULL) || gn_db_number(db, "SELECT 1 FROM event", GN_NO_ARGS))
		return false;
	return gn_run_has_service(db) ||
	       (!gn_db_number(db, "SELECT 1 FROM command", GN_NO_ARGS) && !gn_run_meta_int(db, "members", 1));
}
