/* SPDX-License-Identifier: MIT */
#include "live/uml/supervisor.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "util/loop.h"
#include "util/spawn.h"
#include "util/sysctl.h"

enum { CHANNEL = 3, DISK = 4 }; /* the kernel's descriptors for its serial line and its disk */

/* Map the caller's IDs to themselves in a new user namespace, so that file access works as before. */
static bool map_own_ids(uid_t uid, gid_t gid)
{
	char users[32], groups[32];

	snprintf(users, sizeof(users), "%u %u 1", uid, uid);
	snprintf(groups, sizeof(groups), "%u %u 1", gid, gid);
	return !gn_sysctl_write("/proc/self/uid_map", users) &&
	       !gn_sysctl_write("/proc/self/setgroups", "deny") &&
	       !gn_sysctl_write("/proc/self/gid_map", groups);
}

/* Keep only the capabilities for file access. If the kernel crashes, a guest process briefly runs as a
 * host process, and must not be able to reboot the host. */
static int drop_capabilities(bool switched_user)
{
	static const uint32_t kept = 1u << CAP_CHOWN | 1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH |
				     1u << CAP_FOWNER | 1u << CAP_FSETID;
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct have[2], data[2] = { 0 };

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return -errno;
	/* Without CAP_SETPCAP the bounding set stays, and no_new_privs alone keeps execve() from using it. */
	for (int i = 0; prctl(PR_CAPBSET_READ, i, 0, 0, 0) >= 0; i++)
		if ((i >= 32 || !(kept & 1u << i)) && prctl(PR_CAPBSET_DROP, i, 0, 0, 0) < 0 &&
		    errno != EPERM)
			return -errno;
	if (syscall(SYS_capget, &header, have) < 0)
		return -errno;
	data[0].effective = data[0].permitted = have[0].permitted & kept;
	data[0].inheritable = switched_user ? data[0].permitted : 0;
	if (syscall(SYS_capset, &header, data) < 0)
		return -errno;
	for (int i = 0; i < 32; i++) /* a user other than root keeps only ambient capabilities in execve() */
		if (data[0].inheritable & 1u << i && prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, i, 0, 0) < 0)
			return -errno;
	return 0;
}

/*
 * hostfs gives every new file to the user of the kernel process, and the guest then denies other users access
 * to it. So become the user of the programs that write to the host, but keep root's access to files. In a
 * run whose own user namespace does not map this user, there is no one to switch to.
 */
static int switch_user(const struct gn_vm_supervisor_job *job)
{
	const pid_t parent = getppid();

	/* A user namespace may deny setgroups(). If the capability itself is missing, the next call fails. */
	if (prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) < 0 ||
	    (setgroups(0, NULL) < 0 && errno != EPERM) ||
	    (setresgid(job->gid, job->gid, job->gid) < 0 && errno != EINVAL) ||
	    (setresuid(job->uid, job->uid, job->uid) < 0 && errno != EINVAL))
		return -errno;
	return gn_die_with_parent(parent, NULL);
}

/* Raise the file limit, because each open file in the guest is a descriptor of the kernel process. Disable
 * core dumps, which would contain all guest memory. */
static int set_limits(void)
{
	struct rlimit files, none = { 0, 0 };

	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	return setrlimit(RLIMIT_CORE, &none) < 0 ? -errno : 0;
}

/* The kernel must not start with more privileges than intended. The message goes to its console. */
static void require(int r, const char *step)
{
	if (r == 0)
		return;
	dprintf(STDERR_FILENO, "the kernel was not started: cannot %s: %s\n", step, strerror(-r));
	_exit(126);
}

/* Return: the PID of the guest kernel, or -errno. */
static pid_t start_kernel(const struct gn_vm_supervisor_job *job)
{
	const struct gn_spawn_options o = { .name = "the guest kernel",
					    .death_signal = SIGKILL,
					    .new_session = true,
					    .stdio = (const int[]){ GN_STDIO_NULL, job->console,
								    job->console } };
	const pid_t pid = gn_spawn(&o, NULL);

	if (pid)
		return pid;
	const int disk = job->disk < 0 ? -1 : fcntl(job->disk, F_DUPFD, DISK + 1); /* it may be CHANNEL */

	if (dup2(job->channel, CHANNEL) < 0 || fcntl(CHANNEL, F_SETFD, 0) < 0 ||
	    (job->disk >= 0 && dup2(disk, DISK) < 0) || chdir("/") < 0)
		_exit(126);
	gn_close_all_but(GN_FDS(0, 1, 2, CHANNEL, job->disk < 0 ? CHANNEL : DISK));
	if (job->uid)
		require(switch_user(job),
			"switch the user (requires CAP_SETUID, CAP_SETGID and CAP_SETPCAP)");
	require(drop_capabilities(job->uid != 0), "drop capabilities");
	require(set_limits(), "disable core dumps");
	gn_reset_signals();
	execve(job->command[0], job->command, job->environment);
	dprintf(STDERR_FILENO, "cannot execute %s: %m\n", job->command[0]);
	_exit(127);
}

/* Return the parent PID of a process, or 0. */
static pid_t parent_of(const char *pid)
{
	char path[288], text[512];

	snprintf(path, sizeof(path), "/proc/%s/stat", pid);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);

	if (n <= 0)
		return 0;
	text[n] = 0;
	/* The second field is the command name in parentheses, which may contain any character. */
	const char *after = strrchr(text, ')');
	int parent;

	return after && sscanf(after + 1, " %*c %d", &parent) == 1 ? parent : 0;
}

static void kill_children_of(pid_t parent)
{
	DIR *proc = opendir("/proc");

	if (!proc)
		return;
	for (struct dirent *e; (e = readdir(proc));) {
		int pid = atoi(e->d_name);

		if (pid > 0 && parent_of(e->d_name) == parent)
			kill(pid, SIGKILL);
	}
	closedir(proc);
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

/* Drain the signalfd @signals and reap all exited children. Return: whether the kernel has exited. */
static bool kernel_has_ended(pid_t kernel, int signals)
{
	struct signalfd_siginfo info;
	bool ended = false;

	while (read(signals, &info, sizeof(info)) > 0)
		;
	for (pid_t pid; (pid = waitpid(-1, NULL, WNOHANG)) > 0;)
		ended = ended || pid == kernel;
	return ended;
}

/* Run the supervisor. It writes a byte to standard output once the kernel has started, and stops the kernel
 * at the end of standard input. */
static _Noreturn void supervise(const struct gn_vm_supervisor_job *job, bool own_pids)
{
	/* The exit of a PID namespace's init kills the guest. Without a namespace, the supervisor must do
	 * it. */
	if (!own_pids && prctl(PR_SET_CHILD_SUBREAPER, 1) < 0)
		_exit(1);
	const pid_t kernel = start_kernel(job);

	if (kernel < 0)
		_exit(1);
	gn_close_all_but(GN_FDS(0, 1, 2));
	struct gn_descriptor lifeline = { .fd = STDIN_FILENO };
	struct gn_descriptor sigchld = { .fd = signalfd(-1, GN_SIGSET(SIGCHLD), SFD_CLOEXEC | SFD_NONBLOCK) };
	struct gn_event_loop loop;

	if (gn_event_loop_open(&loop, NULL) || gn_descriptor_watch(&loop, &lifeline, EPOLLIN) ||
	    gn_descriptor_watch(&loop, &sigchld, EPOLLIN) || write(STDOUT_FILENO, "", 1) != 1)
		_exit(1);
	do
		gn_event_loop_run_once(&loop, GN_NEVER);
	while (!kernel_has_ended(kernel, sigchld.fd) && !lifeline.ready);
	if (!own_pids)
		kill_tree(kernel);
	_exit(0);
}

/* Try to start the supervisor in new @namespaces. Return: 0; -EPERM if that is not permitted; -errno. */
static int try_start(const struct gn_vm_supervisor_job *job, unsigned long namespaces,
		     struct gn_vm_supervisor *ret)
{
	const uid_t uid = geteuid();
	const gid_t gid = getegid();
	int pipes[3], pidfd;
	const struct gn_spawn_options o = { .name = "the guest supervisor",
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
		if ((namespaces & CLONE_NEWUSER) && !map_own_ids(uid, gid))
			_exit(1);
		supervise(job, namespaces & CLONE_NEWPID);
	}
	GN_CLEANUP(gn_close_p) int started = pipes[STDOUT_FILENO];

	*ret = (struct gn_vm_supervisor){ .pid = pid, .pidfd = pidfd, .lifeline = pipes[STDIN_FILENO] };
	if (read(started, &(char){ 0 }, 1) == 1)
		return 0;
	gn_vm_supervisor_stop(ret);
	return -EPERM;
}

int gn_vm_supervisor_start(const struct gn_vm_supervisor_job *job, struct gn_vm_supervisor *ret,
			   struct gn_err *err)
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

bool gn_vm_supervisor_wait(const struct gn_vm_supervisor *k, int timeout_ms)
{
	return gn_wait_for(k->pidfd, POLLIN, gn_now() + (gn_dur)timeout_ms * GN_MSEC);
}

void gn_vm_supervisor_stop(struct gn_vm_supervisor *k)
{
	enum { TIMEOUT_MS = 5000 };

	if (k->pid <= 0)
		return;
	close(gn_steal_fd(&k->lifeline));
	if (!gn_vm_supervisor_wait(k, TIMEOUT_MS))
		kill(k->pid, SIGKILL);
	gn_reap(k->pid);
	close(gn_steal_fd(&k->pidfd));
	k->pid = 0;
}
