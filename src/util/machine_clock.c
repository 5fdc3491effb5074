/* SPDX-License-Identifier: MIT */
#include "util/machine_clock.h"

#include "util/util.h"

/* The writer never changes the current estimate, so readers do not wait for a writer that has been frozen. */
void gn_machine_clock_set(struct gn_machine_clock *c, const struct gn_clock_estimate *e)
{
	const uint32_t next = atomic_load(&c->version) + 1;

	c->estimates[next % GN_ARRAY_LEN(c->estimates)] = *e;
	atomic_store(&c->version, next);
}

struct gn_clock_estimate gn_machine_clock_get(const struct gn_machine_clock *c)
{
	for (;;) {
		const uint32_t version = atomic_load(&c->version);
		const struct gn_clock_estimate e = c->estimates[version % GN_ARRAY_LEN(c->estimates)];

		atomic_thread_fence(memory_order_acquire);
		if (atomic_load(&c->version) == version)
			return e;
	}
}

static gn_dur offset_at(const struct gn_clock_estimate *e, gn_time coordinator)
{
	const double drifted = (double)(int64_t)(coordinator - e->at) * (double)e->drift_ppb / GN_SEC;

	return (gn_dur)e->offset + (gn_dur)(int64_t)drifted;
}

gn_time gn_clock_to_agent(const struct gn_clock_estimate *e, gn_time coordinator)
{
	return coordinator + offset_at(e, coordinator);
}

gn_time gn_clock_to_coordinator(const struct gn_clock_estimate *e, gn_time agent)
{
	return agent - offset_at(e, agent - offset_at(e, agent - (gn_dur)e->offset));
}
