/* SPDX-License-Identifier: MIT */
/*
 * A streaming JSON writer, which can also write the results of SQLite queries. Strings are escaped so that
 * untrusted text is safe even inside an HTML <script> element, and invalid UTF-8 is replaced.
 */
#pragma once

#include <sqlite3.h>

#include "store/row.h"
#include "util/err.h"

struct gn_json {
	FILE *f;	 /* borrowed */
	bool more;	 /* the next value needs a comma before it */
	bool standalone; /* the output is not embedded in HTML: keep <, > and &, and write a newline as \n */
};

/* Begin a JSON object or array. In this function and those below, @key is the name of the value if it is
 * written inside an object, and NULL inside an array. */
void gn_json_open(struct gn_json *j, const char *key, char bracket);	 /* '{' or '[' */
void gn_json_close(struct gn_json *j, char bracket);			 /* '}' or ']' */
void gn_json_text(struct gn_json *j, const char *key, const char *text); /* NULL is written as null */
void gn_json_integer(struct gn_json *j, const char *key, int64_t value);
void gn_json_real(struct gn_json *j, const char *key, double value); /* NaN and infinity become null */
void gn_json_bool(struct gn_json *j, const char *key, bool value);
void gn_json_null(struct gn_json *j, const char *key);
void gn_json_value(struct gn_json *j, const char *key, struct gn_value value);
/* Write the values of @row as an array, inside another array. */
void gn_json_row(struct gn_json *j, struct gn_row row);

/* Open a table, the JSON object {"columns": [...], "rows": [...]}. @columns are the space-separated column
 * names. The caller then writes the rows. */
void gn_json_open_table(struct gn_json *j, const char *key, const char *columns);
void gn_json_close_table(struct gn_json *j);

/* Write one column of the current row of @q as a JSON value. */
void gn_json_column(struct gn_json *j, const char *key, sqlite3_stmt *q, int column);

/* Write the result of the SQL @query with the parameters @args as a table. Return: 0 or -Exxx. */
int gn_json_select(struct gn_json *j, const char *key, sqlite3 *db, const char *query, struct gn_row args,
		   struct gn_err *err);

/* Like gn_json_select(), for a query without parameters. */
int gn_json_query(struct gn_json *j, const char *key, sqlite3 *db, const char *query, struct gn_err *err);

/* Write the current row of @q as an object with a member for each column. */
void gn_json_row_object(struct gn_json *j, sqlite3_stmt *q);

/* Write the rows of @query as an array of objects, or of plain values if the query has one column. */
int gn_json_list(struct gn_json *j, const char *key, sqlite3 *db, const char *query, struct gn_err *err);
