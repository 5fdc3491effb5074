/* SPDX-License-Identifier: MIT */
#include "util/held_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <sys/stat.h>

#include "util/spawn.h"
#include "util/util.h"

static char top[] = "/tmp/gossipnet-held.XXXXXX";

static void remove_empty(const char *path)
{
	rmdir(path);
}

static bool exists(const char *path)
{
	return !access(path, F_OK);
}

static void only_abandoned_matches_are_removed(void **state GN_UNUSED)
{
	char held[] = "job-XXXXXX", abandoned[] = "job-abandoned", other[] = "other";
	const int fd = gn_held_dir_create(held);

	assert_true(fd >= 0);
	assert_int_equal(close(gn_held_dir_create(abandoned)), 0);
	assert_int_equal(close(gn_held_dir_create(other)), 0);
	assert_int_equal(gn_held_dir_create(held), -EEXIST);
	gn_held_dir_sweep(top, "job-*", remove_empty);
	assert_true(exists(held) && !exists(abandoned) && exists(other));
	close(fd);
	gn_held_dir_sweep(top, "*", remove_empty);
	assert_true(!exists(held) && !exists(other));
}

/* A sweep can come between mkdir() and flock(). */
static void a_new_directory_survives_concurrent_sweeps(void **state GN_UNUSED)
{
	const pid_t sweeper = gn_spawn(&(struct gn_spawn_options){ .death_signal = SIGKILL }, NULL);
	int lost = 0;

	assert_true(sweeper >= 0);
	while (!sweeper)
		gn_held_dir_sweep(top, "*", remove_empty);
	for (int i = 0; i < 5000; i++) {
		char path[] = "XXXXXX";
		GN_CLEANUP(gn_close_p) int fd = gn_held_dir_create(path);

		lost += fd < 0 || rmdir(path) < 0;
	}
	gn_kill_and_reap(sweeper);
	assert_int_equal(lost, 0);
}

static int enter(void **state GN_UNUSED)
{
	return !mkdtemp(top) || chdir(top);
}

static int leave(void **state GN_UNUSED)
{
	return rmdir(top);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_abandoned_matches_are_removed),
		cmocka_unit_test(a_new_directory_survives_concurrent_sweeps),
	};

	return cmocka_run_group_tests(tests, enter, leave);
}
