/* SPDX-License-Identifier: MIT */
#include "net/daemon_keeper.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "util/privileges.h"

/* ---- the daemon ---- */

/* Ambient capabilities outlast exec. EINVAL, EPERM of setgroups(): a user namespace with one user. */
static int limit_rights(const struct gn_daemon_job *job)
{
	const uint64_t kept = job->o->capabilities;
	const uint32_t low = (uint32_t)kept, high = (uint32_t)(kept >> 32);
	const struct __user_cap_data_struct sets[] = { { low, low, low }, { high, high, high } };
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };

	if (prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) < 0 || (setgroups(0, NULL) < 0 && errno != EPERM) ||
	    (setresgid(job->gid, job->gid, job->gid) < 0 && errno != EINVAL) ||
	    (setresuid(job->uid, job->uid, job->uid) < 0 && errno != EINVAL) ||
	    syscall(SYS_capset, &header, sets) < 0)
		return -1;
	for (unsigned long cap = 0; cap <= CAP_LAST_CAP; cap++)
		if (kept >> cap & 1 && prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, cap, 0, 0) < 0)
			return -1;
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); /* nor does root get more by exec */
}

static void take_descriptors(const struct gn_daemon_options *o, int output)
{
	enum { N = GN_DAEMON_FIRST_FD + GN_DAEMON_FDS };
	int from[N] = { open("/dev/null", O_RDONLY), output, output, -1, -1 };

	for (int i = 0; i < GN_DAEMON_FDS; i++)
		from[GN_DAEMON_FIRST_FD + i] = o->fds[i] ? o->fds[i] : -1;
	for (int i = 0; i < N; i++)
		from[i] = fcntl(from[i], F_DUPFD, N);
	for (int i = 0; i < N; i++)
		if (dup2(from[i], i) < 0)
			close(i);
	close_range(N, ~0U, 0);
}

static _Noreturn void become(const struct gn_daemon_job *job, int output)
{
	static const char *const empty[] = { NULL };
	const struct gn_daemon_options *o = job->o;
	sigset_t none;

	take_descriptors(o, output);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	umask(022);
	if (limit_rights(job) < 0) {
		dprintf(STDERR_FILENO, "it cannot be given its user and capabilities: %m\n");
		_exit(126);
	}
	execve(job->path, (char *const *)o->words, (char *const *)(o->environment ? o->environment : empty));
	dprintf(STDERR_FILENO, "%s: %m\n", job->path);
	_exit(126);
}

/* ---- its keeper ---- */

static int make_places(struct gn_err *err)
{
	static const char *const places[] = { "/run", "/tmp", "/var/tmp" };
	struct mount_attr locked = { .attr_set = MOUNT_ATTR_RDONLY, .propagation = MS_PRIVATE };

	if (mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &locked, sizeof(locked)) < 0)
		return gn_fail(err, -errno, "making the machine's files read-only: %m");
	for (size_t i = 0; i < GN_ARRAY_LEN(places); i++)
		if (mount("tmpfs", places[i], "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777,size=64m") < 0 &&
		    errno != ENOENT)
			return gn_fail(err, -errno, "%s of its own: %m", places[i]);
	return 0;
}

static int enter(const struct gn_daemon_job *job, struct gn_err *err)
{
	if (setns(job->o->netns, CLONE_NEWNET) < 0 ||
	    (job->beside >= 0 && setns(job->beside, CLONE_NEWNS) < 0) ||
	    unshare(CLONE_NEWNS | CLONE_NEWIPC) < 0)
		return gn_fail(err, -errno, "its namespaces: %m");
	const int r = job->beside < 0 ? make_places(err) : 0;

	if (r < 0)
		return r;
	/* A container may refuse these; most do without. */
	mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
	mount("sysfs", "/sys", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_RDONLY, NULL);
	return chdir("/run") < 0 ? gn_fail(err, -errno, "/run: %m") : 0;
}

/* Return: whether there may be more. */
static bool take_output(int output, struct gn_daemon_end *end)
{
	char block[4096];
	const ssize_t got = read(output, block, sizeof(block));

	if (got <= 0)
		return false;
	const size_t had = strlen(end->output), kept = GN_MIN(had, sizeof(end->output) - 1 - (size_t)got);

	memmove(end->output, end->output + had - kept, kept);
	memcpy(end->output + kept, block, (size_t)got);
	end->output[kept + (size_t)got] = '\0';
	return true;
}

/* What the daemon has forked would keep its output open. */
static void watch(pid_t daemon, int output, struct gn_daemon_end *end)
{
	struct pollfd both[] = { { .fd = output, .events = POLLIN },
				 { .fd = (int)syscall(SYS_pidfd_open, daemon, 0), .events = POLLIN } };

	while (TEMP_FAILURE_RETRY(poll(both, 2, -1)) > 0 && both[0].revents && take_output(output, end))
		;
	TEMP_FAILURE_RETRY(waitpid(daemon, &end->status, 0));
}

static int keep(const struct gn_daemon_job *job, struct gn_err *err)
{
	int needed[] = { 0, 1, 2, job->caller, job->o->fds[0], job->o->fds[1] };
	int output[2], r = enter(job, err);
	char word = 0;

	if (r == 0)
		r = gn_close_all_but(needed, GN_ARRAY_LEN(needed), err);
	if (r < 0)
		return r;
	/* The answer also proves that the caller has not died before we asked to die with it. */
	if (write(job->caller, &word, 1) != 1 || read(job->caller, &word, 1) != 1)
		return gn_fail(err, -ESRCH, "nobody wants it any more");
	if (pipe(output) < 0)
		return gn_fail(err, -errno, "cannot make a pipe: %m");
	const pid_t daemon = fork();

	if (daemon < 0)
		return gn_fail(err, -errno, "cannot start a process: %m");
	if (daemon == 0)
		become(job, output[1]);
	r = gn_close_all_but(output, 1, err);
	if (r == 0)
		r = gn_capabilities_drop(err);
	if (r == 0)
		watch(daemon, output[0], job->end);
	return r;
}

_Noreturn void gn_daemon_keep(const struct gn_daemon_job *job)
{
	struct gn_err err;

	prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	prctl(PR_SET_NAME, "daemon keeper", 0, 0, 0);
	setsid(); /* Ctrl-C is for the run */
	if (keep(job, &err) == 0)
		_exit(0);
	snprintf(job->end->output, sizeof(job->end->output), "%s", err.text);
	_exit(126);
}
