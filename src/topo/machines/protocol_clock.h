/* SPDX-License-Identifier: MIT */
/*
 * The clock that gossip protocols see in a live run. A protocol may compare its own time with that in a
 * peer's datagram, so the machines of a distributed run shift their clocks to agree at the start of the run.
 */
#pragma once

#include "topo/topology.h"

/* Return what to add to CLOCK_MONOTONIC, on which the run starts at @start. The sum may wrap around. */
static inline gn_dur gn_protocol_clock_shift(const struct gn_topology *t, gn_time start)
{
	return t->placement ? 24 * 3600 * GN_SEC - start : 0;
}

/* Return the earliest time, in ns after the start, at which a node can know an event that is planned for @at.
 * The origin publishes it by the clock of its own machine, which may be fast. */
static inline gn_time gn_earliest_publication(const struct gn_topology *t, gn_time at)
{
	return t->placement ? at - GN_MIN(at, 100 * GN_MSEC + at / 1000) : at;
}
