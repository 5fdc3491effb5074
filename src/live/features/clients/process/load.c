/* SPDX-License-Identifier: MIT */
/*
 * Follows the `load` entries of the schedule. A lower load leaves out requests of the timetable, and a higher
 * one adds surplus requests between them, so the timetable itself keeps its times and its guarantees.
 *
 * A hunt cannot know the capacity of a service, and timeouts from plain overload are no finding. Surplus
 * requests are therefore sent only within a window like that of TCP (RFC 5681), which prompt replies open.
 */
#include "live/features/clients/process/client.h"
#include "util/rand.h"

#define SPACING_MIN	    (200 * GN_USEC)
#define COMMAND_SPACING_MIN (20 * GN_MSEC)
#define LATENESS_MAX	    (10 * GN_MSEC)

enum { WINDOW_MAX = 256, SURPLUS_MAX = 10000000, LISTED_PADDING_MAX = 32 << 20 /* bytes, of all clients */ };

struct gn_load gn_load_at(struct gn_client *c, gn_time at)
{
	const struct gn_topology *t = c->o->topology;
	const gn_time now = gn_client_time(c, at);
	struct gn_load *l = &c->load.current;

	if (now >= c->load.since && now < l->until)
		return *l;
	c->load.since = now;
	*l = (struct gn_load){ GN_NORMAL_LOAD, GN_NORMAL_PADDING, .until = t->duration };
	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++) {
		if (!a->load || !a->load->applies[c->plan - t->clients] || a->load->until <= now)
			continue;
		if (a->at <= now)
			*l = *a->load;
		l->until = GN_MIN(l->until, a->at <= now ? t->duration : a->at);
	}
	return *l;
}

bool gn_load_admits(struct gn_client *c, gn_time at)
{
	if (c->sent % gn_client_burst(c->plan))
		return c->load.admits_burst;
	const uint32_t credit = c->load.credit + GN_MIN(gn_load_at(c, at).ppm, (uint32_t)GN_NORMAL_LOAD);

	c->load.credit = credit % GN_NORMAL_LOAD;
	return c->load.admits_burst = credit >= GN_NORMAL_LOAD;
}

void gn_load_pad(struct gn_client *c, gn_time at)
{
	const struct gn_client_plan *p = c->plan;
	const bool may_be_listed = p->workload.model ? p->workload.model->accumulates
						     : p->verify.exchange.kind && !p->verify.per_value;
	const uint32_t n = gn_load_at(c, at).padding;
	struct gn_rand rand;

	if (n == GN_NORMAL_PADDING || !gn_client_pads(p))
		return;
	c->load.padded += n;
	if (may_be_listed && c->load.padded > LISTED_PADDING_MAX / gn_client_instances(c->o->topology)) {
		gn_client_report_gap(c, GN_GAP_REDUCED_LOAD,
				     "stopped padding its values, so that one reply can list them all");
		return;
	}
	gn_rand_init(&rand, c->o->topology->seed, GN_RAND_WORKLOAD, c->load.padded);
	c->load.padding = gn_alloc(n + 1, 1);
	for (uint32_t i = 0; i < n; i++) /* a store would compress a repeated letter */
		c->load.padding[i] = (char)('A' + gn_rand_below(&rand, 26));
}

void gn_load_adapt(struct gn_client *c, gn_dur latency)
{
	struct gn_client_load *l = &c->load;
	const struct gn_database_plan *pool = c->plan->exchange.database;
	const uint32_t most =
		GN_MIN(pool ? (pool->connections + 1) / 2 : c->in_flight_max / 4, (uint32_t)WINDOW_MAX);

	l->fastest = GN_MIN(l->fastest, latency);
	if (latency - l->fastest < (c->plan->timeout - l->fastest) / 4)
		l->window = GN_MIN(l->window + 1, GN_MIN(2 * c->in_flight + 4, most));
	else
		l->window /= 2;
}

static void send_surplus(struct gn_timer *timer)
{
	struct gn_client *c = timer->context;
	struct gn_client_load *l = &c->load;
	const gn_time at = timer->at, now = gn_now();
	const struct gn_load load = gn_load_at(c, at);
	const gn_dur least = gn_client_uses(c->plan, GN_EXCHANGE_COMMAND) ? COMMAND_SPACING_MIN : SPACING_MIN;
	gn_dur step = c->start + load.until - at;

	if (now >= c->end)
		return;
	if (load.ppm > GN_NORMAL_LOAD) {
		const double spacing =
			(double)c->plan->interval * GN_NORMAL_LOAD / (load.ppm - GN_NORMAL_LOAD);
		const bool is_late = now > at + LATENESS_MAX;

		step = (gn_dur)GN_MIN((double)step,
				      GN_MAX(spacing, (double)(is_late ? GN_MAX(now - at, least) : least)));
		l->wanted += (double)step / spacing;
		if (!is_late && c->in_flight < l->window && l->n < SURPLUS_MAX) {
			*GN_APPEND(l->times, l->n, l->cap) = gn_client_time(c, now);
			gn_client_send(c, GN_FIRST_SURPLUS + (uint32_t)l->n - 1);
		}
	}
	gn_timer_set(&c->loop, timer, at + step < c->end ? at + step : GN_NEVER);
}

void gn_load_begin(struct gn_client *c)
{
	const struct gn_load first = gn_load_at(c, c->start);

	c->load.fastest = c->plan->timeout;
	c->load.window = 1;
	c->load.timer = (struct gn_timer){ .on_expire = send_surplus, .context = c };
	if (first.ppm > GN_NORMAL_LOAD || first.until < c->o->topology->duration)
		gn_timer_set(&c->loop, &c->load.timer, c->start + gn_client_due(c, 0) + SPACING_MIN);
}

void gn_load_end(struct gn_client *c)
{
	gn_timer_set(&c->loop, &c->load.timer, GN_NEVER);
	if ((double)c->load.n + 1 < 0.9 * c->load.wanted)
		gn_client_report_gap(c, GN_GAP_REDUCED_LOAD,
				     "had sent only %zu of %.0f additional requests, to avoid an overload",
				     c->load.n, c->load.wanted);
}
