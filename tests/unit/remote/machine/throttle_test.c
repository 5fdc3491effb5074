/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "remote/machine/machine.h"
#include "util/util.h"

/* Make twenty connections, each as early as the throttle allows. Return: the time of the last one. */
static gn_time connect_rapidly(struct gn_throttle *t, unsigned largest_ms)
{
	gn_time now = 0;

	for (unsigned i = 0; i < 20; i++) {
		const gn_dur wait = gn_throttle_take(t, now);

		assert_int_equal(wait, GN_MIN((1u << i) / 2, largest_ms) * GN_MSEC);
		now += wait;
	}
	return now;
}

static void interval_doubles_when_busy_and_halves_when_idle(void **state GN_UNUSED)
{
	static const struct {
		gn_dur later, waits, leaves;
	} ms[] = { { 60, 4, 64 }, { 65, 0, 32 }, { 97, 0, 16 }, { 1000, 0, 1 } };

	for (size_t i = 0; i < GN_ARRAY_LEN(ms); i++) {
		struct gn_throttle t = { .min_interval = GN_MSEC, .max_interval = 64 * GN_MSEC };
		const gn_time now = connect_rapidly(&t, 64) + ms[i].later * GN_MSEC;

		assert_int_equal(gn_throttle_take(&t, now), ms[i].waits * GN_MSEC);
		assert_int_equal(t.interval, ms[i].leaves * GN_MSEC);
	}
}

static void zeroed_throttle_has_default_bounds(void **state GN_UNUSED)
{
	connect_rapidly(&(struct gn_throttle){ 0 }, 32768);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(interval_doubles_when_busy_and_halves_when_idle),
		cmocka_unit_test(zeroed_throttle_has_default_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
