/* SPDX-License-Identifier: MIT */
#include "live/distributed/clocks.h"

#define ROW_INTERVAL  GN_SEC
#define DEVIATION_MAX (2 * GN_USEC) /* a new estimate is kept once the last one is this far from it */

static void follow(struct gn_agent_clocks *c, uint32_t machine, gn_time now)
{
	struct gn_agent_clock *k = &c->of[machine];
	struct gn_clock_estimate e = gn_dispatcher_clock(c->agents, machine);
	const gn_time there = gn_clock_to_agent(&e, now);

	k->error = GN_MAX(k->error, e.error);
	if (k->n &&
	    llabs((int64_t)(there - gn_clock_to_agent(&k->history[k->n - 1], now))) <= (int64_t)DEVIATION_MAX)
		return;
	e.at = now;
	e.offset = (int64_t)(there - now);
	*GN_APPEND(k->history, k->n, k->cap) = e;
}

void gn_agent_clocks_init(struct gn_agent_clocks *c, struct gn_dispatcher *agents)
{
	*c = (struct gn_agent_clocks){ .agents = agents,
				       .of = gn_alloc(gn_dispatcher_count(agents), sizeof(*c->of)) };
	for (uint32_t i = 0; i < gn_dispatcher_count(agents); i++)
		follow(c, i, gn_now());
}

void gn_agent_clocks_done(struct gn_agent_clocks *c)
{
	for (uint32_t i = 0; i < gn_dispatcher_count(c->agents); i++)
		free(c->of[i].history);
	free(gn_steal_ptr(&c->of));
}

void gn_agent_clocks_begin(struct gn_agent_clocks *c, gn_time start)
{
	c->start = start;
	for (uint32_t i = 0; i < gn_dispatcher_count(c->agents); i++) {
		struct gn_agent_clock *k = &c->of[i];

		k->error = 0;
		follow(c, i, gn_now());
		k->start = gn_clock_to_agent(&k->history[k->n - 1], start);
	}
}

static void write_row(const struct gn_agent_clocks *c, uint32_t machine, gn_time now, struct gn_store *store)
{
	const struct gn_clock_estimate e = gn_dispatcher_clock(c->agents, machine);

	gn_store_row(store, GN_TABLE_CLOCK,
		     GN_ROW(gn_id(machine), gn_integer((int64_t)(now - c->start)),
			    gn_integer((int64_t)(gn_clock_to_agent(&e, now) - now)), gn_integer(e.drift_ppb),
			    gn_integer((int64_t)e.error)));
}

void gn_agent_clocks_poll(struct gn_agent_clocks *c, bool is_forced, struct gn_store *store)
{
	const gn_time now = gn_now();
	const bool writes = c->start && (is_forced || now >= c->recorded + ROW_INTERVAL);

	for (uint32_t i = 0; i < gn_dispatcher_count(c->agents); i++) {
		if (!gn_dispatcher_is_open(c->agents, i))
			continue;
		follow(c, i, now);
		if (writes)
			write_row(c, i, now, store);
	}
	if (writes)
		c->recorded = now;
}

static const struct gn_clock_estimate *estimate_for(const struct gn_agent_clock *k, gn_time t)
{
	const struct gn_clock_estimate *e = k->history;

	return &e[GN_BISECT(i, 1, k->n, e[i].at + (gn_dur)e[i].offset <= t) - 1];
}

gn_time gn_agent_clocks_convert(const struct gn_agent_clocks *c, uint32_t machine, gn_time t)
{
	const struct gn_agent_clock *k = &c->of[machine];
	const gn_time now = gn_now();
	gn_time here = gn_clock_to_coordinator(estimate_for(k, t), t);

	if (here > now && here - now <= k->error)
		here = now;
	if (!c->start)
		return here;
	return t == k->start ? c->start : t > k->start ? GN_MAX(here, c->start) : GN_MIN(here, c->start - 1);
}
