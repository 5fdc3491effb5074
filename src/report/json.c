/* SPDX-License-Identifier: MIT */
#include "report/json.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "report/format.h"
#include "store/reader.h"
#include "util/utf8.h"

/* Write one character of a JSON string, escaped if necessary. An @n of 0 means invalid UTF-8. */
static void put_character(FILE *f, const char *at, size_t n, uint32_t c)
{
	if (!n)
		fputs("\\ufffd", f);
	else if (c < 0x20 || (c >= 0x7f && c < 0xa0) || (c < 0x80 && strchr("\"\\<>&", (int)c)) ||
		 c == 0x2028 || c == 0x2029)
		fprintf(f, "\\u%04" PRIx32, c);
	else
		fwrite(at, 1, n, f);
}

static void put_string(const struct gn_json *j, const char *text)
{
	FILE *f = j->f;
	const char *end = text + strlen(text);

	putc('"', f);
	while (text < end) {
		uint32_t c = 0;
		const size_t n = gn_utf8_read((const unsigned char *)text, (size_t)(end - text), &c);

		if (j->standalone && strchr("<>&", *text))
			putc(*text, f);
		else if (j->standalone && strchr("\n\\", *text))
			fputs(*text == '\n' ? "\\n" : "\\\\", f);
		else
			put_character(f, text, n, c);
		text += n ? n : 1;
	}
	putc('"', f);
}

static void begin(struct gn_json *j, const char *key)
{
	if (j->more)
		putc(',', j->f);
	j->more = true;
	if (!key)
		return;
	put_string(j, key);
	putc(':', j->f);
}

void gn_json_open(struct gn_json *j, const char *key, char bracket)
{
	begin(j, key);
	putc(bracket, j->f);
	j->more = false;
}

void gn_json_close(struct gn_json *j, char bracket)
{
	putc(bracket, j->f);
	j->more = true;
}

void gn_json_text(struct gn_json *j, const char *key, const char *text)
{
	begin(j, key);
	if (text)
		put_string(j, text);
	else
		fputs("null", j->f);
}

void gn_json_integer(struct gn_json *j, const char *key, int64_t value)
{
	begin(j, key);
	fprintf(j->f, "%" PRId64, value);
}

void gn_json_real(struct gn_json *j, const char *key, double value)
{
	char text[GN_NUMBER_MAX];

	begin(j, key);
	fputs(isfinite(value) ? gn_format_exact(text, value) : "null", j->f);
}

void gn_json_bool(struct gn_json *j, const char *key, bool value)
{
	begin(j, key);
	fputs(value ? "true" : "false", j->f);
}

void gn_json_null(struct gn_json *j, const char *key)
{
	begin(j, key);
	fputs("null", j->f);
}

void gn_json_value(struct gn_json *j, const char *key, struct gn_value value)
{
	if (value.type == GN_VALUE_INTEGER)
		gn_json_integer(j, key, value.integer);
	else if (value.type == GN_VALUE_REAL)
		gn_json_real(j, key, value.real);
	else
		gn_json_text(j, key, value.type == GN_VALUE_TEXT ? value.text : NULL);
}

void gn_json_row(struct gn_json *j, struct gn_row row)
{
	gn_json_open(j, NULL, '[');
	for (size_t i = 0; i < row.n; i++)
		gn_json_value(j, NULL, row.values[i]);
	gn_json_close(j, ']');
}

void gn_json_open_table(struct gn_json *j, const char *key, const char *columns)
{
	gn_json_open(j, key, '{');
	gn_json_open(j, "columns", '[');
	for (const char *c = columns, *end; *c; c = *end ? end + 1 : end) {
		GN_CLEANUP(gn_free_p) char *name = gn_strndup(c, (size_t)((end = strchrnul(c, ' ')) - c));

		gn_json_text(j, NULL, name);
	}
	gn_json_close(j, ']');
	gn_json_open(j, "rows", '[');
}

void gn_json_close_table(struct gn_json *j)
{
	gn_json_close(j, ']');
	gn_json_close(j, '}');
}

void gn_json_column(struct gn_json *j, const char *key, sqlite3_stmt *q, int column)
{
	const int type = sqlite3_column_type(q, column);

	if (type == SQLITE_INTEGER)
		gn_json_integer(j, key, sqlite3_column_int64(q, column));
	else if (type == SQLITE_FLOAT)
		gn_json_real(j, key, sqlite3_column_double(q, column));
	else
		gn_json_text(j, key, gn_db_text(q, column));
}

int gn_json_select(struct gn_json *j, const char *key, sqlite3 *db, const char *query, struct gn_row args,
		   struct gn_err *err)
{
	int r = 0;
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = gn_db_first(db, query, args, &r, err);
	const int n = sqlite3_column_count(q);

	gn_json_open(j, key, '{');
	gn_json_open(j, "columns", '[');
	for (int i = 0; i < n; i++)
		gn_json_text(j, NULL, sqlite3_column_name(q, i));
	gn_json_close(j, ']');
	gn_json_open(j, "rows", '[');
	while (gn_db_next(q, &r, err)) {
		gn_json_open(j, NULL, '[');
		for (int i = 0; i < n; i++)
			gn_json_column(j, NULL, q, i);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
	return r;
}

int gn_json_query(struct gn_json *j, const char *key, sqlite3 *db, const char *query, struct gn_err *err)
{
	return gn_json_select(j, key, db, query, GN_NO_ARGS, err);
}

void gn_json_row_object(struct gn_json *j, sqlite3_stmt *q)
{
	gn_json_open(j, NULL, '{');
	for (int i = 0; i < sqlite3_column_count(q); i++)
		gn_json_column(j, sqlite3_column_name(q, i), q, i);
	gn_json_close(j, '}');
}

int gn_json_list(struct gn_json *j, const char *key, sqlite3 *db, const char *query, struct gn_err *err)
{
	int r = 0;

	gn_json_open(j, key, '[');
	GN_EACH_ROW (q, db, query, GN_NO_ARGS, r, err) {
		if (sqlite3_column_count(q) > 1)
			gn_json_row_object(j, q);
		else
			gn_json_column(j, NULL, q, 0);
	}
	gn_json_close(j, ']');
	return r;
}
