/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include "util/privileges.h"
#include "util/proc.h"
#include "util/spawn.h"

/* In a child, a failed expectation returns its line. */
#define EXPECT(condition)                \
	do {                             \
		if (!(condition))        \
			return __LINE__; \
	} while (0)

#define KEPT (UINT64_C(1) << CAP_CHOWN)

/* Return the first number of the line @key in /proc/self/status. */
static uint64_t status_of(const char *key, int base)
{
	char text[8192];

	return strtoull(strstr(gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/self/status"), key) +
				strlen(key),
			NULL, base);
}

/* Root first takes a supplementary group, so that there is one to lose. Return: whether the caller is root.
 */
static bool join_a_group(void)
{
	return setgroups(1, &(gid_t){ 7 }) == 0;
}

static bool has_only_id(uint32_t id)
{
	uid_t u[3];
	gid_t g[3];

	return !getresuid(&u[0], &u[1], &u[2]) && !getresgid(&g[0], &g[1], &g[2]) && u[0] == id &&
	       u[1] == id && u[2] == id && g[0] == id && g[1] == id && g[2] == id && getgroups(0, NULL) == 0;
}

/* A system call that the kernel refuses; with prctl(), only the @option. */
struct refusal {
	uint32_t call, option;
};

static int confine_despite(const void *context, struct gn_err *err)
{
	const struct refusal *refusal = context;
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, refusal->call, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, refusal->option, 0, refusal->option ? 1 : 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EACCES),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){ GN_ARRAY_LEN(code), code }))
		return -ENOSYS;
	return gn_confine_process(&(struct gn_confinement){ .user = GN_NODE_USER(0), .parent = getppid() },
				  err);
}

static void each_refused_step_is_an_error(void **state GN_UNUSED)
{
	static const struct refusal steps[] = {
		{ SYS_setgroups, 0 },
		{ SYS_setresgid, 0 },
		{ SYS_setresuid, 0 },
		{ SYS_capset, 0 },
		{ SYS_prctl, PR_SET_NO_NEW_PRIVS },
		{ SYS_prctl, PR_SET_DUMPABLE },
		{ SYS_prctl, PR_SET_PDEATHSIG },
	};

	assert_int_equal(gn_run_in_child(confine_despite, &(struct refusal){ SYS_reboot, 0 }, NULL), 0);
	for (size_t i = 0; i < GN_ARRAY_LEN(steps); i++)
		assert_int_equal(gn_run_in_child(confine_despite, &steps[i], NULL), -EACCES);
}

static int confine_and_inspect(const void *context, struct gn_err *err)
{
	const struct gn_confinement *c = context;
	const bool is_root = join_a_group();
	const uint64_t kept = c->capabilities, had_no_new_privs = status_of("NoNewPrivs:", 10);

	EXPECT(gn_confine_process(c, err) == 0);
	EXPECT(!is_root || !c->user || has_only_id(c->user->uid));
	EXPECT(status_of("CapPrm:", 16) == kept && gn_capabilities_held() == kept);
	EXPECT(status_of("CapEff:", 16) == (c->capability_use == GN_CAPS_PERMITTED ? 0 : kept));
	EXPECT(status_of("CapAmb:", 16) == (c->capability_use == GN_CAPS_AMBIENT ? kept : 0));
	EXPECT(status_of("NoNewPrivs:", 10) == (had_no_new_privs || !c->may_regain));
	EXPECT(prctl(PR_GET_DUMPABLE, 0, 0, 0, 0) == c->is_dumpable);
	return 0;
}

static void only_what_is_named_remains(void **state GN_UNUSED)
{
	/* CAP_SYSLOG is in the second word of the kernel's sets. */
	const uint64_t kept = gn_capabilities_held() & (KEPT | UINT64_C(1) << CAP_SYSLOG);
	const struct gn_confinement cases[] = {
		{ .user = NULL },
		{ .user = GN_NODE_USER(3) },
		{ .user = GN_NODE_USER(3), .capabilities = kept },
		{ .user = GN_NODE_USER(3), .capabilities = kept, .capability_use = GN_CAPS_EFFECTIVE },
		{ .user = GN_NODE_USER(3), .capabilities = kept, .capability_use = GN_CAPS_AMBIENT },
		{ .may_regain = true, .is_dumpable = true },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_int_equal(gn_run_in_child(confine_and_inspect, &cases[i], NULL), 0);
}

static int drop_and_inspect(const void *context GN_UNUSED, struct gn_err *err)
{
	const bool is_root = join_a_group();
	struct rlimit core, processes, files;
	int signal = 0;

	EXPECT(!is_root || (gn_limit_bounding_set(KEPT | 1u << CAP_SETPCAP, err) == 0 &&
			    status_of("CapBnd:", 16) == (KEPT | 1u << CAP_SETPCAP)));
	EXPECT(gn_clear_bounding_set(err) == 0 && (!is_root || status_of("CapBnd:", 16) == 0));
	EXPECT(gn_privileges_drop(5, 40, getppid(), err) == 0);
	EXPECT(!is_root || has_only_id(GN_NODE_UID + 5));
	EXPECT(!prctl(PR_GET_PDEATHSIG, &signal, 0, 0, 0) && signal == SIGKILL);
	EXPECT(!getrlimit(RLIMIT_CORE, &core) && core.rlim_max == 0);
	EXPECT(!getrlimit(RLIMIT_NPROC, &processes) && processes.rlim_max == 0);
	EXPECT(!getrlimit(RLIMIT_NOFILE, &files) && files.rlim_max == 40);
	EXPECT(gn_confine_process(&(struct gn_confinement){ .parent = getpid() }, err) == -ESRCH);
	return 0;
}

static void a_node_process_keeps_nothing(void **state GN_UNUSED)
{
	assert_int_equal(gn_run_in_child(drop_and_inspect, NULL, NULL), 0);
}

static int switch_and_return(const void *context GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	if (!join_a_group())
		return 0;
	gn_set_effective_user(11, 12);
	EXPECT(geteuid() == 11 && getegid() == 12 && getgroups(0, NULL) == 0 &&
	       status_of("CapEff:", 16) == 0);
	gn_restore_root();
	EXPECT(geteuid() == 0 && getegid() == getgid());
	return 0;
}

static void root_can_act_as_a_user_for_a_while(void **state GN_UNUSED)
{
	assert_int_equal(gn_run_in_child(switch_and_return, NULL, NULL), 0);
}

static int switch_without_capabilities(const void *user, struct gn_err *err)
{
	EXPECT(gn_confine_process(&(struct gn_confinement){ .user = user }, err) == 0);
	const struct gn_user other = { .uid = geteuid() + 1, .gid = getegid() };
	const struct gn_user required = { .uid = GN_NODE_UID, .gid = getegid(), .is_required = true };

	EXPECT(gn_switch_user(&other, err) == -EPERM);
	EXPECT(gn_switch_user(&required, err) == -EPERM);
	/* Only an ordinary user may do without the ID of a node. */
	EXPECT(gn_switch_user(GN_NODE_USER(0), err) == (geteuid() ? 0 : -EPERM));
	return 0;
}

static void keeping_the_old_user_is_an_error(void **state GN_UNUSED)
{
	const struct gn_user ordinary = { .uid = geteuid() ? geteuid() : 11, .gid = getegid() };

	assert_int_equal(gn_run_in_child(switch_without_capabilities, NULL, NULL), 0);
	assert_int_equal(gn_run_in_child(switch_without_capabilities, &ordinary, NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_refused_step_is_an_error),
		cmocka_unit_test(only_what_is_named_remains),
		cmocka_unit_test(keeping_the_old_user_is_an_error),
		cmocka_unit_test(a_node_process_keeps_nothing),
		cmocka_unit_test(root_can_act_as_a_user_for_a_while),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
