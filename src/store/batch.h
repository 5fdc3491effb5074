/* SPDX-License-Identifier: MIT */
/*
 * The rows of one table on their way into SQLite, which takes longer to begin and end a statement than to
 * insert a row: they wait until there are enough for a statement of many. Inside src/store only.
 */
#ifndef GN_STORE_BATCH_H
#define GN_STORE_BATCH_H

#include <sqlite3.h>

#include "store/row.h"
#include "store/tables.h"

struct gn_store;

/* It begins as all zeros. */
struct gn_batch {
	sqlite3_stmt *one, *all; /* insert a row, and a full batch; NULL: not needed yet */
	struct gn_value *values; /* row after row; their texts are copies */
	size_t columns, rows;
};

/* Both within a transaction. Return: 0 or -Exxx; the store has then failed. */
int gn_batch_add(struct gn_store *s, enum gn_table table, struct gn_row row, struct gn_err *err);
int gn_batch_flush(struct gn_store *s, enum gn_table table, struct gn_err *err);

/* Rows that still wait are lost. */
void gn_batch_done(struct gn_batch *b);

#endif
