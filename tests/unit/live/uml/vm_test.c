/* SPDX-License-Identifier: MIT */
/* Tests of which host paths the guest kernel can access, and of the privileges with which it starts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/util.h"
#include "live/uml/guard.h"
#include "live/uml/vm.h"

static void assert_reaches(const char *path, const char *own)
{
	struct gn_err err = { "" };
	char want[512] = "";

	if (own)
		snprintf(want, sizeof(want),
			 "%s is not accessible from the guest kernel, which has "
			 "its own %s; choose another directory",
			 path, own);
	assert_int_equal(gn_vm_check_path(path, &err), own ? -EINVAL : 0);
	assert_string_equal(err.text, want);
}

static void the_guest_shares_all_but_three_directories(void **unused)
{
	static const struct {
		const char *path, *own;
	} cases[] = {
		{ "/", NULL },
		{ "/tmp/x", NULL },
		{ "/run/not-there/x", NULL },
		{ "/device", NULL },
		{ "/processes/x", NULL },
		{ "/home/dev/sys/proc", NULL },
		{ "/dev", "/dev" },
		{ "/dev/shm/not-there/x", "/dev" },
		{ "/proc/self/cwd/x", "/proc" },
		{ "/sys/kernel/debug", "/sys" },
		{ "/tmp/../dev/shm", "/dev" },
	};

	(void)unused;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_reaches(cases[i].path, cases[i].own);
}

static void links_are_followed(void **unused)
{
	char dir[] = "/tmp/vm_test.XXXXXX";

	(void)unused;
	assert_non_null(mkdtemp(dir));
	GN_CLEANUP(gn_free_p) char *link = gn_format("%s/link", dir);
	GN_CLEANUP(gn_free_p) char *below = gn_format("%s/not-there/yet", link);

	assert_int_equal(symlink("/dev", link), 0);
	assert_reaches(below, "/dev");
	unlink(link);
	assert_int_equal(symlink("/usr", link), 0);
	assert_reaches(below, NULL);
	unlink(link);
	rmdir(dir);
}

/* Start a shell in place of the kernel, in a child process in which the system call @denied fails. Return:
 * the console's text. */
static const char *console_without(long denied, uid_t uid)
{
	static char text[512];
	GN_CLEANUP(gn_close_p) int console = memfd_create("console", 0);
	const pid_t pid = fork();
	int status;

	if (pid == 0) {
		struct sock_filter code[] = {
			BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)denied, 0, 1),
			BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EACCES),
			BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
		};
		const struct gn_vm_guard_job job = { .command =
							     (char *const[]){ (char *)"/bin/sh", (char *)"-c",
									      (char *)"echo started", NULL },
						     .environment = (char *const[]){ NULL },
						     .channel = console,
						     .console = console,
						     .file = -1,
						     .cpu = -1,
						     .uid = uid,
						     .gid = uid,
						     .plain = true };
		struct gn_vm_guard s;

		_exit(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
		      prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER,
			    &(struct sock_fprog){ GN_ARRAY_LEN(code), code }) ||
		      gn_vm_guard_start(&job, &s, NULL) || !gn_vm_guard_wait(&s, 60000));
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	memset(text, 0, sizeof(text));
	assert_true(pread(console, text, sizeof(text) - 1, 0) > 0);
	return text;
}

static void the_kernel_does_not_start_with_privileges(void **unused)
{
	static const long calls[] = { SYS_setgroups, SYS_setresgid, SYS_setresuid };

	(void)unused;
	assert_string_equal(console_without(SYS_reboot, 0), "started\n");
	assert_string_equal(console_without(SYS_capset, 0),
			    "the kernel was not started: cannot drop capabilities: Permission denied\n");
	for (size_t i = 0; i < GN_ARRAY_LEN(calls); i++)
		assert_non_null(
			strstr(console_without(calls[i], 65534), "not started: cannot switch the user"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_guest_shares_all_but_three_directories),
		cmocka_unit_test(links_are_followed),
		cmocka_unit_test(the_kernel_does_not_start_with_privileges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
