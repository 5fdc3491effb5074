/* SPDX-License-Identifier: MIT */
/* The membership part of a run's summary: how well the members' beliefs followed the truth, from the join
 * through absences and false alarms to the end of the run. */
#include <inttypes.h>
#include <string.h>

#include "report/format.h"
#include "report/median.h"
#include "report/report.h"
#include "store/reader.h"
#include "util/printable.h"

enum { ABSENCES_SHOWN = 10, NAMES_SHOWN = 5, NAME_COLUMNS = 64, TIMES = 4 };

/* A row of the table "detection". */
struct absence {
	char *name;	      /* "n7 killed at 5.000 s for 12.00 s" */
	int kind;	      /* index into kinds[] */
	int64_t changed, all; /* beliefs that changed to dead or left, and all beliefs */
	int64_t times[TIMES]; /* suspected, first, all, back; INT64_MAX: never */
};

struct absences {
	struct absence *all;
	size_t n, cap;
};

static const struct {
	const char *what, *done, *many;
} kinds[] = {
	{ "kill", "killed", "kills" },
	{ "leave", "left", "leaves" },
	{ "pause", "paused", "pauses" },
	{ "partition", "partition", "partitions" },
};

static void absences_done(struct absences *a)
{
	for (size_t i = 0; i < a->n; i++)
		free(a->all[i].name);
	free(a->all);
}

/* ---- absences ---- */

static int kind_of(const char *what)
{
	int kind = GN_ARRAY_LEN(kinds) - 1;

	while (kind > 0 && strcmp(what, kinds[kind].what))
		kind--;
	return kind;
}

char *gn_absence_text(const char *what, const char *node, int64_t t)
{
	char *text = gn_format("%s%s%s at %s", node ? node : "", node ? " " : "", kinds[kind_of(what)].done,
			       GN_DURATION(t));

	gn_make_printable(text);
	return text;
}

static char *name_of(sqlite3_stmt *q)
{
	GN_CLEANUP(gn_free_p)
	char *text = gn_absence_text(gn_db_text(q, 0), gn_db_text(q, 1), sqlite3_column_int64(q, 2));

	if (gn_db_is_null(q, 3))
		return gn_steal_ptr(&text);
	return gn_format("%s for %s", text, GN_DURATION(sqlite3_column_int64(q, 3)));
}

static int read_absences(sqlite3 *db, struct absences *a, struct gn_err *err)
{
	/* If there are more than ABSENCES_SHOWN, those that were detected last come first. */
	static const char sql[] =
		"SELECT coalesce(d.what, ''), n.name, d.t_ns, d.until_ns - d.t_ns, d.changed, d.beliefs,"
		" d.suspected_ns, d.first_ns, d.t100_ns, d.back_ns"
		" FROM detection AS d LEFT JOIN node AS n ON n.id = d.node"
		" ORDER BY iif(count(*) OVER () > 10, coalesce(d.t100_ns, 9e18), 0) DESC, d.rowid";
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		*GN_APPEND(a->all, a->n, a->cap) = (struct absence){
			.name = name_of(q),
			.kind = kind_of(gn_db_text(q, 0)),
			.changed = sqlite3_column_int64(q, 4),
			.all = sqlite3_column_int64(q, 5),
			.times = { gn_db_time(q, 6), gn_db_time(q, 7), gn_db_time(q, 8), gn_db_time(q, 9) },
		};
	return r;
}

static void print_row(FILE *f, const char *name, int width, const char *changed, const int64_t times[TIMES])
{
	fprintf(f, "%-*s  %13s", width, name, changed);
	for (int i = 0; i < TIMES; i++)
		fprintf(f, "  %9s", times[i] ? GN_DURATION(times[i]) : "at once");
	fputc('\n', f);
}

static void print_median(FILE *f, const struct absences *a, int kind, int width)
{
	GN_CLEANUP(gn_free_p) int64_t *values = gn_alloc(a->n, sizeof(*values));
	int64_t times[TIMES];
	char name[48];
	size_t n = 0;

	for (int i = 0; i < TIMES; i++) {
		n = 0;
		for (size_t k = 0; k < a->n; k++)
			if (a->all[k].kind == kind)
				values[n++] = a->all[k].times[i];
		if (!n)
			return;
		times[i] = gn_median_time(values, n);
	}
	snprintf(name, sizeof(name), "median of %zu %s", n, n == 1 ? kinds[kind].what : kinds[kind].many);
	print_row(f, name, width, "", times);
}

static void print_absences(FILE *f, const struct absences *a)
{
	const size_t shown = GN_MIN(a->n, (size_t)ABSENCES_SHOWN);
	int width = (int)sizeof("median of 1000 partitions") - 1;
	char changed[48];

	for (size_t i = 0; i < shown; i++)
		width = GN_MAX(width, (int)strlen(a->all[i].name));
	fprintf(f, "%-*s  %13s  %9s  %9s  %9s  %9s\n", width, "absence", "believed gone", "suspected",
		"first", "all", "back");
	for (size_t i = 0; i < shown; i++) {
		snprintf(changed, sizeof(changed), "%" PRId64 "/%" PRId64, a->all[i].changed, a->all[i].all);
		print_row(f, a->all[i].name, width, changed, a->all[i].times);
	}
	if (a->n == shown)
		return;
	fprintf(f, "and %zu more\n", a->n - shown);
	for (int kind = 0; kind < (int)GN_ARRAY_LEN(kinds); kind++)
		print_median(f, a, kind, width);
}

/* With "until: informed", the run may have ended before the scheduled faults. */
static void print_no_absence(FILE *f, sqlite3 *db)
{
	if (gn_run_meta_is(db, "ended_by", "informed"))
		fprintf(f,
			"no outage occurred before the run ended after %s with all nodes "
			"informed; set \"until: duration\" to run longer\n",
			GN_DURATION(gn_run_meta_int(db, "ended_ns", 0)));
}

/* Failure detection takes time, and the run may have ended too early. */
static void print_unfinished(FILE *f, sqlite3 *db)
{
	const int64_t n = gn_db_number(
		db,
		"SELECT count(*) FROM detection WHERE until_ns IS NULL AND t100_ns IS NULL AND beliefs > 0",
		GN_NO_ARGS);

	if (n)
		fprintf(f,
			"outages that not all members had detected when the run ended: %" PRId64
			"; increase the duration\n",
			n);
}

/* ---- false alarms ---- */

/* Print the rows of the query @sql, each a name and a remark, with @before in front of the first. Return: the
 * number of rows. */
static size_t print_names(FILE *f, sqlite3 *db, const char *before, const char *sql)
{
	size_t n = 0;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
		if (n++ < NAMES_SHOWN)
			fprintf(f, "%s%s %s", n > 1 ? ", " : before,
				GN_PRINTABLE(gn_db_text(q, 0), NAME_COLUMNS), gn_db_text(q, 1));
	if (n > NAMES_SHOWN)
		fprintf(f, " and %zu more", n - NAMES_SHOWN);
	return n;
}

static void print_false_alarms(FILE *f, sqlite3 *db)
{
	fprintf(f, "false alarms: %" PRId64,
		gn_db_number(db, "SELECT count(*) FROM false_alarm", GN_NO_ARGS));
	print_names(f, db, ", about ",
		    "SELECT coalesce(n.name, '?'), '(' || count(*) || ')' FROM false_alarm AS a"
		    " JOIN node AS n ON n.id = a.node GROUP BY a.node ORDER BY count(*) DESC, a.node");
	print_names(f, db, "; declared dead: ",
		    "SELECT coalesce(n.name, '?'), '(by ' || max(a.believing) || ')' FROM false_alarm AS a"
		    " JOIN node AS n ON n.id = a.node WHERE a.believing > 0 GROUP BY a.node"
		    " ORDER BY max(a.believing) DESC, a.node");
	fputc('\n', f);
}

/* List the live members that some others do not consider alive, unless a partition is still in effect. */
static void print_unknown(FILE *f, sqlite3 *db)
{
	static const char sql[] =
		"WITH last AS (SELECT node, state, max(rowid) FROM presence GROUP BY node),"
		" up AS (SELECT id, name FROM node LEFT JOIN last ON last.node = id"
		"  WHERE member IS NOT NULL AND coalesce(state, 'up') = 'up')"
		" SELECT coalesce(up.name, '?'), '(' || s.value || ' of ' || ((SELECT count(*) FROM up) - 1) || ')'"
		" FROM up JOIN node_stat AS s ON s.node = up.id AND s.key = 'alive_to'"
		" WHERE s.value < (SELECT count(*) FROM up) - 1 AND NOT EXISTS (SELECT 1 FROM detection"
		"  WHERE what = 'partition' AND until_ns IS NULL) ORDER BY s.value, up.id";

	if (print_names(f, db, "alive at the end, but not considered alive by all: ", sql))
		fputc('\n', f);
}

/* Print the join time, for runs whose members start without knowing each other. */
static void print_join_time(FILE *f, sqlite3 *db)
{
	const int64_t t = gn_run_meta_int(db, "acquainted_ns", -1);

	if (gn_run_meta_int(db, "join", 0))
		fprintf(f, "join: %s%s\n",
			t < 0 ? "the members never all discovered each other"
			      : "all members had discovered each other after ",
			t < 0 ? "" : GN_DURATION(t));
}

int gn_detection_print(sqlite3 *db, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(absences_done) struct absences a = { 0 };

	if (!gn_run_meta_is(db, "beliefs", NULL))
		return 0;
	print_join_time(f, db);
	const int r = read_absences(db, &a, err);

	if (r)
		return r;
	if (a.n)
		print_absences(f, &a);
	else
		print_no_absence(f, db);
	print_unfinished(f, db);
	print_false_alarms(f, db);
	print_unknown(f, db);
	return 0;
}
