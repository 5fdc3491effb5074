/* SPDX-License-Identifier: MIT */
#include "live/environment/task_mounts.h"

#include <mntent.h>
#include <sched.h>
#include <string.h>

#include "util/mount.h"
#include "util/compat.h"
#include "util/util.h"

#define CGROUPS "/sys/fs/cgroup"
#define FLAGS	(MS_NOSUID | MS_NODEV | MS_NOEXEC)

/* A failure matters only to a topology with limits, and gn_cgroups_check() then reports it. */
static void open_cgroups(void)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");

	for (const struct mntent *m; mounts && (m = getmntent(mounts));)
		if (!strncmp(m->mnt_type, "cgroup", strlen("cgroup")) && hasmntopt(m, "ro"))
			mount(NULL, m->mnt_dir, NULL, MS_REMOUNT | MS_BIND | FLAGS, NULL);
	if (mounts)
		endmntent(mounts);
}

static int remount(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int cgroups = gn_mount_clone(CGROUPS);

	if (mount("proc", "/proc", "proc", FLAGS, NULL) < 0 || umount2("/sys", MNT_DETACH) < 0 ||
	    mount("sysfs", "/sys", "sysfs", FLAGS | MS_RDONLY, NULL) < 0)
		return -errno;
	return cgroups < 0 ? 0 : gn_mount_attach(gn_steal_fd(&cgroups), CGROUPS);
}

int gn_task_remount(struct gn_err *err)
{
	const char *value = getenv(GN_REMOUNT_VARIABLE);

	if (!value || strcmp(value, "1"))
		return 0;
	unsetenv(GN_REMOUNT_VARIABLE); /* nodes may run gossipnet too */
	const int r = remount();

	if (r < 0)
		return gn_fail(err, -EPERM, "cannot mount /proc and /sys in this container: %s; %s",
			       strerror(-r),
			       r == -EACCES ? "AppArmor or SELinux confines it; " GN_APPARMOR_REMEDY
					    : "give it the capability SYS_ADMIN");
	open_cgroups();
	return 0;
}
