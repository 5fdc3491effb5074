/* SPDX-License-Identifier: MIT */
/* Measures the load of the userspace shaper's threads: the lateness and the rate of their frames, and the
 * time for which they were saturated. A zeroed struct is empty. */
#pragma once

#include "live/shaper/shaper.h"

enum { GN_LOAD_BUCKETS = 512 };

struct gn_thread_load {
	uint64_t lateness[GN_LOAD_BUCKETS]; /* a histogram with eight buckets per power of two */
	gn_dur lateness_max, saturated;
	uint64_t missed, peak_rate;
	/* The current sampling interval: when it began, the time slept, and the frames read. */
	gn_time began;
	gn_dur slept;
	uint64_t frames;
};

/* Count a packet that left @lateness after its departure time. */
void gn_load_add_lateness(struct gn_thread_load *l, gn_dur lateness);

struct gn_shaper_load gn_load_summary(const struct gn_thread_load *l);

/* End the current sampling interval if it is long enough. */
void gn_load_sample(struct gn_thread_load *l, gn_time now);

void gn_load_merge(struct gn_thread_load *sum, const struct gn_thread_load *l);
