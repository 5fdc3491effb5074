/* SPDX-License-Identifier: MIT */
/* Exports the tables of a result as CSV or JSON Lines. */
#include "report/export/export.h"

#include <inttypes.h>
#include <stdio_ext.h>
#include <string.h>

#include "report/format.h"
#include "report/json.h"
#include "store/reader.h"
#include "util/save.h"

#define CSV_END "\r\n"

struct table {
	sqlite3 *db;
	const char *select; /* the query for all its rows */
};

static bool needs_apostrophe(const char *text, size_t n)
{
	return n && ((unsigned char)*text < ' ' || strchr("=+-@'", *text));
}

static bool needs_quotes(const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (text[i] == ',' || text[i] == '"' || text[i] == '\r' || text[i] == '\n')
			return true;
	return !n;
}

void gn_csv_text(FILE *f, const char *text, size_t n)
{
	const bool quotes = needs_quotes(text, n);
	const char *quote;

	if (quotes)
		putc('"', f);
	if (needs_apostrophe(text, n))
		putc('\'', f);
	while (quotes && (quote = memchr(text, '"', n))) {
		const size_t until = (size_t)(quote - text) + 1;

		fwrite(text, 1, until, f);
		putc('"', f);
		text += until;
		n -= until;
	}
	fwrite(text, 1, n, f);
	if (quotes)
		putc('"', f);
}

static void csv_value(FILE *f, sqlite3_stmt *q, int column)
{
	char number[GN_NUMBER_MAX];

	switch (sqlite3_column_type(q, column)) {
	case SQLITE_NULL:
		break;
	case SQLITE_INTEGER:
		fprintf(f, "%" PRId64, (int64_t)sqlite3_column_int64(q, column));
		break;
	case SQLITE_FLOAT:
		fputs(gn_format_exact(number, sqlite3_column_double(q, column)), f);
		break;
	default: {
		const char *text = gn_db_text(q, column);

		gn_csv_text(f, text, (size_t)sqlite3_column_bytes(q, column));
	}
	}
}

static int write_csv(const void *context, FILE *f, struct gn_err *err)
{
	const struct table *t = context;
	int r = 0;
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = gn_db_first(t->db, t->select, GN_NO_ARGS, &r, err);
	const int n = sqlite3_column_count(q);

	__fsetlocking(f, FSETLOCKING_BYCALLER); /* no other thread uses the stream */
	for (int i = 0; i < n; i++) {
		const char *name = sqlite3_column_name(q, i);

		if (i)
			putc(',', f);
		gn_csv_text(f, name, strlen(name));
	}
	fputs(CSV_END, f);
	while (gn_db_next(q, &r, err)) {
		for (int i = 0; i < n; i++) {
			if (i)
				putc(',', f);
			csv_value(f, q, i);
		}
		fputs(CSV_END, f);
	}
	return r;
}

static int write_json(const void *context, FILE *f, struct gn_err *err)
{
	const struct table *t = context;
	int r = 0;

	__fsetlocking(f, FSETLOCKING_BYCALLER);
	GN_EACH_ROW (q, t->db, t->select, GN_NO_ARGS, r, err) {
		gn_json_row_object(&(struct gn_json){ .f = f }, q);
		putc('\n', f);
	}
	return r;
}

int gn_export_tables(sqlite3 *db, const char *directory, bool json, size_t *ret_n, struct gn_err *err)
{
	/* Replace slashes, so that a user-defined table name cannot escape from the directory. */
	static const char tables[] =
		"SELECT printf('SELECT * FROM \"%w\"', name), replace(name, '/', '_')"
		" FROM (SELECT * FROM sqlite_master UNION ALL SELECT * FROM sqlite_temp_master)"
		" WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'";
	int r = gn_db_script(db, "BEGIN", err);

	*ret_n = 0;
	GN_EACH_ROW (q, db, tables, GN_NO_ARGS, r, err) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("%s/%s.%s", directory, gn_db_text(q, 1), json ? "jsonl" : "csv");

		r = gn_save(path, json ? write_json : write_csv, &(struct table){ db, gn_db_text(q, 0) },
			    err);
		++*ret_n;
	}
	gn_db_script(db, "COMMIT", NULL);
	return r;
}
