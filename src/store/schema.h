/* SPDX-License-Identifier: MIT */
/* Turns the table definitions of tables.h into the SQL that creates and fills run.db, with its views and
 * indexes. It also checks that SQLite supports this schema, and completes the schema of older results. */
#pragma once

#include <sqlite3.h>

#include "store/tables.h"
#include "util/err.h"

#define GN_SCHEMA_VERSION 1 /* raised when a change would break existing readers */

/* Return the column at @index, from 0, of @table. Its name is NULL if there is no such column. */
struct gn_column gn_schema_column(enum gn_db_table table, size_t index);

/* Return the number of columns of @table, which is the number of values in each of its rows. */
size_t gn_schema_width(enum gn_db_table table);

/* Create all tables and views within the open transaction. Return: an SQLite result code. */
int gn_schema_create(sqlite3 *db);

/* Prepare a statement that inserts @rows rows into @table, with one parameter per value. Return: an SQLite
 * result code. */
int gn_schema_insert(sqlite3 *db, enum gn_db_table table, size_t rows, sqlite3_stmt **ret);

/* Create those indexes of run.db that do not exist yet. Indexes slow down any later inserts. Return: an
 * SQLite result code. */
int gn_schema_index(sqlite3 *db);

/* For each table that an older run.db lacks, create an empty temporary table, so that queries still work.
 * Return: an SQLite result code. */
int gn_schema_add_missing(sqlite3 *db);

/**
 * gn_schema_check_sqlite() - check that the SQLite library is recent enough for the schema of run.db.
 * @number: the library version, as from sqlite3_libversion_number().
 *
 * Return: 0, or -ENOTSUP with an error message that names the required version.
 */
int gn_schema_check_sqlite(int number, struct gn_err *err);
