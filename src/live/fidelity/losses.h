/* SPDX-License-Identifier: MIT */
/* Accounts for the packets that a run has lost: reads and stores the links' counters, compares their loss
 * with the configured loss, and detects loss outside the links. The data comes from the counters of all
 * netem qdiscs at the end of a run. */
#pragma once

#include "live/fidelity/verdict.h"
#include "live/net/network.h"
#include "live/shaper/readback.h"
#include "store/store.h"

struct gn_losses {
	const struct gn_topology *topology; /* borrowed */
	struct gn_qdisc_counters *directions;
	struct gn_qdisc_counters all;
	struct gn_path_counters *paths; /* by gn_pair_index(); NULL without a hidden switch */
	uint64_t cut;			/* packets dropped by downed links and partitions */
	/* The link settings that were changed during the run, as a mask of enum gn_shape_field. The caller
	 * sets this field. */
	uint32_t fields_set;
	char cause[200]; /* the detail of the measure GN_MEASURE_LOST_ELSEWHERE */
};

/* Read the packet and drop counters of all links of @net into @l. Call gn_losses_done() even after a
 * failure. */
int gn_losses_read(struct gn_losses *l, const struct gn_topology *t, const struct gn_network *net,
		   struct gn_err *err);
void gn_losses_done(struct gn_losses *l);

/*
 * Compare the total packet loss of all links with the configured loss, and store the result in @measures.
 * Link directions and paths whose settings changed during the run are left out: @changed gives the time of
 * the first change or GN_NEVER for each number in live/fidelity/shaping.h, and is NULL if none changed.
 */
void gn_losses_compare(const struct gn_losses *l, const gn_time *changed, struct gn_measures *measures);

/* Measure the fraction of the @sent datagrams whose loss neither netem nor a fault explains. @missing counts
 * those that were neither received nor dropped by a socket, and is NAN if unknown. */
void gn_losses_explain(struct gn_losses *l, double sent, double missing, struct gn_measures *measures);

/* Write the link counters to table `link_stat`. */
void gn_losses_write(const struct gn_losses *l, struct gn_store *store);
