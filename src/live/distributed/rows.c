/* SPDX-License-Identifier: MIT */
/*
 * Carries the rows that agents write to the coordinator's run.db.
 *
 * A message holds a series of rows: u32 table, u32 columns, and for each a u32 type and a u64 or a string. A
 * row may have one text that is too long for a message. Its beginning then precedes the row in pieces, each
 * the u32 PIECE and a string, and its type is CONTINUED.
 */
#include "live/distributed/rows.h"

#include <string.h>

#include "store/schema.h"

enum { COLUMNS_MAX = 16, PIECE = GN_N_TABLES, CONTINUED = GN_VALUE_TEXT + 1 };
enum { PIECE_SIZE = GN_MESSAGE_MAX / 4, TEXT_MAX = 8 << 20 };

/* ---- the agent ---- */

static void commit(struct gn_store_sink *sink)
{
	struct gn_row_sender *s = (struct gn_row_sender *)sink;

	if (s->pack.len)
		gn_dispatcher_send_pack(s->coordinator, 0, GN_MESSAGE_ROWS, &s->pack);
	gn_pack_init(&s->pack);
}

/* Return how many bytes of @v are sent in pieces. */
static size_t in_pieces(const struct gn_value *v)
{
	return v->type == GN_VALUE_TEXT ? strlen(v->text) / PIECE_SIZE * PIECE_SIZE : 0;
}

static void send_pieces(struct gn_row_sender *s, const char *text, size_t n)
{
	for (size_t at = 0; at < n; at += PIECE_SIZE) {
		gn_pack_u32(&s->pack, PIECE);
		gn_pack_u32(&s->pack, PIECE_SIZE);
		gn_pack_bytes(&s->pack, text + at, PIECE_SIZE);
		commit(&s->sink);
	}
}

static void add(struct gn_store_sink *sink, enum gn_db_table table, struct gn_row row)
{
	struct gn_row_sender *s = (struct gn_row_sender *)sink;

	if (s->pack.len > GN_MESSAGE_MAX / 2)
		commit(sink);
	const struct gn_value *longest = row.values;

	for (const struct gn_value *v = row.values; v < row.values + row.n; v++)
		longest = in_pieces(v) > in_pieces(longest) ? v : longest;
	const size_t sent = in_pieces(longest);

	send_pieces(s, longest->text, sent);
	gn_pack_u32(&s->pack, table);
	gn_pack_u32(&s->pack, (uint32_t)row.n);
	for (const struct gn_value *v = row.values; v < row.values + row.n; v++) {
		gn_pack_u32(&s->pack, sent && v == longest ? CONTINUED : v->type);
		if (v->type == GN_VALUE_TEXT)
			gn_pack_string(&s->pack, v->text + (v == longest ? sent : 0));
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

/* Append a string to @pieces, and a NUL that the length does not count. */
static bool unpack_piece(struct gn_unpack *u, struct gn_buffer *pieces)
{
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(u);

	if (!text || !gn_buffer_add(pieces, text, strlen(text) + 1, TEXT_MAX))
		return false;
	pieces->n--;
	return true;
}

static bool unpack_row(struct gn_unpack *u, struct gn_buffer *pieces, struct received_row *row)
{
	row->table = gn_unpack_u32(u);
	if (row->table == PIECE)
		return unpack_piece(u, pieces);
	row->n = gn_unpack_u32(u);
	if (row->table >= GN_N_TABLES || row->n > COLUMNS_MAX || row->n != gn_schema_width(row->table))
		return false;
	for (uint32_t i = 0; i < row->n; i++) {
		const uint32_t type = gn_unpack_u32(u);

		if (type == CONTINUED) {
			if (!unpack_piece(u, pieces))
				return false;
			row->values[i] = gn_text(row->texts[i] = pieces->text);
			*pieces = (struct gn_buffer){ 0 };
		} else if (type == GN_VALUE_TEXT) {
			row->values[i] = gn_text(row->texts[i] = gn_unpack_string(u));
		} else if (type == GN_VALUE_INTEGER || type == GN_VALUE_REAL) {
			row->values[i] =
				(struct gn_value){ .type = type, .integer = (int64_t)gn_unpack_u64(u) };
		}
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

		if (gn_schema_column(row->table, i).kind == GN_COLUMN_TIME && v->type == GN_VALUE_INTEGER)
			v->integer =
				(int64_t)(gn_agent_clocks_convert(clocks, machine, there) - clocks->start);
	}
}

int gn_rows_receive(struct gn_row_receiver *receiver, const struct gn_agent_clocks *clocks, uint32_t machine,
		    const struct gn_channel_message *m, struct gn_store *store)
{
	struct gn_unpack u = gn_message_payload(m);

	if (!store)
		return -EBADMSG;
	while (u.left) {
		GN_CLEANUP(received_row_done) struct received_row row = { 0 };

		if (!unpack_row(&u, &receiver->pieces[machine], &row))
			return -EBADMSG;
		if (row.table == PIECE)
			continue;
		convert_times(&row, clocks, machine);
		if (row.table == GN_TABLE_META && row.texts[0] && row.values[1].type == GN_VALUE_INTEGER)
			combine(receiver, row.texts[0], &row.values[1].integer);
		if (row.table == GN_TABLE_META && row.texts[0] &&
		    !strcmp(row.texts[0], "violated_assertion")) {
			if (receiver->has_violation)
				continue;
			receiver->has_violation = true;
		}
		gn_store_row(store, row.table, (struct gn_row){ row.values, row.n });
	}
	return 0;
}
