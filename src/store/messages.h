/* SPDX-License-Identifier: MIT */
/* Reads and adds up the counts of a run's stream messages, by kind. */
#pragma once

#include <sqlite3.h>

#include "link/stream_queue.h"
#include "util/err.h"

enum { GN_KIND_NAME_MAX = 40 };

/* The query for the totals of each kind, in the protocol's order. */
#define GN_MESSAGES_BY_KIND                                                                         \
	"SELECT kind, sum(sent) AS sent, sum(sent_bytes) AS sent_bytes, sum(received) AS received," \
	" sum(received_bytes) AS received_bytes, sum(duplicates) AS duplicates,"                    \
	" sum(duplicate_bytes) AS duplicate_bytes, sum(canceled) AS canceled FROM message_stat"     \
	" WHERE kind IS NOT NULL GROUP BY kind ORDER BY"                                            \
	" instr((SELECT ' ' || value || ' ' FROM meta WHERE key = 'message_kinds'), ' ' || kind || ' ')"

struct gn_message_totals {
	/* 0 if the run used no streams. The first kind carries the events; the rest are for control. */
	uint32_t n_kinds;
	char names[GN_MESSAGE_KINDS_MAX][GN_KIND_NAME_MAX];
	struct gn_message_counts kinds[GN_MESSAGE_KINDS_MAX];
	uint64_t members, events; /* only published events count */
	/* The number of first arrivals over streams, and the sum of their times in the senders' queues. */
	uint64_t first_arrivals;
	gn_dur first_wait;
};

/* Test whether the members of the run communicated over streams. If so, the counters of datagrams include
 * the stream messages. */
bool gn_run_has_streams(sqlite3 *db);

/* Read the totals. A run has them only once it has ended; until then, @ret->n_kinds is 0. */
int gn_run_messages(sqlite3 *db, struct gn_message_totals *ret, struct gn_err *err);

void gn_messages_add(struct gn_message_counts *sum, const struct gn_message_counts *c);

/* Return the sum of the kinds from the index @first on. */
struct gn_message_counts gn_messages_sum(const struct gn_message_totals *t, uint32_t first);

/* Return the number of copies of events that were sent, but were lost or still in transfer at the end. */
uint64_t gn_messages_unreceived(const struct gn_message_totals *t);

/* Return @n per member and event, or NAN if no event was published. */
double gn_messages_per_delivery(const struct gn_message_totals *t, uint64_t n);
