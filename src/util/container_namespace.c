/* SPDX-License-Identifier: MIT */
/* Creates the user namespaces that apply the containers' ID mapping, for a container or for one function call
 * as its root. */
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "util/container_ids.h"
#include "util/privileges.h"
#include "util/spawn.h"
#include "util/sysctl.h"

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
			fprintf(f, "\n%u %u %u", next, gn_slot_on_machine(range, next), end - next);
		if (end && i < range->n_moved)
			fprintf(f, "\n%u %u 1", range->moved[i].id, gn_slot_on_machine(range, end));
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
	if (ids->users.count != GN_ALL_IDS && is_root_of_machine(ids->users.root))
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
