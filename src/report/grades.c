/* SPDX-License-Identifier: MIT */
#include "report/grades.h"

#include <math.h>
#include <string.h>

#include "judge/judgment.h"
#include "report/format.h"
#include "store/actions.h"
#include "util/printable.h"

enum { POINTS_COLUMNS = 13, SHORT_REASON = 60 };

struct gn_grade_line {
	char *title, *reason, *hint; /* @reason is NULL if the check passed */
	double possible;
	enum gn_check_outcome outcome;
};

/* Round to millionths, so that 0.1 + 0.2 is 0.3. */
static double sum(double a, double b)
{
	return round((a + b) * 1e6) / 1e6;
}

static double points_of(const struct gn_grade_line *l)
{
	return l->reason ? 0 : l->possible;
}

static const char *outcome_of(const struct gn_grade_line *l)
{
	return gn_check_outcome_name(l->outcome);
}

static int outcome_columns(const struct gn_grades *g)
{
	return (int)strlen(g->unjudged ? "unjudged" : "outcome");
}

static void add(struct gn_grades *g, const char *title, double possible, enum gn_check_outcome outcome,
		const char *reason, const char *hint)
{
	struct gn_grade_line *l = GN_APPEND(g->lines, g->n, g->cap);

	*l = (struct gn_grade_line){ gn_strdup(title), gn_strdup(reason), gn_strdup(hint), possible,
				     outcome };
	g->passed += !reason;
	g->unjudged += outcome == GN_CHECK_UNJUDGED;
	g->points = sum(g->points, points_of(l));
	g->possible = sum(g->possible, possible);
	g->has_points |= possible != 1;
}

int gn_grades_read(sqlite3 *db, struct gn_grades *ret, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db,
		     "SELECT title, possible, reason, hint, outcome FROM " GN_GRADES_SQL " ORDER BY id",
		     GN_NO_ARGS, r, err)
		add(ret, gn_db_text(q, 0), sqlite3_column_double(q, 1),
		    gn_check_outcome_named(gn_db_string(q, 4)), gn_db_text(q, 2), gn_db_text(q, 3));
	return r;
}

int gn_grades_read_directory(const char *directory, struct gn_grades *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_result_open(directory, &db, err);

	return r ? r : gn_grades_read(db, ret, err);
}

void gn_grades_fail_all(const struct gn_topology *t, const char *reason, struct gn_grades *ret)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		add(ret, t->checks[i].title, t->checks[i].points, GN_CHECK_FAILED, reason, t->checks[i].hint);
}

void gn_grades_done(struct gn_grades *g)
{
	for (size_t i = 0; i < g->n; i++) {
		free(g->lines[i].title);
		free(g->lines[i].reason);
		free(g->lines[i].hint);
	}
	free(g->lines);
}

const char *gn_grades_total(const struct gn_grades *g, char buf[GN_GRADES_TEXT])
{
	int n = 0;

	if (g->has_points)
		n = snprintf(buf, GN_GRADES_TEXT, "%.13g of %.13g point%s, ", g->points, g->possible,
			     g->possible == 1 ? "" : "s");
	n += snprintf(buf + n, GN_GRADES_TEXT - (size_t)n, "%zu of %zu check%s passed", g->passed, g->n,
		      g->n == 1 ? "" : "s");
	if (g->unjudged)
		snprintf(buf + n, GN_GRADES_TEXT - (size_t)n, ", %zu cannot be judged", g->unjudged);
	return buf;
}

/* Print each line of @text in the last column, with @left before the first line. */
static void print_lines(const struct gn_grades *g, FILE *f, const char *left, const char *text)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(text);

	for (char *rest = copy; rest && (*rest || *left); left = "") {
		char *line = strsep(&rest, "\n");

		gn_make_printable(line);
		fprintf(f, "%*s  %s\n", outcome_columns(g) + g->has_points * POINTS_COLUMNS, left, line);
	}
}

/* Return whether the long reason of @l is that of an earlier check, or is a part of the text @above. */
static bool is_repeated(const struct gn_grades *g, const struct gn_grade_line *l, const char *above)
{
	const char *cause = l->reason ? strstr(l->reason, ": ") : NULL;

	if (!above || !cause || l->outcome != GN_CHECK_UNJUDGED || strlen(cause) < SHORT_REASON)
		return false;
	for (const struct gn_grade_line *earlier = g->lines; earlier < l; earlier++)
		if (earlier->reason && !strcmp(earlier->reason, l->reason))
			return true;
	return strstr(above, cause);
}

static void print_reason(const struct gn_grades *g, const struct gn_grade_line *l, const char *above, FILE *f)
{
	GN_CLEANUP(gn_free_p)
	char *brief = is_repeated(g, l, above)
			      ? gn_format("%s (see above)", GN_PRINTABLE(l->reason, SHORT_REASON))
			      : NULL;

	print_lines(g, f, "found:", brief ?: l->reason);
}

const char *gn_grades_outcome(const struct gn_grades *g)
{
	return gn_check_outcome_name(g->passed + g->unjudged < g->n ? GN_CHECK_FAILED
				     : g->unjudged		    ? GN_CHECK_UNJUDGED
								    : GN_CHECK_PASSED);
}

void gn_grades_print(const struct gn_grades *g, const char *above, FILE *f)
{
	char points[64], text[GN_GRADES_TEXT];

	if (!g->n)
		return;
	fprintf(f, "%-*s%*s  check\n", outcome_columns(g), "outcome", g->has_points * POINTS_COLUMNS,
		g->has_points ? "points" : "");
	for (const struct gn_grade_line *l = g->lines; l < g->lines + g->n; l++) {
		snprintf(points, sizeof(points), " %g of %g", points_of(l), l->possible);
		snprintf(text, sizeof(text), "%-*s%*s", outcome_columns(g), outcome_of(l),
			 g->has_points * POINTS_COLUMNS, g->has_points ? points : "");
		print_lines(g, f, text, l->title);
		print_reason(g, l, above, f);
		print_lines(g, f, "hint:", l->hint);
	}
	fprintf(f, "%s\n", gn_grades_total(g, text));
}

void gn_grades_write(const struct gn_grades *g, struct gn_json *j)
{
	gn_json_bool(j, "passed", g->passed == g->n);
	gn_json_real(j, "points", g->points);
	gn_json_real(j, "possible", g->possible);
	gn_json_open(j, "checks", '[');
	for (const struct gn_grade_line *l = g->lines; l < g->lines + g->n; l++) {
		gn_json_open(j, NULL, '{');
		gn_json_text(j, "title", l->title);
		gn_json_bool(j, "passed", !l->reason);
		gn_json_real(j, "points", points_of(l));
		gn_json_real(j, "possible", l->possible);
		gn_json_text(j, "reason", l->reason);
		gn_json_text(j, "hint", l->hint);
		gn_json_text(j, "outcome", outcome_of(l));
		gn_json_close(j, '}');
	}
	gn_json_close(j, ']');
}

void gn_grades_add_cases(const struct gn_grades *g, struct gn_junit *suite)
{
	for (size_t i = 0; i < g->n; i++) {
		const struct gn_grade_line *l = &g->lines[i];

		gn_junit_add(suite, l->title, l->reason, l->outcome == GN_CHECK_UNJUDGED ? l->reason : NULL,
			     l->hint);
	}
}
