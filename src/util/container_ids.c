/* SPDX-License-Identifier: MIT */
#include "util/container_ids.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "util/privileges.h"
#include "util/spawn.h"
#include "util/user_namespace.h"

/* Root's containers use a block of the unassigned range at GN_NODE_UID, above the IDs of nodes and daemons.
 */
#define ROOT_BLOCK (GN_NODE_UID + UINT32_C(0x0f000000))

/* ---- choosing the IDs ---- */

/* If the caller's user namespace lacks ROOT_BLOCK, use the end of its largest extent. The last ID becomes
 * root, so that the other IDs keep their numbers in the usual namespace of 65,536 IDs. */
static struct gn_id_range range_of_root(const char *map)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(map, "re");
	struct gn_id_range best = { 0 };

	for (uint32_t first, count; f && fscanf(f, "%u %*u %u", &first, &count) == 2;) {
		const uint32_t last = first + count - 1;
		const uint32_t others = last ? GN_MIN(last - GN_MAX(first, 1u), GN_CONTAINER_IDS) : 0;

		if (first <= ROOT_BLOCK && last >= ROOT_BLOCK + GN_CONTAINER_IDS)
			return (struct gn_id_range){ ROOT_BLOCK, ROOT_BLOCK + 1, GN_CONTAINER_IDS };
		if (!best.root || others > best.count)
			best = (struct gn_id_range){ last, last - others, others };
	}
	return best;
}

/* Return the first range in the file @path that is large enough, or else the largest; see subuid(5). */
static struct gn_id_range subordinate_range(const char *path, const char *user, uint32_t own)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	struct gn_id_range best = { .root = own };
	char line[512], owner[256], number[16];

	snprintf(number, sizeof(number), "%u", geteuid());
	while (f && fgets(line, sizeof(line), f)) {
		unsigned long long first, count;

		if (sscanf(line, "%255[^:]:%10llu:%10llu", owner, &first, &count) != 3 ||
		    (strcmp(owner, user) && strcmp(owner, number)))
			continue;
		count = GN_MIN(count, (unsigned long long)GN_CONTAINER_IDS);
		if (first && first < UINT32_MAX - count && (own < first || own >= first + count) &&
		    count > best.count)
			best = (struct gn_id_range){ own, (uint32_t)first, (uint32_t)count };
	}
	return best;
}

static int find_subordinate(struct gn_container_ids *ret, struct gn_err *err)
{
	const struct passwd *account = getpwuid(geteuid());
	const char *user = account ? account->pw_name : "USER";

	ret->users = subordinate_range("/etc/subuid", user, geteuid());
	ret->groups = subordinate_range("/etc/subgid", user, getegid());
	if (!ret->users.count || !ret->groups.count)
		return gn_fail(err, -ENOENT,
			       "%s has no range for this user; add an unused one with `sudo usermod "
			       "--add-subuids FIRST-LAST --add-subgids FIRST-LAST %s`",
			       ret->users.count ? "/etc/subgid" : "/etc/subuid", user);
	GN_CLEANUP(gn_close_p) int trial = gn_container_namespace_new(ret, err);

	return GN_MIN(trial, 0);
}

int gn_container_ids_find(struct gn_container_ids *ret, struct gn_err *err)
{
	if (!geteuid()) {
		ret->users = range_of_root("/proc/self/uid_map");
		ret->groups = range_of_root("/proc/self/gid_map");
		return ret->users.count
			       ? 0
			       : gn_fail(err, -ENOENT,
					 "gossipnet was started in a user namespace without further IDs");
	}
	const int r = find_subordinate(ret, err);

	if (r)
		*ret = (struct gn_container_ids){ .users.root = geteuid(), .groups.root = getegid() };
	return r;
}

/* ---- namespaces ---- */

/* /proc/sys belongs to the machine's root, whichever ID that user has in the caller's namespace. */
static bool is_root_of_machine(uint32_t uid)
{
	struct stat st;

	return !uid && (stat("/proc/sys", &st) || !st.st_uid);
}

int gn_container_namespace_new(const struct gn_container_ids *ids, struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "a process in a new user namespace",
					    .clone_flags = CLONE_NEWUSER,
					    .death_signal = SIGKILL,
					    .block_signals = true };
	char path[48];

	if (is_root_of_machine(ids->users.root))
		return gn_fail(
			err, -EPERM,
			"root in a container would be root on the machine, because this user namespace "
			"has no other ID; start gossipnet outside the namespace");
	const pid_t holder = gn_spawn(&o, err);

	if (holder < 0)
		return holder;
	while (holder == 0)
		pause();
	int r = gn_user_namespace_map(holder, ids, false, err);

	snprintf(path, sizeof(path), "/proc/%d/ns/user", (int)holder);
	if (!r && (r = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		r = gn_fail(err, -errno, "cannot open the user namespace of containers: %m");
	gn_kill_and_reap(holder);
	return r;
}

struct call {
	int userns;
	pid_t parent;
	int (*function)(const void *context, struct gn_err *err);
	const void *context;
};

static int call_as_root(const void *context, struct gn_err *err)
{
	const struct call *c = context;

	/* A namespace with a single ID denies setgroups(). */
	if (setns(c->userns, CLONE_NEWUSER) || (setgroups(0, NULL) && errno != EPERM) || setresgid(0, 0, 0) ||
	    setresuid(0, 0, 0))
		return gn_fail(err, -errno, "cannot become root in the user namespace of containers: %m");
	const int r = gn_die_with_parent(c->parent, err);

	return r ? r : c->function(c->context, err);
}

int gn_run_as_container_root(const struct gn_container_ids *ids,
			     int (*function)(const void *context, struct gn_err *err), const void *context,
			     struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int userns = gn_container_namespace_new(ids, err);
	const struct call c = { userns, getpid(), function, context };

	return userns < 0 ? userns : gn_run_in_child(call_as_root, &c, err);
}
