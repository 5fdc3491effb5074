/* SPDX-License-Identifier: MIT */
#include "store/batch.h"

#include <assert.h>
#include <string.h>

#include "store/schema.h"
#include "store/writer.h"

/* Of a batch. SQLite before 3.32 takes 999 parameters, and more than these gain nothing. */
#define VALUES_MAX 448

static bool is_full(const struct gn_batch *b)
{
	return (b->rows + 1) * b->columns > VALUES_MAX;
}

static void empty(struct gn_batch *b)
{
	for (size_t i = 0; i < b->rows * b->columns; i++)
		if (b->values[i].type == GN_VALUE_TEXT)
			free((char *)b->values[i].text);
	b->rows = 0;
}

static void bind(sqlite3_stmt *insert, int parameter, const struct gn_value *value)
{
	switch (value->type) {
	case GN_VALUE_NULL:
		sqlite3_bind_null(insert, parameter);
		break;
	case GN_VALUE_INTEGER:
		sqlite3_bind_int64(insert, parameter, value->integer);
		break;
	case GN_VALUE_REAL:
		sqlite3_bind_double(insert, parameter, value->real);
		break;
	case GN_VALUE_TEXT:
		sqlite3_bind_text(insert, parameter, value->text, -1, SQLITE_STATIC);
		break;
	}
}

int gn_batch_flush(struct gn_store *s, enum gn_table table, struct gn_err *err)
{
	struct gn_batch *b = &s->batches[table];
	sqlite3_stmt **insert = is_full(b) ? &b->all : &b->one;
	const size_t at_once = is_full(b) ? b->rows : 1;

	if (b->rows && !*insert && gn_schema_insert(s->db, table, b->columns, at_once, insert) != SQLITE_OK)
		return gn_store_sql_failed(s, err);
	for (size_t row = 0; row < b->rows && !s->failed; row += at_once) {
		const struct gn_value *values = b->values + row * b->columns;

		for (size_t i = 0; i < at_once * b->columns; i++)
			bind(*insert, (int)i + 1, &values[i]);
		if (sqlite3_step(*insert) != SQLITE_DONE)
			gn_store_sql_failed(s, err);
		sqlite3_reset(*insert);
	}
	empty(b);
	return s->failed;
}

/* Return: false: out of memory. */
static bool keep(struct gn_batch *b, struct gn_row row)
{
	bool whole = true;

	if (!b->values) {
		b->values = malloc(VALUES_MAX * sizeof(*b->values));
		b->columns = row.n;
	}
	if (!b->values)
		return false;
	assert(row.n == b->columns);
	struct gn_value *kept = b->values + b->rows++ * b->columns;

	for (size_t i = 0; i < row.n; i++) {
		kept[i] = row.values[i];
		if (kept[i].type == GN_VALUE_TEXT && !(kept[i].text = strdup(kept[i].text)))
			whole = false;
	}
	return whole;
}

int gn_batch_add(struct gn_store *s, enum gn_table table, struct gn_row row, struct gn_err *err)
{
	if (!keep(&s->batches[table], row))
		return gn_store_system_failed(s, ENOMEM, err);
	return is_full(&s->batches[table]) ? gn_batch_flush(s, table, err) : 0;
}

void gn_batch_done(struct gn_batch *b)
{
	sqlite3_finalize(b->one);
	sqlite3_finalize(b->all);
	empty(b);
	free(b->values);
}
