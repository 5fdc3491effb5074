/* SPDX-License-Identifier: MIT */
/* Executes SQL statements with a struct gn_row as their arguments, and reports SQLite's errors. */
#include "store/reader.h"

int gn_db_error(sqlite3 *db, struct gn_err *err)
{
	return gn_fail(err, -EIO, "%s: %s", sqlite3_db_filename(db, "main"), sqlite3_errmsg(db));
}

int gn_run_query(sqlite3 *db, const char *text, sqlite3_stmt **ret, struct gn_err *err)
{
	return sqlite3_prepare_v2(db, text, -1, ret, NULL) ? gn_db_error(db, err) : 0;
}

void gn_db_bind(sqlite3_stmt *q, struct gn_row values)
{
	for (int i = 0; i < (int)values.n; i++) {
		const struct gn_value *v = &values.values[i];

		if (v->type == GN_VALUE_INTEGER)
			sqlite3_bind_int64(q, i + 1, v->integer);
		else if (v->type == GN_VALUE_REAL)
			sqlite3_bind_double(q, i + 1, v->real);
		else if (v->type == GN_VALUE_TEXT)
			sqlite3_bind_text(q, i + 1, v->text, -1, SQLITE_STATIC);
		else
			sqlite3_bind_null(q, i + 1);
	}
}

int gn_db_select(sqlite3 *db, const char *sql, struct gn_row args, sqlite3_stmt **ret, struct gn_err *err)
{
	if (sqlite3_prepare_v2(db, sql, -1, ret, NULL))
		return gn_db_error(db, err);
	gn_db_bind(*ret, args);
	return 0;
}

int gn_db_select_one(sqlite3 *db, const char *sql, struct gn_row args, sqlite3_stmt **ret, struct gn_err *err)
{
	int r = gn_db_select(db, sql, args, ret, err);

	return r || sqlite3_step(*ret) == SQLITE_ROW ? r : gn_db_error(db, err);
}

int gn_db_execute(sqlite3 *db, const char *sql, struct gn_row args, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	const int r = gn_db_select(db, sql, args, &q, err);

	return r || sqlite3_step(q) == SQLITE_DONE ? r : gn_db_error(db, err);
}

int gn_db_insert(sqlite3_stmt *q, struct gn_row args, struct gn_err *err)
{
	sqlite3_reset(q);
	gn_db_bind(q, args);
	return sqlite3_step(q) == SQLITE_DONE ? 0 : gn_db_error(sqlite3_db_handle(q), err);
}

int gn_db_script(sqlite3 *db, const char *sql, struct gn_err *err)
{
	return sqlite3_exec(db, sql, NULL, NULL, NULL) ? gn_db_error(db, err) : 0;
}

int64_t gn_db_number(sqlite3 *db, const char *sql, struct gn_row args)
{
	GN_EACH_OPTIONAL_ROW (q, db, sql, args)
		return sqlite3_column_int64(q, 0);
	return 0;
}

sqlite3_stmt *gn_db_first(sqlite3 *db, const char *sql, struct gn_row args, int *r, struct gn_err *err)
{
	sqlite3_stmt *q = NULL;

	if (*r == 0)
		*r = gn_db_select(db, sql, args, &q, err);
	return q;
}

bool gn_db_next(sqlite3_stmt *q, int *r, struct gn_err *err)
{
	if (*r)
		return false;
	const int step = sqlite3_step(q);

	if (step != SQLITE_ROW && step != SQLITE_DONE)
		*r = gn_db_error(sqlite3_db_handle(q), err);
	return step == SQLITE_ROW;
}
