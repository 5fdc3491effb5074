/* SPDX-License-Identifier: MIT */
/* Moves a command of `gossipnet exec` into the existing sandbox of a node's program. */
#include <fcntl.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>

#include "live/node/faults/setup.h"
#include "live/node/sandbox/sandbox.h"
#include "util/compat.h"
#include "util/mount.h"

/* Join the mount namespace of the node's program. Keep the working directory if it exists there. */
static int join_program(const struct gn_enter *e, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = realpath(".", NULL);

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
	GN_CLEANUP(gn_close_p) int proc = unshare(CLONE_NEWNS) < 0 ? -errno : gn_mount_clone("/proc");
	int r = join_program(e, err);
	const bool is_stopped = access("/proc/1/ns/mnt", F_OK) < 0 && errno == ENOENT;
	GN_CLEANUP(gn_close_p)
	int pids = e->shares_pids && !is_stopped ? open("/proc/1/ns/pid", O_RDONLY | O_CLOEXEC) : -1;

	if (r == 0 && !is_stopped)
		r = (e->is_debugger ? 0 : gn_clock_join(err)) ?: join_ipc(e->node, err);
	if (r == 0)
		r = gn_enter_namespaces(e, err);
	if (r == 0)
		r = adopt_host_name(e->node, err);
	if (r == 0 && !restore_proc(proc))
		r = gn_fail(err, -errno, "cannot mount /proc for a command in node %s: %m", e->node);
	setenv(GN_API_VARIABLE, GN_API_SOCKET, 1);
	if (r == 0 && !e->is_debugger)
		r = gn_disk_join(err);
	if (r == 0 && pids >= 0)
		r = join_pids(pids, e->node, err);
	/* gdb loads no scripts, such as Python's, for a process in another mount namespace. */
	if (r == 0 && pids >= 0 && e->is_debugger)
		r = join_program(e, err);
	return r < 0 || e->is_debugger ? r : gn_intercept_apply(false, err);
}
