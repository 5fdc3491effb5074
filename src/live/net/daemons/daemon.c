/* SPDX-License-Identifier: MIT */
#include "live/net/daemons/daemon.h"

#include <fcntl.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "util/compat.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/reaper.h"
#include "util/spawn.h"

/* How a daemon exited. The init process writes this to shared memory; read it after that process has
 * exited. */
struct gn_daemon_result {
	int status;	    /* from waitpid() */
	char output[16380]; /* the end of the daemon's output, or why it could not start */
};

struct gn_daemon_job {
	const struct gn_daemon_options *o;
	char path[PATH_MAX];
	uid_t uid;
	gid_t gid;
	int beside; /* pidfd of the init process whose mounts are shared, or -1 */
	/* Socket to the starting process, on which the two processes signal that /run is mounted and that
	 * the daemon's files are written. */
	int caller;
	struct gn_daemon_result *result;
};

/* ---- the daemon ---- */

static void set_up_fds(const struct gn_daemon_options *o, int output)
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
	gn_close_all_but(GN_FDS(0, 1, 2, GN_DAEMON_FIRST_FD, GN_DAEMON_FIRST_FD + 1));
}

static _Noreturn void exec_daemon(const struct gn_daemon_job *job, int output)
{
	static const char *const empty[] = { NULL };
	const struct gn_daemon_options *o = job->o;
	const struct gn_confinement c = { .user = &(struct gn_user){ .uid = job->uid, .gid = job->gid },
					  .capabilities = o->capabilities,
					  .capability_use = GN_CAPS_AMBIENT };
	struct gn_err err;

	set_up_fds(o, output);
	sigprocmask(SIG_SETMASK, GN_SIGSET(0), NULL);
	umask(022);
	if (gn_confine_process(&c, &err) < 0) {
		dprintf(STDERR_FILENO, "cannot set the user and capabilities: %s\n", err.text);
		_exit(126);
	}
	execve(job->path, (char *const *)o->argv, (char *const *)(o->environment ? o->environment : empty));
	dprintf(STDERR_FILENO, "cannot execute %s: %m\n", job->path);
	_exit(126);
}

/* ---- the init process, which sets up the sandbox, starts the daemon and saves its output ---- */

static int mount_private_dirs(struct gn_err *err)
{
	static const char *const directories[] = { "/run", "/tmp", "/var/tmp" };
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY, .propagation = MS_PRIVATE };

	if (mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof(read_only)) < 0)
		return gn_fail(err, -errno, "cannot make the host's file systems read-only: %m");
	for (size_t i = 0; i < GN_ARRAY_LEN(directories); i++)
		if (mount("tmpfs", directories[i], "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777,size=64m") < 0 &&
		    errno != ENOENT)
			return gn_fail(err, -errno, "cannot mount a tmpfs on %s: %m", directories[i]);
	return 0;
}

static int enter(const struct gn_daemon_job *job, struct gn_err *err)
{
	if (setns(job->o->netns, CLONE_NEWNET) < 0 ||
	    (job->beside >= 0 && setns(job->beside, CLONE_NEWNS) < 0) ||
	    unshare(CLONE_NEWNS | CLONE_NEWIPC) < 0)
		return gn_fail(err, -errno, "cannot enter the namespaces of the daemon: %m");
	const int r = job->beside < 0 ? mount_private_dirs(err) : 0;

	if (r < 0)
		return r;
	/* A container may forbid these mounts; most daemons work without them. */
	mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
	mount("sysfs", "/sys", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_RDONLY, NULL);
	return chdir("/run") < 0 ? gn_fail(err, -errno, "cannot change to the directory /run: %m") : 0;
}

/* Append to the saved output, dropping the oldest bytes. Return: whether more output may follow. */
static bool read_output(int output, struct gn_daemon_result *end)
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

struct watched_daemon {
	pid_t pid; /* 0 after its exit */
	struct gn_daemon_result *result;
};

static void on_child_exit(void *context, pid_t pid, int status)
{
	struct watched_daemon *daemon = context;

	if (pid != daemon->pid)
		return;
	daemon->pid = 0;
	daemon->result->status = status;
}

/* The end of the output does not tell the daemon's exit, because its children could keep the pipe open. */
static int watch(struct watched_daemon daemon, int output, struct gn_err *err)
{
	struct gn_reaper reaper = { .on_exit = on_child_exit, .context = &daemon };
	struct gn_descriptor readable = { .fd = output };
	GN_CLEANUP(gn_event_loop_close) struct gn_event_loop loop;
	int r = gn_event_loop_open(&loop, err);

	r = r ? r : gn_reaper_open(&reaper, &loop, NULL, err);
	if (r < 0)
		return r;
	if (gn_descriptor_watch(&loop, &readable, EPOLLIN) < 0)
		return gn_fail(err, -errno, "cannot watch the output of the daemon: %m");
	for (gn_reaper_reap(&reaper); daemon.pid;) {
		gn_event_loop_run_once(&loop, GN_NEVER);
		if (gn_descriptor_was_ready(&readable) && !read_output(output, daemon.result))
			gn_descriptor_watch(&loop, &readable, 0);
	}
	while (gn_wait_for(output, POLLIN, 0) && read_output(output, daemon.result))
		continue;
	return 0;
}

static int run_daemon(const struct gn_daemon_job *job, struct gn_err *err)
{
	int output[2], r = enter(job, err);
	char byte = 0;

	if (r < 0)
		return r;
	gn_close_all_but(GN_FDS(0, 1, 2, job->caller, job->o->fds[0], job->o->fds[1]));
	/* Tell the caller that /run exists, and wait until the caller has written the daemon's files. */
	if (write(job->caller, &byte, 1) != 1 || read(job->caller, &byte, 1) != 1)
		return gn_fail(err, -ESRCH, "the parent process canceled the start of the network daemon");
	if (pipe(output) < 0)
		return gn_fail(err, -errno, "cannot create a pipe: %m");
	const pid_t daemon = gn_spawn(&(struct gn_spawn_options){ .name = "the daemon" }, err);

	if (daemon < 0)
		return daemon;
	if (daemon == 0)
		exec_daemon(job, output[1]);
	gn_close_all_but(GN_FDS(output[0]));
	r = gn_confine_process(&(struct gn_confinement){ .is_dumpable = true }, err);
	return r ? r : watch((struct watched_daemon){ daemon, job->result }, output[0], err);
}

/* Set up the sandbox, run the daemon that @job describes, and exit when the daemon exits. Call this
 * function in the first process of a new PID namespace. */
static _Noreturn void init_main(const struct gn_daemon_job *job)
{
	struct gn_err err;

	prctl(PR_SET_NAME, "daemon watcher", 0, 0, 0);
	if (run_daemon(job, &err) == 0)
		_exit(0);
	snprintf(job->result->output, sizeof(job->result->output), "%s", err.text);
	_exit(126);
}

#define FIRST_UID (GN_NODE_UID + (UINT32_C(1) << 27)) /* far above the UIDs of nodes */
/* a file in a sandbox's /run, as seen by the caller */
#define IN_RUN "/proc/%d/root/run/%s"

enum { TIMEOUT_S = 60, OUTPUT_TAIL = 400 };

struct gn_daemon {
	struct gn_daemon *next;
	char name[128]; /* "node r: dnsmasq" */
	pid_t init;	/* of its sandbox; 0 after it has exited */
	uid_t uid;
	gid_t gid;
	struct gn_daemon_result *result;
};

int gn_daemon_find(const char *program, const char *package, char ret[PATH_MAX], struct gn_err *err)
{
	static const char *const directories[] = { "/usr/local/sbin", "/usr/local/bin",	 "/usr/sbin",
						   "/usr/bin",	      "/sbin",		 "/bin",
						   "/usr/lib/frr",    "/usr/libexec/frr" };
	char unused[PATH_MAX], *path = ret ? ret : unused;

	for (size_t i = 0; i < GN_ARRAY_LEN(directories); i++) {
		snprintf(path, PATH_MAX, "%s/%s", directories[i], program);
		if (access(path, X_OK) == 0)
			return 0;
	}
	return gn_fail(err, -ENOENT, "%s is missing: install the package %s", program, package);
}

/* ---- files ---- */

/* Files and directories belong to root and /run is sticky, so a daemon cannot replace them with symlinks. */
static int write_file(char *path, const struct gn_daemon_file *file)
{
	char *slash = strrchr(path, '/');

	*slash = '\0';
	if (mkdir(path, 0755) == 0)
		chmod(path, 0755);
	GN_CLEANUP(gn_close_p) int directory = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	GN_CLEANUP(gn_close_p) int fd = directory < 0 ? -1 : openat(directory, slash + 1, flags, 0644);

	if (fd < 0 || fchmod(fd, strncmp(file->text, "#!", 2) ? 0644 : 0755) < 0)
		return -errno;
	return gn_write_all(fd, file->text, strlen(file->text));
}

int gn_daemon_write(const struct gn_daemon *d, const struct gn_daemon_file *file, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format(IN_RUN, (int)d->init, file->name);
	const int r = write_file(path, file);

	return r < 0 ? gn_fail(err, r, "%s: cannot write /run/%s: %s", d->name, file->name, strerror(-r)) : 0;
}

int gn_daemon_connect(const struct gn_daemon *d, const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	snprintf(to.sun_path, sizeof(to.sun_path), IN_RUN, (int)d->init, name);
	return fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 ? -errno : gn_steal_fd(&fd);
}

/* ---- exit ---- */

/* @flags are passed to waitpid(). */
static bool has_exited(struct gn_daemon *d, int flags)
{
	int status = 0;

	if (d->init && TEMP_FAILURE_RETRY(waitpid(d->init, &status, flags)) == 0)
		return false;
	if (status)
		d->result->status = status;
	d->init = 0;
	return true;
}

/* Join the last lines of @output that fit into one line. */
static void output_tail(const char *output, char ret[OUTPUT_TAIL])
{
	size_t n = strlen(output);

	while (n && output[n - 1] == '\n')
		n--;
	const char *from = output + n - GN_MIN(n, (size_t)OUTPUT_TAIL - 1);
	const char *line = from == output ? NULL : memchr(from, '\n', OUTPUT_TAIL - 1);

	from = line ? line + 1 : from + (n && *from == '\n');
	snprintf(ret, OUTPUT_TAIL, "%.*s", (int)(output + n - from), from);
	for (char *c = ret; (c = strpbrk(c, "\n\t"));)
		*c = ' ';
	gn_make_printable(ret);
}

static int describe_exit(const struct gn_daemon *d, struct gn_err *err)
{
	const int status = d->result->status;
	char words[OUTPUT_TAIL];

	if (WIFSIGNALED(status))
		return gn_fail(err, -ECHILD, "%s was killed by signal %d (%s)", d->name, WTERMSIG(status),
			       strsignal(WTERMSIG(status)));
	output_tail(d->result->output, words);
	return gn_fail(err, -ECHILD, "%s exited with status %d%s%s", d->name, WEXITSTATUS(status),
		       *words ? ": " : "", words);
}

int gn_daemons_check(struct gn_daemons *all, struct gn_err *err)
{
	for (struct gn_daemon *d = all->first; d; d = d->next)
		if (d->init && has_exited(d, WNOHANG))
			return describe_exit(d, err);
	return 0;
}

void gn_daemons_done(struct gn_daemons *all)
{
	for (const struct gn_daemon *d = all->first; d; d = d->next)
		if (d->init)
			kill(d->init, SIGKILL);
	while (all->first) {
		struct gn_daemon *d = all->first;

		all->first = d->next;
		has_exited(d, 0);
		munmap(d->result, sizeof(*d->result));
		free(d);
	}
}

/* ---- start ---- */

static struct gn_daemon *add_daemon(struct gn_daemons *all, const struct gn_daemon_options *o)
{
	struct gn_daemon *d = gn_alloc(1, sizeof(*d));

	d->result = mmap(NULL, sizeof(*d->result), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (d->result == MAP_FAILED)
		gn_out_of_memory();
	if (o->node)
		snprintf(d->name, sizeof(d->name), "node %s: %s", o->node, o->argv[0]);
	else
		snprintf(d->name, sizeof(d->name), "%s", o->argv[0]);
	d->uid = o->beside ? o->beside->uid : FIRST_UID + all->started++;
	d->gid = o->beside ? o->beside->gid : d->uid;
	d->next = all->first;
	all->first = d;
	return d;
}

static int look_up_user(struct gn_daemon *d, const char *name, struct gn_err *err)
{
	const struct passwd *user = getpwnam(name);

	if (!user)
		return gn_fail(err, -ENOENT,
			       "%s: the user %s does not exist; reinstall the "
			       "package that provides the program",
			       d->name, name);
	d->uid = user->pw_uid;
	d->gid = user->pw_gid;
	return 0;
}

/* Return: a socket connected to the init process, or -Exxx. */
static int spawn_init(struct gn_daemon *d, const struct gn_daemon_options *o, struct gn_err *err)
{
	struct gn_daemon_job job = { .o = o, .uid = d->uid, .gid = d->gid, .result = d->result };
	int ends[2];

	if (gn_daemon_find(o->argv[0], "that provides it", job.path, err) < 0)
		return -ENOENT;
	GN_CLEANUP(gn_close_p)
	int beside = o->beside ? pidfd_open(o->beside->init, 0) : -1;

	if ((o->beside && beside < 0) || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "cannot start %s: %m", d->name);
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	const struct gn_spawn_options options = {
		.name = d->name, .clone_flags = CLONE_NEWPID, .death_signal = SIGKILL, .new_session = true
	};
	const pid_t pid = gn_spawn(&options, err);

	job.beside = beside;
	job.caller = ends[1];
	if (pid == 0)
		init_main(&job);
	gn_close_p(&ends[1]);
	if (pid < 0)
		return pid;
	d->init = pid;
	gn_hide_from_children(d->result, sizeof(*d->result)); /* node processes must not inherit it */
	return gn_steal_fd(&ours);
}

int gn_daemon_start(struct gn_daemons *all, const struct gn_daemon_options *o, struct gn_daemon **ret,
		    struct gn_err *err)
{
	struct gn_daemon *d = add_daemon(all, o);
	char byte;

	int r = o->user ? look_up_user(d, o->user, err) : 0;
	GN_CLEANUP(gn_close_p) int init = r < 0 ? r : spawn_init(d, o, err);

	if (init < 0)
		return init;
	if (TEMP_FAILURE_RETRY(read(init, &byte, 1)) != 1 && has_exited(d, 0))
		return describe_exit(d, err);
	for (const struct gn_daemon_file *file = o->files; r == 0 && file && file->name; file++)
		r = gn_daemon_write(d, file, err);
	if (r < 0)
		return r;
	send(init, &byte, 1, MSG_NOSIGNAL);
	if (ret)
		*ret = d;
	return 0;
}

/* ---- waiting ---- */

static int wait_more(const struct gn_daemon *d, gn_time began, const struct gn_cancel_check *waiter,
		     struct gn_err *err)
{
	if (gn_now() - began > TIMEOUT_S * GN_SEC)
		return gn_fail(err, -ETIMEDOUT, "%s was not ready within %d s", d->name, TIMEOUT_S);
	return gn_keep_waiting(waiter)
		       ? 0
		       : gn_fail(err, -EINTR, "interrupted during startup; no result was written");
}

int gn_daemon_await(struct gn_daemon *d, const char *name, const struct gn_cancel_check *waiter,
		    struct gn_err *err)
{
	const gn_time began = gn_now();
	char path[PATH_MAX];
	int r = 0;

	snprintf(path, sizeof(path), IN_RUN, (int)d->init, name);
	while (r == 0 && access(path, F_OK) < 0)
		r = has_exited(d, WNOHANG) ? describe_exit(d, err) : wait_more(d, began, waiter, err);
	return r;
}

int gn_daemon_run(const struct gn_daemon_options *o, const struct gn_cancel_check *waiter, char **ret_output,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_daemons_done) struct gn_daemons one = { 0 };
	const gn_time began = gn_now();
	int r = gn_daemon_start(&one, o, NULL, err);

	while (r == 0 && !has_exited(one.first, WNOHANG))
		r = wait_more(one.first, began, waiter, err);
	if (r == 0 && one.first->result->status)
		r = describe_exit(one.first, err);
	if (r == 0 && ret_output)
		*ret_output = gn_strdup(one.first->result->output);
	return r;
}
