/* SPDX-License-Identifier: MIT */
/* The keys of the `hunt:` block, which narrows the faults that `gossipnet hunt` draws. */
#pragma once

#include "config/keys.h"

enum { GN_FAULTS_MAX = 20 }; /* in one run */

struct gn_raw_hunt {
	struct gn_raw raw;
	struct gn_field kinds, except, targets, max_faults, shortest, longest, max_broken, after, quiet,
		ignore, triggers, openings;
};

extern const struct gn_schema gn_hunt_schema;
