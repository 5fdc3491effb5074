/* SPDX-License-Identifier: MIT */
#include "report/commands.h"

#include <string.h>

#include "report/format.h"
#include "store/reader.h"
#include "topo/topology.h"
#include "util/printable.h"

enum { TEXT_COLUMNS = 72, REASON_COLUMNS = 160, MAX_FAILURES_SHOWN = 10 };

/* Nodes on which a command had the same outcome share one row, with the name and the output of the first
 * node. */
static const char rows[] =
	"WITH alike AS (SELECT id, min(node) AS node, count(*) AS n, min(t_ns) AS began,"
	"  max(ended_ns - t_ns) AS took, max(tries) AS most FROM command GROUP BY id, outcome, reason),"
	" named AS (SELECT a.*, name || iif(n > 1, ' and ' || (n - 1) || ' more', '') AS nodes"
	"  FROM alike AS a JOIN node ON node.id = a.node)"
	" SELECT id, outcome, nodes, max(length(nodes)) OVER (), began, took, most,"
	"  text, expect, reason, rtrim(output, char(10, 32))"
	" FROM named JOIN command USING (id, node) ORDER BY id, node";

enum column { ID, OUTCOME, NODES, WIDTH, BEGAN, TOOK, TRIES, TEXT, EXPECT, REASON, OUTPUT };

static void put(FILE *f, const char *before, const char *text, size_t columns)
{
	GN_CLEANUP(gn_free_p) char *line = gn_escape(text, "");
	GN_CLEANUP(gn_free_p) char *shown = gn_printable(line, columns);

	if (*shown)
		fprintf(f, "%s%s", before, shown);
}

static void put_tries(FILE *f, sqlite3_stmt *q)
{
	if (sqlite3_column_int(q, TRIES) > 1)
		fprintf(f, " (%d tries)", sqlite3_column_int(q, TRIES));
}

char *gn_commands_total(sqlite3 *db)
{
	static const char sql[] =
		"SELECT printf('%d of %d command%s passed', sum(passed), count(*),"
		" iif(count(*) = 1, '', 's')) FROM (SELECT min(outcome = 'passed') AS passed FROM command GROUP BY id)"
		" GROUP BY NULL";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
		return gn_strdup(gn_db_text(q, 0));
	return NULL;
}

void gn_commands_print(sqlite3 *db, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *total = gn_commands_total(db);
	bool first = true;

	if (!total)
		return;
	GN_EACH_OPTIONAL_ROW (q, db, rows, GN_NO_ARGS) {
		const int width = GN_MAX(sqlite3_column_int(q, WIDTH), (int)strlen("node"));

		if (first)
			fprintf(f, "outcome  %9s  %9s  %-*s  command\n", "at", "took", width, "node");
		first = false;
		fprintf(f, "%-7s  %9s  %9s  %-*s", gn_db_string(q, OUTCOME),
			GN_DURATION(gn_db_time(q, BEGAN)), GN_DURATION(gn_db_time(q, TOOK)), width,
			gn_db_string(q, NODES));
		put(f, "  ", gn_db_string(q, TEXT), TEXT_COLUMNS);
		if (strcmp(gn_db_string(q, EXPECT), "ok"))
			put(f, "  # expect: ", gn_db_string(q, EXPECT), TEXT_COLUMNS);
		put_tries(f, q);
		fputc('\n', f);
	}
	fprintf(f, "%s\n", total);
}

/* Describe a failed command. Return: a string that the caller frees. */
static char *describe_failure(const struct gn_topology *t, sqlite3_stmt *q)
{
	const uint32_t i = (uint32_t)sqlite3_column_int(q, ID) - 1;
	const char *output = gn_db_string(q, OUTPUT), *last = strrchr(output, '\n');
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	fprintf(f, "%s: in %s", i < t->n_commands ? t->commands[i].place : t->name, gn_db_string(q, NODES));
	put(f, ": ", gn_db_string(q, TEXT), TEXT_COLUMNS);
	put(f, ": ", gn_db_string(q, REASON), REASON_COLUMNS);
	put_tries(f, q);
	put(f, "; last output: ", last ? last + 1 : output, REASON_COLUMNS);
	return gn_string_finish(&text);
}

int gn_commands_report_failures(const char *directory, const struct gn_topology *t,
				void (*report)(void *context, const char *text), void *context,
				struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int n = 0, r = gn_result_open(directory, &db, err);

	GN_EACH_ROW (q, db, rows, GN_NO_ARGS, r, err) {
		if (!strcmp(gn_db_string(q, OUTCOME), "passed") || ++n > MAX_FAILURES_SHOWN)
			continue;
		GN_CLEANUP(gn_free_p) char *text = describe_failure(t, q);

		report(context, text);
	}
	if (n > MAX_FAILURES_SHOWN)
		report(context, "more commands did not pass; see the table \"command\" in run.db");
	return r ? r : n;
}
