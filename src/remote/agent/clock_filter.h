/* SPDX-License-Identifier: MIT */
/*
 * Tracks an agent's clock without system calls: estimates it from round trips, and steers the published
 * clock smoothly toward the estimate.
 *
 * No message arrives before it was sent, so each round trip confines the offset to an interval (RFC 5905,
 * section 8). The error bound comes from those intervals alone, and holds for any asymmetry of the path. The
 * estimate within the interval comes from a line through the fastest round trips.
 */
#pragma once

#include <stdbool.h>

#include "util/machine_clock.h"

/* The time between probes, and between the updates of a published estimate. */
#define GN_PROBE_INTERVAL (50 * GN_MSEC)

struct gn_round_trip {
	gn_time sent, returned;	   /* on the coordinator's clock */
	gn_time arrived, answered; /* on the agent's clock */
};

/* Zero this structure before its first use. Its offsets are in ns, relative to @origin. */
struct gn_clock_filter {
	uint64_t n; /* round trips */
	gn_dur origin;
	gn_time at;	  /* of the last round trip */
	double low, high; /* the true offset at that time lies between these */
	/* The fastest of each group of consecutive round trips. */
	struct gn_clock_sample {
		gn_time at;
		double offset, round_trip;
	} best[16];
};

void gn_clock_filter_add(struct gn_clock_filter *f, const struct gn_round_trip *trip);

/* Return the estimate for the time of the last round trip, of which there must be one. */
struct gn_clock_estimate gn_clock_filter_estimate(const struct gn_clock_filter *f);

/* Steer the published clock @c towards @target without a step, unless @c has never been set. @now is on the
 * coordinator's clock. The published error bound holds for twice GN_PROBE_INTERVAL. */
void gn_clock_steer(struct gn_machine_clock *c, const struct gn_clock_estimate *target, gn_time now);

/* Like gn_clock_steer(), with @now on the agent's clock. */
void gn_clock_steer_on_agent(struct gn_machine_clock *c, const struct gn_clock_estimate *target, gn_time now);
