/* SPDX-License-Identifier: MIT */
/* Carries an agent's results to the coordinator's run.db: its rows, such as requests and resource samples,
 * and its fidelity measures. The worst machine determines the verdict. */
#pragma once

#include "live/channel/pack.h"
#include "live/distributed/clocks.h"
#include "live/fidelity/verdict.h"
#include "store/store.h"
#include "util/arena.h"
#include "util/buffer.h"

struct gn_row_sender {
	struct gn_store_sink sink; /* for gn_store_create_forwarding() */
	struct gn_dispatcher *coordinator;
	struct gn_pack pack;
};

void gn_row_sender_init(struct gn_row_sender *s, struct gn_dispatcher *coordinator);

/* A zeroed struct is empty. */
struct gn_row_receiver {
	struct {
		char key[48];
		int64_t value;
	} numbers[16];				  /* of the table `meta`, which several agents report */
	bool has_violation;			  /* only the first one to arrive is kept */
	struct gn_buffer pieces[GN_MACHINES_MAX]; /* of a long text; empty between rows */
};

/* Convert the times in the rows of a GN_MESSAGE_ROWS from @machine, and add the rows to @store. */
int gn_rows_receive(struct gn_row_receiver *receiver, const struct gn_agent_clocks *clocks, uint32_t machine,
		    const struct gn_channel_message *m, struct gn_store *store);

/* Append the measures that are known. */
void gn_measures_pack(const struct gn_measures *measures, struct gn_pack *p);

/* Read the measures of @machine to the end of @u, and write them to the table `machine_stat`. Those that are
 * worse replace the ones in @worst, with their texts in @texts. */
int gn_measures_merge(struct gn_measures *worst, struct gn_unpack *u, const struct gn_topology *t,
		      uint32_t machine, struct gn_arena *texts, struct gn_store *store);
