/* SPDX-License-Identifier: MIT */
#include "report/programs.h"

#include <string.h>

#include "report/numbers.h"
#include "store/reader.h"
#include "util/printable.h"
#include "util/util.h"

/* Return the median of the times that @query selects, in which NULL means never; -1 if there are none. */
static int64_t median_of(sqlite3 *db, const char *query, size_t *ret_n)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	GN_CLEANUP(gn_free_p) int64_t *times = NULL;
	size_t n = 0, cap = 0;

	if (gn_run_query(db, query, &q, NULL))
		return -1;
	while (sqlite3_step(q) == SQLITE_ROW) {
		if (gn_grow(&times, n, &cap, sizeof(*times)))
			return -1;
		times[n++] =
			sqlite3_column_type(q, 0) == SQLITE_NULL ? INT64_MAX : sqlite3_column_int64(q, 0);
	}
	*ret_n = n;
	return n ? gn_median_time(times, n) : -1;
}

#define SPREADING(column) "SELECT max(" column " - startup_ns, 0) FROM publication JOIN spread USING (event)"

static void print_startup(sqlite3 *db, FILE *f)
{
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX], c[GN_NUMBER_MAX];
	size_t n = 0;
	const int64_t startup = median_of(db, "SELECT startup_ns FROM publication", &n);

	if (startup < 0)
		return;
	const int64_t half = median_of(db, SPREADING("t50_ns"), &n);
	const int64_t all = median_of(db, SPREADING("t100_ns"), &n);

	if (half >= 0 && all >= 0)
		fprintf(f, "start-up of the publishing command: %s, spreading after it: t50 %s, t100 %s%s\n",
			gn_duration(a, startup), gn_duration(b, half), gn_duration(c, all),
			n > 1 ? " (medians)" : "");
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
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (gn_run_query(db,
			 "SELECT name, event, reason, count(*) - 1, min(m.rowid) FROM mention AS m"
			 " JOIN node ON node.id = m.node GROUP BY reason",
			 &q, NULL))
		return;
	while (sqlite3_step(q) == SQLITE_ROW) {
		fprintf(f, "warning: node %s named event-%lld %s", sqlite3_column_text(q, 0),
			sqlite3_column_int64(q, 1), explain((const char *)sqlite3_column_text(q, 2)));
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
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (gn_run_query(db,
			 "SELECT printf('image %s (%.12s) in %s%s: %s', image, substr(image_id, 8), name,"
			 " iif(count(*) > 1, ' and ' || (count(*) - 1) || ' more', ''), command), min(id)"
			 " FROM container JOIN node ON id = node GROUP BY image, image_id ORDER BY 2",
			 &q, NULL))
		return;
	while (sqlite3_step(q) == SQLITE_ROW) {
		GN_CLEANUP(gn_free_p) char *line = gn_escape((const char *)sqlite3_column_text(q, 0), "");
		GN_CLEANUP(gn_free_p) char *shown = line ? gn_printable(line, LINE_COLUMNS) : NULL;

		if (shown)
			fprintf(f, "%s\n", shown);
	}
}

void gn_program_remarks_print(sqlite3 *db, FILE *f)
{
	print_startup(db, f);
	print_mentions(db, f);
	print_undelivered(db, f);
}
