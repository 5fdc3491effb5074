/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/reaper.h"
#include "util/spawn.h"

static struct gn_signals signals;

static int set_up(void **state GN_UNUSED)
{
	signal(SIGTERM, SIG_DFL);
	return gn_signals_open(&signals, NULL);
}

static int tear_down(void **state GN_UNUSED)
{
	gn_signals_close(&signals);
	return 0;
}

/* Start a child that exits with @status after @ms milliseconds. */
static pid_t start(int ms, int status)
{
	const pid_t pid =
		gn_spawn(&(struct gn_spawn_options){ .name = "a child", .death_signal = SIGKILL }, NULL);

	if (pid == 0) {
		poll(NULL, 0, ms);
		_exit(status);
	}
	return pid;
}

enum { LONG = 60000 };

static void only_the_listed_children_are_reaped(void **state GN_UNUSED)
{
	const pid_t other = start(0, 5);
	pid_t pids[] = { 0, start(LONG, 0), start(50, 7) };
	int status;

	assert_int_equal(gn_reap_any(pids, 3, &signals, GN_NEVER, &status), 2);
	assert_int_equal(gn_exit_status(status), 7);
	assert_int_equal(pids[2], 0);
	assert_int_equal(gn_reap_any(pids, 3, &signals, gn_now() + GN_MSEC, &status), -ETIMEDOUT);
	assert_int_equal(gn_exit_status(gn_reap(other)), 5);
	gn_kill_and_reap(pids[1]);
}

static void a_repeated_interrupt_ends_the_wait_for_all(void **state GN_UNUSED)
{
	pid_t pids[] = { start(50, 0), start(0, 0), start(LONG, 0) };
	int status;

	raise(SIGTERM);
	assert_int_equal(gn_reap_any(pids, 3, &signals, GN_NEVER, &status), -EINTR);
	gn_reap_all(pids, 2, &signals, GN_NEVER);
	assert_true(!pids[0] && !pids[1]);
	gn_reap_all(pids, 3, &signals, gn_now() + GN_MSEC);
	signals.first -= 2 * GN_SEC;
	raise(SIGTERM);
	assert_int_equal(gn_reap_any(pids, 3, &signals, GN_NEVER, &status), -ECANCELED);
	gn_reap_all(pids, 3, &signals, GN_NEVER);
	assert_true(pids[2] > 0);
	gn_kill_and_reap(pids[2]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_the_listed_children_are_reaped, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_repeated_interrupt_ends_the_wait_for_all, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
