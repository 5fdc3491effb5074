/* SPDX-License-Identifier: MIT */
#include "util/privileges.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <linux/capability.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "util/log.h"
#include "util/spawn.h"

int gn_limit_bounding_set(uint64_t kept, struct gn_err *err)
{
	for (unsigned long cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++)
		if (!(kept >> cap & 1) && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
			return gn_fail(err, -errno, "cannot drop capability %lu from the bounding set: %m",
				       cap);
	return 0;
}

int gn_clear_bounding_set(struct gn_err *err)
{
	const int r = gn_limit_bounding_set(0, err);

	return r == -EPERM ? 0 : r;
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

static bool may_keep_id(const struct gn_user *u, int code)
{
	return !u->is_required && (code == EINVAL || (u->uid >= GN_NODE_UID && is_harmless_failure(code)));
}

int gn_switch_user(const struct gn_user *u, struct gn_err *err)
{
	/* A user namespace may deny setgroups() to its root with EPERM. If the capability itself is
	 * missing, the next call fails. */
	if (setgroups(u->n_groups, u->groups) < 0 && (errno != EPERM || u->n_groups))
		return gn_fail(err, -errno, "cannot drop the supplementary groups: %m");
	if (setresgid(u->gid, u->gid, u->gid) < 0 && !may_keep_id(u, errno))
		return gn_fail(err, -errno, "cannot switch to group %u (requires CAP_SETGID): %m", u->gid);
	if (setresuid(u->uid, u->uid, u->uid) < 0 && !may_keep_id(u, errno))
		return gn_fail(err, -errno, "cannot switch to user %u (requires CAP_SETUID): %m", u->uid);
	return 0;
}

#define CAP_HEADER (&(struct __user_cap_header_struct){ .version = _LINUX_CAPABILITY_VERSION_3 })

uint64_t gn_capabilities_held(void)
{
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { { 0, 0, 0 }, { 0, 0, 0 } };

	syscall(SYS_capget, CAP_HEADER, sets);
	return (uint64_t)sets[1].permitted << 32 | sets[0].permitted;
}

/* The kernel removes from the ambient set what is no longer inheritable. Return: 0 or -errno. */
static int set_capabilities(uint64_t permitted, uint64_t effective, uint64_t ambient)
{
	const struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
		{ (uint32_t)effective, (uint32_t)permitted, (uint32_t)ambient },
		{ (uint32_t)(effective >> 32), (uint32_t)(permitted >> 32), (uint32_t)(ambient >> 32) },
	};

	if (syscall(SYS_capset, CAP_HEADER, sets) < 0)
		return -errno;
	for (unsigned long cap = 0; cap < 64; cap++)
		if (ambient >> cap & 1 && prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, cap, 0, 0) < 0)
			return -errno;
	return 0;
}

int gn_confine_process(const struct gn_confinement *c, struct gn_err *err)
{
	const uint64_t kept = c->capabilities;

	if (c->user && kept && prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot keep capabilities across a change of the user: %m");
	int r = c->user ? gn_switch_user(c->user, err) : 0;

	if (r)
		return r;
	r = set_capabilities(kept, c->capability_use == GN_CAPS_PERMITTED ? 0 : kept,
			     c->capability_use == GN_CAPS_AMBIENT ? kept : 0);
	if (r)
		return gn_fail(err, r, "cannot drop capabilities: %m");
	if (!c->may_regain && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot set no_new_privs on the process: %m");
	if (prctl(PR_SET_DUMPABLE, c->is_dumpable, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot make the process non-dumpable: %m");
	return c->parent ? gn_die_with_parent(c->parent, err) : 0;
}

int gn_capabilities_keep_across_exec(struct gn_err *err)
{
	const uint64_t all = gn_capabilities_held();
	const int r = set_capabilities(all, all, all);

	return r ? gn_fail(err, r, "cannot pass the capabilities on to the command: %m") : 0;
}

static void set_effective_ids(uid_t uid, gid_t gid)
{
	if ((setegid(gid) == 0 || is_harmless_failure(errno)) &&
	    (seteuid(uid) == 0 || is_harmless_failure(errno)))
		return;
	gn_log(GN_LOG_ERROR,
	       "cannot access files as user %u instead of root (requires CAP_SETUID and CAP_SETGID): %m",
	       uid);
	_exit(EXIT_FAILURE);
}

void gn_set_effective_user(uid_t uid, gid_t gid)
{
	setgroups(0, NULL);
	set_effective_ids(uid, gid);
}

bool gn_act_as_sudo_user(void)
{
	const uid_t uid = gn_sudo_uid();

	if (!uid)
		return false;
	const char *gid_text = getenv("SUDO_GID");
	const gid_t gid = gid_text ? (gid_t)strtoul(gid_text, NULL, 10) : uid;
	const struct passwd *p = getpwuid(uid);

	if (!p || initgroups(p->pw_name, gid) < 0)
		setgroups(0, NULL);
	set_effective_ids(uid, gid);
	return true;
}

void gn_restore_root(void)
{
	if (seteuid(getuid()) < 0 || setegid(getgid()) < 0)
		abort();
	setgroups(0, NULL);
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
	const struct gn_confinement c = { .user = GN_NODE_USER(member), .parent = parent_pid };
	const int r = limit_resources(descriptors, err);

	return r ? r : gn_confine_process(&c, err);
}

/* Restore the environment variables of the user's desktop session, which sudo has removed. */
static void restore_session_environment(const struct passwd *p)
{
	GN_CLEANUP(gn_free_p) char *run = gn_format("/run/user/%u", p->pw_uid);
	GN_CLEANUP(gn_free_p) char *bus = gn_format("unix:path=/run/user/%u/bus", p->pw_uid);

	setenv("HOME", p->pw_dir, 1);
	setenv("USER", p->pw_name, 1);
	setenv("LOGNAME", p->pw_name, 1);
	setenv("XDG_RUNTIME_DIR", run, 1);
	setenv("DBUS_SESSION_BUS_ADDRESS", bus, 0);
}

uid_t gn_sudo_uid(void)
{
	const char *text = geteuid() ? NULL : getenv("SUDO_UID");

	return text ? (uid_t)strtoul(text, NULL, 10) : 0;
}

int gn_switch_to_sudo_user(struct gn_err *err)
{
	if (!gn_sudo_uid())
		return 0;
	const struct passwd *p = getpwuid(gn_sudo_uid());
	GN_CLEANUP(gn_free_p) gid_t *groups = gn_alloc(NGROUPS_MAX, sizeof(*groups));
	int n = NGROUPS_MAX;

	if (!p || getgrouplist(p->pw_name, p->pw_gid, groups, &n) < 0)
		return gn_fail(err, -ENOENT, "SUDO_UID names the unknown user %u; unset it to stay root",
			       gn_sudo_uid());
	restore_session_environment(p);
	return gn_switch_user(
		&(struct gn_user){ p->pw_uid, p->pw_gid, groups, (size_t)n, .is_required = true }, err);
}
