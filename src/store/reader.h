/* SPDX-License-Identifier: MIT */
/* Access to results and their SQLite databases: opening them, executing statements, and the common queries of
 * a run's run.db. */
#pragma once

#include <sqlite3.h>

#include "store/row.h"

/**
 * gn_run_open() - open a run.db for reading.
 * @ret: receives the connection, which the caller closes with sqlite3_close().
 *
 * The run may be finished, still in progress, or killed, even if it ran inside a guest kernel. Its
 * directory may be read-only. Nothing is written, except that SQLite may create the index of the
 * write-ahead log that a killed run left behind.
 *
 * Return: 0; -ENOENT if there is no such file; -EINVAL if it is not a gossipnet result; or another -Exxx.
 */
int gn_run_open(const char *path, sqlite3 **ret, struct gn_err *err);

/* Like gn_run_open(), for the run.db in the result directory @directory. */
int gn_result_open(const char *directory, sqlite3 **ret, struct gn_err *err);

struct gn_topology;
/* Load the topology of the live run whose result directory is @dir. */
int gn_result_topology(const char *dir, struct gn_topology **ret, struct gn_err *err);

/* Open any gossipnet database, such as study.db, for reading. Its schema version must be at most @newest.
 * Unlike gn_run_open(), this does not substitute empty tables for missing ones. */
int gn_database_open(const char *path, int newest, sqlite3 **ret, struct gn_err *err);

/* Prepare the SQL query @text. Return: 0, or -EIO with an error message. */
int gn_run_query(sqlite3 *db, const char *text, sqlite3_stmt **ret, struct gn_err *err);

/* Bind @values to the first parameters of the statement @q. SQLite borrows the strings. */
void gn_db_bind(sqlite3_stmt *q, struct gn_row values);

/* Prepare the query @sql and bind @args to its parameters. Return: 0 or -EIO. */
int gn_db_select(sqlite3 *db, const char *sql, struct gn_row args, sqlite3_stmt **ret, struct gn_err *err);

/* Like gn_db_select(), for a query that always returns one row: *@ret is positioned at that row. */
int gn_db_select_one(sqlite3 *db, const char *sql, struct gn_row args, sqlite3_stmt **ret,
		     struct gn_err *err);

/* Execute the statement @sql, which returns no rows, with the parameters @args. Return: 0 or -EIO. */
int gn_db_execute(sqlite3 *db, const char *sql, struct gn_row args, struct gn_err *err);

/* Like gn_db_execute(), for a prepared statement that is used for many rows. */
int gn_db_insert(sqlite3_stmt *q, struct gn_row args, struct gn_err *err);

/* Execute the statements @sql, which are separated by semicolons. Return: 0 or -EIO. */
int gn_db_script(sqlite3 *db, const char *sql, struct gn_err *err);

/* Return the first value of the query @sql as an integer, or 0 if it has no row or fails. */
int64_t gn_db_number(sqlite3 *db, const char *sql, struct gn_row args);

/* Report the last error of @db. Return: -EIO. */
int gn_db_error(sqlite3 *db, struct gn_err *err);

/**
 * GN_EACH_ROW() - run the following statement for each row of the query @sql.
 * @q: the name of the loop's sqlite3_stmt, which is finalized however the loop is left.
 * @args: GN_ROW() with the query's parameters, or GN_NO_ARGS.
 * @r: an int variable. The loop runs only while @r is 0, so its body may store a failure there, and several
 * loops may follow each other without a test in between. If the query fails, @r becomes -EIO.
 */
#define GN_EACH_ROW(q, db, sql, args, r, err)                                                     \
	for (GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = gn_db_first(db, sql, args, &(r), err); \
	     gn_db_next(q, &(r), err);)

/* Like GN_EACH_ROW(), but a query that fails has no rows. This suits optional output, whose query may name a
 * column that older results lack. */
#define GN_EACH_OPTIONAL_ROW(q, db, sql, args)                                                            \
	for (GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = gn_db_first(db, sql, args, &(int){ 0 }, NULL); \
	     q && sqlite3_step(q) == SQLITE_ROW;)

/* The two halves of GN_EACH_ROW(), for code that needs the statement outside the loop. Both do nothing once
 * *@r is nonzero. */
sqlite3_stmt *gn_db_first(sqlite3 *db, const char *sql, struct gn_row args, int *r, struct gn_err *err);
bool gn_db_next(sqlite3_stmt *q, int *r, struct gn_err *err);

static inline bool gn_db_is_null(sqlite3_stmt *q, int column)
{
	return sqlite3_column_type(q, column) == SQLITE_NULL;
}

/* Return the text of a column, which is valid until the next row, or NULL for SQL NULL. */
static inline const char *gn_db_text(sqlite3_stmt *q, int column)
{
	return (const char *)sqlite3_column_text(q, column);
}

/* Like gn_db_text(), but return "" for SQL NULL. */
static inline const char *gn_db_string(sqlite3_stmt *q, int column)
{
	const char *text = gn_db_text(q, column);

	return text ? text : "";
}

/* Return a time or duration in ns; SQL NULL, which means never, becomes INT64_MAX. */
static inline int64_t gn_db_time(sqlite3_stmt *q, int column)
{
	return gn_db_is_null(q, column) ? INT64_MAX : sqlite3_column_int64(q, column);
}

/* Return whether the table `meta` has @key, with the text @value unless that is NULL. */
bool gn_run_meta_is(sqlite3 *db, const char *key, const char *value);

/* Copy the value of @key in the table `meta` to @out, or "" if it is missing. Return: whether the key
 * exists. */
bool gn_run_meta(sqlite3 *db, const char *key, char *out, size_t size);

/* Return the value of @key in the table `meta` as an integer, or @otherwise if it is missing. */
int64_t gn_run_meta_int(sqlite3 *db, const char *key, int64_t otherwise);

/* Store in @ret how long the run was observed, in ns from its start to its end. For a run that was killed
 * or is still in progress, the last recorded measurement counts as the end. */
int gn_run_observed(sqlite3 *db, int64_t *ret, struct gn_err *err);

/* One counter of the table `node_stat`, aggregated over all nodes. */
struct gn_run_counter {
	int64_t nodes; /* number of nodes that have the counter */
	int64_t above; /* number of nodes at which it is above zero */
	double sum, max;
};

/* Aggregate the counter @key over all nodes. @ret is unchanged on failure. */
int gn_run_counter(sqlite3 *db, const char *key, struct gn_run_counter *ret, struct gn_err *err);

/*
 * Store in @ret the mean of the per-node counter @key over all members. Large simulations store no
 * per-node counters; the run-wide total under the key @total in the table `meta` is then divided by the
 * number of members. *@ret is NAN if neither exists.
 */
int gn_run_per_member(sqlite3 *db, const char *key, const char *total, double *ret, struct gn_err *err);

enum gn_spread_time { GN_T50, GN_T90, GN_T99, GN_T100, GN_SPREAD_TIMES };

/* Summary of how one event spread through the cluster. */
struct gn_spread {
	int64_t event;
	char *label;	   /* NULL if the event has no label */
	int64_t published; /* ns since the start of the run */
	/* nodes included in the statistics, and how many of them knew the event at the end */
	int64_t nodes, informed;
	int64_t forgotten; /* nodes that learned the event and then died */
	/* ns until 50, 90, 99 and 100 % of the nodes knew the event; INT64_MAX if never */
	int64_t t[GN_SPREAD_TIMES];
};

struct gn_spreads {
	struct gn_spread *events;
	size_t n, cap;
};

/* Read the summaries of all events, ordered by event ID. The caller zeroes @ret and releases it with
 * gn_run_spreads_done(), even after a failure. */
int gn_run_spreads(sqlite3 *db, struct gn_spreads *ret, struct gn_err *err);
void gn_run_spreads_done(struct gn_spreads *s);

static inline void gn_db_close_p(sqlite3 **db)
{
	sqlite3_close(*db);
}

static inline void gn_query_done_p(sqlite3_stmt **q)
{
	sqlite3_finalize(*q);
}
