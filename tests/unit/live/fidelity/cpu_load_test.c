/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests of the CPU load measurement. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/wait.h>

#include <cmocka.h>

/* The command layer is not linked, because it contains main(). */
#include "live/fidelity/cpu_load.c"
#include "live/fidelity/kernel_drops.c"

#define WORK (100 * GN_MSEC)

enum { NO_PID = 1 << 23 }; /* above the highest possible process ID */

static gn_dur cpu_time(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &ts);
	return (gn_dur)ts.tv_sec * GN_SEC + (gn_dur)ts.tv_nsec;
}

/* Start a child and a grandchild that each use WORK of CPU time and then wait to be killed. */
static pid_t start_workers(int ready)
{
	pid_t child = fork();

	if (child)
		return child;
	setpgid(0, 0);
	fork();
	while (cpu_time() < WORK)
		;
	if (write(ready, "", 1) != 1)
		_exit(1);
	for (;;)
		pause();
}

static void descendants_are_included(void **state GN_UNUSED)
{
	struct gn_cpu_load m;
	char byte;
	int ready[2];

	assert_int_equal(pipe(ready), 0);
	gn_cpu_load_begin(&m, GN_CPU_DESCENDANTS);
	pid_t child = start_workers(ready[1]);

	for (int i = 0; i < 2; i++)
		assert_int_equal(read(ready[0], &byte, 1), 1);
	const struct gn_cpu_stats f = gn_cpu_load_end(&m);

	kill(-child, SIGKILL);
	waitpid(child, NULL, 0);
	close(ready[0]);
	close(ready[1]);
	assert_true(f.cpus);
	assert_true(f.has_own);
	assert_true(f.elapsed >= WORK);
	assert_int_equal(f.processes, 3);
	assert_true(f.own_cpu >= 2 * WORK * 9 / 10);
	/* The ticks of all CPUs cover the work of both, and do not exceed the CPUs' capacity. */
	assert_true(f.busy + 20 * GN_MSEC >= 2 * WORK * 9 / 10);
	assert_true(f.idle + f.busy + f.steal <=
		    (f.elapsed + 40 * GN_MSEC) * (gn_dur)sysconf(_SC_NPROCESSORS_ONLN));
}

/* Otherwise, the verdict would blame other programs for the load of a shell script. */
static void exited_children_are_included(void **state GN_UNUSED)
{
	struct gn_cpu_load m;

	gn_cpu_load_begin(&m, GN_CPU_DESCENDANTS);
	const pid_t child = fork();

	if (!child) {
		while (cpu_time() < WORK)
			;
		_exit(0);
	}
	waitpid(child, NULL, 0);
	assert_true(gn_cpu_load_end(&m).own_cpu >= WORK * 7 / 10); /* two counters of 10 ms ticks */
}

static void drops_of_all_cpus_are_summed(void **state GN_UNUSED)
{
	char path[] = "/tmp/gossipnet-machine-XXXXXX";
	int fd = mkstemp(path);

	assert_true(fd >= 0);
	dprintf(fd, "00000002 0000000a 00000003\n00000004 00000010 00000001\n");
	close(fd);
	assert_int_equal(softnet_drops(path), 0x1a);
	unlink(path);
	assert_int_equal(softnet_drops(path), 0);
}

static void missing_process_is_unknown(void **state GN_UNUSED)
{
	struct gn_cpu_stats f = { 0 };

	gn_threads_visit(NO_PID, 1, add_thread, &(struct tree){ &f, true });
	assert_false(f.has_own);
	assert_int_equal(gn_process_cpu(NO_PID), 0);
	assert_int_equal(gn_process_reaped_cpu(NO_PID), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(descendants_are_included),
		cmocka_unit_test(exited_children_are_included),
		cmocka_unit_test(drops_of_all_cpus_are_summed),
		cmocka_unit_test(missing_process_is_unknown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
