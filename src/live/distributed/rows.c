/* SPDX-License-Identifier: MIT */
/* A message holds a series of rows: u32 table, u32 columns, and for each a u32 type and a u64 or a string. */
#include "live/distributed/rows.h"

#include <string.h>

enum { COLUMNS_MAX = 16 };

/* ---- the agent ---- */

static void commit(struct gn_store_sink *sink)
{
	struct gn_row_sender *s = (struct gn_row_sender *)sink;

	if (s->pack.len)
		gn_dispatcher_send_pack(s->coordinator, 0, GN_MESSAGE_ROWS, &s->pack);
	gn_pack_init(&s->pack);
}

static void add(struct gn_store_sink *sink, enum gn_db_table table, struct gn_row row)
{
	struct gn_row_sender *s = (struct gn_row_sender *)sink;

	if (s->pack.len > GN_MESSAGE_MAX / 2)
		commit(sink);
	gn_pack_u32(&s->pack, table);
	gn_pack_u32(&s->pack, (uint32_t)row.n);
	for (const struct gn_value *v = row.values; v < row.values + row.n; v++) {
		gn_pack_u32(&s->pack, v->type);
		if (v->type == GN_VALUE_TEXT)
			gn_pack_string(&s->pack, v->text);
		else if (v->type != GN_VALUE_NULL)
			gn_pack_u64(&s->pack, (uint64_t)v->integer); /* also the bits of a real number */
	}
}

static bool has_backlog(const struct gn_store_sink *sink)
{
	const struct gn_row_sender *s = (const struct gn_row_sender *)sink;

	return gn_dispatcher_has_backlog(s->coordinator, 0);
}

void gn_row_sender_init(struct gn_row_sender *s, struct gn_dispatcher *coordinator)
{
	s->sink = (struct gn_store_sink){ add, commit, has_backlog };
	s->coordinator = coordinator;
	gn_pack_init(&s->pack);
}

/* ---- the coordinator ---- */

/* By table: a mask of the columns that hold a time since the start of the run. */
static const uint8_t time_columns[GN_N_TABLES] = {
	[GN_TABLE_ACTION] = 1 << 0,   [GN_TABLE_REQUEST] = 1 << 1, [GN_TABLE_LOST_WRITE] = 1 << 1 | 1 << 2,
	[GN_TABLE_RESOURCE] = 1 << 1, [GN_TABLE_TRAFFIC] = 1 << 0,
};

struct received_row {
	uint32_t table, n;
	struct gn_value values[COLUMNS_MAX];
	char *texts[COLUMNS_MAX];
};

static void received_row_done(struct received_row *row)
{
	for (size_t i = 0; i < COLUMNS_MAX; i++)
		free(row->texts[i]);
}

static bool unpack_row(struct gn_unpack *u, struct received_row *row)
{
	row->table = gn_unpack_u32(u);
	row->n = gn_unpack_u32(u);
	if (row->table >= GN_N_TABLES || row->n > COLUMNS_MAX)
		return false;
	for (uint32_t i = 0; i < row->n; i++) {
		const uint32_t type = gn_unpack_u32(u);

		if (type == GN_VALUE_TEXT)
			row->values[i] = gn_text(row->texts[i] = gn_unpack_string(u));
		else if (type == GN_VALUE_INTEGER || type == GN_VALUE_REAL)
			row->values[i] =
				(struct gn_value){ .type = type, .integer = (int64_t)gn_unpack_u64(u) };
	}
	return !u->bad;
}

/* Combine a number with those of the other agents: the largest of durations, and the sum of counts. */
static void combine(struct gn_row_receiver *receiver, const char *key, int64_t *value)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(receiver->numbers); i++) {
		char *known = receiver->numbers[i].key;
		int64_t *total = &receiver->numbers[i].value;

		if (*known && strcmp(known, key))
			continue;
		snprintf(known, sizeof(receiver->numbers[i].key), "%s", key);
		*value = *total = strstr(key, "_ns") ? GN_MAX(*total, *value) : *total + *value;
		return;
	}
}

static void convert_times(struct received_row *row, const struct gn_agent_clocks *clocks, uint32_t machine)
{
	for (uint32_t i = 0; i < row->n; i++) {
		struct gn_value *v = &row->values[i];
		const gn_time there = clocks->of[machine].start + (gn_dur)v->integer;

		if (time_columns[row->table] >> i & 1 && v->type == GN_VALUE_INTEGER)
			v->integer =
				(int64_t)(gn_agent_clocks_convert(clocks, machine, there) - clocks->start);
	}
}

int gn_rows_receive(struct gn_row_receiver *receiver, const struct gn_agent_clocks *clocks, uint32_t machine,
		    const struct gn_channel_message *m, struct gn_store *store, struct gn_err *err)
{
	struct gn_unpack u = gn_message_payload(m);
	int r = store ? 0 : -EBADMSG;

	while (r == 0 && u.left) {
		GN_CLEANUP(received_row_done) struct received_row row = { 0 };

		if (!unpack_row(&u, &row))
			return -EBADMSG;
		convert_times(&row, clocks, machine);
		if (row.table == GN_TABLE_META && row.texts[0] && row.values[1].type == GN_VALUE_INTEGER)
			combine(receiver, row.texts[0], &row.values[1].integer);
		r = gn_store_row(store, row.table, (struct gn_row){ row.values, row.n }, err);
	}
	return r;
}
