/* SPDX-License-Identifier: MIT */
/* Finds the first event in which two runs in virtual time differ: a row of run.db, or a system call. */
#include <inttypes.h>
#include <string.h>

#include "live/uml/virtual_kernel.h"
#include "replay/replay.h"
#include "report/format.h"
#include "store/reader.h"
#include "store/tables.h"

enum { VALUE_MAX = 300 };

/* ---- rows ---- */

struct difference {
	int64_t t; /* INT64_MAX for a row without a time */
	char *text;
};

static bool are_equal(sqlite3_stmt *a, sqlite3_stmt *b)
{
	for (int i = 0; i < sqlite3_column_count(a); i++) {
		const int type = sqlite3_column_type(a, i);

		if (type != sqlite3_column_type(b, i) ||
		    (type == SQLITE_FLOAT ? sqlite3_column_double(a, i) != sqlite3_column_double(b, i)
					  : strcmp(gn_db_string(a, i), gn_db_string(b, i))))
			return false;
	}
	return true;
}

/* @row is NULL beyond the end of its table. */
static int64_t number_in(sqlite3_stmt *row, const char *column, int64_t otherwise)
{
	for (int i = 0; row && i < sqlite3_column_count(row); i++)
		if (!strcmp(sqlite3_column_name(row, i), column) && !gn_db_is_null(row, i))
			return sqlite3_column_int64(row, i);
	return otherwise;
}

static void print_node_of(sqlite3_stmt *row, FILE *out)
{
	static const char sql[] =
		"SELECT name FROM node WHERE id = ifnull((SELECT node FROM client WHERE id = ?), ?)";
	const int64_t node = number_in(row, "node", number_in(row, "src", 0));

	GN_EACH_OPTIONAL_ROW (q, sqlite3_db_handle(row), sql,
			      GN_ROW(gn_integer(number_in(row, "client", 0)), gn_integer(node))) {
		GN_CLEANUP(gn_free_p) char *name = gn_printable(gn_db_string(q, 0), VALUE_MAX);

		fprintf(out, ", of node %s", name);
	}
}

static void print_row(const char *label, sqlite3_stmt *row, FILE *out)
{
	fprintf(out, "  %-9s%s", label, row ? "" : " no further row");
	for (int i = 0; row && i < sqlite3_column_count(row); i++) {
		GN_CLEANUP(gn_free_p) char *value = gn_printable(gn_db_string(row, i), VALUE_MAX);

		if (!gn_db_is_null(row, i))
			fprintf(out, " %s=%s", sqlite3_column_name(row, i), value);
	}
	fputc('\n', out);
}

static void keep_earlier(const char *table, sqlite3_stmt *a, sqlite3_stmt *b, struct difference *first)
{
	const int64_t t_a = number_in(a, "t_ns", INT64_MAX), t_b = number_in(b, "t_ns", INT64_MAX);
	struct gn_string text;

	if (first->text && first->t <= GN_MIN(t_a, t_b))
		return;
	FILE *out = gn_string_begin(&text);

	first->t = GN_MIN(t_a, t_b);
	fprintf(out, "the first row that differs is in the table %s", table);
	print_node_of(a && t_a <= t_b ? a : b ?: a, out);
	if (first->t != INT64_MAX)
		fprintf(out, ", at %.6f s", (double)first->t / 1e9);
	fputs(":\n", out);
	print_row("original:", a, out);
	print_row("replay:", b, out);
	free(first->text);
	first->text = gn_string_finish(&text);
}

/* Equal runs insert their rows in the same order. */
static int compare_table(sqlite3 *const dbs[2], const char *table, const char *sql, struct difference *first,
			 struct gn_err *err)
{
	int r = 0;
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *a = gn_db_first(dbs[0], sql, GN_NO_ARGS, &r, err);
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *b = gn_db_first(dbs[1], sql, GN_NO_ARGS, &r, err);
	bool has_a, has_b;

	do {
		has_a = gn_db_next(a, &r, err);
		has_b = gn_db_next(b, &r, err);
	} while (has_a && has_b && are_equal(a, b));
	if (!r && (has_a || has_b))
		keep_earlier(table, has_a ? a : NULL, has_b ? b : NULL, first);
	return r;
}

/* Return the query for the rows that must be equal, or NULL. The caller frees it. */
static char *query_for(enum gn_db_table table, const char *name, gn_time until)
{
	if (until != GN_NEVER)
		return table == GN_TABLE_OUTPUT || table == GN_TABLE_STATE
			       ? gn_format("SELECT * FROM %s WHERE t_ns < %" PRIu64, name, until)
			       : NULL;
	/* A hunt labels the result of a finding. */
	if (table == GN_TABLE_META)
		return gn_strdup(
			"SELECT * FROM meta WHERE key NOT GLOB 'packets_*' AND key NOT GLOB 'finding*'"
			" AND key NOT IN ('build', 'version', 'kernel', 'kernel_build', 'system_calls_digest')");
	/* A capture changes which pages of shared libraries are resident. */
	if (table == GN_TABLE_RESOURCE)
		return gn_strdup("SELECT node, t_ns, sent_bytes, received_bytes FROM resource");
	return table == GN_TABLE_PACKET ? NULL : gn_format("SELECT * FROM \"%s\"", name);
}

int gn_first_different_row(const char *original, const char *replay, gn_time until, char **ret,
			   struct gn_err *err)
{
#define NAME_OF(constant, name, ...) name,
	static const char *const tables[] = { GN_TABLES(NAME_OF) };
#undef NAME_OF
	GN_CLEANUP(gn_db_close_p) sqlite3 *a = NULL;
	GN_CLEANUP(gn_db_close_p) sqlite3 *b = NULL;
	struct difference first = { 0 };
	char digest[32];
	int r = gn_result_open(original, &a, err) ?: gn_result_open(replay, &b, err);

	/* The table meta comes last, because it says the least about a difference. */
	for (int t = GN_N_TABLES - 1; !r && t >= 0; t--) {
		GN_CLEANUP(gn_free_p) char *sql = query_for((enum gn_db_table)t, tables[t], until);

		r = sql ? compare_table((sqlite3 *[]){ a, b }, tables[t], sql, &first, err) : 0;
	}
	if (!r && !first.text && until == GN_NEVER &&
	    gn_run_meta(a, "system_calls_digest", digest, sizeof(digest)) &&
	    !gn_run_meta_is(b, "system_calls_digest", digest))
		first.text = gn_strdup("all tables are equal, but the programs' system calls differ\n");
	*ret = first.text;
	return r;
}

/* ---- system calls ---- */

/* A line of a trace; see virtual_time_record() in kernel/virtual_time.c. */
struct call {
	uint64_t t;
	long result;
	int pid;
	char node[65], function[64], data[17], process[65];
};

static bool parse_call(const char *line, struct call *ret)
{
	return sscanf(line, "%" SCNu64 " %64s %63s %ld %16s %d %64[^\n]", &ret->t, ret->node, ret->function,
		      &ret->result, ret->data, &ret->pid, ret->process) == 7;
}

static void print_call(const char *label, const char *line, gn_time zero, FILE *out)
{
	struct call c;

	if (!parse_call(line, &c)) {
		fprintf(out, "  %s no further call\n", label);
		return;
	}
	fprintf(out, "  %s at %.6f s in node %s, %s (thread %d): %s() = %ld", label,
		(double)(int64_t)(c.t - zero) / 1e9, c.node, c.process, c.pid,
		gn_system_call_name(c.function), c.result);
	fprintf(out, strcmp(c.data, "0") ? ", with data whose hash is %s\n" : "\n", c.data);
}

char *gn_first_different_call(const char *trace_a, const char *trace_b, gn_time zero)
{
	GN_CLEANUP(gn_fclose_p) FILE *a = fopen(trace_a, "re");
	GN_CLEANUP(gn_fclose_p) FILE *b = fopen(trace_b, "re");
	char line_a[256], line_b[256];
	struct gn_string text;

	do {
		if (!a || !fgets(line_a, sizeof(line_a), a))
			*line_a = '\0';
		if (!b || !fgets(line_b, sizeof(line_b), b))
			*line_b = '\0';
	} while (*line_a && !strcmp(line_a, line_b));
	if (!*line_a && !*line_b)
		return NULL;
	FILE *out = gn_string_begin(&text);

	print_call("first: ", line_a, zero, out);
	print_call("second:", line_b, zero, out);
	return gn_string_finish(&text);
}
