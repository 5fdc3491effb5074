/* SPDX-License-Identifier: MIT */
/*
 * The relation between CLOCK_MONOTONIC on an agent's machine and on the coordinator's. One process updates
 * it in shared memory, and any number of processes convert times without a system call. Updates are
 * continuous: they change the rate but never step the converted time.
 */
#pragma once

#include <stdatomic.h>

#include "util/time.h"

struct gn_clock_estimate {
	gn_time at;	   /* on the coordinator's clock */
	int64_t offset;	   /* the agent's clock minus the coordinator's at that time, in ns */
	int64_t drift_ppb; /* how fast the offset grows */
	gn_dur error;	   /* bound of the error of a conversion */
};

/* A zeroed struct describes equal clocks. */
struct gn_machine_clock {
	_Atomic uint32_t version; /* selects the current one of the estimates */
	struct gn_clock_estimate estimates[4];
};

void gn_machine_clock_set(struct gn_machine_clock *c, const struct gn_clock_estimate *e);
struct gn_clock_estimate gn_machine_clock_get(const struct gn_machine_clock *c);

/* The results wrap around like any gn_time, so a time from before the other machine was booted is still valid
 * in a difference. */
gn_time gn_clock_to_agent(const struct gn_clock_estimate *e, gn_time coordinator);
gn_time gn_clock_to_coordinator(const struct gn_clock_estimate *e, gn_time agent);
