/* SPDX-License-Identifier: MIT */
/* Writes report.md, the human-readable report of a study, from the tables in study.db. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "study/analysis/analysis.h"
#include "study/analysis/builds.h"
#include "study/analysis/estimates.h"
#include "study/analysis/grid.h"
#include "study/statistics.h"
#include "study/analysis/verdict.h"
#include "store/reader.h"
#include "report/numbers.h"

struct report {
	sqlite3 *db;
	FILE *f;
	int failed; /* -Exxx of the first nested query that failed */
	struct gn_err *err;
};

#define NAME GN_SERIES_NAME

/* ---- helpers ---- */

/* Call @row for each row of @sql, with ?1 bound to @id. */
static int each(struct report *r, const char *sql, int64_t id, void (*row)(struct report *, sqlite3_stmt *),
		struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, e = gn_db_select(r->db, sql, GN_ROW(gn_integer(id)), &q, err);

	if (e)
		return e;
	while ((step = sqlite3_step(q)) == SQLITE_ROW)
		row(r, q);
	return gn_run_end(r->db, step, err);
}

/* Like each(), for use inside a row callback; an error is stored in @r->failed. */
static void each_nested(struct report *r, const char *sql, int64_t id,
			void (*row)(struct report *, sqlite3_stmt *))
{
	if (!r->failed)
		r->failed = each(r, sql, id, row, r->err);
}

void gn_study_report_text(FILE *f, const char *text)
{
	GN_CLEANUP(gn_free_p) char *line = gn_printable(text, 200);

	for (const char *c = line ? line : "?"; *c; c++)
		fprintf(f, strchr("\\`*_{}[]()<>#+!|~&", *c) ? "\\%c" : "%c", *c);
}

static void column_text(struct report *r, sqlite3_stmt *q, int column)
{
	gn_study_report_text(r->f, (const char *)sqlite3_column_text(q, column));
}

/* Print a number, or "-" for NULL. */
static void number(struct report *r, sqlite3_stmt *q, int column, const char *format)
{
	if (sqlite3_column_type(q, column) == SQLITE_NULL)
		fputc('-', r->f);
	else
		fprintf(r->f, format, sqlite3_column_double(q, column));
}

static void cell(struct report *r, sqlite3_stmt *q, int column, const char *format)
{
	fputs(" | ", r->f);
	number(r, q, column, format);
}

/* Print a cell such as "7.31 ± 0.05" from @column and the next column. */
static void cell_with_error(struct report *r, sqlite3_stmt *q, int column)
{
	cell(r, q, column, "%.2f");
	if (sqlite3_column_type(q, column + 1) != SQLITE_NULL)
		fprintf(r->f, " ± %.2f", sqlite3_column_double(q, column + 1));
}

/* Print an interval of lambda from @column and the next column. */
static void interval(struct report *r, sqlite3_stmt *q, int column)
{
	const double low = sqlite3_column_double(q, column), high = sqlite3_column_double(q, column + 1);

	if (low <= -GN_LAMBDA_MAX && high >= GN_LAMBDA_MAX)
		fputs(" (not determined)", r->f);
	else if (high <= -GN_LAMBDA_MAX)
		fprintf(r->f, " (below -%d)", GN_LAMBDA_MAX);
	else if (low >= GN_LAMBDA_MAX)
		fprintf(r->f, " (above %d)", GN_LAMBDA_MAX);
	else if (low <= -GN_LAMBDA_MAX)
		fprintf(r->f, " (up to %.2f)", high);
	else if (high >= GN_LAMBDA_MAX)
		fprintf(r->f, " (from %.2f)", low);
	else
		fprintf(r->f, " (%.2f to %.2f)", low, high);
}

/* ---- verdicts ---- */

static void verdict_cell(struct report *r, sqlite3_stmt *q)
{
	const char *verdict = (const char *)sqlite3_column_text(q, 0);

	fprintf(r->f, " | %s", verdict);
	if (sqlite3_column_type(q, 1) != SQLITE_NULL)
		interval(r, q, 1);
}

static void verdict_row(struct report *r, sqlite3_stmt *q)
{
	fputs("| ", r->f);
	column_text(r, q, 1);
	each_nested(
		r,
		"SELECT v.verdict, b.low, b.high FROM verdict AS v LEFT JOIN boxcox AS b USING(series, quantile)"
		" WHERE v.series = ? ORDER BY v.quantile",
		sqlite3_column_int64(q, 0), verdict_cell);
	fputs(" |\n", r->f);
}

static void sentence(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f, "  - T%lld: %s\n", (long long)sqlite3_column_int64(q, 0), sqlite3_column_text(q, 1));
}

static void sentences(struct report *r, sqlite3_stmt *q)
{
	fputs("- ", r->f);
	column_text(r, q, 1);
	fprintf(r->f, ", N = %lld to %lld\n", (long long)sqlite3_column_int64(q, 2),
		(long long)sqlite3_column_int64(q, 3));
	each_nested(r, "SELECT quantile, sentence FROM verdict WHERE series = ? ORDER BY quantile",
		    sqlite3_column_int64(q, 0), sentence);
}

static int verdicts(struct report *r, struct gn_err *err)
{
	fputs("## Verdicts\n\nThe table shows how the number of rounds until 50, 90, 99 and 100 % of the "
	      "nodes are informed grows with the cluster size N. The parentheses give the 95 % confidence "
	      "interval of the Box-Cox exponent lambda: 1 means log N, 1/2 means sqrt(log N), and 0 means "
	      "log log N.\n\n"
	      "| | T50 | T90 | T99 | T100 |\n"
	      "|---|---|---|---|---|\n",
	      r->f);
	int e = each(r,
		     "SELECT s.id, " NAME
		     " FROM series AS s WHERE id IN (SELECT series FROM verdict) ORDER BY id",
		     0, verdict_row, err);

	if (e)
		return e;
	fputs("\nThe evidence for each verdict:\n\n", r->f);
	e = each(r,
		 "SELECT s.id, " NAME
		 ", min(g.n), max(g.n) FROM series AS s JOIN growth AS g ON g.series = s.id"
		 " GROUP BY s.id ORDER BY s.id",
		 0, sentences, err);
	fprintf(r->f,
		"\nA verdict applies only to the measured sizes. No finite range can rule out that another "
		"law takes over beyond it, or that the true law is none of these, such as log N / log log "
		"N.\nA law is refuted if the interval of lambda excludes it and it fits worse than the "
		"best Box-Cox curve by four standard errors (a chi-squared difference of %d, scaled by "
		"that curve's chi-squared per degree of freedom if this exceeds 1). log N is refuted only "
		"if log3 N + log2 ln N is refuted too; that is the law of push-pull, which has the largest "
		"log log N term of the known laws. Undecided means that several laws fit, that none fits, "
		"or that there is too little data.\n\n",
		GN_REFUTED);
	return e;
}

/* ---- cost ---- */

static void cost_row(struct report *r, sqlite3_stmt *q)
{
	fputs("| ", r->f);
	column_text(r, q, 0);
	cell(r, q, 1, "%.0f");
	for (int i = 2; i < 6; i++)
		cell(r, q, i, i < 4 ? "%.1f" : "%.0f");
	for (int i = 6; i < 9; i++)
		cell(r, q, i, "%.2f");
	cell(r, q, 9, "%.3g");
	cell(r, q, 10, "%.0f");
	fputs(" |\n", r->f);
}

#define METRIC(function, name)                                                                             \
	"(SELECT " function "(m.value) FROM metric AS m JOIN run ON run.id = m.run WHERE run.point = p.id" \
	" AND m.key = '" name "')"
#define ROUNDS(q) \
	"(SELECT g.rounds FROM growth AS g WHERE g.series = s.id AND g.n = p.n AND g.quantile = " #q ")"

static int costs(struct report *r, struct gn_err *err)
{
	fputs("## Cost\n\nThe table shows the largest N of each series. Datagrams and bytes are the mean "
	      "that a node sends during a run. Fan-out is the most datagrams that any node sent unprompted "
	      "in one round of any run, and in-degree is the most such datagrams that any node received. "
	      "Times are means over the runs that reached the quantile, and censored counts the runs that "
	      "did not reach T100.\n\n"
	      "| | N | datagrams per node | bytes per node | fan-out | in-degree | T50 (rounds) | T99 "
	      "(rounds) | T100 (rounds) | T100 (s) | censored |\n"
	      "|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n",
	      r->f);
	int e = each(
		r,
		"SELECT " NAME
		", p.n, " METRIC("avg", "datagrams_per_node") ", " METRIC("avg", "bytes_per_node") ", " METRIC("max", "largest_fan_out") ", " METRIC(
			"max",
			"largest_in_degree") ", " ROUNDS(50) ", " ROUNDS(99) ", " ROUNDS(100) ","
											      " (SELECT g.t_ns / 1e9 FROM growth AS g WHERE g.series = s.id AND g.n = p.n AND g.quantile = 100),"
											      " (SELECT g.censored FROM growth AS g WHERE g.series = s.id AND g.n = p.n AND g.quantile = 100)"
											      " FROM series AS s JOIN point AS p ON p.series = s.id"
											      " WHERE p.n = (SELECT max(n) FROM growth WHERE series = s.id) ORDER BY s.id",
		0, cost_row, err);

	fputc('\n', r->f);
	return e;
}

/* ---- live and simulated ---- */

/* Print a cell such as "4.06 / 4.05 (p 0.43)" from @column and the next three, in bold if the backends
 * differ. */
static void agreement_cell(struct report *r, sqlite3_stmt *q, int column)
{
	const char *mark = sqlite3_column_int(q, column + 3) ? "**" : "";

	fprintf(r->f, " | %s", mark);
	number(r, q, column, "%.2f");
	fputs(" / ", r->f);
	number(r, q, column + 1, "%.2f");
	if (sqlite3_column_type(q, column + 2) != SQLITE_NULL)
		fprintf(r->f, " (p %.2g)%s", sqlite3_column_double(q, column + 2), mark);
}

/* Each row of @q is one cell. Its last two columns tell whether that begins or ends a row of the table. */
static void agreement_row(struct report *r, sqlite3_stmt *q)
{
	if (sqlite3_column_int(q, 8)) {
		fputs("| ", r->f);
		column_text(r, q, 0);
		for (int i = 1; i <= 3; i++)
			cell(r, q, i, "%.0f");
	}
	agreement_cell(r, q, 4);
	if (sqlite3_column_int(q, 9))
		fputs(" |\n", r->f);
}

static void agreement_summary(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f,
		"\nOf %lld comparisons %lld show no difference, %lld differ, and %lld have too few runs to "
		"tell.\n\n",
		(long long)sqlite3_column_int64(q, 0), (long long)sqlite3_column_int64(q, 1),
		(long long)sqlite3_column_int64(q, 2), (long long)sqlite3_column_int64(q, 3));
}

static void agreement_head(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f,
		"## Live and simulated\n\nThese points were run both live and in the simulator, with "
		"different seeds. Each cell shows the live mean / the simulated mean. Times are in rounds, "
		"datagrams per node and round, duplicates per node and event, and bytes per node. "
		"The parentheses give the p-value of the "
		"Kolmogorov-Smirnov test, in which each run contributes the mean over its events. The "
		"backends differ if p is below %g.\n\n"
		"| | N | live runs | simulated | %s |\n|---|--:|--:|--:|%s\n",
		GN_KS_DIFFER, sqlite3_column_text(q, 0), sqlite3_column_text(q, 1));
}

/* The columns of the table: the quantities that were compared for any point. */
#define SHOWN                                                                                           \
	"WITH known(place, quantity) AS (VALUES (1, 'T50'), (2, 'T90'), (3, 'T99'), (4, 'T100'),"       \
	" (5, 'datagrams'), (6, 'duplicates'), (7, 'bytes'), (8, 'detected'), (9, 'detected by all'))," \
	" shown AS (SELECT * FROM known WHERE quantity IN (SELECT quantity FROM agreement) ORDER BY place)"

static int agreement(struct report *r, struct gn_err *err)
{
	int e = each(r,
		     SHOWN " SELECT * FROM (SELECT group_concat(quantity, ' | ') AS titles,"
			   " group_concat('--:|', '') FROM shown) WHERE titles IS NOT NULL",
		     0, agreement_head, err);

	if (!e)
		e = each(r,
			 SHOWN
			 " SELECT s.label, n, x.runs_live, x.runs_simulated, mean_live, mean_simulated, p,"
			 " verdict = 'differ', place = (SELECT min(place) FROM shown),"
			 " place = (SELECT max(place) FROM shown)"
			 " FROM (SELECT live, n, max(runs_live) AS runs_live,"
			 " max(runs_simulated) AS runs_simulated FROM agreement GROUP BY live, n) AS x"
			 " JOIN series AS s ON s.id = x.live JOIN shown"
			 " LEFT JOIN agreement USING (live, n, quantity) ORDER BY live, n, place",
			 0, agreement_row, err);
	return e ? e
		 : each(r,
			"SELECT * FROM (SELECT count(*) AS n, sum(verdict = 'agree'), sum(verdict = 'differ'),"
			" sum(verdict = 'too few to tell') FROM agreement) WHERE n",
			0, agreement_summary, err);
}

/* ---- one series ---- */

static void size_row(struct report *r, sqlite3_stmt *q)
{
	fputs("| ", r->f);
	fprintf(r->f, "%lld", (long long)sqlite3_column_int64(q, 0));
	if (sqlite3_column_double(q, 11) < sqlite3_column_double(q, 0))
		fprintf(r->f, " (%.1f count)", sqlite3_column_double(q, 11));
	fprintf(r->f, " | %lld", (long long)sqlite3_column_int64(q, 1));
	for (int i = 0; i < 4; i++)
		cell_with_error(r, q, 2 + 2 * i);
	fputs(" | ", r->f);
	if (sqlite3_column_type(q, 10) != SQLITE_NULL)
		fprintf(r->f, "%s", sqlite3_column_text(q, 10));
	fputs(" |\n", r->f);
}

static void sizes(struct report *r, int64_t series)
{
	fputs("The table shows mean times in rounds, with their standard errors. If only the largest component of "
	      "the overlay counts, its size follows N in parentheses. A size is not fitted if it has censored "
	      "runs (runs that never reached the quantile, so the mean of the others is biased), if it has too "
	      "few runs, or if so few nodes lie beyond the quantile that the time measures the last node.\n\n"
	      "| N | runs | T50 | T90 | T99 | T100 | not fitted |\n"
	      "|--:|--:|--:|--:|--:|--:|---|\n",
	      r->f);
	each_nested(
		r,
		"SELECT n, max(runs),"
		" max(rounds) FILTER (WHERE quantile = 50), max(rounds_se) FILTER (WHERE quantile = 50),"
		" max(rounds) FILTER (WHERE quantile = 90), max(rounds_se) FILTER (WHERE quantile = 90),"
		" max(rounds) FILTER (WHERE quantile = 99), max(rounds_se) FILTER (WHERE quantile = 99),"
		" max(rounds) FILTER (WHERE quantile = 100), max(rounds_se) FILTER (WHERE quantile = 100),"
		" group_concat('T' || quantile || ': ' || CASE WHEN censored THEN censored || ' ' ELSE '' END || why,"
		"   ', ') FILTER (WHERE NOT fitted),"
		" (SELECT avg(counted) FROM run JOIN point AS p ON p.id = run.point"
		"   WHERE p.series = growth.series AND p.n = growth.n)"
		" FROM (SELECT * FROM growth WHERE series = ? ORDER BY n, quantile) AS growth GROUP BY n ORDER BY n",
		series, size_row);
	fputc('\n', r->f);
}

static void law_row(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f, "| T%lld | %s", (long long)sqlite3_column_int64(q, 0), sqlite3_column_text(q, 1));
	cell_with_error(r, q, 2);
	cell_with_error(r, q, 4);
	fprintf(r->f, " | %.1f / %lld", sqlite3_column_double(q, 6), (long long)sqlite3_column_int64(q, 7));
	cell(r, q, 8, "%.2g");
	cell(r, q, 9, "%.1f");
	fputs(" |\n", r->f);
}

static void laws(struct report *r, int64_t series)
{
	fputs("Each law is a weighted least-squares fit of a + b x. ΔAIC is the difference in "
	      "the Akaike information criterion from the best of the four laws.\n"
	      "\n"
	      "| | x | a | b | chi² / dof | p | ΔAIC |\n|---|---|--:|--:|--:|--:|--:|\n",
	      r->f);
	each_nested(
		r,
		"SELECT quantile, law, a, a_se, b, b_se, chi2, dof, p, delta_aic FROM fit WHERE series = ?"
		" ORDER BY quantile, delta_aic, law",
		series, law_row);
	fputc('\n', r->f);
}

static void window_row(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f, "| %lld to %lld", (long long)sqlite3_column_int64(q, 0),
		(long long)sqlite3_column_int64(q, 1));
	for (int i = 2; i < 18; i += 4) {
		cell(r, q, i, "%.2f");
		if (sqlite3_column_type(q, i) != SQLITE_NULL)
			interval(r, q, i + 1);
		cell(r, q, i + 3, "%.2f");
	}
	fputs(" |\n", r->f);
}

#define WINDOW(q)                                                                             \
	"max(lambda) FILTER (WHERE quantile = " #q "), max(low) FILTER (WHERE quantile = " #q \
	"), max(high) FILTER (WHERE quantile = " #q "), max(per_decade) FILTER (WHERE quantile = " #q ")"

static void windows(struct report *r, int64_t series)
{
	fputs("The table shows lambda for sliding windows of sizes, and the number of rounds that a tenfold "
	      "increase of N adds.\n\n"
	      "| N | T50: lambda | tenfold | T90: lambda | tenfold | T99: lambda | tenfold | T100: lambda | "
	      "tenfold |\n"
	      "|---|--:|--:|--:|--:|--:|--:|--:|--:|\n",
	      r->f);
	each_nested(
		r,
		"SELECT n_low, n_high, " WINDOW(50) ", " WINDOW(90) ", " WINDOW(99) ", " WINDOW(
			100) " FROM window WHERE series = ? GROUP BY n_low, n_high ORDER BY n_low, n_high",
		series, window_row);
	fputc('\n', r->f);
}

static void one_series(struct report *r, sqlite3_stmt *q)
{
	const int64_t id = sqlite3_column_int64(q, 0);

	fputs("### ", r->f);
	column_text(r, q, 1);
	fprintf(r->f, "\n\n![times, coverage and lambda](figures/series-%lld.svg)\n\n", (long long)id);
	sizes(r, id);
	laws(r, id);
	windows(r, id);
}

static int all_series(struct report *r, struct gn_err *err)
{
	fputs("## Growth\n\n![T50 and T100 against log N and log log N](figures/growth.svg)\n\n"
	      "Sizes with censored runs are not shown here.\n\n",
	      r->f);
	return each(r,
		    "SELECT s.id, " NAME
		    " FROM series AS s WHERE id IN (SELECT series FROM growth) ORDER BY id",
		    0, one_series, err);
}

/* ---- the complete report ---- */

static void doubt(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f,
		"> The fidelity verdict is suspect for %lld of %lld live runs, and the results include them.\n\n",
		(long long)sqlite3_column_int64(q, 0), (long long)sqlite3_column_int64(q, 1));
}

static void runs(struct report *r, sqlite3_stmt *q)
{
	char period[GN_NUMBER_MAX];

	fprintf(r->f, "%lld runs of %lld points", (long long)sqlite3_column_int64(q, 0),
		(long long)sqlite3_column_int64(q, 1));
	if (sqlite3_column_int64(q, 2) == 1)
		fprintf(r->f, "; a round is %s", gn_duration_short(period, sqlite3_column_int64(q, 3)));
	fputs(".", r->f);
}

/* Older studies did not record the origin of events. */
static void origin(struct report *r)
{
	char where[512];

	gn_run_meta(r->db, "origin", where, sizeof(where));
	if (*where) {
		fputs(" Events begin at ", r->f);
		gn_study_report_text(r->f, where);
		fputs(".", r->f);
	}
	fputs("\n\n", r->f);
}

/* Write the growth laws if there are any, and the estimates if there are none or if the study has several
 * series. */
static int write_parts(struct report *r, const struct gn_grid *g, struct gn_err *err)
{
	int e = 0;

	if (g->has_laws)
		e = verdicts(r, err);
	if (!e && g->has_laws)
		e = costs(r, err);
	if (!e && !g->has_laws)
		e = gn_study_estimates_report(r->db, r->f, err);
	if (!e)
		e = agreement(r, err);
	if (!e && g->has_laws)
		e = all_series(r, err);
	if (!e && g->has_laws && g->has_settings)
		e = gn_study_estimates_report(r->db, r->f, err);
	return e ? e : r->failed;
}

int gn_study_write_report(sqlite3 *db, FILE *f, struct gn_err *err)
{
	struct report report = { .db = db, .f = f, .err = err }, *r = &report;
	GN_CLEANUP(gn_grid_done) struct gn_grid g = { .n = 0 };
	char name[256];
	int e = gn_grid_load(r->db, &g, err);

	if (e)
		return e;
	gn_run_meta(r->db, "name", name, sizeof(name));
	fputs("# ", r->f);
	gn_study_report_text(r->f, name);
	fputs("\n\n", r->f);
	e = each(r,
		 "SELECT * FROM (SELECT sum(value) AS n, count(*) FROM metric WHERE key = 'suspect') WHERE n",
		 0, doubt, err);
	if (g.has_laws)
		fputs("This report shows how long an event takes to reach a cluster of N nodes, "
		      "which growth law that time follows, and how much traffic it costs. ",
		      r->f);
	if (!e)
		e = each(
			r,
			"SELECT count(*), count(DISTINCT point), count(DISTINCT period_ns) * (max(counted) > 0), max(period_ns) FROM run",
			0, runs, err);
	origin(r);
	if (!e)
		e = gn_study_builds_report(db, &g, f, err);
	return e ? e : write_parts(r, &g, err);
}
