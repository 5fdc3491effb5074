/* SPDX-License-Identifier: MIT */
/*
 * Converts the times that agents report to the coordinator's clock, and records the clocks in the table
 * `clock`. Earlier estimates are kept, so a time is converted in the same way whenever it is reported. No
 * clock is set, so an agent needs no privilege for that; the error bound of the estimates enters the verdict.
 */
#pragma once

#include "live/channel/dispatcher.h"
#include "store/store.h"

struct gn_agent_clocks {
	struct gn_dispatcher *agents; /* borrowed */
	gn_time start;		      /* of the run, on the coordinator's clock; 0 until it is known */
	gn_time recorded;	      /* when the last rows were written */
	struct gn_agent_clock {
		gn_time start;			   /* on the agent's clock */
		gn_dur error;			   /* the largest error bound since the start was chosen */
		struct gn_clock_estimate *history; /* each applies from its own time on */
		size_t n, cap;
	} * of;
};

void gn_agent_clocks_init(struct gn_agent_clocks *c, struct gn_dispatcher *agents);
void gn_agent_clocks_done(struct gn_agent_clocks *c);

/* Set the start of the run, and compute it for each machine. */
void gn_agent_clocks_begin(struct gn_agent_clocks *c, gn_time start);

/* Follow the estimates, and write a row for each machine if the last ones are old or @is_forced is set. */
void gn_agent_clocks_poll(struct gn_agent_clocks *c, bool is_forced, struct gn_store *store);

/* Convert the time @t of @machine. The result lies on the same side of the start as @t, and the error of the
 * conversion never moves it into the future. */
gn_time gn_agent_clocks_convert(const struct gn_agent_clocks *c, uint32_t machine, gn_time t);
