/* SPDX-License-Identifier: MIT */
#include "store/messages.h"

#include <math.h>

#include "store/reader.h"

bool gn_run_has_streams(sqlite3 *db)
{
	return gn_run_meta_is(db, "message_kinds", NULL);
}

static uint64_t count_at(sqlite3_stmt *q, int column)
{
	return (uint64_t)sqlite3_column_int64(q, column);
}

static int read_kinds(sqlite3 *db, struct gn_message_totals *t, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, GN_MESSAGES_BY_KIND, GN_NO_ARGS, r, err) {
		if (t->n_kinds == GN_MESSAGE_KINDS_MAX)
			return gn_fail(err, -EINVAL, "the table message_stat has too many kinds");
		snprintf(t->names[t->n_kinds], sizeof(t->names[0]), "%s", gn_db_text(q, 0));
		t->kinds[t->n_kinds++] = (struct gn_message_counts){
			.sent = count_at(q, 1),
			.sent_bytes = count_at(q, 2),
			.received = count_at(q, 3),
			.received_bytes = count_at(q, 4),
			.duplicates = count_at(q, 5),
			.duplicate_bytes = count_at(q, 6),
			.canceled = count_at(q, 7),
		};
	}
	return r;
}

int gn_run_messages(sqlite3 *db, struct gn_message_totals *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(db,
				 "SELECT (SELECT count(*) FROM event), count(*), total(wait_ns) FROM transfer"
				 " WHERE first = 1",
				 GN_NO_ARGS, &q, err);

	if (r)
		return r;
	*ret = (struct gn_message_totals){ .members = (uint64_t)gn_run_meta_int(db, "members", 0),
					   .events = count_at(q, 0),
					   .first_arrivals = count_at(q, 1),
					   .first_wait = count_at(q, 2) };
	return read_kinds(db, ret, err);
}

void gn_messages_add(struct gn_message_counts *sum, const struct gn_message_counts *c)
{
	sum->sent += c->sent;
	sum->sent_bytes += c->sent_bytes;
	sum->received += c->received;
	sum->received_bytes += c->received_bytes;
	sum->duplicates += c->duplicates;
	sum->duplicate_bytes += c->duplicate_bytes;
	sum->canceled += c->canceled;
}

struct gn_message_counts gn_messages_sum(const struct gn_message_totals *t, uint32_t first)
{
	struct gn_message_counts sum = { 0 };

	for (uint32_t i = first; i < t->n_kinds; i++)
		gn_messages_add(&sum, &t->kinds[i]);
	return sum;
}

uint64_t gn_messages_unreceived(const struct gn_message_totals *t)
{
	return t->kinds[0].sent - GN_MIN(t->kinds[0].received, t->kinds[0].sent);
}

double gn_messages_per_delivery(const struct gn_message_totals *t, uint64_t n)
{
	return t->members && t->events ? (double)n / (double)(t->members * t->events) : NAN;
}
