/* SPDX-License-Identifier: MIT */
#include "report/remarks.h"

#include <stdlib.h>

#include "report/numbers.h"
#include "store/reader.h"

enum { NAMES_SHOWN = 10, TEXT_COLUMNS = 200 };

void gn_samples_print(sqlite3 *db, FILE *f)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (gn_run_query(
		    db,
		    "WITH sorted AS (SELECT grp, s.name AS name, value, count(*) OVER (PARTITION BY grp, s.name) AS n,"
		    "  row_number() OVER (PARTITION BY grp, s.name ORDER BY value) AS i"
		    "  FROM sample AS s JOIN node ON node.id = s.node)"
		    " SELECT grp, name, n, min(value) FILTER (WHERE i >= (n * 50 + 99) / 100),"
		    "  min(value) FILTER (WHERE i >= (n * 99 + 99) / 100), max(value) FROM sorted GROUP BY grp, name",
		    &q, NULL))
		return;
	while (sqlite3_step(q) == SQLITE_ROW)
		fprintf(f, "%s, %s: %lld values, median %.4g, p99 %.4g, at most %.4g\n",
			sqlite3_column_text(q, 0), sqlite3_column_text(q, 1), sqlite3_column_int64(q, 2),
			sqlite3_column_double(q, 3), sqlite3_column_double(q, 4),
			sqlite3_column_double(q, 5));
}

static const char *text_of(sqlite3_stmt *q, int column)
{
	return sqlite3_column_text(q, column) ? (const char *)sqlite3_column_text(q, column) : "";
}

void gn_no_effect_print(sqlite3 *db, FILE *f)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	char at[GN_NUMBER_MAX];

	if (gn_run_query(
		    db,
		    "SELECT min(t_ns), count(*) - 1, rtrim(CASE WHEN instr(target, what || ': ') THEN target"
		    "  ELSE what || ' ' || target END), reason FROM no_effect"
		    " GROUP BY entry, what, reason, missed ORDER BY missed DESC, 1, entry",
		    &q, NULL))
		return;
	while (sqlite3_step(q) == SQLITE_ROW) {
		GN_CLEANUP(gn_free_p) char *action = gn_printable(text_of(q, 2), TEXT_COLUMNS);
		GN_CLEANUP(gn_free_p) char *reason = gn_printable(text_of(q, 3), TEXT_COLUMNS);

		fprintf(f, "warning: %s at %s had no effect: %s", action ? action : "an action",
			gn_duration_short(at, sqlite3_column_int64(q, 0)), reason ? reason : "");
		if (sqlite3_column_int64(q, 1))
			fprintf(f, " (and %lld more like it)", sqlite3_column_int64(q, 1));
		fputc('\n', f);
	}
}

char *gn_uninformed_nodes(sqlite3 *db, int64_t events)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	char *text = NULL;
	size_t size, n = 0;

	if (gn_run_query(
		    db,
		    "SELECT n.name FROM node_stat AS s JOIN node AS n ON n.id = s.node"
		    " WHERE s.key = 'informed' AND s.value < ? AND n.counted IS NOT 0 ORDER BY s.value, n.id",
		    &q, NULL))
		return NULL;
	FILE *f = open_memstream(&text, &size);

	sqlite3_bind_int64(q, 1, events);
	for (; f && sqlite3_step(q) == SQLITE_ROW; n++)
		if (n < NAMES_SHOWN)
			fprintf(f, "%s%s", n ? ", " : "", (const char *)sqlite3_column_text(q, 0));
	if (n > NAMES_SHOWN)
		fprintf(f, " and %zu more", n - NAMES_SHOWN);
	if (f)
		fclose(f);
	if (!n) {
		free(text);
		text = NULL;
	}
	return text;
}
