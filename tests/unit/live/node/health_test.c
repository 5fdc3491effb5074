/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "live/node/program/health.h"
#include "topo/container.h"

static const struct gn_container container = { .image = { .text = "db", .name = "db" } };
static const struct gn_awaited awaited = { .conditions = 1u << GN_HEALTHY };

/* Return the health of a program for which another waits. It has extra probes unless @is_container. */
static struct gn_health health_of(const struct gn_healthcheck *check, bool is_container)
{
	return gn_health_of(
		&(struct gn_program){ .healthcheck = check, .container = is_container ? &container : NULL },
		awaited);
}

/* Probe a program that passes from @up until @down, with probes that take @cost, until its status is @wanted.
 * Return: that time. @ret_probes receives the number of probes. */
static gn_time time_of(enum gn_health_status wanted, struct gn_health h, gn_time up, gn_time down,
		       gn_dur cost, unsigned *ret_probes)
{
	gn_time next = gn_health_start(&h, 0), now = 0;

	for (*ret_probes = 0; h.status != wanted && *ret_probes < 100000; ++*ret_probes) {
		assert_true(next >= now);
		now = next + cost;
		next = gn_health_update(&h, next >= up && next < down, next, now);
	}
	return now;
}

/* When Docker calls a program unhealthy whose probes always fail. */
static gn_time docker_gives_up(const struct gn_healthcheck *c, gn_dur cost)
{
	gn_time now = 0;

	for (uint32_t failures = 0; failures < c->retries; now += cost) {
		now += now >= c->start_period ? c->interval
		       : c->start_interval    ? c->start_interval
					      : 5 * GN_SEC;
		failures += now >= c->start_period;
	}
	return now;
}

static gn_dur random_below(uint64_t *seed, uint64_t ms)
{
	*seed = *seed * 6364136223846793005u + 1442695040888963407u;
	return (*seed >> 33) % ms * GN_MSEC;
}

static void a_program_is_never_unhealthy_sooner_than_in_docker(void **unused GN_UNUSED)
{
	uint64_t seed = 1;
	unsigned probes;

	for (unsigned i = 0; i < 5000; i++) {
		struct gn_healthcheck c = { .retries = 1 + i % 5 };

		c.interval = GN_MSEC + random_below(&seed, 40000);
		c.timeout = GN_MSEC + random_below(&seed, 5000);
		c.start_period = i % 2 ? random_below(&seed, 60000) : 0;
		c.start_interval = i % 3 ? 0 : GN_MSEC + random_below(&seed, 5000);
		const gn_dur cost = i % 7 ? random_below(&seed, c.timeout / GN_MSEC + 1) : 0;
		const gn_time t =
			time_of(GN_HEALTH_UNHEALTHY, health_of(&c, false), GN_NEVER, GN_NEVER, cost, &probes);

		assert_int_equal(
			time_of(GN_HEALTH_UNHEALTHY, health_of(&c, true), GN_NEVER, GN_NEVER, cost, &probes),
			docker_gives_up(&c, cost));
		assert_true(t <= gn_healthcheck_limit(&c));
		if (c.start_interval || !cost)
			assert_int_equal(t, docker_gives_up(&c, cost));
		else if (!c.start_period)
			assert_true(t >= docker_gives_up(&c, cost));
		else /* extra probes may shift the last probe of the start period */
			assert_true(t >= c.start_period + (c.retries - 1) * (c.interval + cost));
	}
}

static void extra_probes_are_prompt_but_cheap(void **unused GN_UNUSED)
{
	const struct gn_healthcheck c = { .interval = 30 * GN_SEC, .timeout = 30 * GN_SEC, .retries = 3 };
	unsigned probes;

	assert_in_range(time_of(GN_HEALTH_HEALTHY, health_of(&c, false), 0, GN_NEVER, GN_MSEC, &probes), 0,
			25 * GN_MSEC);
	assert_in_range(
		time_of(GN_HEALTH_HEALTHY, health_of(&c, false), 8 * GN_SEC, GN_NEVER, GN_MSEC, &probes), 0,
		9100 * GN_MSEC);
	assert_in_range(probes, 1, 50);
	/* A probe that takes 2 s runs for about a third of the time. */
	time_of(GN_HEALTH_HEALTHY, health_of(&c, false), 24 * GN_SEC, GN_NEVER, 2 * GN_SEC, &probes);
	assert_in_range(probes, 1, 5);
}

static void only_a_container_whose_health_is_awaited_has_no_extra_probes(void **unused GN_UNUSED)
{
	struct gn_healthcheck c = { .retries = 3 };
	const struct gn_program program = { .healthcheck = &c, .container = &container };
	const struct gn_awaited started = { .conditions = 1u << GN_STARTED };
	unsigned probes;

	assert_int_equal(time_of(GN_HEALTH_HEALTHY, gn_health_of(&program, started), 0, GN_NEVER, 0, &probes),
			 20 * GN_MSEC);
	assert_int_equal(time_of(GN_HEALTH_HEALTHY, health_of(&c, true), 0, GN_NEVER, 0, &probes),
			 30 * GN_SEC);
	c.start_period = 60 * GN_SEC;
	assert_int_equal(time_of(GN_HEALTH_HEALTHY, health_of(&c, true), 0, GN_NEVER, 0, &probes),
			 5 * GN_SEC);
}

static void the_first_success_ends_the_start_period_and_the_extra_probes(void **unused GN_UNUSED)
{
	const struct gn_healthcheck c = { .interval = 2 * GN_SEC,
					  .start_period = 600 * GN_SEC,
					  .retries = 3 };
	unsigned probes;

	assert_int_equal(time_of(GN_HEALTH_UNHEALTHY, health_of(&c, false), 0, GN_SEC, 0, &probes),
			 6020 * GN_MSEC);
	assert_int_equal(probes, 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_program_is_never_unhealthy_sooner_than_in_docker),
		cmocka_unit_test(extra_probes_are_prompt_but_cheap),
		cmocka_unit_test(only_a_container_whose_health_is_awaited_has_no_extra_probes),
		cmocka_unit_test(the_first_success_ends_the_start_period_and_the_extra_probes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
