/* SPDX-License-Identifier: MIT */
/* The times of the members' gossip rounds under each clock. Declared in gossipnet/protocol.h. */
#include "gossipnet/protocol.h"

static uint64_t random_below(struct gn_random *r, uint64_t n)
{
	unsigned __int128 m = (unsigned __int128)gn_random_next(r) * n;

	if ((uint64_t)m < n) {
		uint64_t threshold = -n % n;

		while ((uint64_t)m < threshold)
			m = (unsigned __int128)gn_random_next(r) * n;
	}
	return (uint64_t)(m >> 64);
}

static uint64_t saturating_add(uint64_t t, uint64_t by)
{
	return by < GN_NO_DEADLINE - t ? t + by : GN_NO_DEADLINE;
}

uint64_t gn_first_round(const struct gn_cluster *c, const struct gn_input *in)
{
	if (c->clock == GN_CLOCK_PERIODIC)
		return saturating_add(in->now, 1 + random_below(in->random, c->period));
	return gn_next_round(c, in, in->now);
}

uint64_t gn_next_round(const struct gn_cluster *c, const struct gn_input *in, uint64_t due)
{
	switch (c->clock) {
	case GN_CLOCK_ROUNDS:
		return saturating_add(in->now - in->now % c->period, c->period);
	case GN_CLOCK_POISSON:
		return saturating_add(due, gn_random_exponential(in->random, c->period));
	case GN_CLOCK_PERIODIC:
		break;
	}
	return saturating_add(due, c->period);
}
