/* SPDX-License-Identifier: MIT */
#include "live/net/services/daemon.h"

#include <fcntl.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "live/net/services/daemon_supervisor.h"
#include "util/compat.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/save.h"
#include "util/spawn.h"

#define FIRST_UID (GN_NODE_UID + (UINT32_C(1) << 27)) /* far above the UIDs of nodes */
/* a file in a supervisor's /run, as seen by the caller */
#define IN_RUN "/proc/%d/root/run/%s"

enum { TIMEOUT_S = 60, OUTPUT_TAIL = 400 };

struct gn_daemon {
	struct gn_daemon *next;
	char name[128];	  /* "node r: dnsmasq" */
	pid_t supervisor; /* 0 after it has exited */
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
	GN_CLEANUP(gn_free_p) char *path = gn_format(IN_RUN, (int)d->supervisor, file->name);
	const int r = path && file->text ? write_file(path, file) : -ENOMEM;

	return r < 0 ? gn_fail(err, r, "%s: cannot write /run/%s: %s", d->name, file->name, strerror(-r)) : 0;
}

int gn_daemon_connect(const struct gn_daemon *d, const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	snprintf(to.sun_path, sizeof(to.sun_path), IN_RUN, (int)d->supervisor, name);
	return fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 ? -errno : gn_steal_fd(&fd);
}

/* ---- exit ---- */

/* @flags are passed to waitpid(). */
static bool has_exited(struct gn_daemon *d, int flags)
{
	int status = 0;

	if (d->supervisor && TEMP_FAILURE_RETRY(waitpid(d->supervisor, &status, flags)) == 0)
		return false;
	if (status)
		d->result->status = status;
	d->supervisor = 0;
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
		if (d->supervisor && has_exited(d, WNOHANG))
			return describe_exit(d, err);
	return 0;
}

void gn_daemons_done(struct gn_daemons *all)
{
	for (const struct gn_daemon *d = all->first; d; d = d->next)
		if (d->supervisor)
			kill(d->supervisor, SIGKILL);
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
	struct gn_daemon *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->result = mmap(NULL, sizeof(*d->result), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (d->result == MAP_FAILED) {
		free(d);
		return NULL;
	}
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

/* Return: a socket connected to the supervisor, or -Exxx. */
static int spawn_supervisor(struct gn_daemon *d, const struct gn_daemon_options *o, struct gn_err *err)
{
	struct gn_daemon_job job = { .o = o, .uid = d->uid, .gid = d->gid, .result = d->result };
	int ends[2];

	if (gn_daemon_find(o->argv[0], "that provides it", job.path, err) < 0)
		return -ENOENT;
	GN_CLEANUP(gn_close_p)
	int beside = o->beside ? pidfd_open(o->beside->supervisor, 0) : -1;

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
		gn_daemon_supervise(&job);
	gn_close_p(&ends[1]);
	if (pid < 0)
		return pid;
	d->supervisor = pid;
	gn_hide_from_children(d->result, sizeof(*d->result)); /* node processes must not inherit it */
	return gn_steal_fd(&ours);
}

int gn_daemon_start(struct gn_daemons *all, const struct gn_daemon_options *o, struct gn_daemon **ret,
		    struct gn_err *err)
{
	struct gn_daemon *d = add_daemon(all, o);
	char byte;

	if (!d)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = o->user ? look_up_user(d, o->user, err) : 0;
	GN_CLEANUP(gn_close_p) int supervisor = r < 0 ? r : spawn_supervisor(d, o, err);

	if (supervisor < 0)
		return supervisor;
	if (TEMP_FAILURE_RETRY(read(supervisor, &byte, 1)) != 1 && has_exited(d, 0))
		return describe_exit(d, err);
	for (const struct gn_daemon_file *file = o->files; r == 0 && file && file->name; file++)
		r = gn_daemon_write(d, file, err);
	if (r < 0)
		return r;
	send(supervisor, &byte, 1, MSG_NOSIGNAL);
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

	snprintf(path, sizeof(path), IN_RUN, (int)d->supervisor, name);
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
	if (r < 0 || !ret_output)
		return r;
	*ret_output = strdup(one.first->result->output);
	return *ret_output ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}
