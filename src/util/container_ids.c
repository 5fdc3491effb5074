/* SPDX-License-Identifier: MIT */
#include "util/container_ids.h"

#include <fcntl.h>
#include <pwd.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "util/privileges.h"
#include "util/spawn.h"
#include "util/sysctl.h"

/* Root's containers use a block of the unassigned range at GN_NODE_UID, above the IDs of nodes and daemons.
 */
#define ROOT_BLOCK (GN_NODE_UID + UINT32_C(0x0f000000))

/* ---- slots ---- */

/* Large IDs borrow these slots. systemd reserves the numbers for transient users, so images do not use them.
 */
enum { SPARE_FIRST = 61184, SPARE_COUNT = 2816 };

static uint32_t slot_on_machine(const struct gn_id_range *range, uint32_t slot)
{
	return slot ? range->first + slot - 1 : range->root;
}

uint32_t gn_id_in_slot(const struct gn_id_range *range, uint32_t slot)
{
	for (uint32_t i = 0; i < range->n_moved; i++)
		if (range->moved[i].slot == slot)
			return range->moved[i].id;
	return slot;
}

uint32_t gn_id_on_machine(const struct gn_id_range *range, uint32_t id)
{
	for (uint32_t i = 0; i < range->n_moved; i++)
		if (range->moved[i].id == id)
			return slot_on_machine(range, range->moved[i].slot);
	return id <= range->count && gn_id_in_slot(range, id) == id ? slot_on_machine(range, id) : GN_NO_ID;
}

/* The slot depends only on the ID, so files in layers and bind mounts have the same owner in every run. */
uint32_t gn_id_usual_slot(const struct gn_id_range *range, uint32_t id)
{
	if (id <= range->count || id == GN_NO_ID)
		return id;
	return range->count < SPARE_FIRST + SPARE_COUNT ? GN_NO_ID : SPARE_FIRST + id % SPARE_COUNT;
}

static void move_id(struct gn_id_range *range, uint32_t id, uint32_t slot)
{
	uint32_t i = range->n_moved++;

	for (; i && range->moved[i - 1].slot > slot; i--)
		range->moved[i] = range->moved[i - 1];
	range->moved[i] = (struct gn_moved_id){ id, slot };
}

bool gn_id_add(struct gn_id_range *range, uint32_t id)
{
	uint32_t slot = gn_id_usual_slot(range, id);

	if (gn_id_on_machine(range, id) != GN_NO_ID)
		return true;
	if (slot == GN_NO_ID || range->n_moved == GN_MOVED_IDS_MAX)
		return false;
	while (gn_id_in_slot(range, slot) != slot)
		slot = SPARE_FIRST + (slot + 1 - SPARE_FIRST) % SPARE_COUNT;
	move_id(range, id, slot);
	return true;
}

bool gn_id_keep_own(struct gn_id_range *range)
{
	const uint32_t slot = gn_id_usual_slot(range, range->root);

	if (slot && slot != GN_NO_ID) {
		move_id(range, range->root, 0);
		move_id(range, 0, slot);
	}
	return slot != GN_NO_ID;
}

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
			return (struct gn_id_range){ .root = ROOT_BLOCK,
						     .first = ROOT_BLOCK + 1,
						     .count = GN_CONTAINER_IDS };
		if (!best.root || others > best.count)
			best = (struct gn_id_range){ .root = last, .first = last - others, .count = others };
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
			best = (struct gn_id_range){ .root = own,
						     .first = (uint32_t)first,
						     .count = (uint32_t)count };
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

/* Run newuidmap or newgidmap, which take the fields of the map as arguments. */
static int map_with_program(const char *program, pid_t pid, const char *map, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *words = gn_format("%d %s", (int)pid, map);
	GN_CLEANUP(gn_free_p) const char **argv = gn_alloc(strlen(words), sizeof(*argv));
	char message[160] = "", *rest = words;
	int pipes[3] = { -1, -1, -1 };
	const struct gn_spawn_options o = { .name = program,
					    .stdio = (const int[]){ GN_STDIO_NULL, GN_STDIO_NULL,
								    GN_STDIO_PIPE },
					    .ret_pipes = pipes };

	argv[0] = program;
	for (size_t i = 1; rest; i++)
		argv[i] = strsep(&rest, " \n");
	const pid_t child = gn_spawn_program(&o, argv, NULL);

	if (child < 0)
		return gn_fail(err, child, "cannot start %s (%s); install the package uidmap", program,
			       strerror(-child));
	GN_CLEANUP(gn_close_p) int errors = pipes[STDERR_FILENO];

	if (!gn_reap(child))
		return 0;
	if (prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) > 0)
		return gn_fail(err, -EPERM,
			       "%s cannot work under no_new_privs; start gossipnet without that restriction",
			       program);
	const bool explained = read(errors, message, sizeof(message) - 1) > 0;

	return gn_fail(err, -EPERM, "%s failed (%.*s); see subuid(5)", program, (int)strcspn(message, "\n"),
		       explained ? message : "no message");
}

/* Write the map in the format of user_namespaces(7). */
static void write_map(const void *context, FILE *f)
{
	const struct gn_id_range *range = context;

	fprintf(f, "%u %u 1", gn_id_in_slot(range, 0), range->root);
	for (uint32_t i = 0, next = 1; i <= range->n_moved; i++) {
		const uint32_t end = i < range->n_moved ? range->moved[i].slot : range->count + 1;

		if (next < end)
			fprintf(f, "\n%u %u %u", next, slot_on_machine(range, next), end - next);
		if (end && i < range->n_moved)
			fprintf(f, "\n%u %u 1", range->moved[i].id, slot_on_machine(range, end));
		next = end + 1;
	}
}

static void write_identity_map(const void *context, FILE *f)
{
	const struct gn_id_range *range = context;

	fprintf(f, "%u %u 1", range->root, range->root);
	if (range->count)
		fprintf(f, "\n%u %u %u", range->first, range->first, range->count);
}

/* @kind is "uid" or "gid". */
static int map_range(pid_t pid, const char *kind, const struct gn_id_range *ids, bool keep_numbers,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *map = gn_write_to_string(keep_numbers ? write_identity_map : write_map, ids);
	char path[48], program[16];

	snprintf(path, sizeof(path), "/proc/%d/%s_map", (int)pid, kind);
	snprintf(program, sizeof(program), "new%smap", kind);
	const int r = gn_sysctl_write(path, map);

	if (r == -EPERM && ids->count && geteuid())
		return map_with_program(program, pid, map, err);
	return r ? gn_fail(err, r, "cannot map the IDs of containers (%s_map): %s", kind, strerror(-r)) : 0;
}

int gn_user_namespace_map(pid_t pid, const struct gn_container_ids *ids, bool keep_numbers,
			  struct gn_err *err)
{
	char path[48];

	/* Without this, the kernel does not let an ordinary user map even the user's own group. */
	snprintf(path, sizeof(path), "/proc/%d/setgroups", (int)pid);
	if (!ids->groups.count)
		gn_sysctl_write(path, "deny");
	const int r = map_range(pid, "uid", &ids->users, keep_numbers, err);

	return r ? r : map_range(pid, "gid", &ids->groups, keep_numbers, err);
}

/* /proc/sys belongs to the machine's root, whichever ID that user has in the caller's namespace. */
static bool is_root_of_machine(uint32_t uid)
{
	struct stat st;

	return !uid && (stat("/proc/sys", &st) || !st.st_uid);
}

int gn_user_namespace_new(int (*map)(pid_t pid, const void *context, struct gn_err *err), const void *context,
			  struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "a process in a new user namespace",
					    .clone_flags = CLONE_NEWUSER,
					    .death_signal = SIGKILL,
					    .block_signals = true };
	const pid_t holder = gn_spawn(&o, err);
	char path[48];

	while (holder == 0)
		pause();
	int r = holder < 0 ? holder : map(holder, context, err);

	snprintf(path, sizeof(path), "/proc/%d/ns/user", (int)holder);
	if (!r && (r = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		r = gn_fail(err, -errno, "cannot open the user namespace of containers: %m");
	gn_kill_and_reap(holder);
	return r;
}

static int map_container(pid_t pid, const void *ids, struct gn_err *err)
{
	return gn_user_namespace_map(pid, ids, false, err);
}

int gn_container_namespace_new(const struct gn_container_ids *ids, struct gn_err *err)
{
	if (is_root_of_machine(ids->users.root))
		return gn_fail(
			err, -EPERM,
			"root in a container would be root on the machine, because this user namespace "
			"has no other ID; start gossipnet outside the namespace");
	return gn_user_namespace_new(map_container, ids, err);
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

	if (setns(c->userns, CLONE_NEWUSER))
		return gn_fail(err, -errno, "cannot become root in the user namespace of containers: %m");
	int r = gn_switch_user(&(struct gn_user){ .is_required = true }, err);

	if (r == 0)
		r = gn_die_with_parent(c->parent, err);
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
