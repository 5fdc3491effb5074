/* SPDX-License-Identifier: MIT */
/* The frames that wait in the userspace shaper, in a binary heap ordered by departure time. Frames with equal
 * times leave in the order in which they were added. A zeroed struct is empty. */
#pragma once

#include "live/shaper/frame.h"

struct gn_departures {
	struct gn_departure {
		gn_time due;
		uint64_t serial;
		struct gn_frame *frame; /* owned */
	} * heap;
	size_t n, cap;
	uint64_t added; /* number of frames ever added */
	size_t bytes;	/* memory that the frames occupy */
};

/* Return the earliest departure time, or GN_NEVER. */
static inline gn_time gn_departures_next(const struct gn_departures *d)
{
	return d->n ? d->heap[0].due : GN_NEVER;
}

/* Take over the frame @f. Return: 0, or -ENOMEM if memory or the limit of 1 GiB is exhausted. */
int gn_departures_add(struct gn_departures *d, struct gn_frame *f, gn_time due);

/* Remove the earliest frame, which must exist, and pass it to the caller. */
struct gn_frame *gn_departures_take(struct gn_departures *d);

/* Restore the order after the caller has changed departure times. */
void gn_departures_sort(struct gn_departures *d);
void gn_departures_done(struct gn_departures *d);
