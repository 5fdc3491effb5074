/* SPDX-License-Identifier: MIT */
#include "live/node/program/health.h"

#include "live/node/container/container.h"

/* Docker's defaults */
#define INTERVAL       (30 * GN_SEC)
#define TIMEOUT	       (30 * GN_SEC)
#define START_INTERVAL (5 * GN_SEC)
#define RETRIES	       3

#define EXTRA_INTERVAL (20 * GN_MSEC)	/* the shortest wait before an extra probe */
#define DURATION_MAX   (86400 * GN_SEC) /* bounds an image's values, so that sums of times cannot overflow */

static gn_dur choose(gn_dur own, gn_dur of_image, gn_dur otherwise)
{
	return own ? own : of_image ? GN_MIN(of_image, DURATION_MAX) : otherwise;
}

struct gn_healthcheck gn_healthcheck_of(const struct gn_program *program)
{
	static const struct gn_image_config nothing;
	const struct gn_image *image = gn_container_image(program);
	const struct gn_image_config *c = image ? &image->config : &nothing;
	struct gn_healthcheck h = { .command = NULL };

	if (!program->healthcheck)
		return h;
	h = *program->healthcheck;
	if (!h.command && c->health.command && *c->health.command)
		h.command = c->health.command;
	h.interval = choose(h.interval, c->health.interval, INTERVAL);
	h.timeout = choose(h.timeout, c->health.timeout, TIMEOUT);
	h.start_period = choose(h.start_period, c->health.start_period, 0);
	h.start_interval = choose(h.start_interval, c->health.start_interval, 0);
	h.retries = (uint32_t)choose(h.retries, c->health.retries, RETRIES);
	return h;
}

/* An extra probe could reach the temporary server with which a database image initializes its files. That
 * would start the dependents of the container earlier than Docker does. */
struct gn_health gn_health_of(const struct gn_program *program, struct gn_awaited awaited)
{
	const struct gn_healthcheck check = gn_healthcheck_of(program);
	const bool is_exact = program->container && awaited.conditions & 1u << GN_HEALTHY;

	return (struct gn_health){ .check = check, .has_extra_probes = !is_exact && !check.start_interval };
}

gn_dur gn_healthcheck_limit(const struct gn_healthcheck *check)
{
	/* An extra probe may hang until its timeout just before a regular one is due. */
	const gn_dur round = check->interval + 2 * check->timeout + EXTRA_INTERVAL;
	const gn_dur before = check->start_period + GN_MAX(check->start_interval, START_INTERVAL);

	return before + GN_MIN(check->retries + UINT64_C(1), 365 * DURATION_MAX / round) * round;
}

static bool is_in_start_period(const struct gn_health *h, gn_time t)
{
	return h->status == GN_HEALTH_STARTING && t - h->started < h->check.start_period;
}

static void schedule_regular_probe(struct gn_health *h, gn_time now)
{
	h->due = now + (is_in_start_period(h, now) ? choose(h->check.start_interval, 0, START_INTERVAL)
						   : h->check.interval);
}

/* The wait before an extra probe is an eighth of the program's age, which bounds the delay that it adds to
 * the start. It is also twice the @cost of the last probe, so that a slow tool leaves the CPU to the program.
 */
static gn_time next_probe(const struct gn_health *h, gn_dur cost, gn_time now)
{
	const gn_dur wait = GN_MAX((now - h->started) / 8, 2 * cost);

	if (h->status != GN_HEALTH_STARTING || !h->has_extra_probes)
		return h->due;
	const gn_time extra = now + GN_MAX(wait, EXTRA_INTERVAL), regular = GN_MAX(h->due, now);

	return GN_MIN(extra, regular);
}

gn_time gn_health_start(struct gn_health *h, gn_time now)
{
	h->status = GN_HEALTH_STARTING;
	h->failures = 0;
	h->started = now;
	schedule_regular_probe(h, now);
	return next_probe(h, 0, now);
}

gn_time gn_health_update(struct gn_health *h, bool passed, gn_time began, gn_time now)
{
	const bool is_regular = began >= h->due;

	if (passed) {
		h->status = GN_HEALTH_HEALTHY;
		h->failures = 0;
	} else if (is_regular && !is_in_start_period(h, began) && ++h->failures >= h->check.retries) {
		h->status = GN_HEALTH_UNHEALTHY;
	}
	if (passed || is_regular)
		schedule_regular_probe(h, now);
	return next_probe(h, now - began, now);
}
