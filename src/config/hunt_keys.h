/* SPDX-License-Identifier: MIT */
/* The keys of the `hunt:` block, which narrows the faults that `gossipnet hunt` draws. */
#ifndef GN_CONFIG_HUNT_KEYS_H
#define GN_CONFIG_HUNT_KEYS_H

#include "config/keys.h"

enum { GN_FAULTS_MAX = 20 }; /* in one run */

/* The kinds of fault that a hunt can draw. */
enum gn_drawn_kind {
	GN_DRAWN_KILL,
	GN_DRAWN_LEAVE,
	GN_DRAWN_POWER_OFF,
	GN_DRAWN_PAUSE,
	GN_DRAWN_PARTITION,
	GN_DRAWN_CUT,
	GN_DRAWN_ONE_WAY,
	GN_DRAWN_DOWN,
	GN_DRAWN_FLAP,
	GN_DRAWN_LOSS,
	GN_DRAWN_DELAY,
	GN_DRAWN_REORDER,
	GN_DRAWN_DUPLICATE,
	GN_DRAWN_RATE,
	GN_DRAWN_DROP_NEXT,
	GN_DRAWN_RESET_CONNECTIONS,
	GN_DRAWN_CPU,
	GN_DRAWN_CLOCK,
	GN_DRAWN_SLOW_DISK,
	/* Correct software need not survive the remaining kinds, so a hunt draws them only on request. */
	GN_DRAWN_DRIFT,
	GN_DRAWN_FULL_DISK,
	GN_DRAWN_WIPE,
	GN_DRAWN_MEMORY,
	GN_DRAWN_KINDS
};

/* The names of the kinds in `hunt.kinds` and in the output, such as "one-way"; NULL-terminated. */
extern const char *const gn_drawn_kind_names[GN_DRAWN_KINDS + 1];

struct gn_raw_hunt {
	struct gn_raw raw;
	struct gn_field kinds, except, targets, max_faults, shortest, longest, max_broken, after, quiet,
		ignore;
};

extern const struct gn_schema gn_hunt_schema;

#endif
