/* SPDX-License-Identifier: MIT */
/* Inside src/store only. */
#ifndef GN_STORE_WRITER_H
#define GN_STORE_WRITER_H

#include <sqlite3.h>
#include <stdbool.h>

#include "store/batch.h"
#include "store/store.h"

struct gn_writer_process;

struct gn_store {
	struct gn_writer_process *process; /* NULL, or what writes the file; then nothing else is set */
	char *path;			   /* absolute, or beginning with "./" */
	sqlite3 *db;
	struct gn_batch batches[GN_N_TABLES];
	bool created; /* the tables are there */
	bool in_transaction;
	bool barred; /* gn_store_bar_index() has been called */
	int failed;  /* the first failure, it stays: what came after it is not in the file */
	struct gn_err reason;
};

/* Execute SQL that gives no rows. Return: 0 or -Exxx; the store has then failed. */
int gn_store_execute(struct gn_store *s, const char *text, struct gn_err *err);

/* The store fails with SQLite's last error, or with an errno (0: not known). Return: -Exxx. */
int gn_store_sql_failed(struct gn_store *s, struct gn_err *err);
int gn_store_system_failed(struct gn_store *s, int system, struct gn_err *err);

/* The file is no longer where it was. Return: -ENOENT; the store has then failed. */
int gn_store_moved(struct gn_store *s, struct gn_err *err);

/* The failure that the store has, as the caller's; 0: none. */
int gn_store_failed(const struct gn_store *s, struct gn_err *err);

/* Put a folder where the log's index would be. Return: 0 or -Exxx. */
int gn_store_bar_index(const char *path);

/* Insert a direction of a link. */
int gn_store_describe_link(struct gn_store *s, const struct gn_link *l, uint32_t id, int direction,
			   struct gn_err *err);

/* Fill node, link and meta from the topology. */
int gn_store_describe(struct gn_store *s, const struct gn_topology *t, struct gn_err *err);

#endif
