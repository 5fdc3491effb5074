/* SPDX-License-Identifier: MIT */
/* Prints the part of a distributed run's summary that describes its machines and the tunnels between them. */
#include "report/machines.h"

#include "report/format.h"
#include "store/reader.h"

#define MACHINES_SHOWN "8"

enum { NAME_COLUMNS = 24 };

/* The machines without measures come first, and then in turn the busiest and those with the worst clocks. */
static const char worst_machines[] =
	"WITH cpu AS (SELECT machine AS id, max(value) FILTER (WHERE key = 'cpu_own') AS own,"
	"  max(value) FILTER (WHERE key = 'cpu_others') AS others,"
	"  max(value) FILTER (WHERE key = 'cpu_saturated') AS saturated FROM machine_stat GROUP BY 1),"
	" loaded AS (SELECT * FROM (" GN_MACHINES_QUERY ") LEFT JOIN cpu USING (id)),"
	" ranked AS (SELECT *, count(*) OVER () AS total, min("
	"  row_number() OVER (ORDER BY saturated DESC, own + others DESC, id),"
	"  row_number() OVER (ORDER BY clock_error_ns DESC, id)) AS place FROM loaded)"
	" SELECT name, nodes, own, others, clock_error_ns, total - count(*) OVER () FROM"
	" (SELECT * FROM ranked ORDER BY saturated NOTNULL, place, id LIMIT " MACHINES_SHOWN ") ORDER BY id";

static void print_table(sqlite3 *db, FILE *f)
{
	static const char format[] = "%s%*s %5s %9s %12s %12s\n";
	char own[GN_NUMBER_MAX], others[GN_NUMBER_MAX];
	int row = 0, omitted = 0;

	GN_EACH_OPTIONAL_ROW (q, db, worst_machines, GN_NO_ARGS) {
		const char *name = GN_PRINTABLE(gn_db_string(q, 0), NAME_COLUMNS);

		if (!row++)
			fprintf(f, format, "machine", NAME_COLUMNS - gn_text_columns("machine"), "", "nodes",
				"CPU: run", "CPU: others", "clock error");
		fprintf(f, format, name, NAME_COLUMNS - gn_text_columns(name), "", gn_db_text(q, 1),
			gn_percent_at(own, q, 2), gn_percent_at(others, q, 3), GN_DURATION(gn_db_time(q, 4)));
		omitted = sqlite3_column_int(q, 5);
	}
	if (omitted)
		fprintf(f, "(these are the worst; %d more in the table \"machine\")\n", omitted);
}

static void print_rejected(sqlite3 *db, FILE *f)
{
	static const char sql[] =
		"SELECT sum(value), substr(key, length('datagrams_') + 1) FROM machine_stat WHERE key IN"
		" ('datagrams_forged', 'datagrams_replayed', 'datagrams_truncated') AND value > 0"
		" GROUP BY key ORDER BY key";
	int row = 0;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
		fprintf(f, "%s%lld %s", row++ ? ", " : "; rejected datagrams: ", sqlite3_column_int64(q, 0),
			gn_db_text(q, 1));
}

static void print_tunnels(sqlite3 *db, FILE *f)
{
	static const char sql[] =
		"SELECT sum(frames), sum(lost), sum(late), max(lateness_max_ns) FROM tunnel GROUP BY NULL";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		if (gn_db_is_null(q, 0)) {
			fputs("tunnels: the frames are unknown, because not all machines reported their counters\n",
			      f);
			return;
		}
		fprintf(f, "tunnels: %lld frames, %lld lost, %lld late", sqlite3_column_int64(q, 0),
			sqlite3_column_int64(q, 1), sqlite3_column_int64(q, 2));
		if (sqlite3_column_int64(q, 2))
			fprintf(f, " (by at most %s)", GN_DURATION(gn_db_time(q, 3)));
		print_rejected(db, f);
		fputc('\n', f);
	}
}

void gn_machines_print(sqlite3 *db, FILE *f)
{
	print_table(db, f);
	print_tunnels(db, f);
}
