/* SPDX-License-Identifier: MIT */
#include "net/daemon.h"

#include <fcntl.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "net/daemon_keeper.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/save.h"

#define FIRST_UID (GN_NODE_UID + (UINT32_C(1) << 27)) /* far behind those of nodes */
#define IN_RUN	  "/proc/%d/root/run/%s"	      /* a keeper's file, as the caller sees it */

enum { PATIENCE_S = 60, LAST_WORDS = 400 };

struct gn_daemon {
	struct gn_daemon *next;
	char name[128]; /* "node r: dnsmasq" */
	pid_t keeper;	/* 0: it has ended */
	uid_t uid;
	gid_t gid;
	struct gn_daemon_end *end;
};

int gn_daemon_find(const char *program, const char *package, char ret[PATH_MAX], struct gn_err *err)
{
	static const char *const folders[] = { "/usr/local/sbin", "/usr/local/bin",  "/usr/sbin",
					       "/usr/bin",	  "/sbin",	     "/bin",
					       "/usr/lib/frr",	  "/usr/libexec/frr" };
	char unwanted[PATH_MAX], *path = ret ? ret : unwanted;

	for (size_t i = 0; i < GN_ARRAY_LEN(folders); i++) {
		snprintf(path, PATH_MAX, "%s/%s", folders[i], program);
		if (access(path, X_OK) == 0)
			return 0;
	}
	return gn_fail(err, -ENOENT, "%s is missing: install the package %s", program, package);
}

/* ---- its files ---- */

/* Files and folders are root's, and /run is sticky: a daemon cannot put links in their places. */
static int write_file(char *path, const struct gn_daemon_file *file)
{
	char *slash = strrchr(path, '/');

	*slash = '\0';
	if (mkdir(path, 0755) == 0)
		chmod(path, 0755);
	GN_CLEANUP(gn_close_p) int folder = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	const int how = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	GN_CLEANUP(gn_close_p) int fd = folder < 0 ? -1 : openat(folder, slash + 1, how, 0644);

	if (fd < 0 || fchmod(fd, strncmp(file->text, "#!", 2) ? 0644 : 0755) < 0)
		return -errno;
	return gn_write_all(fd, file->text, strlen(file->text));
}

int gn_daemon_write(const struct gn_daemon *d, const struct gn_daemon_file *file, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format(IN_RUN, (int)d->keeper, file->name);
	const int r = path && file->text ? write_file(path, file) : -ENOMEM;

	return r < 0 ? gn_fail(err, r, "%s: its /run/%s: %s", d->name, file->name, strerror(-r)) : 0;
}

int gn_daemon_connect(const struct gn_daemon *d, const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	snprintf(to.sun_path, sizeof(to.sun_path), IN_RUN, (int)d->keeper, name);
	return fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 ? -errno : gn_steal_fd(&fd);
}

/* ---- its end ---- */

/* @flags: of waitpid(). */
static bool has_ended(struct gn_daemon *d, int flags)
{
	int status = 0;

	if (d->keeper && TEMP_FAILURE_RETRY(waitpid(d->keeper, &status, flags)) == 0)
		return false;
	if (status)
		d->end->status = status;
	d->keeper = 0;
	return true;
}

/* The last lines that have room, as one. */
static void last_words(const char *output, char ret[LAST_WORDS])
{
	size_t n = strlen(output);

	while (n && output[n - 1] == '\n')
		n--;
	const char *from = output + n - GN_MIN(n, (size_t)LAST_WORDS - 1);
	const char *line = from == output ? NULL : memchr(from, '\n', LAST_WORDS - 1);

	from = line ? line + 1 : from + (n && *from == '\n');
	snprintf(ret, LAST_WORDS, "%.*s", (int)(output + n - from), from);
	for (char *c = ret; (c = strpbrk(c, "\n\t"));)
		*c = ' ';
	gn_make_printable(ret);
}

static int explain_end(const struct gn_daemon *d, struct gn_err *err)
{
	const int status = d->end->status;
	char words[LAST_WORDS];

	if (WIFSIGNALED(status))
		return gn_fail(err, -ECHILD, "%s was killed by signal %d (%s)", d->name, WTERMSIG(status),
			       strsignal(WTERMSIG(status)));
	last_words(d->end->output, words);
	return gn_fail(err, -ECHILD, "%s ended with status %d%s%s", d->name, WEXITSTATUS(status),
		       *words ? ": " : "", words);
}

int gn_daemons_check(struct gn_daemons *all, struct gn_err *err)
{
	for (struct gn_daemon *d = all->first; d; d = d->next)
		if (d->keeper && has_ended(d, WNOHANG))
			return explain_end(d, err);
	return 0;
}

void gn_daemons_done(struct gn_daemons *all)
{
	for (const struct gn_daemon *d = all->first; d; d = d->next)
		if (d->keeper)
			kill(d->keeper, SIGKILL);
	while (all->first) {
		struct gn_daemon *d = all->first;

		all->first = d->next;
		has_ended(d, 0);
		munmap(d->end, sizeof(*d->end));
		free(d);
	}
}

/* ---- its start ---- */

static struct gn_daemon *add_daemon(struct gn_daemons *all, const struct gn_daemon_options *o)
{
	struct gn_daemon *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->end = mmap(NULL, sizeof(*d->end), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (d->end == MAP_FAILED) {
		free(d);
		return NULL;
	}
	if (o->node)
		snprintf(d->name, sizeof(d->name), "node %s: %s", o->node, o->words[0]);
	else
		snprintf(d->name, sizeof(d->name), "%s", o->words[0]);
	d->uid = o->beside ? o->beside->uid : FIRST_UID + all->started++;
	d->gid = o->beside ? o->beside->gid : d->uid;
	d->next = all->first;
	all->first = d;
	return d;
}

static int take_user(struct gn_daemon *d, const char *name, struct gn_err *err)
{
	const struct passwd *user = getpwnam(name);

	if (!user)
		return gn_fail(err, -ENOENT, "%s: there is no user %s, whom its package makes", d->name,
			       name);
	d->uid = user->pw_uid;
	d->gid = user->pw_gid;
	return 0;
}

/* Return: a socket to it, or -Exxx. */
static int fork_keeper(struct gn_daemon *d, const struct gn_daemon_options *o, struct gn_err *err)
{
	struct gn_daemon_job job = { .o = o, .uid = d->uid, .gid = d->gid, .end = d->end };
	int ends[2];

	if (gn_daemon_find(o->words[0], "that has it", job.path, err) < 0)
		return -ENOENT;
	GN_CLEANUP(gn_close_p)
	int beside = o->beside ? (int)syscall(SYS_pidfd_open, o->beside->keeper, 0) : -1;

	if ((o->beside && beside < 0) || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "%s cannot be started: %m", d->name);
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	const pid_t pid = (pid_t)syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, 0, 0, 0, 0);

	job.beside = beside;
	job.caller = ends[1];
	if (pid == 0)
		gn_daemon_keep(&job);
	gn_close_p(&ends[1]);
	if (pid < 0)
		return gn_fail(err, -errno, "%s cannot be started: %m", d->name);
	d->keeper = pid;
	madvise(d->end, sizeof(*d->end), MADV_DONTFORK); /* it is not for nodes */
	return gn_steal_fd(&ours);
}

int gn_daemon_start(struct gn_daemons *all, const struct gn_daemon_options *o, struct gn_daemon **ret,
		    struct gn_err *err)
{
	struct gn_daemon *d = add_daemon(all, o);
	char word;

	if (!d)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = o->user ? take_user(d, o->user, err) : 0;
	GN_CLEANUP(gn_close_p) int keeper = r < 0 ? r : fork_keeper(d, o, err);

	if (keeper < 0)
		return keeper;
	if (TEMP_FAILURE_RETRY(read(keeper, &word, 1)) != 1 && has_ended(d, 0))
		return explain_end(d, err);
	for (const struct gn_daemon_file *file = o->files; r == 0 && file && file->name; file++)
		r = gn_daemon_write(d, file, err);
	if (r < 0)
		return r;
	send(keeper, &word, 1, MSG_NOSIGNAL);
	if (ret)
		*ret = d;
	return 0;
}

/* ---- waiting ---- */

static int wait_more(const struct gn_daemon *d, gn_time began, const struct gn_patience *patience,
		     struct gn_err *err)
{
	if (gn_now() - began > PATIENCE_S * GN_SEC)
		return gn_fail(err, -ETIMEDOUT, "%s was not ready within %d s", d->name, PATIENCE_S);
	return gn_go_on_waiting(patience)
		       ? 0
		       : gn_fail(err, -EINTR, "interrupted while starting; nothing is left");
}

int gn_daemon_await(struct gn_daemon *d, const char *name, const struct gn_patience *patience,
		    struct gn_err *err)
{
	const gn_time began = gn_now();
	char path[PATH_MAX];
	int r = 0;

	snprintf(path, sizeof(path), IN_RUN, (int)d->keeper, name);
	while (r == 0 && access(path, F_OK) < 0)
		r = has_ended(d, WNOHANG) ? explain_end(d, err) : wait_more(d, began, patience, err);
	return r;
}

int gn_daemon_run(const struct gn_daemon_options *o, const struct gn_patience *patience, char **ret_output,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_daemons_done) struct gn_daemons one = { NULL };
	const gn_time began = gn_now();
	int r = gn_daemon_start(&one, o, NULL, err);

	while (r == 0 && !has_ended(one.first, WNOHANG))
		r = wait_more(one.first, began, patience, err);
	if (r == 0 && one.first->end->status)
		r = explain_end(one.first, err);
	if (r < 0 || !ret_output)
		return r;
	*ret_output = strdup(one.first->end->output);
	return *ret_output ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}
