/* SPDX-License-Identifier: MIT */
/* Carries the rows that an agent produces, such as requests and resource samples, to the coordinator's
 * run.db.
 */
#ifndef GN_LIVE_DISTRIBUTED_ROWS_H
#define GN_LIVE_DISTRIBUTED_ROWS_H

#include "live/distributed/clocks.h"

struct gn_row_sender {
	struct gn_store_sink sink; /* for gn_store_create_forwarding() */
	struct gn_dispatcher *coordinator;
	struct gn_pack pack;
};

void gn_row_sender_init(struct gn_row_sender *s, struct gn_dispatcher *coordinator);

/* The numbers in the table `meta` that several agents report. A zeroed struct is empty. */
struct gn_row_receiver {
	struct {
		char key[48];
		int64_t value;
	} numbers[16];
};

/* Convert the times in the rows of a GN_MESSAGE_ROWS from @machine, and add the rows to @store. */
int gn_rows_receive(struct gn_row_receiver *receiver, const struct gn_agent_clocks *clocks, uint32_t machine,
		    const struct gn_channel_message *m, struct gn_store *store, struct gn_err *err);

#endif
