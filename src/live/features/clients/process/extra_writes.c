/* SPDX-License-Identifier: MIT */
/*
 * Sends a few extra writes just before each planned kill or power loss. A store that acknowledges too
 * early loses only its youngest writes, and the timetable alone may leave it a whole interval to sync them.
 * The faults and the timetable keep their times, and an extra write counts only toward lost writes.
 */
#include <string.h>

#include "live/features/clients/process/client.h"
#include "topo/check.h"

/* The writes follow each other with this pause, and begin so early that about WRITES of them fit. */
#define PAUSE (GN_MSEC / 2)
enum { WRITES = 4 };

#define PHASE_SHIFT (57 * GN_MSEC)

static bool is_checked(const struct gn_topology *t, const struct gn_client_plan *plan)
{
	if (!plan->verify.exchange.kind && !plan->workload.operations[GN_OP_ADD].weight)
		return false;
	for (const struct gn_check *c = t->checks; c < t->checks + t->n_checks; c++)
		if (gn_check_limits(c, GN_METRIC_LOST_WRITES) &&
		    (!c->subject || plan->workload.model || !strcmp(c->subject, plan->name)))
			return true;
	return false;
}

/* Return when the first abrupt stop of a program after @now is planned, or GN_NEVER. */
static gn_time next_stop(const struct gn_client *c, gn_time now)
{
	const struct gn_topology *t = c->o->topology;
	gn_time next = GN_NEVER;

	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++) {
		const bool stops = a->what == GN_ACTION_KILL || a->what == GN_ACTION_POWER_OFF ||
				   a->what == GN_ACTION_RESTART;

		if (stops && a->entry && !a->ends && !a->after && c->start + a->at > now)
			next = GN_MIN(next, c->start + a->at);
	}
	return next;
}

uint32_t gn_extra_write_number(struct gn_client *c, gn_time now)
{
	*GN_APPEND(c->extra.times, c->extra.n, c->extra.cap) = now;
	return GN_FIRST_EXTRA_WRITE + (uint32_t)c->extra.n - 1;
}

static void send_write(struct gn_timer *timer)
{
	struct gn_client *c = timer->context;
	const gn_time now = gn_now();

	/* The next reply sets the timer again. */
	if (now < GN_MIN(c->extra.stop, c->end) && !c->in_flight && gn_load_at(c, now).ppm)
		gn_client_send(c, gn_extra_write_number(c, now));
}

/* A server starts the timer for its syncs just before time zero, so with a round period, it would sync just
 * before a fault at a round time. Delaying time zero takes the two apart. */
void gn_extra_writes_open(struct gn_client *c)
{
	const bool is_used = is_checked(c->o->topology, c->plan);
	const gn_time ready = gn_now() + (is_used ? PHASE_SHIFT : 0);

	c->extra.timer = (struct gn_timer){ .on_expire = send_write, .context = c };
	c->extra.stop = is_used ? 0 : GN_NEVER;
	while (gn_client_wait(c, ready))
		;
}

void gn_extra_writes_plan(struct gn_client *c, gn_dur latency, gn_time now)
{
	struct gn_extra_writes *x = &c->extra;
	gn_time at = GN_NEVER;

	if (x->stop <= now)
		x->stop = next_stop(c, now);
	if (latency != GN_NEVER && x->stop != GN_NEVER)
		at = x->stop - GN_MIN(WRITES * (latency + PAUSE), x->stop - now) + PAUSE;
	gn_timer_set(&c->loop, &x->timer, at);
}
