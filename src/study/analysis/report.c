/* SPDX-License-Identifier: MIT */
/* Presents the analysis tables of study.db as text: in full as the Markdown of report.md, and abridged to the
 * verdicts for the terminal. */
#include <string.h>

#include "report/format.h"
#include "store/reader.h"
#include "study/analysis/reports.h"
#include "study/analysis/verdict.h"
#include "study/statistics.h"
#include "study/tables.h"

void gn_study_report_text(FILE *f, const char *text)
{
	GN_CLEANUP(gn_free_p) char *line = gn_printable(text, 200);

	for (const char *c = line; *c; c++)
		fprintf(f, strchr("\\`*_{}[]()<>#+!|~&", *c) ? "\\%c" : "%c", *c);
}

/* ---- the builds that made the runs ---- */

enum { POINTS_LISTED = 8 };

/* A run without a row in `build` was made by the version that created the study. */
#define RUNS                                                                                                    \
	"(SELECT run.point, coalesce(build.version, (SELECT value FROM meta WHERE key = 'version'), 'unknown')" \
	" AS version FROM run LEFT JOIN build ON build.run = run.id)"

/* Escaping would hide a build from grep, so only characters that are harmless in Markdown are written. */
static void write_version(FILE *f, const char *version)
{
	fprintf(f, "gossipnet %.*s%s", (int)strspn(version, "0123456789abcdefghijklmnopqrstuvwxyz.+-"),
		version, strchr(version, '+') ? "" : " (exact build unknown)");
}

/* List the points at which the build @version made runs, each with its number of runs. */
static int write_points(sqlite3 *db, const struct gn_grid *g, const char *version, FILE *f,
			struct gn_err *err)
{
	static const char sql[] = "SELECT point, count(*) FROM " RUNS
				  " WHERE version = ? GROUP BY point ORDER BY point LIMIT ?";
	int r = 0, n = 0;

	GN_EACH_ROW (q, db, sql, GN_ROW(gn_text(version), gn_integer(POINTS_LISTED)), r, err) {
		const struct gn_grid_point *p = gn_grid_find(g, sqlite3_column_int64(q, 0));

		fputs(n++ ? "; " : ": ", f);
		gn_study_report_text(f, p ? p->name : "?");
		fprintf(f, ", N = %lld (%d)", p ? (long long)p->n : 0, sqlite3_column_int(q, 1));
	}
	return r;
}

/* Write to @f, as Markdown, which builds of gossipnet made the runs of the study in @db. @db may be
 * read-only. Return: 0 or -Exxx. */
static int write_builds(sqlite3 *db, const struct gn_grid *g, FILE *f, struct gn_err *err)
{
	int r = 0, builds = 0;

	if (sqlite3_table_column_metadata(db, NULL, "build", NULL, NULL, NULL, NULL, NULL, NULL))
		sqlite3_exec(db, "CREATE TEMP TABLE " GN_STUDY_BUILD_TABLE, NULL, NULL, NULL);
	GN_EACH_ROW (q, db,
		     "SELECT version, count(*), count(DISTINCT point), count(*) OVER () FROM " RUNS
		     " GROUP BY version ORDER BY version",
		     GN_NO_ARGS, r, err) {
		const char *version = gn_db_text(q, 0);
		const int runs = sqlite3_column_int(q, 1), points = sqlite3_column_int(q, 2);
		const bool mixed = sqlite3_column_int(q, 3) > 1;

		if (!builds++ && mixed)
			fputs("**Different builds made the runs of this study, and their results may differ.** The number"
			      " after a point counts the runs that the build made there. The table build in study.db has"
			      " the build of every run.\n\n",
			      f);
		fputs(mixed ? "- " : "All runs were made by ", f);
		write_version(f, version);
		if (mixed) {
			fprintf(f, " made %d run%s at %d of %zu points", runs, gn_plural(runs), points, g->n);
			r = write_points(db, g, version, f, err);
		}
		if (mixed && points > POINTS_LISTED)
			fprintf(f, "; and %d more", points - POINTS_LISTED);
		fputs(".\n", f);
	}
	fputs(builds ? "\n" : "", f);
	return r;
}

/* ---- queries and cells ---- */

struct report {
	sqlite3 *db;
	FILE *f;
	int failed; /* -Exxx of the first query that failed */
	struct gn_err *err;
};

#define NAME GN_SERIES_NAME

/* Call @row for each row of @sql, with ?1 bound to @id. Nothing happens after a query has failed. */
static void each(struct report *r, const char *sql, int64_t id, void (*row)(struct report *, sqlite3_stmt *))
{
	GN_EACH_ROW (q, r->db, sql, GN_ROW(gn_integer(id)), r->failed, r->err)
		row(r, q);
}

static void column_text(struct report *r, sqlite3_stmt *q, int column)
{
	gn_study_report_text(r->f, gn_db_text(q, column));
}

/* Print a number, or "-" for NULL. */
static void number(struct report *r, sqlite3_stmt *q, int column, const char *format)
{
	if (gn_db_is_null(q, column))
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
	if (!gn_db_is_null(q, column + 1))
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

static const char verdicts_sql[] =
	"SELECT v.verdict, b.low, b.high, v.quantile, v.sentence, a.sentence FROM verdict AS v"
	" LEFT JOIN boxcox AS b USING(series, quantile) LEFT JOIN advice AS a USING(series, quantile)"
	" WHERE v.series = ? ORDER BY v.quantile";

/* The series that have verdicts, with their ranges of sizes. */
#define RANGES               \
	"SELECT s.id, " NAME \
	", min(g.n), max(g.n) FROM series AS s JOIN growth AS g ON g.series = s.id GROUP BY s.id"

static void verdict(struct report *r, sqlite3_stmt *q)
{
	fputs(gn_db_text(q, 0), r->f);
	if (!gn_db_is_null(q, 1))
		interval(r, q, 1);
}

static void verdict_cell(struct report *r, sqlite3_stmt *q)
{
	fputs(" | ", r->f);
	verdict(r, q);
}

static void verdict_row(struct report *r, sqlite3_stmt *q)
{
	fputs("| ", r->f);
	column_text(r, q, 1);
	each(r, verdicts_sql, sqlite3_column_int64(q, 0), verdict_cell);
	fputs(" |\n", r->f);
}

static void sentence(struct report *r, sqlite3_stmt *q)
{
	fprintf(r->f, "  - T%d: %s", sqlite3_column_int(q, 3), sqlite3_column_text(q, 4));
	if (!gn_db_is_null(q, 5))
		fprintf(r->f, "; %s", sqlite3_column_text(q, 5));
	fputc('\n', r->f);
}

static void sentences(struct report *r, sqlite3_stmt *q)
{
	fputs("- ", r->f);
	column_text(r, q, 1);
	fprintf(r->f, ", N = %lld to %lld\n", (long long)sqlite3_column_int64(q, 2),
		(long long)sqlite3_column_int64(q, 3));
	each(r, verdicts_sql, sqlite3_column_int64(q, 0), sentence);
}

static void verdicts(struct report *r)
{
	fputs("## Verdicts\n\nThe table shows how the number of rounds until 50, 90, 99 and 100 % of the "
	      "nodes are informed grows with the cluster size N. The parentheses give the 95 % confidence "
	      "interval of the Box-Cox exponent lambda: 1 means log N, 1/2 means sqrt(log N), and 0 means "
	      "log log N.\n\n"
	      "| | T50 | T90 | T99 | T100 |\n"
	      "|---|---|---|---|---|\n",
	      r->f);
	each(r, "SELECT s.id, " NAME " FROM series AS s WHERE id IN (SELECT series FROM verdict) ORDER BY id",
	     0, verdict_row);
	fputs("\nThe evidence for each verdict:\n\n", r->f);
	each(r, RANGES " ORDER BY s.id", 0, sentences);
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
#define GROWTH(value, q) \
	"(SELECT " value " FROM growth AS g WHERE g.series = s.id AND g.n = p.n AND g.quantile = " #q ")"

/* clang-format off */
static const char costs_sql[] =
	"SELECT " NAME ", p.n, " METRIC("avg", "datagrams_per_node") ", " METRIC("avg", "bytes_per_node") ", "
	METRIC("max", "largest_fan_out") ", " METRIC("max", "largest_in_degree") ", "
	GROWTH("g.rounds", 50) ", " GROWTH("g.rounds", 99) ", " GROWTH("g.rounds", 100) ", "
	GROWTH("g.t_ns / 1e9", 100) ", " GROWTH("g.censored", 100) " FROM series AS s JOIN point AS p ON p.series = s.id"
	" WHERE p.n = (SELECT max(n) FROM growth WHERE series = s.id) ORDER BY s.id";
/* clang-format on */

static void costs(struct report *r)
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
	each(r, costs_sql, 0, cost_row);

	fputc('\n', r->f);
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
	if (!gn_db_is_null(q, column + 2))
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

static void agreement(struct report *r)
{
	each(r,
	     SHOWN " SELECT * FROM (SELECT group_concat(quantity, ' | ') AS titles,"
		   " group_concat('--:|', '') FROM shown) WHERE titles IS NOT NULL",
	     0, agreement_head);
	each(r,
	     SHOWN " SELECT s.label, n, x.runs_live, x.runs_simulated, mean_live, mean_simulated, p,"
		   " verdict = 'differ', place = (SELECT min(place) FROM shown),"
		   " place = (SELECT max(place) FROM shown)"
		   " FROM (SELECT live, n, max(runs_live) AS runs_live,"
		   " max(runs_simulated) AS runs_simulated FROM agreement GROUP BY live, n) AS x"
		   " JOIN series AS s ON s.id = x.live JOIN shown"
		   " LEFT JOIN agreement USING (live, n, quantity) ORDER BY live, n, place",
	     0, agreement_row);
	each(r,
	     "SELECT * FROM (SELECT count(*) AS n, sum(verdict = 'agree'), sum(verdict = 'differ'),"
	     " sum(verdict = 'too few to tell') FROM agreement) WHERE n",
	     0, agreement_summary);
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
	if (!gn_db_is_null(q, 10))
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
	each(r,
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
	each(r,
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
		if (!gn_db_is_null(q, i))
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
	each(r,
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

static void all_series(struct report *r)
{
	fputs("## Growth\n\n![T50 and T100 against log N and log log N](figures/growth.svg)\n\n"
	      "Sizes with censored runs are not shown here.\n\n",
	      r->f);
	each(r, "SELECT s.id, " NAME " FROM series AS s WHERE id IN (SELECT series FROM growth) ORDER BY id",
	     0, one_series);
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

int gn_study_write_report(const struct gn_analyzed_study *s, FILE *f, struct gn_err *err)
{
	const struct gn_grid *g = &s->grid;
	struct report r = { .db = s->db, .f = f, .err = err };
	char name[256];

	gn_run_meta(s->db, "name", name, sizeof(name));
	fputs("# ", f);
	gn_study_report_text(f, name);
	fputs("\n\n", f);
	each(&r, "SELECT * FROM (SELECT sum(value) AS n, count(*) FROM metric WHERE key = 'suspect') WHERE n",
	     0, doubt);
	if (g->has_laws)
		fputs("This report shows how long an event takes to reach a cluster of N nodes, "
		      "which growth law that time follows, and how much traffic it costs. ",
		      f);
	each(&r,
	     "SELECT count(*), count(DISTINCT point), count(DISTINCT period_ns) * (max(counted) > 0), max(period_ns) FROM run",
	     0, runs);
	if (gn_run_meta_is(s->db, "time", "virtual"))
		fputs(" The live runs used virtual time, in which computation and disks take no time.", f);
	origin(&r);
	if (!r.failed)
		r.failed = write_builds(s->db, g, f, err);
	if (g->has_laws) {
		verdicts(&r);
		costs(&r);
	} else if (!r.failed) {
		r.failed = gn_study_estimates_report(s, f, err);
	}
	agreement(&r);
	if (g->has_laws)
		all_series(&r);
	/* With growth laws, the estimates are of interest only if the study has several series. */
	return r.failed || !g->has_laws || !g->has_settings ? r.failed : gn_study_estimates_report(s, f, err);
}

/* ---- the conclusions in the terminal ---- */

/* Only the verdict "log N" stands without its finding; the others claim less than their names say. */
static void verdict_line(struct report *r, sqlite3_stmt *q)
{
	const char *finding = gn_db_text(q, 4);
	const char *end = strstr(finding, GN_VERDICT_DETAILS);

	fprintf(r->f, "  T%-4d ", sqlite3_column_int(q, 3));
	verdict(r, q);
	if (strcmp(gn_db_text(q, 0), gn_law_names[GN_LAW_LOG]))
		fprintf(r->f, ": %.*s", end ? (int)(end - finding) : (int)strlen(finding), finding);
	if (!gn_db_is_null(q, 5))
		fprintf(r->f, "\n        %s", sqlite3_column_text(q, 5));
	fputc('\n', r->f);
}

static void verdict_lines(struct report *r, sqlite3_stmt *q)
{
	GN_CLEANUP(gn_free_p) char *name = gn_printable(gn_db_text(q, 1), 200);

	if (sqlite3_column_int(q, 4) == 1)
		fputs("growth with N (95 % interval of lambda, which is 1 for log N and 0 for log log N):\n",
		      r->f);
	fprintf(r->f, "%s, N = %lld to %lld\n", name, (long long)sqlite3_column_int64(q, 2),
		(long long)sqlite3_column_int64(q, 3));
	each(r, verdicts_sql, sqlite3_column_int64(q, 0), verdict_line);
}

static void line(struct report *r, sqlite3_stmt *q)
{
	if (!gn_db_is_null(q, 0))
		fprintf(r->f, "%s\n", sqlite3_column_text(q, 0));
}

/* Selects a line such as "TITLE: 28 agree, 2 differ", or NULL if the table is empty. */
#define TALLY(title, table)                                               \
	"SELECT '" title ": ' || group_concat(n || ' ' || verdict, ', ')" \
	" FROM (SELECT verdict, count(*) AS n FROM " table " GROUP BY verdict ORDER BY verdict)"

int gn_study_write_conclusions(sqlite3 *db, FILE *f, struct gn_err *err)
{
	struct report r = { .db = db, .f = f, .err = err };

	each(&r,
	     "SELECT *, row_number() OVER (ORDER BY id) FROM (" RANGES
	     " HAVING min(g.n) < max(g.n)) ORDER BY id",
	     0, verdict_lines);
	each(&r, TALLY("comparisons of live and simulated runs", "agreement"), 0, line);
	each(&r, TALLY("comparisons between points", "difference"), 0, line);
	return r.failed;
}
