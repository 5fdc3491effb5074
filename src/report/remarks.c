/* SPDX-License-Identifier: MIT */
#include "report/remarks.h"

#include <string.h>

#include "report/format.h"
#include "report/median.h"
#include "store/gaps.h"
#include "store/reader.h"
#include "util/printable.h"

/* Return the median of the times that @query selects, in which NULL means never; -1 if there are none. */
static int64_t median_of(sqlite3 *db, const char *query, size_t *ret_n)
{
	GN_CLEANUP(gn_free_p) int64_t *times = NULL;
	size_t n = 0, cap = 0;

	GN_EACH_OPTIONAL_ROW (q, db, query, GN_NO_ARGS)
		*GN_APPEND(times, n, cap) = gn_db_time(q, 0);
	*ret_n = n;
	return n ? gn_median_time(times, n) : -1;
}

#define SPREADING(column) "SELECT max(" column " - startup_ns, 0) FROM publication JOIN spread USING (event)"

static void print_startup(sqlite3 *db, FILE *f)
{
	size_t n = 0;
	const int64_t startup = median_of(db, "SELECT startup_ns FROM publication", &n);

	if (startup < 0)
		return;
	const int64_t half = median_of(db, SPREADING("t50_ns"), &n);
	const int64_t all = median_of(db, SPREADING("t100_ns"), &n);

	if (half >= 0 && all >= 0)
		fprintf(f, "start-up of the publishing command: %s, spreading after it: t50 %s, t100 %s%s\n",
			GN_DURATION(startup), GN_DURATION(half), GN_DURATION(all), n > 1 ? " (medians)" : "");
}

static const char *explain(const char *reason)
{
	static const char *const texts[][2] = {
		{ "flushed", "only when it was stopped, so it counts as informed at the end of the run: "
			     "turn off output buffering, as with stdbuf -oL or python3 -u" },
		{ "late", "only after the end of the run and is not informed: raise \"duration\"" },
		{ "early",
		  "before its publication and is not informed: check the pattern \"informed.output\"" },
		{ "elsewhere",
		  "in its output but is not informed: its key \"informed\" expects the report in "
		  "a file or on the API socket" },
		{ "unmatched", "but is not informed: the line does not match \"informed.output\"" },
	};

	for (size_t i = 0; reason && i < GN_ARRAY_LEN(texts); i++)
		if (!strcmp(reason, texts[i][0]))
			return texts[i][1];
	return "but is not informed";
}

/* Print one example for each reason. SQLite takes the bare columns from the row with the minimum. */
static void print_mentions(sqlite3 *db, FILE *f)
{
	static const char sql[] = "SELECT name, event, reason, count(*) - 1, min(m.rowid) FROM mention AS m"
				  " JOIN node ON node.id = m.node GROUP BY reason";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		fprintf(f, "warning: node %s named event-%lld %s", gn_db_text(q, 0),
			sqlite3_column_int64(q, 1), explain(gn_db_text(q, 2)));
		if (sqlite3_column_int64(q, 3))
			fprintf(f, " (and %lld more in the table \"mention\")", sqlite3_column_int64(q, 3));
		fputc('\n', f);
	}
}

static void print_undelivered(sqlite3 *db, FILE *f)
{
	static const char *const counters[][2] = {
		{ "messages_misaddressed", "Maelstrom messages to unknown nodes or services" },
		{ "messages_invalid", "lines on standard output that were not Maelstrom messages" },
		{ "messages_lost", "Maelstrom messages that were too long, or could not be sent or read" },
	};
	char example[128];

	gn_run_meta(db, "misaddressed", example, sizeof(example));
	for (size_t i = 0; i < GN_ARRAY_LEN(counters); i++) {
		struct gn_run_counter c = { 0 };

		if (gn_run_counter(db, counters[i][0], &c, NULL) || !c.above)
			continue;
		fprintf(f, "warning: %s: %.0f", counters[i][1], c.sum);
		if (i == 0 && *example)
			fprintf(f, ", for example %s", example);
		fputc('\n', f);
	}
}

void gn_images_print(sqlite3 *db, FILE *f)
{
	enum { LINE_COLUMNS = 160 };
	static const char sql[] =
		"SELECT printf('image %s (%.12s) in %s%s: %s', image, substr(image_id, 8), name,"
		" iif(count(*) > 1, ' and ' || (count(*) - 1) || ' more', ''), command), min(id)"
		" FROM container JOIN node ON id = node GROUP BY image, image_id ORDER BY 2";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		GN_CLEANUP(gn_free_p) char *line = gn_escape(gn_db_text(q, 0), "");

		fprintf(f, "%s\n", GN_PRINTABLE(line, LINE_COLUMNS));
	}
}

void gn_program_remarks_print(sqlite3 *db, FILE *f)
{
	print_startup(db, f);
	print_mentions(db, f);
	print_undelivered(db, f);
}

enum { NAMES_SHOWN = 10, TEXT_COLUMNS = 200 };

void gn_samples_print(sqlite3 *db, FILE *f)
{
	static const char sql[] =
		"WITH sorted AS (SELECT grp, s.name AS name, value, count(*) OVER (PARTITION BY grp, s.name) AS n,"
		"  row_number() OVER (PARTITION BY grp, s.name ORDER BY value) AS i"
		"  FROM sample AS s JOIN node ON node.id = s.node)"
		" SELECT grp, name, n, min(value) FILTER (WHERE i >= (n * 50 + 99) / 100),"
		"  min(value) FILTER (WHERE i >= (n * 99 + 99) / 100), max(value) FROM sorted GROUP BY grp, name";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
		fprintf(f, "%s, %s: %lld values, median %.4g, p99 %.4g, at most %.4g\n", gn_db_text(q, 0),
			gn_db_text(q, 1), sqlite3_column_int64(q, 2), sqlite3_column_double(q, 3),
			sqlite3_column_double(q, 4), sqlite3_column_double(q, 5));
}

void gn_disk_damage_print(sqlite3 *db, FILE *f)
{
	static const char sql[] =
		"WITH kinds(kind, text) AS (VALUES"
		" ('all kept', 'power-off kept the unsynced data of NODES; add \"lose: writes\" to test crash recovery'),"
		" ('nothing lost', 'TIMES undid nothing'),"
		" ('writes lost', 'TIMES undid AMOUNT bytes of unsynced writes to FILES'),"
		" ('size lost', 'TIMES undid an unsynced change of the size of FILES'),"
		" ('creation lost', 'TIMES undid the creation of FILES'),"
		" ('rename lost', 'TIMES undid the rename to FILES'),"
		" ('deletion lost', 'TIMES undid the deletion of FILES'),"
		" ('blocks lost', 'TIMES dropped at least AMOUNT bytes of unsynced data from the real disk of NODES'),"
		" ('no blocks lost', 'TIMES found no unsynced data on the real disk of NODES'),"
		" ('bit flipped', 'a bit was flipped in FILES'), ('truncated', 'AMOUNT bytes were cut from FILES'),"
		" ('reads failed', 'reads that failed in NODES: AMOUNT'),"
		" ('writes failed', 'writes that failed in NODES: AMOUNT'),"
		" ('syncs failed', 'syncs that failed in NODES: AMOUNT')),"
		" sums AS (SELECT min(d.rowid) AS first, what, count(DISTINCT t_ns) AS times, total(amount) AS amount,"
		"  name, path, count(DISTINCT node) AS nodes, count(DISTINCT node || path) AS files"
		"  FROM disk_damage AS d JOIN node ON id = node GROUP BY what)"
		" SELECT replace(replace(replace(replace(text, 'TIMES', times || ' power loss' || iif(times > 1, 'es', '')),"
		"  'AMOUNT', printf('%.0f', amount)), 'NODES', iif(nodes > 1, nodes || ' nodes', name)),"
		"  'FILES', iif(files > 1, files || ' files, such as ', '') || ifnull(path, '') || ' in ' || name)"
		" FROM sums JOIN kinds ON kind = CASE WHEN amount THEN what WHEN what = 'writes lost' THEN 'size lost'"
		"  WHEN what = 'blocks lost' THEN 'no blocks lost' ELSE what END ORDER BY first";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
		fprintf(f, "%s\n", GN_PRINTABLE(gn_db_string(q, 0), 2 * TEXT_COLUMNS));
}

void gn_fault_packets_print(sqlite3 *db, FILE *f)
{
	enum { SHOWN = 5 };
	static const char sql[] =
		"SELECT title, printf('%s dropped %,d%s packet%s%s', iif(count(*) > 1, ' (' || count(*) || ' times)', ''),"
		"  sum(dropped), iif(what = 'set', printf(' of %,d', sum(met)), ''), iif(sum(met) = 1, '', 's'),"
		"  iif(max(shared), ', together with other faults', '')), count(*) OVER ()"
		" FROM fault_packets JOIN fault ON id = fault GROUP BY title HAVING sum(dropped)"
		" ORDER BY sum(dropped) DESC, min(id)";
	int n = 0;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		if (n++ == SHOWN) {
			fprintf(f, "the table fault_packets has the drops of %d more\n",
				sqlite3_column_int(q, 2) - SHOWN);
			return;
		}
		fprintf(f, "\"%s\"%s\n", GN_PRINTABLE(gn_db_string(q, 0), TEXT_COLUMNS / 2),
			gn_db_string(q, 1));
	}
}

void gn_crashes_print(sqlite3 *db, FILE *f)
{
	static const char sql[] =
		"SELECT printf('%s%s crashed%s at %.2f s %s%s%s', name,"
		"  iif(count(DISTINCT node) > 1, ' and ' || (count(DISTINCT node) - 1) || ' more', ''),"
		"  iif(count(*) > 1, ' ' || count(*) || ' times, first', ''), min(t_ns) / 1e9, status,"
		"  CASE c.kind WHEN 'stopping' THEN ' while stopping' WHEN 'expected' THEN ', as expected' END,"
		"  '; last output: ' || output)"
		" FROM crash AS c JOIN node ON id = node GROUP BY grp, c.kind, status ORDER BY t_ns";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
		fprintf(f, "%s\n", GN_PRINTABLE(gn_db_string(q, 0), 2 * TEXT_COLUMNS));
}

void gn_gaps_print(sqlite3 *db, FILE *f)
{
	static const char sql[] = "SELECT " GN_GAP_TEXT_SQL ", count(*) - 1, min(t_ns) FROM gap"
				  " WHERE kind IS NOT 'invalid run'" /* the verdict says that */
				  " AND (ifnull(kind, '') NOT IN ('futile action', 'idle port fault')"
				  "  OR t_ns NOT IN (SELECT t_ns FROM gap WHERE kind = 'bypassed fault'))"
				  " GROUP BY entry, problem, hides"
				  " ORDER BY coalesce(hides, causes) IS NULL, 3, entry";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		fprintf(f, "warning: %s", GN_PRINTABLE(gn_db_string(q, 0), 3 * TEXT_COLUMNS));
		if (sqlite3_column_int64(q, 1))
			fprintf(f, " (and %lld more like it)", sqlite3_column_int64(q, 1));
		fputc('\n', f);
	}
}

char *gn_uninformed_nodes(sqlite3 *db, int64_t events)
{
	static const char sql[] =
		"SELECT n.name FROM node_stat AS s JOIN node AS n ON n.id = s.node"
		" WHERE s.key = 'informed' AND s.value < ? AND n.counted IS NOT 0 ORDER BY s.value, n.id";
	struct gn_string text;
	FILE *f = gn_string_begin(&text);
	size_t n = 0;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_ROW(gn_integer(events)))
		if (n++ < NAMES_SHOWN)
			fprintf(f, "%s%s", n > 1 ? ", " : "", gn_db_text(q, 0));
	if (n > NAMES_SHOWN)
		fprintf(f, " and %zu more", n - NAMES_SHOWN);
	GN_CLEANUP(gn_free_p) char *names = gn_string_finish(&text);

	return n ? gn_steal_ptr(&names) : NULL;
}
