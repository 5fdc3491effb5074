/* SPDX-License-Identifier: MIT */
/* The keys of the `hunt:` block, which narrows the faults that `gossipnet hunt` draws. */
#ifndef GN_CONFIG_HUNT_KEYS_H
#define GN_CONFIG_HUNT_KEYS_H

#include "config/keys.h"

enum { GN_FAULTS_MAX = 20 }; /* in one run */

/* The kinds of fault that a hunt can draw. */
enum gn_fault_kind {
	GN_FAULT_KILL,
	GN_FAULT_LEAVE,
	GN_FAULT_POWER_OFF,
	GN_FAULT_PAUSE,
	GN_FAULT_PARTITION,
	GN_FAULT_CUT,
	GN_FAULT_ONE_WAY,
	GN_FAULT_DOWN,
	GN_FAULT_FLAP,
	GN_FAULT_LOSS,
	GN_FAULT_DELAY,
	GN_FAULT_REORDER,
	GN_FAULT_DUPLICATE,
	GN_FAULT_RATE,
	GN_FAULT_DROP_NEXT,
	GN_FAULT_RESET_CONNECTIONS,
	GN_FAULT_CPU,
	GN_FAULT_CLOCK,
	GN_FAULT_SLOW_DISK,
	/* Correct software need not survive the remaining kinds, so a hunt draws them only on request. */
	GN_FAULT_DRIFT,
	GN_FAULT_FULL_DISK,
	GN_FAULT_WIPE,
	GN_FAULT_MEMORY,
	GN_FAULT_KINDS
};

/* The names of the kinds in `hunt.kinds` and in the output, such as "one-way"; NULL-terminated. */
extern const char *const gn_fault_kind_names[GN_FAULT_KINDS + 1];

struct gn_raw_hunt {
	struct gn_raw raw;
	struct gn_field kinds, except, targets, max_faults, shortest, longest, max_broken, after, quiet,
		ignore;
};

extern const struct gn_schema gn_hunt_schema;

#endif
