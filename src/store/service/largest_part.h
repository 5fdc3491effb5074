/* SPDX-License-Identifier: MIT */
/* Determines which nodes can be expected to agree at a given time: those that are running and that the
 * separations of that time leave in the largest part. */
#pragma once

#include "store/service/state_history.h"

struct gn_largest_part;

/* @h is borrowed. */
struct gn_largest_part *gn_largest_part_new(const struct gn_state_history *h);
struct gn_largest_part *gn_largest_part_free(struct gn_largest_part *p);

/* Return for each node of the history whether it is in the largest part just before the time @t. Parts are
 * measured by their running nodes; of two equal parts, the one with a leader, or else with the earlier node,
 * is chosen. The array is valid until the next call. */
const bool *gn_largest_part_before(struct gn_largest_part *p, int64_t t);
