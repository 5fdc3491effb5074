/* SPDX-License-Identifier: MIT */
/* The schema of run.db beyond its tables, which are described in tables.h. */
#ifndef GN_STORE_SCHEMA_H
#define GN_STORE_SCHEMA_H

#include <sqlite3.h>

#include "store/tables.h"
#include "util/err.h"

#define GN_SCHEMA_VERSION 1 /* changes when a reader of the old tables would go wrong */

/* Create tables and views, in the transaction that is open. Return: SQLite's code. */
int gn_schema_create(sqlite3 *db);

/* Prepare the statement that inserts @rows into a table: a parameter for each value. Return: SQLite's code.
 */
int gn_schema_insert(sqlite3 *db, enum gn_table table, size_t columns, size_t rows, sqlite3_stmt **ret);

/* Make the indexes that are not there yet. They slow down later inserts. Return: SQLite's code. */
int gn_schema_index(sqlite3 *db);

/* A file that was written before a table was thought of has it empty, for this
 * connection. Return: SQLite's code. */
int gn_schema_complete(sqlite3 *db);

/**
 * gn_schema_needs() - can this SQLite library work with the tables?
 * @number: as sqlite3_libversion_number().
 *
 * Return: 0; -ENOTSUP: too old, @err says what to install.
 */
int gn_schema_needs(int number, struct gn_err *err);

#endif
