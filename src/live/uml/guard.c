/* SPDX-License-Identifier: MIT */
#include "live/uml/guard.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "util/privileges.h"
#include "util/proc.h"
#include "util/reaper.h"
#include "util/spawn.h"
#include "util/user_namespace.h"

enum { CHANNEL = 3, FILE_FD = 4 }; /* the kernel's descriptors for its channel, and for its disk or trace */

/*
 * Keep only the capabilities for file access. If the kernel crashes, a guest process briefly runs as a host
 * process, and must not be able to reboot the host.
 *
 * hostfs gives every new file to the user of the kernel process, and the guest then denies other users access
 * to it. So become the user of the programs that write to the host.
 */
static int confine(const struct gn_vm_guard_job *job, struct gn_err *err)
{
	static const uint64_t kept = 1u << CAP_CHOWN | 1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH |
				     1u << CAP_FOWNER | 1u << CAP_FSETID;
	const struct gn_user user = { .uid = job->uid, .gid = job->gid };
	const struct gn_confinement c = { .user = job->uid ? &user : NULL,
					  .capabilities = kept & gn_capabilities_held(),
					  .capability_use = job->uid ? GN_CAPS_AMBIENT : GN_CAPS_EFFECTIVE,
					  .parent = getppid() };

	/* hostfs asks access(), which otherwise ignores the capabilities of any user but root. */
	if (job->uid && prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) < 0)
		return gn_fail(err, -errno, "cannot switch the user (requires CAP_SETPCAP): %m");
	int r = gn_limit_bounding_set(kept, err);

	/* Without CAP_SETPCAP the bounding set stays, and no_new_privs alone keeps execve() from using it. */
	if (r == 0 || r == -EPERM)
		r = gn_confine_process(&c, err);
	return r && job->uid && geteuid() != job->uid ? gn_wrap(err, r, "cannot switch the user") : r;
}

/* Raise the file limit, because each open file in the guest is a descriptor of the kernel process. Disable
 * core dumps, which would contain all guest memory. */
static int set_limits(struct gn_err *err)
{
	struct rlimit files, none = { 0, 0 };

	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	return setrlimit(RLIMIT_CORE, &none) < 0 ? gn_fail(err, -errno, "cannot disable core dumps: %m") : 0;
}

static void pin_to(int cpu)
{
	cpu_set_t set = { 0 };

	CPU_SET((size_t)cpu, &set);
	/* On failure, the guest is only slower. A batch process does not preempt the one that is about to
	 * wait for it. */
	sched_setaffinity(0, sizeof(set), &set);
	sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){ 0 });
}

/* Return: the PID of the guest kernel, or -errno. */
static pid_t start_kernel(const struct gn_vm_guard_job *job)
{
	const struct gn_spawn_options o = { .name = "the guest kernel",
					    .death_signal = SIGKILL,
					    .new_session = true,
					    .stdio = (const int[]){ GN_STDIO_NULL, job->console,
								    job->console } };
	struct gn_err err;
	const pid_t pid = gn_spawn(&o, NULL);

	if (pid)
		return pid;
	const int file = job->file < 0 ? -1 : fcntl(job->file, F_DUPFD, FILE_FD + 1); /* it may be CHANNEL */

	if (dup2(job->channel, CHANNEL) < 0 || fcntl(CHANNEL, F_SETFD, 0) < 0 ||
	    (job->file >= 0 && dup2(file, FILE_FD) < 0) || chdir("/") < 0)
		_exit(126);
	gn_close_all_but(GN_FDS(0, 1, 2, CHANNEL, job->file < 0 ? CHANNEL : FILE_FD));
	if (confine(job, &err) < 0 || set_limits(&err) < 0) {
		dprintf(STDERR_FILENO, "the kernel was not started: %s\n", err.text); /* on its console */
		_exit(126);
	}
	if (job->cpu >= 0)
		pin_to(job->cpu);
	gn_reset_signals();
	execve(job->command[0], job->command, job->environment);
	dprintf(STDERR_FILENO, "cannot execute %s: %m\n", job->command[0]);
	_exit(127);
}

static void kill_children_of(pid_t parent)
{
	struct gn_proc_stat st;

	GN_EACH_PID (it, "/proc")
		if (gn_proc_stat(it.pid, &st) && st.parent == parent)
			kill(it.pid, SIGKILL);
}

/* Kill the guest without a PID namespace: first the guest processes, while the kernel is stopped, then the
 * kernel, then the orphans that this subreaper inherits. */
static void kill_tree(pid_t kernel)
{
	kill(kernel, SIGSTOP);
	kill_children_of(kernel);
	kill(kernel, SIGKILL);
	for (;;) {
		kill_children_of(getpid());
		pid_t pid = waitpid(-1, NULL, WNOHANG);

		if (pid < 0 && errno == ECHILD)
			return;
		if (pid == 0)
			usleep(1000);
	}
}

static void on_child_exit(void *context, pid_t pid, int status GN_UNUSED)
{
	pid_t *running = context;

	if (pid == *running)
		*running = 0;
}

/* Run the guard. It writes a byte to standard output once the kernel has started, and stops the kernel
 * at the end of standard input. */
static _Noreturn void run_guard(const struct gn_vm_guard_job *job, bool own_pids)
{
	/* The exit of a PID namespace's init kills the guest. Without a namespace, the guard must do
	 * it. */
	if (!own_pids && prctl(PR_SET_CHILD_SUBREAPER, 1) < 0)
		_exit(1);
	const pid_t kernel = start_kernel(job);

	if (kernel < 0)
		_exit(1);
	gn_close_all_but(GN_FDS(0, 1, 2));
	struct gn_descriptor lifeline = { .fd = STDIN_FILENO };
	pid_t running = kernel;
	struct gn_reaper reaper = { .on_exit = on_child_exit, .context = &running };
	struct gn_event_loop loop;

	if (gn_event_loop_open(&loop, NULL) || gn_descriptor_watch(&loop, &lifeline, EPOLLIN) ||
	    gn_reaper_open(&reaper, &loop, NULL, NULL) || write(STDOUT_FILENO, "", 1) != 1)
		_exit(1);
	while (running && !lifeline.ready)
		gn_event_loop_run_once(&loop, GN_NEVER);
	if (!own_pids)
		kill_tree(kernel);
	_exit(0);
}

/* Try to start the guard in new @namespaces. Return: 0; -EPERM if that is not permitted; -errno. */
static int try_start(const struct gn_vm_guard_job *job, unsigned long namespaces, struct gn_vm_guard *ret)
{
	const uid_t uid = geteuid();
	const gid_t gid = getegid();
	int pipes[3], pidfd;
	const struct gn_spawn_options o = { .name = "the guest guard",
					    .clone_flags = namespaces,
					    .death_signal = namespaces & CLONE_NEWPID ? SIGKILL : 0,
					    .new_session = true,
					    .block_signals = true,
					    .stdio = (const int[]){ GN_STDIO_PIPE, GN_STDIO_PIPE,
								    GN_STDIO_NULL },
					    .ret_pidfd = &pidfd,
					    .ret_pipes = pipes };
	const pid_t pid = gn_spawn(&o, NULL);

	if (pid < 0)
		return pid;
	if (pid == 0) {
		if ((namespaces & CLONE_NEWUSER) && gn_user_namespace_map_own(uid, gid, uid, gid) < 0)
			_exit(1);
		run_guard(job, namespaces & CLONE_NEWPID);
	}
	GN_CLEANUP(gn_close_p) int started = pipes[STDOUT_FILENO];

	*ret = (struct gn_vm_guard){ .pid = pid, .pidfd = pidfd, .lifeline = pipes[STDIN_FILENO] };
	if (read(started, &(char){ 0 }, 1) == 1)
		return 0;
	gn_vm_guard_stop(ret);
	return -EPERM;
}

int gn_vm_guard_start(const struct gn_vm_guard_job *job, struct gn_vm_guard *ret, struct gn_err *err)
{
	static const unsigned long isolated = CLONE_NEWPID | CLONE_NEWNET;
	/* Try the strongest isolation first. The last option always works. */
	const unsigned long options[] = { isolated, isolated | CLONE_NEWUSER, 0 };
	int r = -EPERM;

	for (size_t i = job->plain ? GN_ARRAY_LEN(options) - 1 : 0; r < 0 && i < GN_ARRAY_LEN(options); i++)
		if (!job->uid || !(options[i] & CLONE_NEWUSER)) /* it would not map that user */
			r = try_start(job, options[i], ret);
	return r < 0 ? gn_fail(err, r, "cannot start a process for the guest kernel: %s", strerror(-r)) : 0;
}

bool gn_vm_guard_wait(const struct gn_vm_guard *g, int timeout_ms)
{
	return gn_wait_for(g->pidfd, POLLIN, gn_now() + (gn_dur)timeout_ms * GN_MSEC);
}

void gn_vm_guard_stop(struct gn_vm_guard *g)
{
	enum { TIMEOUT_MS = 5000 };

	if (g->pid <= 0)
		return;
	close(gn_steal_fd(&g->lifeline));
	if (!gn_vm_guard_wait(g, TIMEOUT_MS))
		kill(g->pid, SIGKILL);
	gn_reap(g->pid);
	close(gn_steal_fd(&g->pidfd));
	g->pid = 0;
}
