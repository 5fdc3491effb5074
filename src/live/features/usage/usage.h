/* SPDX-License-Identifier: MIT */
/*
 * Records the resources and the traffic of the nodes in the tables `resource`, `traffic` and `connection`. A
 * separate process (sampler.h) does the measuring, so that it cannot delay a fault. If it cannot measure
 * something, the result says so and the run continues.
 *
 * All functions accept a NULL recorder, which is that of a topology that records nothing.
 */
#ifndef GN_LIVE_FEATURES_USAGE_USAGE_H
#define GN_LIVE_FEATURES_USAGE_USAGE_H

#include "live/process/processes.h"
#include "store/store.h"

struct gn_usage;

/* Start the sampler, before any program starts. The arguments are borrowed. The caller frees *@ret, even
 * after a failure. */
int gn_usage_new(const struct gn_nodes *nodes, const struct gn_network *net,
		 const struct gn_environment *environment, const struct gn_cancel_check *cancel,
		 struct gn_usage **ret, struct gn_err *err);
void gn_usage_free(struct gn_usage *u);

/* Announce the time of the first sample. */
void gn_usage_begin(struct gn_usage *u, gn_time start);

/* Tell the sampler which processes run, and store its rows for at most a millisecond, but not beyond the time
 * of the next scheduled fault. Call it about twenty times per second. */
void gn_usage_poll(struct gn_usage *u, gn_time next_fault, struct gn_store *store);

/* Request the last sample, without waiting for it. */
void gn_usage_end(struct gn_usage *u, gn_time end);

/* Wait until the last sample no longer needs the nodes' processes. */
void gn_usage_await_last_sample(struct gn_usage *u);

/* Store the remaining rows, and in the table `meta` what was merged or missed. */
void gn_usage_write(struct gn_usage *u, struct gn_store *store);

/* After gn_usage_write(), return a warning if the sampler failed to start, died or hung; otherwise NULL. */
const char *gn_usage_failure(const struct gn_usage *u);

#endif
