/* SPDX-License-Identifier: MIT */
/* Reads the state of gossipnet's own cgroups: where they are mounted, and which limits they impose. */
#include <limits.h>
#include <mntent.h>
#include <string.h>

#include "live/process/cgroups.h"
#include "util/sysctl.h"

/* Like gn_sysctl_read(), for a file in @dir. */
uint64_t gn_cgroup_read_number(const char *dir, const char *file, const char *key, uint64_t fallback)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, file);

	return gn_sysctl_read(path, key, fallback);
}

bool gn_cgroup_has_word(const char *dir, const char *file, const char *word)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, file);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	char one[64];
	bool found = false;

	while (f && !found && fscanf(f, "%63s", one) == 1)
		found = !strcmp(one, word);
	return found;
}

/* Return the mount point of a controller, which the caller frees, or NULL. @ret_version: 1 or 2. */
char *gn_cgroup_find_mount(const char *controller, int *ret_version)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	struct mntent *m;
	char *found = NULL;

	while (mounts && !found && (m = getmntent(mounts))) {
		bool is_v1 = !strcmp(m->mnt_type, "cgroup") && hasmntopt(m, controller);
		bool is_v2 = !strcmp(m->mnt_type, "cgroup2") &&
			     gn_cgroup_has_word(m->mnt_dir, "cgroup.controllers", controller);

		if (!is_v1 && !is_v2)
			continue;
		*ret_version = is_v1 ? 1 : 2;
		found = gn_strdup(m->mnt_dir);
	}
	if (mounts)
		endmntent(mounts);
	return found;
}

/* ---- limits of this process ---- */

/* Return whether the comma-separated @list contains @name. The empty list contains only "". */
static bool is_listed(char *list, const char *name)
{
	while (list)
		if (!strcmp(strsep(&list, ","), name))
			return true;
	return false;
}

/* Return this process's cgroup directory below @mount, which may be NULL. Lines have the form
 * "NUMBER:CONTROLLERS:PATH"; version 2 lists no controllers. */
char *gn_cgroup_own_dir(const char *mount, const char *controller, int version)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = mount ? fopen("/proc/self/cgroup", "re") : NULL;
	const char *listed = version == 1 ? controller : "";
	char line[PATH_MAX], *found = NULL;

	while (f && !found && fgets(line, sizeof(line), f)) {
		char *rest = line;

		if (strsep(&rest, ":") && is_listed(strsep(&rest, ":"), listed) && rest)
			found = gn_format("%s%s", mount, strcmp(rest, "/\n") ? strsep(&rest, "\n") : "");
	}
	return found;
}

/* Return the smallest remaining allowance of this process's cgroup and its ancestors. @limit: the limit
 * file for each version. @used: the usage file, or NULL to assume no usage. */
static uint64_t least_left(const char *controller, const char *const limit[2], const char *used)
{
	int version = 0;
	GN_CLEANUP(gn_free_p) char *mount = gn_cgroup_find_mount(controller, &version);
	GN_CLEANUP(gn_free_p)
	char *dir = gn_cgroup_own_dir(mount, controller, version);
	uint64_t least = UINT64_MAX;

	for (; dir && strlen(dir) >= strlen(mount); *strrchr(dir, '/') = '\0') {
		const uint64_t most = gn_cgroup_read_number(dir, limit[version - 1], "", UINT64_MAX);
		const uint64_t taken = used ? gn_cgroup_read_number(dir, used, "", 0) : 0;

		least = GN_MIN(least, most > taken ? most - taken : 0);
	}
	return least;
}

uint64_t gn_cgroups_own_processes(void)
{
	return least_left("pids", (const char *[]){ "pids.max", "pids.max" }, "pids.current");
}

uint64_t gn_cgroups_own_memory(void)
{
	return least_left("memory", (const char *[]){ "memory.limit_in_bytes", "memory.max" }, NULL);
}

/* Read a counter that excludes the cgroups below. Without a cgroup namespace, a container's mount has only
 * the end of the path. */
static uint64_t count_own(const char *controller, const char *file, const char *older_file, const char *key)
{
	int version = 0;
	GN_CLEANUP(gn_free_p) char *mount = gn_cgroup_find_mount(controller, &version);
	GN_CLEANUP(gn_free_p)
	char *own = gn_cgroup_own_dir(mount, controller, version);
	const char *dir = own && access(own, F_OK) ? mount : own;

	return dir ? gn_cgroup_read_number(dir, file, key, gn_cgroup_read_number(dir, older_file, key, 0))
		   : 0;
}

struct gn_cgroup_events gn_cgroups_own_events(void)
{
	return (struct gn_cgroup_events){
		.oom_kills = count_own("memory", "memory.events.local", "memory.oom_control", "oom_kill "),
		.refused_forks = count_own("pids", "pids.events.local", "pids.events", "max "),
	};
}

/* Version 2 has "QUOTA PERIOD" or "max PERIOD" in one file. In version 1, a quota of -1 is no limit. */
uint64_t gn_cgroups_own_cpus(void)
{
	int version = 0;
	GN_CLEANUP(gn_free_p) char *mount = gn_cgroup_find_mount("cpu", &version);
	GN_CLEANUP(gn_free_p) char *dir = gn_cgroup_own_dir(mount, "cpu", version);
	uint64_t least = UINT64_MAX;

	for (; dir && strlen(dir) >= strlen(mount); *strrchr(dir, '/') = '\0') {
		const uint64_t quota =
			gn_cgroup_read_number(dir, version == 1 ? "cpu.cfs_quota_us" : "cpu.max", "", 0);
		const uint64_t period = version == 1 ? gn_cgroup_read_number(dir, "cpu.cfs_period_us", "", 0)
						     : gn_cgroup_read_number(dir, "cpu.max", " ", 0);

		if (quota && quota != UINT64_MAX && period)
			least = GN_MIN(least, (quota + period - 1) / period);
	}
	return least;
}

gn_dur gn_cgroup_read_throttled(const char *dir, int version)
{
	return version == 1 ? gn_cgroup_read_number(dir, "cpu.stat", "throttled_time ", 0)
			    : gn_cgroup_read_number(dir, "cpu.stat", "throttled_usec ", 0) * GN_USEC;
}

gn_dur gn_cgroups_own_throttled(void)
{
	int version = 0;
	GN_CLEANUP(gn_free_p) char *mount = gn_cgroup_find_mount("cpu", &version);
	GN_CLEANUP(gn_free_p) char *dir = gn_cgroup_own_dir(mount, "cpu", version);
	gn_dur sum = 0;

	for (; dir && strlen(dir) >= strlen(mount); *strrchr(dir, '/') = '\0')
		sum += gn_cgroup_read_throttled(dir, version);
	return sum;
}
