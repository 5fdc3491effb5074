/* SPDX-License-Identifier: MIT */
/* Tests of the clock estimate at both ends, against synthetic clocks and paths. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "remote/agent/clock_filter.h"
#include "util/rand.h"
#include "util/util.h"

#define BOOT   (20 * 3600 * GN_SEC) /* the coordinator's clock at the first probe */
#define CHANGE (BOOT + 15 * GN_SEC)
#define END    (BOOT + 30 * GN_SEC)

enum { BURST = 64, SEEDS = 20 };

struct scenario {
	const char *name;
	double hours;
	double ppm, later_ppm;	  /* the drift before and after CHANGE */
	double there_us, back_us; /* the delays of an idle path */
	double queueing_us;	  /* the mean wait of the half of all probes that are queued */
	uint32_t loss_ppm;
	double error_us, bound_us; /* the most that is acceptable */
};

struct simulation {
	const struct scenario *s;
	struct gn_rand random;
	struct gn_machine_clock clocks[2]; /* of the coordinator and of the agent */
	double error, bound;
};

static gn_time agent_time(const struct scenario *s, gn_time t)
{
	const double drifted = (double)(GN_MIN(t, CHANGE) - BOOT) * s->ppm +
			       (double)(GN_MAX(t, CHANGE) - CHANGE) * s->later_ppm;

	return t + (gn_dur)(int64_t)(s->hours * 3600e9) + (gn_dur)(int64_t)(drifted / 1e6);
}

static gn_dur transit(struct simulation *m, double us)
{
	const double uniform = (double)(gn_rand_below(&m->random, 1000000) + 1) / 1e6;

	if (gn_rand_chance(&m->random, 500000))
		us -= m->s->queueing_us * log(uniform);
	return (gn_dur)(us * 1e3) + gn_rand_below(&m->random, 20 * GN_USEC);
}

/* Update a published clock, and check it for as long as its bound is promised to hold. */
static void steer(struct simulation *m, int end, const struct gn_clock_estimate *target, gn_time now)
{
	const struct gn_clock_estimate old = gn_machine_clock_get(&m->clocks[end]);

	if (end)
		gn_clock_steer_on_agent(&m->clocks[end], target, agent_time(m->s, now));
	else
		gn_clock_steer(&m->clocks[end], target, now);
	const struct gn_clock_estimate e = gn_machine_clock_get(&m->clocks[end]);

	const gn_time there = agent_time(m->s, now);
	const gn_dur step = end ? gn_clock_to_coordinator(&e, there) - gn_clock_to_coordinator(&old, there)
				: gn_clock_to_agent(&e, now) - gn_clock_to_agent(&old, now);

	assert_true(!old.error || llabs((int64_t)step) < 10);
	for (gn_time t = now; t <= now + 2 * GN_PROBE_INTERVAL; t += GN_PROBE_INTERVAL) {
		const double error =
			fabs((double)(int64_t)(gn_clock_to_coordinator(&e, agent_time(m->s, t)) - t));

		assert_true(error <= (double)e.error);
		m->error = fmax(m->error, error);
	}
	m->bound = fmax(m->bound, (double)e.error);
}

static void simulate(struct simulation *m)
{
	struct gn_clock_estimate target = { 0 }, told = { 0 };
	struct gn_clock_filter f = { 0 };

	for (gn_time t = BOOT; t < END; t += f.n < BURST ? 4 * GN_MSEC : GN_PROBE_INTERVAL) {
		const gn_time arrived = t + transit(m, m->s->there_us), answered = arrived + 30 * GN_USEC;
		const struct gn_round_trip trip = { t, answered + transit(m, m->s->back_us),
						    agent_time(m->s, arrived), agent_time(m->s, answered) };
		const bool arrives = !gn_rand_chance(&m->random, m->s->loss_ppm);

		if (arrives)
			told = target;
		if (told.error)
			steer(m, 1, &told, answered);
		if (arrives && !gn_rand_chance(&m->random, m->s->loss_ppm))
			gn_clock_filter_add(&f, &trip);
		if (f.n >= BURST) {
			target = gn_clock_filter_estimate(&f);
			steer(m, 0, &target, trip.returned);
		}
	}
}

static void error_stays_within_its_bound(void **state GN_UNUSED)
{
	static const struct scenario scenarios[] = {
		{ "idle", 11, 20, 20, 2000, 2000, 0, 0, 25, 2300 },
		{ "just booted", -19.999, -500, -500, 2000, 2000, 0, 0, 80, 2400 },
		{ "local network", 3, 500, 500, 30, 30, 0, 0, 80, 450 },
		{ "queueing", -5, 50, 50, 2000, 2000, 2000, 0, 150, 3500 },
		{ "loss", 5, 50, 50, 2000, 2000, 0, 300000, 30, 3500 },
		{ "change of drift", 5, 500, -500, 2000, 2000, 0, 0, 1600, 4000 },
		{ "change of drift on a fast path", 5, 500, -500, 30, 30, 0, 0, 600, 1200 },
		{ "asymmetry", 5, 0, 0, 1, 5000, 0, 0, 2600, 2900 },
		{ "everything", -5, -500, 500, 9000, 1, 5000, 300000, 8000, 15000 },
	};

	for (const struct scenario *s = scenarios; s < scenarios + GN_ARRAY_LEN(scenarios); s++) {
		double error = 0, bound = 0;

		for (uint64_t seed = 0; seed < SEEDS; seed++) {
			struct simulation m = { .s = s };

			gn_rand_init(&m.random, seed, 0, 0);
			simulate(&m);
			error = fmax(error, m.error / 1e3);
			bound = fmax(bound, m.bound / 1e3);
		}
		printf("# %s: error %.0f us, bound %.0f us\n", s->name, error, bound);
		assert_true(error <= s->error_us);
		assert_true(bound <= s->bound_us);
	}
}

static void a_jump_enters_the_bound(void **state GN_UNUSED)
{
	struct gn_machine_clock clock = { 0 };
	struct gn_clock_filter f = { 0 };

	for (gn_time t = BOOT; t < END; t += GN_PROBE_INTERVAL) {
		const gn_dur offset = t < CHANGE ? 0 : 300 * GN_MSEC;
		const gn_time there = t + GN_MSEC + offset, now = t + 2 * GN_MSEC;

		gn_clock_filter_add(&f, &(struct gn_round_trip){ t, now, there, there });
		const struct gn_clock_estimate target = gn_clock_filter_estimate(&f);

		gn_clock_steer(&clock, &target, now);
		const struct gn_clock_estimate e = gn_machine_clock_get(&clock);

		assert_true(llabs(e.offset - (int64_t)offset) <= (int64_t)e.error);
		assert_true(e.error < offset + 3 * GN_MSEC);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(error_stays_within_its_bound),
		cmocka_unit_test(a_jump_enters_the_bound),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
