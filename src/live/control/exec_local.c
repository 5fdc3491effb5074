/* SPDX-License-Identifier: MIT */
#include "live/control/exec_local.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <termios.h>

#include "live/node/container/container.h"
#include "live/node/faults/clock/tracer.h"
#include "live/node/sandbox/sandbox.h"
#include "util/log.h"
#include "util/proc.h"
#include "util/reaper.h"
#include "util/user_namespace.h"

/* Time for a command to exit after SIGHUP. */
#define GRACE (300 * GN_MSEC)
/* Time to wait after SIGKILL. A process that survives it is blocked on a device and is abandoned. */
#define KILL_TIMEOUT (5 * GN_SEC)
#define SCAN_US	     20000

/* ---- the cleanup process ---- */

/* Send @signal to each process in the network namespace @ns. Return: their number. */
static unsigned signal_all_in(const struct stat *ns, int signal)
{
	unsigned n = 0;

	GN_EACH_PID (it, "/proc") {
		char path[32];
		struct stat its;

		snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)it.pid);
		if (stat(path, &its) < 0 || its.st_ino != ns->st_ino || its.st_dev != ns->st_dev)
			continue;
		kill(it.pid, signal);
		if (signal == SIGHUP)
			kill(it.pid, SIGCONT); /* a stopped process would not handle SIGHUP */
		n++;
	}
	return n;
}

void gn_exec_clear_node(int netns)
{
	struct stat ns, own;

	/* Never clear this process's own namespace, whatever the server passed. */
	if (fstat(netns, &ns) < 0 || stat("/proc/self/ns/net", &own) < 0 ||
	    (ns.st_ino == own.st_ino && ns.st_dev == own.st_dev))
		return;
	unsigned left = signal_all_in(&ns, SIGHUP);

	for (gn_time end = gn_now() + GRACE; left && gn_now() < end;) {
		usleep(SCAN_US);
		left = signal_all_in(&ns, 0);
	}
	for (gn_time end = gn_now() + KILL_TIMEOUT; left && gn_now() < end;) {
		left = signal_all_in(&ns, SIGKILL);
		usleep(SCAN_US);
	}
}

/* Start the guard, which terminates all processes in the node when the run ends. Return: its PID or a
 * negative errno. */
static pid_t start_guard(const struct gn_exec_local *x, struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "the cleanup process of the command",
					    .new_session = true,
					    .block_signals = true,
					    .stdio = GN_STDIO_ALL_NULL,
					    .keep = GN_FDS(0, 1, 2, x->node.netns, x->run) };
	const pid_t pid = gn_spawn(&o, err);

	if (pid)
		return pid;
	if (chdir("/") < 0 || !gn_wait_for(x->run, POLLIN, GN_NEVER))
		_exit(1);
	gn_exec_clear_node(x->node.netns);
	_exit(0);
}

/* ---- the command ---- */

static _Noreturn void run_command(const struct gn_exec_local *x)
{
	struct gn_err err = { "" };
	int status = 1;

	if (geteuid()) /* the lock of iptables-legacy is in /run by default, where only root can open it */
		setenv("XTABLES_LOCKFILE", "/proc/self/ns/net", 0);
	if (gn_user_namespace_join_owner(x->node.netns, &err) == 0 && gn_sandbox_join(&x->node, &err) == 0 &&
	    (!x->prepare || x->prepare(x->context, &err) == 0))
		status = gn_enter_exec(x->command, gn_clock_execvp, &err);
	gn_log(GN_LOG_ERROR, "%s", err.text);
	_exit(status);
}

/* ---- the client ---- */

struct client {
	const struct gn_exec_local *x;
	pid_t guard, command;
	pid_t relay; /* see gn_container_exec() */
	struct gn_event_loop loop;
	struct gn_reaper reaper;
	sigset_t old_mask;
	bool has_terminal;
	struct termios terminal; /* original terminal settings */
	bool run_is_over;
	bool command_is_over;
	int status; /* from waitpid() */
};

/* Mirror job control: when the command stops, stop this process too, so that the shell notices, and
 * continue the command afterwards. Without a terminal, no shell would continue a job after SIGSTOP. */
static void stop_with_command(const struct client *c, int signal)
{
	if (signal == SIGSTOP && !c->has_terminal)
		return;
	kill(getpid(), SIGSTOP);
	kill(c->command, SIGCONT);
}

static pid_t wait_for_change(void *context GN_UNUSED, int *ret_status)
{
	return waitpid(-1, ret_status, WNOHANG | WUNTRACED);
}

/* This process is a subreaper, so orphaned descendants are reaped here too. */
static void on_child_change(void *context, pid_t pid, int status)
{
	struct client *c = context;

	if (pid == c->relay && !WIFSTOPPED(status))
		c->relay = 0;
	if (pid != c->command)
		return;
	c->command_is_over = !WIFSTOPPED(status);
	c->status = status;
	if (WIFSTOPPED(status))
		stop_with_command(c, WSTOPSIG(status));
}

/* Forward signals to the command. Signals from the terminal reach it directly, because it is in the same
 * process group, unless it runs in a container. */
static void forward_signal(void *context, const struct signalfd_siginfo *info)
{
	const struct client *c = context;

	if ((info->ssi_code != SI_KERNEL || c->x->is_container) && !c->command_is_over)
		kill(c->command, (int)info->ssi_signo);
}

/* The guard does the same, but misses a command that has not entered the node yet. */
static void end_command(struct client *c)
{
	kill(c->command, SIGHUP);
	gn_exec_clear_node(c->x->node.netns);
	for (gn_time end = gn_now() + KILL_TIMEOUT;
	     gn_reaper_reap(&c->reaper), !c->command_is_over && gn_now() < end;) {
		kill(c->command, SIGKILL);
		usleep(SCAN_US);
	}
}

static int wait_for_command(struct client *c, struct gn_err *err)
{
	struct gn_descriptor run = { .fd = c->x->run };

	if (gn_descriptor_watch(&c->loop, &run, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM, "cannot wait for the command in the node to exit: %m");
	while (!c->command_is_over && !c->run_is_over) {
		gn_event_loop_run_once(&c->loop, GN_NEVER);
		gn_reaper_reap(&c->reaper);
		c->run_is_over = run.ready && !c->command_is_over;
	}
	gn_descriptor_watch(&c->loop, &run, 0);
	/* The guard may already have killed the command because the run ended. */
	if (c->command_is_over && WIFSIGNALED(c->status))
		c->run_is_over = gn_wait_for(c->x->run, POLLIN, 0);
	if (c->run_is_over)
		end_command(c);
	return 0;
}

static int prepare(struct client *c, struct gn_err *err)
{
	const sigset_t *set = GN_SIGSET(SIGCHLD, SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2);
	/* This process stops only when the command does. A shell in the command may take over the terminal
	 * and return it. */
	static const int not_ours[] = { SIGTSTP, SIGTTIN, SIGTTOU };

	for (size_t i = 0; i < GN_ARRAY_LEN(not_ours); i++)
		signal(not_ours[i], SIG_IGN);
	signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, set, &c->old_mask);
	c->has_terminal = tcgetattr(STDIN_FILENO, &c->terminal) == 0;
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	c->reaper =
		(struct gn_reaper){ on_child_change, forward_signal, c, wait_for_change, .signals.fd = -1 };
	const int r = gn_event_loop_open(&c->loop, err);

	return r < 0 ? r : gn_reaper_open(&c->reaper, &c->loop, set, err);
}

static int run_to_end(struct client *c, struct gn_err *err)
{
	c->guard = start_guard(c->x, err);
	if (c->guard < 0)
		return c->guard;
	c->command = c->x->is_container
			     ? gn_container_exec(&c->x->node, (gn_strv)c->x->command, &c->relay, err)
			     : gn_spawn(&(struct gn_spawn_options){ .name = "the command",
								    .death_signal = SIGKILL },
					err);
	if (c->command == 0)
		run_command(c->x);
	return c->command < 0 ? c->command : wait_for_command(c, err);
}

/* Keep a guard only if the command left background processes behind. */
static void dismiss_guard(struct client *c)
{
	if (c->guard <= 0 || c->run_is_over)
		return;
	gn_kill_and_reap(c->guard);
	if (gn_reaper_reap(&c->reaper))
		start_guard(c->x, NULL);
}

int gn_exec_local(const struct gn_exec_local *x, struct gn_err *err)
{
	struct client c = { .x = x };
	int r = prepare(&c, err);

	if (r == 0)
		r = run_to_end(&c, err);
	if (c.relay && kill(c.relay, SIGTERM) == 0)
		gn_reap(c.relay);
	dismiss_guard(&c);
	gn_close_p(&c.reaper.signals.fd);
	gn_event_loop_close(&c.loop);
	sigprocmask(SIG_SETMASK, &c.old_mask, NULL);
	if (r < 0)
		return r;
	if (c.run_is_over) {
		/* The command had no time to restore the terminal. */
		if (c.has_terminal)
			tcsetattr(STDIN_FILENO, TCSANOW, &c.terminal);
		return gn_fail(err, -EPIPE, "the run ended, so the command in node %s was terminated",
			       x->node.node);
	}
	return gn_exit_status(c.status);
}
