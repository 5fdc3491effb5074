/* SPDX-License-Identifier: MIT */
#include "util/privileges.h"

#include <grp.h>
#include <linux/capability.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "util/log.h"
#include "util/spawn.h"

int gn_clear_bounding_set(struct gn_err *err)
{
	for (unsigned long cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++) {
		if (prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0 && errno != EPERM)
			return gn_fail(err, -errno, "cannot drop capability %lu from the bounding set: %m",
				       cap);
	}
	return 0;
}

/*
 * Return true if a failure to change the ID is harmless: EINVAL in a user namespace that does not map the
 * ID, or EPERM for an unprivileged user. EPERM for root (in a container without CAP_SETUID) is an error,
 * because the process would stay root.
 */
static bool is_harmless_failure(int code)
{
	return code == EINVAL || (code == EPERM && geteuid() != 0);
}

int gn_switch_to_node_user(uint32_t member, struct gn_err *err)
{
	uid_t id = GN_NODE_UID + member;

	/* A user namespace may deny setgroups() to its root with EPERM. If the capability itself is
	 * missing, the next call fails. */
	if (setgroups(0, NULL) < 0 && errno != EPERM)
		return gn_fail(err, -errno, "cannot drop the supplementary groups: %m");
	if (setresgid(id, id, id) < 0 && !is_harmless_failure(errno))
		return gn_fail(err, -errno, "cannot switch to group %u (requires CAP_SETGID): %m", id);
	if (setresuid(id, id, id) < 0 && !is_harmless_failure(errno))
		return gn_fail(err, -errno, "cannot switch to user %u (requires CAP_SETUID): %m", id);
	return 0;
}

static int set_permitted(uint64_t kept, struct gn_err *err)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	const struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
		{ .permitted = (uint32_t)kept }, { .permitted = (uint32_t)(kept >> 32) }
	};

	/* EINVAL: kernels before 4.3 have no ambient set. */
	if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0 && errno != EINVAL)
		return gn_fail(err, -errno, "cannot clear the ambient capabilities: %m");
	if (syscall(SYS_capset, &header, sets) < 0)
		return gn_fail(err, -errno, "cannot drop capabilities: %m");
	return 0;
}

int gn_capabilities_drop(struct gn_err *err)
{
	return set_permitted(0, err);
}

/* The kernel honors CAP_WAKE_ALARM only in the initial user namespace. */
int gn_capabilities_drop_but_token(struct gn_err *err)
{
	return set_permitted(UINT64_C(1) << CAP_WAKE_ALARM, err);
}

int gn_capabilities_keep_across_exec(struct gn_err *err)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { { 0, 0, 0 }, { 0, 0, 0 } };
	long r = syscall(SYS_capget, &header, sets);

	for (size_t i = 0; i < GN_ARRAY_LEN(sets); i++)
		sets[i].inheritable = sets[i].permitted;
	if (!r)
		r = syscall(SYS_capset, &header, sets);
	for (unsigned long cap = 0; !r && prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++)
		r = prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, cap, 0, 0);
	return r ? gn_fail(err, -errno, "cannot pass the capabilities on to the command: %m") : 0;
}

void gn_set_effective_user(uid_t uid, gid_t gid)
{
	setgroups(0, NULL);
	if ((setegid(gid) == 0 || is_harmless_failure(errno)) &&
	    (seteuid(uid) == 0 || is_harmless_failure(errno)))
		return;
	gn_log(GN_LOG_ERROR,
	       "cannot access files as user %u instead of root (requires CAP_SETUID and CAP_SETGID): %m",
	       uid);
	_exit(EXIT_FAILURE);
}

void gn_restore_root(void)
{
	if (seteuid(getuid()) < 0 || setegid(getgid()) < 0)
		abort();
}

bool gn_switch_to_dir_owner(const char *directory)
{
	struct stat st;

	if (geteuid() || stat(directory, &st) || !st.st_uid)
		return false;
	gn_set_effective_user(st.st_uid, st.st_gid);
	return true;
}

static int limit_resources(unsigned descriptors, struct gn_err *err)
{
	const struct {
		int resource;
		rlim_t max;
		const char *name;
	} limits[] = { { RLIMIT_CORE, 0, "core" },
		       { RLIMIT_NPROC, 0, "nproc" },
		       { RLIMIT_NOFILE, descriptors, "nofile" } };

	for (size_t i = 0; i < GN_ARRAY_LEN(limits); i++) {
		const struct rlimit l = { .rlim_cur = limits[i].max, .rlim_max = limits[i].max };

		/* Lowering a limit is always allowed, except under valgrind, which needs descriptors of
		 * its own. */
		if (setrlimit(limits[i].resource, &l) < 0 && errno != EPERM)
			return gn_fail(err, -errno, "cannot set the resource limit %s: %m", limits[i].name);
	}
	return 0;
}

int gn_privileges_drop(uint32_t member, unsigned descriptors, int parent_pid, struct gn_err *err)
{
	int r = limit_resources(descriptors, err);

	if (!r)
		r = gn_switch_to_node_user(member, err);
	if (!r)
		r = gn_capabilities_drop(err);
	if (r)
		return r;
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot set no_new_privs on the process: %m");
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot make the process non-dumpable: %m");
	return gn_die_with_parent(parent_pid, err);
}
