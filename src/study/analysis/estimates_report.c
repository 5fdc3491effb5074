/* SPDX-License-Identifier: MIT */
/* Writes the sections "Estimates" and "Differences" of a study's report. */
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "store/reader.h"
#include "study/analysis/reports.h"

/* Longer tables are left out of the report; the CSV files have them. */
enum { ROWS_MAX = 200 };

struct section {
	FILE *f;
	sqlite3 *db;
	struct gn_err *err;
	const struct gn_grid *grid;
	struct gn_study_metric *metrics; /* only the metrics that are not constant */
	size_t n;
	int64_t pairs;
};

/* ---- numbers ---- */

/* Print @value with two significant digits of its uncertainty @width. If the uncertainty is unknown, print
 * an integer or three digits. */
static void print_value(FILE *f, double value, double width)
{
	if (!(width > 0))
		width = value == floor(value) ? 10 : fabs(value) / 20;
	fprintf(f, "%.*f", (int)GN_MIN(GN_MAX(1 - floor(log10(width)), 0), 9), value);
}

/* Print " (1.05 to 1.12)", or nothing if the interval is unknown. */
static void interval(FILE *f, double low, double high)
{
	if (isnan(low))
		return;
	fputs(" (", f);
	print_value(f, low, (high - low) / 2);
	fputs(" to ", f);
	print_value(f, high, (high - low) / 2);
	fputc(')', f);
}

static double shown(const struct gn_study_metric *what, sqlite3_stmt *q, int column)
{
	return gn_db_is_null(q, column) ? NAN
					: gn_metric_display_value(what, sqlite3_column_double(q, column));
}

/* ---- tables ---- */

static bool has_group(const struct section *p, unsigned group)
{
	for (size_t i = 0; i < p->n; i++)
		if (p->metrics[i].group == group)
			return true;
	return false;
}

/* Print a table header such as "| fanout | T50 (s) |" for the metrics of a group, and its separator line. */
static void head(const struct section *p, unsigned group, const char *first, unsigned n_first)
{
	fputs(first, p->f);
	for (size_t i = 0; i < p->n; i++)
		if (p->metrics[i].group == group)
			fprintf(p->f, " %s%s |", p->metrics[i].title, p->metrics[i].is_time ? " (s)" : "");
	fputs("\n|---|", p->f);
	for (size_t i = 0; i < p->n; i++)
		n_first += p->metrics[i].group == group;
	while (n_first--)
		fputs("--:|", p->f);
	fputc('\n', p->f);
}

/* Print the cells of one row. @sql selects each cell's data by two points (?1, ?2) and a metric (?3). */
static int cells(const struct section *p, unsigned group, const char *sql, int64_t point, int64_t other,
		 void (*cell)(FILE *f, const struct gn_study_metric *what, sqlite3_stmt *q))
{
	int r = 0;

	for (const struct gn_study_metric *m = p->metrics; m < p->metrics + p->n; m++) {
		const char *end = "- |"; /* without a row */

		if (m->group != group)
			continue;
		fputc(' ', p->f);
		GN_EACH_ROW (q, p->db, sql, GN_ROW(gn_integer(point), gn_integer(other), gn_text(m->key)), r,
			     p->err) {
			cell(p->f, m, q);
			end = " |";
		}
		fputs(end, p->f);
	}
	fputc('\n', p->f);
	return r;
}

/* ---- points ---- */

/* The columns of @q are mean, low, high, runs, censored, zeros and at_least. */
static void estimate_cell(FILE *f, const struct gn_study_metric *what, sqlite3_stmt *q)
{
	const double mean = shown(what, q, 0), low = shown(what, q, 1), high = shown(what, q, 2);
	const int64_t runs = sqlite3_column_int64(q, 3), censored = sqlite3_column_int64(q, 4),
		      zeros = sqlite3_column_int64(q, 5);

	if (censored && what->of_service) {
		const double at_least = shown(what, q, 6);

		fputs(isnan(at_least) ? "unknown" : "at least ", f);
		if (!isnan(at_least))
			print_value(f, at_least, NAN);
		else if (censored < runs)
			fprintf(f, " in %" PRId64 ", otherwise 0", censored);
		return;
	}
	if (censored == runs) {
		fprintf(f, "never in %" PRId64, runs);
		return;
	}
	print_value(f, mean, (high - low) / 2);
	interval(f, low, high);
	if (censored)
		fprintf(f, " without %" PRId64, censored);
	else if (isnan(low) && zeros && zeros < runs)
		fprintf(f, " of %" PRId64, runs - zeros);
}

static int estimate_table(const struct section *p, unsigned group)
{
	int r = 0;

	head(p, group, p->grid->has_sizes ? "| | N | runs |" : "| | runs |", p->grid->has_sizes ? 2 : 1);
	for (size_t i = 0; i < p->grid->n && !r; i++) {
		const struct gn_grid_point *point = &p->grid->points[i];
		GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

		r = gn_db_select_one(p->db, "SELECT count(*) FROM run WHERE point = ?",
				     GN_ROW(gn_integer(point->id)), &q, p->err);
		if (r)
			return r;
		fputs("| ", p->f);
		gn_study_report_text(p->f, point->name);
		if (p->grid->has_sizes)
			fprintf(p->f, " | %" PRId64, point->n);
		fprintf(p->f, " | %" PRId64 " |", (int64_t)sqlite3_column_int64(q, 0));
		r = cells(p, group,
			  "SELECT mean, low, high, runs, censored, zeros, at_least FROM estimate"
			  " WHERE point = ?1 AND ?2 = 0 AND quantity = ?3",
			  point->id, 0, estimate_cell);
	}
	fputc('\n', p->f);
	return r;
}

/* ---- pairs ---- */

/* The columns of @q are difference, low, high and verdict. */
static void difference_cell(FILE *f, const struct gn_study_metric *what, sqlite3_stmt *q)
{
	const double value = shown(what, q, 0), low = shown(what, q, 1), high = shown(what, q, 2);
	const char *verdict = gn_db_text(q, 3);
	const bool differ = !strcmp(verdict, "differ"), perhaps = !strcmp(verdict, "may differ");

	if (value == 0 && isnan(low)) {
		fputs("the same", f);
		return;
	}
	if (isnan(value) || (!differ && !perhaps)) {
		fprintf(f, differ ? "**%s**" : "%s", verdict);
		interval(f, low, high);
		return;
	}
	fputs(differ ? "**" : "perhaps ", f);
	print_value(f, fabs(value), (high - low) / 2);
	fprintf(f, value < 0 ? " less%s" : " more%s", differ ? "**" : "");
	interval(f, value < 0 ? -high : low, value < 0 ? -low : high);
}

/* Return a name such as "push, loss 5%, N = 100". The caller frees it. */
static char *point_text(const struct section *p, int64_t id)
{
	const struct gn_grid_point *point = gn_grid_find(p->grid, id);

	return p->grid->has_sizes ? gn_format("%s, N = %" PRId64, point->name, point->n)
				  : gn_strdup(point->name);
}

static void piece(const struct section *p, const char *before, const char *text, size_t n)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_format("%.*s", (int)n, text);

	fputs(before, p->f);
	gn_study_report_text(p->f, copy);
}

/* Print "loss 5% instead of loss 0% (push, N = 100)": first the differing settings, then the common ones. */
static void pair_text(const struct section *p, const char *old, const char *new)
{
	const size_t n = strlen(old), m = strlen(new);
	size_t before = 0, suffix = 0;

	for (size_t i = 1; i <= GN_MIN(n, m) && old[n - i] == new[m - i]; i++)
		if (!strncmp(old + n - i, ", ", 2))
			suffix = i;
	for (size_t i = 0; i + suffix < GN_MIN(n, m) && old[i] == new[i]; i++)
		if (!strncmp(old + i, ", ", 2))
			before = i + 2;
	piece(p, "| ", new + before, m - before - suffix);
	piece(p, " instead of ", old + before, n - before - suffix);
	if (before)
		piece(p, " (", old, before - 2);
	if (suffix)
		piece(p, before ? ", " : " (", old + n - suffix + 2, suffix - 2);
	fputs(before || suffix ? ") |" : " |", p->f);
}

static int difference_table(const struct section *p, unsigned group)
{
	int r = 0;

	head(p, group, "| |", 0);
	GN_EACH_ROW (q, p->db, "SELECT DISTINCT point, other FROM difference ORDER BY point, other",
		     GN_NO_ARGS, r, p->err) {
		const int64_t point = sqlite3_column_int64(q, 0), other = sqlite3_column_int64(q, 1);
		GN_CLEANUP(gn_free_p) char *old = point_text(p, point), *new = point_text(p, other);

		pair_text(p, old, new);
		r = cells(p, group,
			  "SELECT difference, low, high, verdict FROM difference"
			  " WHERE point = ?1 AND other = ?2 AND quantity = ?3",
			  point, other, difference_cell);
	}
	fputc('\n', p->f);
	return r;
}

/* ---- sections ---- */

/* List the constant metrics in the report and put the others into @p->metrics. */
static void name_constants(struct section *p, const struct gn_analyzed_study *s)
{
	const char *before = "Constant in all runs: ";

	for (size_t i = 0; i < s->n_metrics; i++) {
		const struct gn_study_metric what = s->metrics[i];

		if (!what.constant) {
			p->metrics[p->n++] = what;
			continue;
		}
		fprintf(p->f, "%s%s %.6g%s", before, what.title, gn_metric_display_value(&what, what.value),
			what.is_time ? " s" : "");
		before = ", ";
	}
	if (p->n < s->n_metrics)
		fputs(".\n\n", p->f);
}

static int points(struct section *p, const struct gn_analyzed_study *s)
{
	int r = 0;

	fputs("## Estimates\n\nEach cell shows the mean over the runs of a point, with its 95 % confidence "
	      "interval in parentheses. \"Without 3\" means that 3 runs ended before the value could be "
	      "measured, so the mean of the remaining runs is too low. \"At least\" and \"unknown\" mean that a run has only a lower bound, such as that of an outage that did not end. \"Of 3\" means that only 3 runs "
	      "have a value above 0, which is too few for a reliable mean.\n\n",
	      p->f);
	for (size_t i = 0; i < s->n_plots; i++) {
		fputs("![", p->f);
		gn_study_report_text(p->f, *s->plots[i].title ? s->plots[i].title : "estimates");
		fprintf(p->f, "](figures/%s)\n\n", s->plots[i].file);
	}
	name_constants(p, s);
	if (p->grid->n > ROWS_MAX) {
		fprintf(p->f, "The estimates for the %zu points are in [estimates.csv](estimates.csv).\n\n",
			p->grid->n);
		return r;
	}
	for (unsigned group = 0; group < GN_METRIC_GROUPS && !r; group++)
		if (has_group(p, group)) {
			fprintf(p->f, "%s\n\n", gn_metric_groups[group]);
			r = estimate_table(p, group);
		}
	return r;
}

/* Summarize the number of comparisons and their verdicts. */
static int summary(struct section *p)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(p->db,
				 "SELECT count(*), sum(verdict = 'differ'), sum(verdict = 'may differ'),"
				 " sum(verdict = 'too few to tell'),"
				 " (SELECT count(*) FROM (SELECT DISTINCT point, other FROM difference))"
				 " FROM difference",
				 GN_NO_ARGS, &q, p->err);

	if (r)
		return r;
	p->pairs = sqlite3_column_int64(q, 4);
	if (!p->pairs) {
		if (p->grid->n > 100) /* probably the limit on pairs was exceeded */
			fputs("No points were compared; gossipnet-study(5) explains which pairs "
			      "qualify.\n\n",
			      p->f);
		return 0;
	}
	fprintf(p->f,
		"## Differences\n\nPoints that differ in one setting are compared: %" PRId64
		" pairs, %" PRId64 " comparisons in all.",
		p->pairs, (int64_t)sqlite3_column_int64(q, 0));
	if (sqlite3_column_int64(q, 1))
		fprintf(p->f,
			" The difference is significant in %" PRId64
			" of them: the probability that any of these is due to "
			"chance is below 5 %% (Holm's method).",
			(int64_t)sqlite3_column_int64(q, 1));
	else
		fputs(" None of the differences is significant (Holm's method).", p->f);
	if (sqlite3_column_int64(q, 2))
		fprintf(p->f,
			" In another %" PRId64
			", marked \"perhaps\", the 95 %% interval excludes 0 only without the correction "
			"for multiple comparisons; that happens by chance in one comparison of 20.",
			(int64_t)sqlite3_column_int64(q, 2));
	fputs("\n\n", p->f);
	return 0;
}

static int pairs(struct section *p)
{
	int r = summary(p);

	if (p->pairs > ROWS_MAX) {
		fputs("The comparisons are listed in [differences.csv](differences.csv).\n\n", p->f);
		return r;
	}
	for (unsigned group = 0; group < GN_METRIC_GROUPS && p->pairs && !r; group++)
		if (has_group(p, group))
			r = difference_table(p, group);
	return r;
}

int gn_study_estimates_report(const struct gn_analyzed_study *s, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_study_metric *varying = gn_alloc(s->n_metrics, sizeof(*varying));
	struct section p = { f, s->db, err, &s->grid, .metrics = varying };
	const int r = points(&p, s);

	return r ? r : pairs(&p);
}
