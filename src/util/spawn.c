/* SPDX-License-Identifier: MIT */
#include "util/spawn.h"

#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "util/compat.h"
#include "util/loop.h"

enum { EXIT_SETUP_FAILED = 127 };

/* The address ranges that children do not inherit. */
static struct hidden_range {
	char *address;
	size_t size;
} * hidden;
static size_t n_hidden, cap_hidden;

int gn_hide_from_children(void *address, size_t size)
{
	if (madvise(address, size, MADV_DONTFORK) < 0)
		return -errno;
	*GN_APPEND(hidden, n_hidden, cap_hidden) = (struct hidden_range){ address, size };
	return 0;
}

/* User-Mode Linux leaves the parent's pages at the hidden addresses. A library or heap that the child mapped
 * there would read and write those pages, so the child reserves the addresses. */
static void reserve_hidden_ranges(void)
{
	for (; n_hidden; n_hidden--)
		(void)mmap(hidden[n_hidden - 1].address, hidden[n_hidden - 1].size, PROT_NONE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE, -1, 0);
}

static void close_fd_range(unsigned first, unsigned last)
{
	if (first > last || syscall(SYS_close_range, first, last, 0) == 0)
		return;
	/* Linux before 5.9, and some seccomp filters, lack close_range(). */
	for (long fd = first, limit = sysconf(_SC_OPEN_MAX); fd <= last && fd < limit; fd++)
		close((int)fd);
}

static void close_others(struct gn_fd_list keep, int extra)
{
	for (int first = 0;;) {
		int next = extra >= first ? extra : INT_MAX;

		for (size_t i = 0; i < keep.n; i++)
			if (keep.fds[i] >= first)
				next = GN_MIN(next, keep.fds[i]);
		if (next > first)
			close_fd_range((unsigned)first, (unsigned)next - 1);
		if (next == INT_MAX)
			return;
		first = next + 1;
	}
}

void gn_close_all_but(struct gn_fd_list keep)
{
	close_others(keep, -1);
}

int gn_die_with_parent(pid_t parent, struct gn_err *err)
{
	if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "cannot set the parent-death signal: %m");
	return getppid() == parent ? 0 : gn_fail(err, -ESRCH, "the parent process has exited");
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

/* In another PID namespace than the parent's, getppid() is 0, and only a pidfd of the parent can tell. */
static bool parent_has_exited(pid_t parent, int parent_pidfd)
{
	const pid_t current = getppid();

	return current ? current != parent : poll(&(struct pollfd){ parent_pidfd, POLLIN, 0 }, 1, 0) > 0;
}

/* The sources are first copied above 2, because one of them may itself be 0, 1 or 2. */
static bool redirect_stdio(const int stdio[3])
{
	int copies[3];

	for (int i = 0; i < 3; i++) {
		GN_CLEANUP(gn_close_p) int null = stdio[i] == GN_STDIO_NULL ? open("/dev/null", O_RDWR) : -1;

		copies[i] = fcntl(stdio[i] == GN_STDIO_NULL ? null : stdio[i], F_DUPFD, 3);
		if (copies[i] < 0 && stdio[i] != GN_STDIO_INHERIT)
			return false;
	}
	for (int i = 0; i < 3; i++)
		if (copies[i] >= 0 && (dup2(copies[i], i) < 0 || close(copies[i]) < 0))
			return false;
	return true;
}

static void start_detached_group(void)
{
	GN_CLEANUP(gn_close_p) int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	setpgid(0, 0);
	if (terminal >= 0)
		ioctl(terminal, TIOCNOTTY);
}

static void prepare_child(const struct gn_spawn_options *o, pid_t parent, int parent_pidfd)
{
	reserve_hidden_ranges();
	if (o->new_session)
		setsid();
	else if (o->new_group)
		start_detached_group();
	if (o->death_signal && (prctl(PR_SET_PDEATHSIG, o->death_signal, 0, 0, 0) < 0 ||
				parent_has_exited(parent, parent_pidfd)))
		_exit(EXIT_SETUP_FAILED);
	gn_close_p(&parent_pidfd);
	if (o->stdio && !redirect_stdio(o->stdio))
		_exit(EXIT_SETUP_FAILED);
	if (o->keep.n)
		close_others(o->keep, o->ret_socket ? *o->ret_socket : -1);
}

static pid_t spawn(const struct gn_spawn_options *o, struct gn_err *err)
{
	const pid_t parent = o->clone_flags & CLONE_PARENT ? getppid() : getpid();
	int parent_pidfd = o->death_signal && (o->clone_flags & CLONE_NEWPID) ? pidfd_open(parent, 0) : -1;
	int ends[2] = { -1, -1 };
	const bool is_connected =
		!o->ret_socket || !socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends);
	sigset_t all, before;

	sigfillset(&all);
	if (o->block_signals)
		sigprocmask(SIG_SETMASK, &all, &before);
	const pid_t pid = !is_connected ? -1
			  : o->clone_flags
				  ? (pid_t)syscall(SYS_clone, o->clone_flags | SIGCHLD, 0L, 0L, 0L, 0L)
				  : fork();

	gn_close_p(&ends[pid != 0]);
	if (o->ret_socket)
		*o->ret_socket = ends[pid == 0];
	if (pid == 0) {
		prepare_child(o, parent, parent_pidfd);
		return 0;
	}
	const bool failed = pid < 0 || (o->ret_pidfd && (*o->ret_pidfd = pidfd_open(pid, 0)) < 0);
	const int code = errno;

	gn_close_p(&parent_pidfd);
	if (o->block_signals)
		sigprocmask(SIG_SETMASK, &before, NULL);
	if (!failed)
		return pid;
	gn_kill_and_reap(pid);
	if (o->ret_socket)
		close(gn_steal_fd(o->ret_socket));
	return gn_fail(err, -code, "cannot start %s: %s%s", o->name, strerror(code),
		       code == EAGAIN ? "; raise the process limit (ulimit -u, kernel.pid_max)" : "");
}

/* Replace each GN_STDIO_PIPE by a pipe. The child uses stdio[i]; the parent keeps parent_ends[i]. */
static bool open_pipes(int stdio[3], int parent_ends[3])
{
	for (int i = 0, ends[2]; i < 3; i++) {
		if (stdio[i] != GN_STDIO_PIPE)
			continue;
		if (pipe2(ends, O_CLOEXEC) < 0)
			return false;
		stdio[i] = ends[i != STDIN_FILENO];
		parent_ends[i] = ends[i == STDIN_FILENO];
	}
	return true;
}

pid_t gn_spawn(const struct gn_spawn_options *o, struct gn_err *err)
{
	if (!o->ret_pipes)
		return spawn(o, err);
	struct gn_spawn_options options = *o;
	int stdio[] = { o->stdio[0], o->stdio[1], o->stdio[2] }, ends[] = { -1, -1, -1 };

	options.stdio = stdio;
	const pid_t pid = open_pipes(stdio, ends) ? spawn(&options, err)
						  : gn_fail(err, -errno, "cannot start %s: %m", o->name);

	for (int i = 0; i < 3; i++) {
		if (ends[i] >= 0 && (pid || !o->keep.n)) /* with @keep, the child has closed both ends */
			close(stdio[i]);
		if (pid < 0 || (!pid && !o->keep.n))
			gn_close_p(&ends[i]);
		o->ret_pipes[i] = pid > 0 ? ends[i] : -1;
	}
	return pid;
}

void gn_reset_signals(void)
{
	sigset_t none;

	for (int number = 1; number < NSIG; number++)
		signal(number, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

pid_t gn_spawn_program(const struct gn_spawn_options *o, const char *const argv[], struct gn_err *err)
{
	struct gn_spawn_options options = *o;
	int errors[2], code = 0; /* a successful exec closes the pipe, a failed one writes errno to it */

	if (pipe2(errors, O_CLOEXEC) < 0)
		return gn_fail(err, -errno, "cannot start %s: %m", o->name);
	GN_CLEANUP(gn_close_p) int reader = errors[0];

	options.keep = GN_FDS(0, 1, 2, errors[1]);
	const pid_t pid = gn_spawn(&options, err);

	if (pid == 0) {
		if (o->new_session)
			gn_reset_signals();
		execvp(argv[0], (char *const *)argv);
		code = errno;
		_exit(write(errors[1], &code, sizeof(code)) < 0 ? EXIT_SETUP_FAILED : EXIT_FAILURE);
	}
	close(errors[1]);
	if (pid < 0 || TEMP_FAILURE_RETRY(read(reader, &code, sizeof(code))) <= 0)
		return pid;
	gn_reap(pid);
	if (o->ret_pidfd)
		close(gn_steal_fd(o->ret_pidfd));
	for (int i = 0; o->ret_pipes && i < 3; i++)
		close(gn_steal_fd(&o->ret_pipes[i]));
	return gn_fail(err, -code, "cannot start %s: %s", o->name, strerror(code));
}

int gn_reap(pid_t pid)
{
	int status;

	return TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0 ? -errno : status;
}

void gn_kill_and_reap(pid_t pid)
{
	if (pid <= 0)
		return;
	kill(pid, SIGKILL);
	gn_reap(pid);
}

int gn_exit_status(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

const char *gn_status_text(int status, char buf[GN_STATUS_TEXT])
{
	if (WIFSIGNALED(status))
		snprintf(buf, GN_STATUS_TEXT, "by signal %d (%s)", WTERMSIG(status),
			 strsignal(WTERMSIG(status)));
	else
		snprintf(buf, GN_STATUS_TEXT, "with status %d", WEXITSTATUS(status));
	return buf;
}

int gn_fail_wait_status(int status, struct gn_err *err)
{
	if (WIFSIGNALED(status))
		return gn_fail(err, -EIO, "the process was killed by signal %d%s", WTERMSIG(status),
			       WTERMSIG(status) == SIGKILL ? ", possibly by the out-of-memory killer" : "");
	return gn_fail(err, -EIO, "the process exited with status %d", WEXITSTATUS(status));
}

/* The reply is in shared memory, so it arrives even if the child closes its descriptors or may not write. */
int gn_call_in_child(struct gn_child_call *c, struct gn_err *err)
{
	struct reply {
		bool has_returned;
		int code;
		struct gn_err err;
		char result[];
	} *reply = mmap(NULL, sizeof(*reply) + c->size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
			-1, 0);

	if (reply == MAP_FAILED)
		return gn_fail(err, -errno, "cannot start %s: %m", c->spawn.name);
	int r = gn_spawn(&c->spawn, err);

	if (r == 0) {
		struct gn_err why = { "" };

		reply->code = c->function(c->context, &why);
		reply->err = why;
		if (c->result)
			memcpy(reply->result, c->result, c->size);
		reply->has_returned = true;
		_exit(EXIT_SUCCESS);
	}
	GN_CLEANUP(gn_close_p) int pidfd = r > 0 && c->poll ? pidfd_open(r, 0) : -1;

	while (pidfd >= 0 && poll(&(struct pollfd){ .fd = pidfd, .events = POLLIN }, 1, 100) <= 0)
		c->poll(c->poll_context, r);
	c->status = r > 0 ? gn_reap(r) : 0;
	c->has_died = r > 0 && !reply->has_returned;
	if (c->has_died)
		r = gn_fail_wait_status(c->status, err);
	else if (r > 0 && (r = reply->code) && (r < 0 || *reply->err.text))
		gn_fail(err, r, "%.*s", (int)sizeof(reply->err.text) - 1, reply->err.text);
	if (reply->has_returned && c->result)
		memcpy(c->result, reply->result, c->size);
	munmap(reply, sizeof(*reply) + c->size);
	return r;
}

int gn_run_in_child(int (*function)(const void *context, struct gn_err *err), const void *context,
		    struct gn_err *err)
{
	struct gn_child_call c = { .spawn.name = "a child process",
				   .function = function,
				   .context = context };

	return gn_call_in_child(&c, err);
}
