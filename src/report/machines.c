/* SPDX-License-Identifier: MIT */
#include "report/machines.h"

#include "report/numbers.h"
#include "store/reader.h"

#define MACHINES_SHOWN "8"

enum { NAME_COLUMNS = 24 };

#define STAT(key) "(SELECT value FROM machine_stat WHERE machine = id AND key = '" key "')"

/* The machines without measures come first, and then in turn the busiest and those with the worst clocks. */
static const char worst_machines[] = "WITH loaded AS (SELECT *, " STAT("cpu_own") " AS own, " STAT(
	"cpu_others") " AS others,"
		      "  " STAT(
			      "cpu_saturated") " AS saturated FROM (" GN_MACHINES_QUERY ")),"
					       " ranked AS (SELECT *, count(*) OVER () AS total, min("
					       "  row_number() OVER (ORDER BY saturated DESC, own + others DESC, id),"
					       "  row_number() OVER (ORDER BY clock_error_ns DESC, id)) AS place FROM loaded)"
					       " SELECT name, nodes, own, others, clock_error_ns, total - count(*) OVER () FROM"
					       " (SELECT * FROM ranked ORDER BY saturated NOTNULL, place, id LIMIT " MACHINES_SHOWN
					       ") ORDER BY id";

static bool is_null(sqlite3_stmt *q, int column)
{
	return sqlite3_column_type(q, column) == SQLITE_NULL;
}

static const char *percent_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	snprintf(out, GN_NUMBER_MAX, "%.1f %%", 100 * sqlite3_column_double(q, column));
	return is_null(q, column) ? "-" : out;
}

static const char *duration_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	return is_null(q, column) ? "-" : gn_duration(out, sqlite3_column_int64(q, column));
}

static void print_table(sqlite3 *db, FILE *f)
{
	static const char format[] = "%s%*s %5s %9s %12s %12s\n";
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	char own[GN_NUMBER_MAX], others[GN_NUMBER_MAX], error[GN_NUMBER_MAX];
	int omitted = 0;

	if (gn_run_query(db, worst_machines, &q, NULL))
		return;
	for (int row = 0; sqlite3_step(q) == SQLITE_ROW; row++) {
		const char *text = (const char *)sqlite3_column_text(q, 0);
		GN_CLEANUP(gn_free_p) char *name = gn_printable(text ? text : "", NAME_COLUMNS);

		if (!name)
			return;
		if (!row)
			fprintf(f, format, "machine", NAME_COLUMNS - gn_text_columns("machine"), "", "nodes",
				"CPU: run", "CPU: others", "clock error");
		fprintf(f, format, name, NAME_COLUMNS - gn_text_columns(name), "",
			(const char *)sqlite3_column_text(q, 1), percent_at(own, q, 2),
			percent_at(others, q, 3), duration_at(error, q, 4));
		omitted = sqlite3_column_int(q, 5);
	}
	if (omitted)
		fprintf(f, "(these are the worst; %d more in the table \"machine\")\n", omitted);
}

static void print_rejected(sqlite3 *db, FILE *f)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (gn_run_query(
		    db,
		    "SELECT sum(value), substr(key, length('datagrams_') + 1) FROM machine_stat WHERE key IN"
		    " ('datagrams_forged', 'datagrams_replayed', 'datagrams_truncated') AND value > 0"
		    " GROUP BY key ORDER BY key",
		    &q, NULL))
		return;
	for (int row = 0; sqlite3_step(q) == SQLITE_ROW; row++)
		fprintf(f, "%s%lld %s", row ? ", " : "; rejected datagrams: ", sqlite3_column_int64(q, 0),
			(const char *)sqlite3_column_text(q, 1));
}

static void print_tunnels(sqlite3 *db, FILE *f)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	char lateness[GN_NUMBER_MAX];

	if (gn_run_query(
		    db,
		    "SELECT count(*), sum(frames), sum(lost), sum(late), max(lateness_max_ns) FROM tunnel",
		    &q, NULL) ||
	    sqlite3_step(q) != SQLITE_ROW || !sqlite3_column_int64(q, 0))
		return;
	if (is_null(q, 1)) {
		fputs("tunnels: the frames are unknown, because not all machines reported their counters\n",
		      f);
		return;
	}
	fprintf(f, "tunnels: %lld frames, %lld lost, %lld late", sqlite3_column_int64(q, 1),
		sqlite3_column_int64(q, 2), sqlite3_column_int64(q, 3));
	if (sqlite3_column_int64(q, 3))
		fprintf(f, " (by at most %s)", duration_at(lateness, q, 4));
	print_rejected(db, f);
	fputc('\n', f);
}

void gn_machines_print(sqlite3 *db, FILE *f)
{
	print_table(db, f);
	print_tunnels(db, f);
}
