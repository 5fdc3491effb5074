/* SPDX-License-Identifier: MIT */
/* The state of a run.db that is open for writing, and helpers that are internal to src/store. */
#ifndef GN_STORE_WRITER_H
#define GN_STORE_WRITER_H

#include <sqlite3.h>
#include <stdbool.h>

#include "store/batch.h"
#include "store/store.h"

struct gn_writer_process;

struct gn_store {
	struct gn_writer_process *process; /* the writer process, or NULL; if set, no other field is used */
	struct gn_store_sink *sink;	   /* likewise */
	char *path;			   /* absolute, or starting with "./" */
	sqlite3 *db;
	struct gn_row_batch batches[GN_N_TABLES];
	bool created; /* the tables exist */
	bool in_transaction;
	/* gn_store_block_index() has put a directory in place of SQLite's WAL index file */
	bool index_blocked;
	int failed; /* first error (-Exxx); no later row is written */
	struct gn_err reason;
};

/* Execute SQL that returns no rows. Return: 0, or -Exxx after marking the store as failed. */
int gn_store_execute(struct gn_store *s, const char *text, struct gn_err *err);

/* Mark the store as failed with SQLite's last error, so that it rejects further rows. Return: -Exxx. */
int gn_store_sql_failed(struct gn_store *s, struct gn_err *err);
/* Mark the store as failed with the errno value @errnum (0 if unknown), so that it rejects further rows.
 * Return: -Exxx. */
int gn_store_system_failed(struct gn_store *s, int errnum, struct gn_err *err);

/* Mark the store as failed because run.db was moved or deleted. Return: -ENOENT. */
int gn_store_moved(struct gn_store *s, struct gn_err *err);

/* Copy the store's error message to @err. Return: the store's error code, or 0 if it has not failed. */
int gn_store_failed(const struct gn_store *s, struct gn_err *err);

/* Create a directory with the name of SQLite's WAL index file, "@path-shm". Other programs then cannot
 * create that file, so they can open run.db only for reading. Return: 0 or -Exxx. */
int gn_store_block_index(const char *path);

/* Insert the row for one direction of a link into the table `link`. */
int gn_store_describe_link(struct gn_store *s, const struct gn_link *l, uint32_t id, int direction,
			   struct gn_err *err);

/* Store the description of the topology @t in the tables `node`, `link`, `address`, `parameter` and
 * `meta`. */
int gn_store_describe(struct gn_store *s, const struct gn_topology *t, struct gn_err *err);

#endif
