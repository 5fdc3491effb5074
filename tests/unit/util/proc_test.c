/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>

#include "util/proc.h"

static void any_command_name_is_skipped(void **state GN_UNUSED)
{
	static const char *const names[] = { "plain", "a b", ") Z 1 1 1 (", "x\n) T 7\n", "" };
	struct gn_proc_stat st;

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++) {
		prctl(PR_SET_NAME, names[i], 0, 0, 0);
		assert_true(gn_proc_stat(getpid(), &st));
		assert_int_equal(st.state, 'R');
		assert_int_equal(st.parent, getppid());
		assert_int_equal(st.group, getpgrp());
		assert_int_equal(st.session, getsid(0));
	}
}

static void fields_have_the_numbers_of_the_manual(void **state GN_UNUSED)
{
	struct gn_proc_stat st;

	assert_true(gn_proc_stat_parse(
		"1 (a) S 4 5 6 7 -1 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26", &st));
	assert_int_equal(st.state, 'S');
	assert_int_equal(st.parent, 4);
	assert_int_equal(st.group, 5);
	assert_int_equal(st.session, 6);
	assert_int_equal(st.reaped_cpu, 16 + 17);
	assert_int_equal(st.threads, 20);
	assert_int_equal(st.started, 22);
	assert_int_equal(st.rss, 24);
	assert_int_equal(st.rss_limit, 25);
	assert_false(gn_proc_stat_parse("1 (a) S 4 5", &st));
	assert_false(gn_proc_stat_parse("", &st));
	assert_int_equal(st.parent, 0);
}

static void files_are_read_as_strings(void **state GN_UNUSED)
{
	GN_CLEANUP(gn_close_p) int proc = open("/proc", O_PATH);
	GN_CLEANUP(gn_close_p) int other = open("/proc/sys", O_PATH);
	struct gn_proc_stat st;
	char text[4] = { 'x', 'x', 'x', 'x' };

	assert_memory_equal(gn_proc_read(text, sizeof(text), proc, "%s/status", "self"), "Nam", 4);
	assert_memory_equal(gn_proc_read(text, sizeof(text), proc, "missing"), "\0\0\0", 4);
	assert_true(gn_proc_stat_at(proc, getpid(), &st));
	assert_false(gn_proc_stat_at(other, getpid(), &st));
}

static void only_processes_are_listed(void **state GN_UNUSED)
{
	int own = 0;

	GN_EACH_PID (it, "/proc") {
		assert_true(it.pid > 0);
		own += it.pid == getpid();
	}
	assert_int_equal(own, 1);
	GN_EACH_PID (it, "/proc/%d/task", -1)
		fail();
}

static struct sockaddr_in bind_any_port(int fd)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };

	assert_int_equal(bind(fd, (void *)&a, sizeof(a)), 0);
	assert_int_equal(getsockname(fd, (void *)&a, &(socklen_t){ sizeof(a) }), 0);
	return a;
}

static void only_a_listener_opens_a_port(void **state GN_UNUSED)
{
	GN_CLEANUP(gn_close_p) int udp = socket(AF_INET, SOCK_DGRAM, 0);
	GN_CLEANUP(gn_close_p) int server = socket(AF_INET, SOCK_STREAM, 0);
	GN_CLEANUP(gn_close_p) int client = socket(AF_INET, SOCK_STREAM, 0);
	const struct sockaddr_in to = bind_any_port(server);
	const unsigned from = ntohs(bind_any_port(client).sin_port);
	const bool has_udp_twin = gn_port_is_open(from);

	assert_int_equal(listen(server, 1), 0);
	assert_int_equal(connect(client, (const void *)&to, sizeof(to)), 0);
	assert_true(gn_port_is_open(ntohs(to.sin_port)));
	assert_int_equal(gn_port_is_open(from), has_udp_twin);
	assert_true(gn_port_is_open(ntohs(bind_any_port(udp).sin_port)));
	assert_false(gn_port_is_open(0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_command_name_is_skipped),
		cmocka_unit_test(fields_have_the_numbers_of_the_manual),
		cmocka_unit_test(files_are_read_as_strings),
		cmocka_unit_test(only_processes_are_listed),
		cmocka_unit_test(only_a_listener_opens_a_port),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
