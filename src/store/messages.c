/* SPDX-License-Identifier: MIT */
#include "store/messages.h"

#include <math.h>
#include <stdio.h>

#include "store/reader.h"
#include "util/util.h"

const struct gn_message_metric_name gn_message_metric_names[GN_MESSAGE_METRICS] = {
	{ "duplicates", "duplicates" },
	{ "unreceived", "unreceived copies" },
	{ "canceled", "canceled copies" },
	{ "queue_wait_ns", "queue wait" },
	{ "control_per_node", "control messages" },
	{ "control_bytes_per_node", "control bytes" },
};

bool gn_run_has_streams(sqlite3 *db)
{
	char kinds[1];

	return gn_run_meta(db, "message_kinds", kinds, sizeof(kinds));
}

static uint64_t count_at(sqlite3_stmt *q, int column)
{
	return (uint64_t)sqlite3_column_int64(q, column);
}

static int read_kinds(sqlite3 *db, struct gn_message_totals *t, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(db, GN_MESSAGES_BY_KIND, &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW && t->n_kinds < GN_MESSAGE_KINDS_MAX) {
		snprintf(t->names[t->n_kinds], sizeof(t->names[0]), "%s", sqlite3_column_text(q, 0));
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
	return step == SQLITE_ROW ? gn_fail(err, -EINVAL, "the table message_stat has too many kinds")
				  : gn_run_end(db, step, err);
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

static double ratio(uint64_t a, uint64_t b)
{
	return b ? (double)a / (double)b : NAN;
}

double gn_messages_per_delivery(const struct gn_message_totals *t, uint64_t n)
{
	return ratio(n, t->members * t->events);
}

double gn_messages_metric(const struct gn_message_totals *t, enum gn_message_metric metric)
{
	const struct gn_message_counts all = gn_messages_sum(t, 0), control = gn_messages_sum(t, 1);
	const double values[GN_MESSAGE_METRICS] = {
		[GN_MESSAGE_DUPLICATES] = gn_messages_per_delivery(t, all.duplicates),
		[GN_MESSAGE_UNRECEIVED] = gn_messages_per_delivery(t, gn_messages_unreceived(t)),
		[GN_MESSAGE_CANCELED] = gn_messages_per_delivery(t, all.canceled),
		[GN_MESSAGE_QUEUE_WAIT] = ratio(t->first_wait, t->first_arrivals),
		[GN_MESSAGE_CONTROL] = ratio(control.sent, t->members),
		[GN_MESSAGE_CONTROL_BYTES] = ratio(control.sent_bytes, t->members),
	};

	return t->n_kinds ? values[metric] : NAN;
}
