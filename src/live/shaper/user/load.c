/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/load.h"

#define INTERVAL (100 * GN_MSEC)

enum { STEP_BITS = 3, STEPS = 1 << STEP_BITS };

static uint32_t bucket_of(gn_dur d)
{
	const int shift = 63 - __builtin_clzll(d | STEPS) - STEP_BITS;

	return (uint32_t)shift * STEPS + (uint32_t)(d >> shift);
}

static gn_dur top_of(uint32_t bucket)
{
	const uint32_t shift = GN_MAX(bucket / STEPS, 1u) - 1;

	return ((gn_dur)(bucket - shift * STEPS + 1) << shift) - 1;
}

void gn_load_add_lateness(struct gn_thread_load *l, gn_dur lateness)
{
	l->lateness[bucket_of(lateness)]++;
	l->lateness_max = GN_MAX(l->lateness_max, lateness);
}

void gn_load_sample(struct gn_thread_load *l, gn_time now)
{
	if (now < l->began + INTERVAL)
		return;
	const gn_dur elapsed = now - l->began;

	if (l->began && l->slept < elapsed / 20)
		l->saturated += elapsed;
	l->peak_rate = GN_MAX(l->peak_rate, l->frames * GN_SEC / elapsed);
	l->began = now;
	l->slept = l->frames = 0;
}

void gn_load_merge(struct gn_thread_load *sum, const struct gn_thread_load *l)
{
	for (uint32_t i = 0; i < GN_LOAD_BUCKETS; i++)
		sum->lateness[i] += l->lateness[i];
	sum->lateness_max = GN_MAX(sum->lateness_max, l->lateness_max);
	sum->saturated = GN_MAX(sum->saturated, l->saturated);
	sum->missed += l->missed;
	sum->peak_rate += l->peak_rate;
}

struct gn_shaper_load gn_load_summary(const struct gn_thread_load *l)
{
	struct gn_shaper_load s = { .missed = l->missed,
				    .lateness_max = l->lateness_max,
				    .saturated = l->saturated,
				    .peak_rate = l->peak_rate };
	uint64_t below = 0;

	for (uint32_t i = 0; i < GN_LOAD_BUCKETS; i++)
		s.packets += l->lateness[i];
	for (uint32_t i = 0; below < s.packets - s.packets / 100; i++) {
		below += l->lateness[i];
		s.lateness_p99 = GN_MIN(top_of(i), s.lateness_max);
	}
	return s;
}
