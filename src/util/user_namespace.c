/* SPDX-License-Identifier: MIT */
/* Moves the calling process into a user namespace: a new one in which it can build a network, that of a
 * running network, or a nested one in which its IDs have other numbers. */
#include "util/user_namespace.h"

#include <linux/nsfs.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "util/privileges.h"
#include "util/spawn.h"
#include "util/sysctl.h"

/* ---- one user ---- */

static int map_id(const char *path, unsigned inside, unsigned outside)
{
	char line[32];

	snprintf(line, sizeof(line), "%u %u 1", inside, outside);
	return gn_sysctl_write(path, line);
}

int gn_user_namespace_map_own(uid_t uid, gid_t gid, uid_t outer_uid, gid_t outer_gid)
{
	int r = gn_sysctl_write("/proc/self/setgroups", "deny");

	if (!r)
		r = map_id("/proc/self/uid_map", uid, outer_uid);
	return r ? r : map_id("/proc/self/gid_map", gid, outer_gid);
}

/* Return: 0 or -errno. */
static int unshare_as(uid_t uid, gid_t gid)
{
	const uid_t own_uid = geteuid();
	const gid_t own_gid = getegid();

	return unshare(CLONE_NEWUSER) ? -errno : gn_user_namespace_map_own(uid, gid, own_uid, own_gid);
}

int gn_user_namespace_rename(uid_t uid, gid_t gid, struct gn_err *err)
{
	const int r = unshare_as(uid, gid);

	return r ? gn_fail(err, r, "cannot create a user namespace for user %u: %s%s", uid, strerror(-r),
			   r == -ENOSPC ? "; raise the sysctl user.max_user_namespaces" : "")
		 : 0;
}

/* ---- all users ---- */

/* Map each of the caller's IDs onto itself in the namespace of @pid. Return: 0 or -errno. */
static int map_all_ids(pid_t pid, const char *file)
{
	char path[48], map[4096] = "";
	unsigned first, count;

	snprintf(path, sizeof(path), "/proc/self/%s", file);
	GN_CLEANUP(gn_fclose_p) FILE *own = fopen(path, "re");

	while (own && fscanf(own, "%u %*u %u", &first, &count) == 2)
		snprintf(map + strlen(map), sizeof(map) - strlen(map), "%u %u %u\n", first, first, count);
	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	return gn_sysctl_write(path, map);
}

/* Map @ids, or all IDs if @ids is NULL. Only a process that stays outside may do that. Return: 0 or -errno.
 */
static int unshare_with_ids(const struct gn_container_ids *ids)
{
	int pipes[3];
	const struct gn_spawn_options o = { .name = "a child process",
					    .stdio = (const int[]){ GN_STDIO_PIPE, GN_STDIO_INHERIT,
								    GN_STDIO_INHERIT },
					    .ret_pipes = pipes };
	const pid_t parent = getpid(), mapper = gn_spawn(&o, NULL);

	if (mapper < 0)
		return mapper;
	if (mapper == 0)
		_exit(read(STDIN_FILENO, &(char){ 0 }, 1) != 0 ||
		      (ids ? gn_user_namespace_map(parent, ids, true, NULL)
			   : map_all_ids(parent, "uid_map") || map_all_ids(parent, "gid_map")));
	const int r = unshare(CLONE_NEWUSER) ? -errno : 0;

	close(pipes[STDIN_FILENO]);
	return gn_reap(mapper) && !r ? -EPERM : r;
}

/* ---- the namespace of a run ---- */

static const char *remedy_for(int code)
{
	if (code == -ENOSPC)
		return "raise the sysctls user.max_user_namespaces and user.max_net_namespaces";
	if (code == -EINVAL)
		return "use a kernel with CONFIG_USER_NS, or run as root";
	if (!geteuid())
		return "give this process or its container CAP_SYS_ADMIN and CAP_NET_ADMIN";
	if (!gn_sysctl_read("/proc/sys/kernel/unprivileged_userns_clone", "", 1))
		return "set the sysctl kernel.unprivileged_userns_clone to 1, or run as root";
	if (gn_sysctl_read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "", 0))
		return "AppArmor allows them only to programs with a profile, so use the gossipnet that "
		       "the Debian package or `sudo make install` installs with one, or run as root";
	return "allow them in the container or security policy that confines this process, or run as root";
}

int gn_user_namespace_enter_with(const struct gn_container_ids *ids, struct gn_err *err)
{
	int r = !geteuid()		  ? unshare_with_ids(NULL)
		: ids && ids->users.count ? unshare_with_ids(ids)
					  : unshare_as(geteuid(), getegid());

	/* After visiting a node, the process would not be allowed back into the host's network namespace. */
	if (!r && unshare(CLONE_NEWNET))
		r = -errno;
	return r ? gn_fail(err, -EPERM, "cannot use user namespaces (%s): %s", strerror(-r), remedy_for(r))
		 : 0;
}

int gn_user_namespace_enter(struct gn_err *err)
{
	return gn_user_namespace_enter_with(NULL, err);
}

static int try_to_enter(const void *context GN_UNUSED, struct gn_err *err)
{
	return gn_user_namespace_enter(err);
}

int gn_user_namespace_probe(struct gn_err *err)
{
	return gn_run_in_child(try_to_enter, NULL, err);
}

int gn_user_namespace_join_owner(int fd, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int owner = ioctl(fd, NS_GET_USERNS);
	struct stat its, own;

	if (owner < 0 || fstat(owner, &its) || stat("/proc/self/ns/user", &own) || its.st_ino == own.st_ino)
		return 0;
	if (setns(owner, CLONE_NEWUSER))
		return gn_fail(err, -errno, "cannot enter the user namespace of the network: %m");
	return gn_capabilities_keep_across_exec(err);
}
