/* SPDX-License-Identifier: MIT */
/*
 * The current clock and disk faults of one node. The main process keeps them in a file, which the node's
 * supervisors and the preloaded library map. The file outlives the node's processes, so a fault survives a
 * restart.
 */
#ifndef GN_LIVE_NODE_CLOCK_DISK_SETTINGS_H
#define GN_LIVE_NODE_CLOCK_DISK_SETTINGS_H

#include <stdatomic.h>

#include "util/time.h"

/* The directory of these files in the result directory during a run. No node name starts with a dot. */
#define GN_SETTINGS_IN_RESULT "nodes/.faults"

/* Read-only paths in a node. */
#define GN_CLOCK_DISK_DIR      "/run/gossipnet-faults"
#define GN_CLOCK_DISK_SETTINGS GN_CLOCK_DISK_DIR "/settings"
#define GN_CLOCK_LIBRARY       GN_CLOCK_DISK_DIR "/libgossipnet-clock.so"

enum { GN_CLOCK_IDS = CLOCK_TAI + 1 };

/* The error of one clock: @offset ns when the true clock showed @since ns, and growing with the drift. */
struct gn_clock_error {
	_Atomic int64_t since, offset;
};

struct gn_clock_disk_settings {
	/* A sequence lock for the clock settings: odd while the main process changes them. */
	_Atomic uint32_t sequence;
	_Atomic uint32_t has_clock_fault;
	_Atomic int64_t drift_ppm;
	struct gn_clock_error clocks[GN_CLOCK_IDS]; /* by clockid_t */

	_Atomic uint32_t disk_changes; /* incremented after each change of the next three fields */
	_Atomic uint32_t is_full;
	_Atomic uint64_t sync_delay, write_rate_bps;
	_Atomic uint64_t busy_until; /* when the disk has completed the writes so far, CLOCK_REALTIME */

	/* A supervisor has found that a fault does not reach a process. The text is untrusted. */
	_Atomic uint32_t failure_claimed, failed;
	char failure[256];
};

/* Return how many ns a clock gains in @elapsed ns. */
static inline int64_t gn_clock_gain(int64_t elapsed, int64_t drift_ppm)
{
	return elapsed / 1000000 * drift_ppm + elapsed % 1000000 * drift_ppm / 1000000;
}

#endif
