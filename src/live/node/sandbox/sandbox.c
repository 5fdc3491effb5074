/* SPDX-License-Identifier: MIT */
#include "live/node/sandbox/sandbox.h"
#include "live/node/faults/clock/tracer.h"

#include <fcntl.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "live/net/sysctls.h"
#include "live/node/container/container.h"
#include "live/node/faults/setup.h"
#include "live/node/shared.h"
#include "live/node/shm.h"
#include "util/compat.h"
#include "util/mount.h"
#include "util/priority.h"
#include "util/user_namespace.h"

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
	int r = gn_enter(e, err);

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

int gn_die_with_parent_fd(int parent, struct gn_err *err)
{
	if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot set the parent death signal: %m");
	return gn_wait_for(parent, POLLIN, 0)
		       ? gn_fail(err, -ESRCH,
				 "cannot start the node's process because the parent process has exited")
		       : 0;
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
	for (uint32_t i = 0; i < program->n_environment; i++)
		setenv(program->environment[i].name, program->environment[i].text, 1);
	if (t->nodes[node].program)
		setenv(GN_API_VARIABLE, GN_API_SOCKET, 1);
	if (event)
		setenv("EVENT", event, 1);
}

pid_t gn_sandbox_spawn(const struct gn_topology *t, uint32_t node, gn_strv words, const int stdio[3],
		       const char *event)
{
	const int monitor = gn_intercept_start_monitor();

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

/* ---- gossipnet exec ---- */

/*
 * Join the mount namespace of the node's program. Keep the working directory if it exists there. @ret_proc
 * receives a clone of the caller's /proc, or a negative errno.
 */
static int join_program(const struct gn_enter *e, int *ret_proc, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = realpath(".", NULL);

	*ret_proc = unshare(CLONE_NEWNS) < 0 ? -errno : gn_mount_clone("/proc");
	if (setns(e->hosts, CLONE_NEWNS) < 0)
		return gn_fail(err, -errno, "cannot enter the mount namespace of node %s: %m", e->node);
	return !dir || chdir(dir) == 0 || chdir("/") == 0
		       ? 0
		       : gn_fail(err, -errno, "cannot change to the directory /: %m");
}

/* Replace the program's /proc, in which this process does not appear. Mounting a new one needs capabilities
 * over the PID namespace, which a rootless run lacks. */
static bool restore_proc(int clone)
{
	return mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) == 0 ||
	       (clone >= 0 && gn_mount_attach(clone, "/proc") == 0);
}

/* Take the host name from the /etc/hostname of the node's program. */
static int adopt_host_name(const char *node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open("/etc/hostname", O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
	char text[HOST_NAME_MAX + 1] = "";
	const char *name = fd >= 0 && read(fd, text, HOST_NAME_MAX) > 0 ? text : node;

	return sethostname(name, strcspn(name, "\n")) < 0
		       ? gn_fail(err, -errno, "cannot set the host name of node %s: %m", node)
		       : 0;
}

/*
 * Stand in for the child @command until it exits. This process never stops, because a PID namespace cannot
 * end before all its processes have been reaped. As the leader of a session, it gets the signals that are
 * sent to its whole group; otherwise, only those of the terminal reach the command directly. Unless @terminal
 * is -1, the command has its own group, which borrows that terminal while it runs.
 */
static _Noreturn void stand_in_for(pid_t command, const sigset_t *signals, int terminal)
{
	const bool leads = getsid(0) == getpid();
	siginfo_t s = { .si_signo = 0 };
	int status;

	gn_close_all_but(GN_FDS(terminal));
	for (;;) {
		if (sigwaitinfo(signals, &s) == SIGCONT && tcgetpgrp(terminal) == getpgrp())
			tcsetpgrp(terminal, command);
		if (s.si_signo != SIGCHLD &&
		    (leads ? s.si_signo == SIGHUP || getpgid(command) != getpid() : s.si_code != SI_KERNEL))
			kill(getpgid(command) == command ? -command : command, s.si_signo);
		s.si_signo = 0;
		if (waitpid(command, &status, WNOHANG | WUNTRACED) != command)
			continue;
		if (WIFSTOPPED(status) && WSTOPSIG(status) == SIGSTOP) /* the node is paused */
			continue;
		if (tcgetpgrp(terminal) == command)
			tcsetpgrp(terminal, getpgrp());
		if (!WIFSTOPPED(status))
			_exit(gn_exit_status(status));
		if (leads) /* no shell would continue the command */
			kill(getpid(), SIGCONT);
		else /* the user's shell waits for the client */
			kill(getppid(), SIGSTOP);
	}
}

/* Continue as a child in the PID namespace @pids. */
static int join_pids(int pids, const char *node, struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "the command beside the node's program",
					    .clone_flags = CLONE_NEWNS };
	GN_CLEANUP(gn_close_p) int parent = pidfd_open(getpid(), 0);
	/* A shell needs a foreground process group that it can see. */
	const int terminal =
		isatty(STDOUT_FILENO) && tcgetpgrp(STDIN_FILENO) == getpgrp() ? STDIN_FILENO : -1;
	sigset_t all;

	signal(SIGCHLD, SIG_DFL); /* the tracer of clock faults has turned off the reports of stops */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	if (setns(pids, CLONE_NEWPID) < 0)
		return gn_fail(err, -errno, "cannot enter the PID namespace of node %s: %m", node);
	const pid_t pid = gn_spawn(&o, err);

	if (pid > 0)
		stand_in_for(pid, &all, terminal);
	if (pid == 0 && terminal >= 0 && setpgid(0, 0) == 0)
		tcsetpgrp(terminal, getpid());
	if (pid == 0 && !restore_proc(-1))
		return gn_fail(err, -errno, "cannot mount /proc for a command in node %s: %m", node);
	return pid < 0 ? pid : gn_die_with_parent_fd(parent, err);
}

/* In the program's /proc, process 1 is its supervisor. */
static int join_ipc(const char *node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int ns = open("/proc/1/ns/ipc", O_RDONLY | O_CLOEXEC);

	/* The supervisor may just have exited. */
	return (ns < 0 ? errno == ENOENT : setns(ns, CLONE_NEWIPC) == 0)
		       ? 0
		       : gn_fail(err, -errno, "cannot enter the IPC namespace of node %s: %m", node);
}

int gn_sandbox_join(const struct gn_enter *e, struct gn_err *err)
{
	if (e->hosts < 0 || ioctl(e->hosts, NS_GET_NSTYPE) != CLONE_NEWNS)
		return gn_enter(e, err);
	GN_CLEANUP(gn_close_p) int proc = -1;
	int r = join_program(e, &proc, err);
	const bool is_stopped = access("/proc/1/ns/mnt", F_OK) < 0 && errno == ENOENT;
	GN_CLEANUP(gn_close_p)
	int pids = e->shares_pids && !is_stopped ? open("/proc/1/ns/pid", O_RDONLY | O_CLOEXEC) : -1;

	if (r == 0 && !is_stopped)
		r = gn_clock_join(err) ?: join_ipc(e->node, err);
	if (r == 0)
		r = gn_enter_namespaces(e, err);
	if (r == 0)
		r = adopt_host_name(e->node, err);
	if (r == 0 && !restore_proc(proc))
		r = gn_fail(err, -errno, "cannot mount /proc for a command in node %s: %m", e->node);
	setenv(GN_API_VARIABLE, GN_API_SOCKET, 1);
	if (r == 0)
		r = gn_disk_join(err);
	if (r == 0 && pids >= 0)
		r = join_pids(pids, e->node, err);
	return r < 0 ? r : gn_intercept_apply(false, err);
}
