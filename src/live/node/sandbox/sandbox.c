/* SPDX-License-Identifier: MIT */
/* Creates the sandbox of a node, and starts programs and commands in it. */
#include "live/node/sandbox/sandbox.h"
#include "live/node/faults/clock/tracer.h"

#include <sched.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "live/net/sysctls.h"
#include "live/node/container/container.h"
#include "live/node/faults/setup.h"
#include "live/node/shared.h"
#include "live/node/shm.h"
#include "util/compat.h"
#include "util/priority.h"
#include "util/user_namespace.h"
#include "util/observer.h"

#define FILE_SIZE_MAX (UINT64_C(1) << 30) /* maximum size of a file that a program writes, in bytes */

/* The machine's /dev/mqueue shows the queues of the machine's IPC namespace. A process that has just entered
 * a nested user namespace can mount only in a new mount namespace. */
static int mount_message_queues(bool is_nested, struct gn_err *err)
{
	if (access("/dev/mqueue", F_OK) < 0)
		return 0;
	if ((is_nested && unshare(CLONE_NEWNS) < 0) ||
	    (mount("mqueue", "/dev/mqueue", "mqueue", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0 &&
	     errno != ENODEV))
		return gn_fail(err, -errno, "cannot mount /dev/mqueue in the node: %m");
	return 0;
}

int gn_sandbox_enter(const struct gn_topology *t, uint32_t node, const struct gn_enter *e, const char *result,
		     struct gn_program_user *ret_user, int *ret_dir, struct gn_err *err)
{
	gn_priority_restore_timer_slack();
	if (gn_container_of(t, node)) {
		*ret_user = (struct gn_program_user){ 0, 0 };
		gn_shm_close();
		return gn_container_enter(t, node, e, result, ret_dir, err);
	}
	const uint32_t runner = t->nodes[node].program ? gn_runner_of(t, node) : t->gossip.n_runners + node;
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/nodes/%s", result, e->node);
	int r = gn_enter_namespaces(e, err);

	if (r == 0)
		r = gn_program_user(gn_exec_settings(t, node), runner, ret_user, err);
	GN_CLEANUP(gn_close_p) int settings = -1;

	if (r == 0)
		r = gn_intercept_open(&t->nodes[node], result, &settings, err);
	if (r == 0)
		r = gn_node_mounts_setup(t, node, dir, ret_user, e->hosts, ret_dir, err);
	gn_shm_close();
	if (r == 0)
		r = gn_intercept_mount(&t->nodes[node], settings, ret_user, err);
	if (r < 0)
		return r;
	const bool has_one_user = geteuid() != 0;

	gn_sysctls_allow_unprivileged(&t->nodes[gn_network_owner(t, node)]);
	r = gn_sysctls_new_ipc_namespace(&t->nodes[node], err);
	if (r == 0)
		r = mount_message_queues(has_one_user && !geteuid(), err);
	/* An ordinary user cannot become another user, but can appear as one. */
	if (r == 0 && has_one_user && (geteuid() != ret_user->uid || getegid() != ret_user->gid))
		r = gn_user_namespace_rename(ret_user->uid, ret_user->gid, err);
	return r;
}

/* Keep only the PATH entries that this user can search. Otherwise a missing command fails with EACCES
 * instead of ENOENT. */
static void set_path(const char *path)
{
	GN_CLEANUP(gn_free_p) char *all = gn_format("%s:" GN_PROGRAM_OWN_BIN, path);
	GN_CLEANUP(gn_free_p) char *usable = gn_alloc(1, strlen(all) + 2);

	for (char *rest = all, *dir; (dir = strsep(&rest, ":"));) {
		if (access(dir, X_OK) < 0)
			continue;
		strcat(usable, *usable ? ":" : "");
		strcat(usable, dir);
	}
	setenv("PATH", usable, 1);
}

static void set_variable(void *context GN_UNUSED, const char *name, const char *value)
{
	setenv(name, value, 1);
}

static void set_variables(const struct gn_topology *t, uint32_t node, const char *event)
{
	static const char *const kept[] = { "PATH", "LANG", "LC_ALL", "LC_CTYPE", "TZ" };
	const char *values[GN_ARRAY_LEN(kept)];
	const struct gn_program *program = t->nodes[node].variables ?: gn_exec_settings(t, node);
	struct gn_node_variables own;

	for (size_t i = 0; i < GN_ARRAY_LEN(kept); i++)
		values[i] = getenv(kept[i]);
	clearenv();
	for (size_t i = 0; i < GN_ARRAY_LEN(kept); i++)
		if (values[i])
			setenv(kept[i], values[i], 1);
	set_path(getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin");
	setenv("HOME", GN_PROGRAM_HOME, 1);
	gn_node_variables(t, node, &own);
	for (size_t i = 0; i < GN_ARRAY_LEN(own.all); i++)
		setenv(own.all[i].name, own.all[i].text, 1);
	gn_group_variables(t, node, set_variable, NULL);
	if (t->nodes[node].program) {
		setenv("ANTITHESIS_OUTPUT_DIR", GN_PROGRAM_INBOX, 1);
		setenv("ANTITHESIS_SDK_LOCAL_OUTPUT", GN_PROGRAM_INBOX "/" GN_INBOX_SDK_FILE, 1);
	}
	for (uint32_t i = 0; i < program->n_environment; i++)
		setenv(program->environment[i].name, program->environment[i].text, 1);
	if (t->nodes[node].program)
		setenv(GN_API_VARIABLE, GN_API_SOCKET, 1);
	if (event)
		setenv("EVENT", event, 1);
}

/* In virtual time, the number of probes must not change the random numbers of the program or a command. */
static uint64_t role_of(const struct gn_topology *t, uint32_t node, gn_strv words)
{
	enum { OTHER, PROGRAM, COMMAND };

	for (uint32_t i = 0; t->draws_by_name && i < gn_all_commands(t); i++)
		if (words == t->commands[i].argv)
			return COMMAND;
	return t->nodes[node].program && words == t->nodes[node].program->command ? PROGRAM : OTHER;
}

pid_t gn_sandbox_spawn(const struct gn_topology *t, uint32_t node, gn_strv words, const int stdio[3],
		       const char *event)
{
	const int monitor = gn_intercept_start_monitor();

	gn_observer_ask(GN_OBSERVER_ROLE, role_of(t, node, words));
	if (gn_container_of(t, node))
		return monitor < 0 ? monitor : gn_container_spawn(t, node, words, stdio, event);
	const struct gn_spawn_options o = { .name = words[0],
					    .new_session = !gn_priority_shares_session(),
					    .new_group = true,
					    .stdio = stdio,
					    .keep = GN_FDS(0, 1, 2, gn_intercept_socket()) };
	const char *dir = gn_node_work_dir(t, node);
	const pid_t pid = monitor < 0 ? monitor : gn_spawn(&o, NULL);
	struct gn_err err;

	if (pid)
		return pid;
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){ FILE_SIZE_MAX, FILE_SIZE_MAX });
	set_variables(t, node, event);
	mkdir(GN_PROGRAM_HOME, 0755);
	if (mkdir(GN_PROGRAM_LOCKS, 0700) == 0)
		chmod(GN_PROGRAM_LOCKS, 01777);
	if (chdir(dir) < 0 && (t->nodes[node].program || chdir(GN_PROGRAM_HOME) < 0))
		dprintf(STDERR_FILENO, "cannot change to the directory %s: %m\n", dir);
	const int status = gn_intercept_apply(false, &err) < 0
				   ? 126
				   : gn_enter_exec((char *const *)words, gn_clock_execvp, &err);

	dprintf(STDERR_FILENO, "%s\n", err.text);
	_exit(status);
}
