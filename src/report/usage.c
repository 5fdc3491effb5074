/* SPDX-License-Identifier: MIT */
#include "report/usage.h"

#include <inttypes.h>

#include "report/numbers.h"
#include "store/reader.h"

enum { GROUPS_SHOWN = 8, SERVICES_SHOWN = 5, NAME_COLUMNS = 24 };

static char *name_at(sqlite3_stmt *q, int column)
{
	const char *text = (const char *)sqlite3_column_text(q, column);

	return gn_printable(text ? text : "", NAME_COLUMNS);
}

static const char *bytes_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	return sqlite3_column_type(q, column) == SQLITE_NULL
		       ? "-"
		       : gn_bytes(out, sqlite3_column_double(q, column));
}

static const char *percent_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	snprintf(out, GN_NUMBER_MAX, "%.1f %%", 100 * sqlite3_column_double(q, column));
	return sqlite3_column_type(q, column) == SQLITE_NULL ? "-" : out;
}

/* Routers without a process are left out, because their bytes repeat those of the hosts. */
static void print_groups(sqlite3 *db, FILE *f)
{
	static const char format[] = "%-*s %5s %9s %12s %9s %9s\n";
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX], c[GN_NUMBER_MAX], d[GN_NUMBER_MAX];

	if (gn_run_query(
		    db,
		    "SELECT grp, count(*), avg(cpu), max(memory), avg(sent), avg(received), count(*) OVER ()"
		    " FROM (SELECT node, 1.0 * max(cpu_ns) / max(t_ns) AS cpu, max(memory_bytes) AS memory,"
		    "  max(sent_bytes) AS sent, max(received_bytes) AS received FROM resource GROUP BY node)"
		    " JOIN node ON id = node WHERE kind = 'host' OR cpu NOTNULL"
		    " GROUP BY grp ORDER BY sum(cpu) DESC, min(id)",
		    &q, NULL))
		return;
	for (int row = 0; sqlite3_step(q) == SQLITE_ROW; row++) {
		GN_CLEANUP(gn_free_p) char *name = name_at(q, 0);

		if (row == GROUPS_SHOWN) {
			fprintf(f, "(%d more in the table \"resource\")\n", sqlite3_column_int(q, 6) - row);
			return;
		}
		if (!row)
			fprintf(f, format, NAME_COLUMNS, "resources per node", "nodes", "CPU", "peak memory",
				"sent", "received");
		fprintf(f, format, NAME_COLUMNS, name ? name : "", (const char *)sqlite3_column_text(q, 1),
			percent_at(a, q, 2), bytes_at(b, q, 3), bytes_at(c, q, 4), bytes_at(d, q, 5));
	}
}

static void print_services(sqlite3 *db, FILE *f)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	char size[GN_NUMBER_MAX];
	double rest = 0;
	int row = 0;

	if (gn_run_query(
		    db,
		    "SELECT coalesce(service, port || '/' || protocol, protocol), sum(bytes) FROM traffic"
		    " GROUP BY 1 ORDER BY 2 DESC, 1",
		    &q, NULL))
		return;
	for (; sqlite3_step(q) == SQLITE_ROW; row++) {
		GN_CLEANUP(gn_free_p) char *name = name_at(q, 0);

		if (row < SERVICES_SHOWN)
			fprintf(f, "%s%s %s", row ? ", " : "traffic: ", name ? name : "",
				bytes_at(size, q, 1));
		else
			rest += sqlite3_column_double(q, 1);
	}
	if (row > SERVICES_SHOWN)
		fprintf(f, ", %d more with %s", row - SERVICES_SHOWN, gn_bytes(size, rest));
	if (row)
		fputc('\n', f);
}

static void print_gaps(sqlite3 *db, FILE *f)
{
	static const char *const warnings[] = { "resource_warning", "traffic_warning" };
	const int64_t longest = gn_run_meta_int(db, "resource_interval_max_ns", 0);
	const int64_t missed = gn_run_meta_int(db, "traffic_missed_packets", 0);
	const int64_t merged = gn_run_meta_int(db, "traffic_merged_packets", 0);
	char text[1024];

	if (longest > gn_run_meta_int(db, "resource_interval_ns", 0))
		fprintf(f,
			"to save CPU time, samples of resources are up to %s apart; see resource_interval\n",
			gn_duration_short(text, longest));
	if (gn_run_meta_int(db, "traffic_estimated_packets", 0))
		fputs("the traffic of bulk transfers is estimated from a random sample of their packets\n",
		      f);
	if (merged)
		fprintf(f,
			"to limit the rows of traffic, %" PRId64 " packets lack their port or destination\n",
			merged);
	if (missed)
		fprintf(f,
			"warning: the traffic lacks %" PRId64 " packets, which came too fast to be counted\n",
			missed);
	for (size_t i = 0; i < GN_ARRAY_LEN(warnings); i++)
		if (gn_run_meta(db, warnings[i], text, sizeof(text)))
			fprintf(f, "warning: %s\n", text);
}

void gn_usage_print(sqlite3 *db, FILE *f)
{
	struct gn_run_counter programs = { 0 };

	/* Only the nodes with a program have this counter. */
	if (gn_run_counter(db, "packets_sent", &programs, NULL) || !programs.nodes)
		return;
	print_groups(db, f);
	print_services(db, f);
	print_gaps(db, f);
}
