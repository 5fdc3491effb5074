/* SPDX-License-Identifier: MIT */
/* A command in several nodes at once, each line of output with its node's name before it. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "control/client.h"
#include "store/reader.h"
#include "util/log.h"
#include "util/privileges.h"

/* At once: each is a process with a connection. A line that is longer is cut into several. */
enum { TOGETHER = 32, LINE_BYTES = 8192, STREAMS = 2, LOOK_EVERY_MS = 100 };

/* What one of its streams has said since the last end of a line. */
struct stream {
	int fd; /* -1: closed */
	FILE *to;
	size_t n;
	char line[LINE_BYTES];
};

struct session {
	const char *node;
	pid_t pid; /* 0: none */
	struct stream streams[STREAMS];
};

/* ---- which nodes ---- */

static bool is_in(const struct gn_node_names *names, const char *name)
{
	for (size_t i = 0; i < names->n; i++)
		if (!strcmp(names->names[i], name))
			return true;
	return false;
}

/* Return: how many nodes there are by that word, in @ret from now on; -Exxx. */
static int add_nodes(sqlite3 *db, const char *sql, const char *word, struct gn_node_names *ret)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_run_query(db, sql, &q, NULL);

	if (r < 0)
		return r;
	sqlite3_bind_text(q, 1, word, -1, SQLITE_STATIC);
	for (r = 0; sqlite3_step(q) == SQLITE_ROW; r++) {
		const char *name = (const char *)sqlite3_column_text(q, 0);

		if (is_in(ret, name))
			continue;
		if (gn_grow(&ret->names, ret->n, &ret->cap, sizeof(*ret->names)) ||
		    !(ret->names[ret->n] = gn_strdup(name)))
			return -ENOMEM;
		ret->n++;
	}
	return r;
}

/* A node, else a group, else all of them. */
static int add_word(sqlite3 *db, const char *word, struct gn_node_names *ret, struct gn_err *err)
{
	static const char *const queries[] = {
		"SELECT name FROM node WHERE name = ?",
		"SELECT name FROM node WHERE grp = ? ORDER BY id",
		"SELECT name FROM node WHERE ? = 'all' AND kind IN ('host', 'router') ORDER BY id",
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(queries); i++)
		r = add_nodes(db, queries[i], word, ret);
	if (r < 0)
		return gn_fail(err, r, "cannot read the run's nodes");
	return r ? 0 : gn_fail(err, -ENOENT, "no node or group is called \"%s\"", word);
}

int gn_exec_nodes(const char *run, const char *words, struct gn_node_names *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(words);
	struct gn_running_found found;
	int r = gn_running_find(run, &found, err);

	if (r < 0)
		return r;
	/* Root reads no file that another user's process names. */
	if (found.stranger)
		return gn_fail(err, -EPERM, "%s is another user's network: name one node", run);
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", found.folder);

	if (!copy || !path)
		return gn_fail(err, -ENOMEM, "out of memory");
	r = gn_run_open(path, &db, err);
	for (char *rest = copy, *word; r == 0 && (word = strsep(&rest, ","));)
		r = add_word(db, word, ret, err);
	return r;
}

void gn_node_names_done(struct gn_node_names *names)
{
	for (size_t i = 0; i < names->n; i++)
		free(names->names[i]);
	free(names->names);
	*names = (struct gn_node_names){ 0 };
}

/* ---- their output ---- */

static void put_line(const struct session *s, const struct stream *t, const char *line, size_t n)
{
	fprintf(t->to, "%s: %.*s\n", s->node, (int)n, line);
	fflush(t->to);
}

static void close_stream(struct stream *t)
{
	close(t->fd);
	t->fd = -1;
}

static void take_output(const struct session *s, struct stream *t)
{
	const ssize_t got = read(t->fd, t->line + t->n, sizeof(t->line) - t->n);
	char *from = t->line, *end;

	if (got < 0 && errno == EINTR)
		return;
	t->n += got > 0 ? (size_t)got : 0;
	while ((end = memchr(from, '\n', t->n))) {
		put_line(s, t, from, (size_t)(end - from));
		t->n -= (size_t)(end + 1 - from);
		from = end + 1;
	}
	if (t->n && (got <= 0 || t->n == sizeof(t->line))) {
		put_line(s, t, from, t->n);
		t->n = 0;
	}
	memmove(t->line, from, t->n);
	if (got <= 0)
		close_stream(t);
}

/* ---- their processes ---- */

static _Noreturn void become_client(const char *run, const char *node, char *const *command, pid_t parent,
				    const int out[STREAMS])
{
	struct gn_err err = { "" };
	const int nothing = open("/dev/null", O_RDONLY);

	signal(SIGINT, SIG_DFL);
	signal(SIGQUIT, SIG_DFL);
	if (dup2(nothing, STDIN_FILENO) < 0 || dup2(out[0], STDOUT_FILENO) < 0 ||
	    dup2(out[1], STDERR_FILENO) < 0)
		_exit(1);
	close_range(STDERR_FILENO + 1, ~0u, 0);
	int status = gn_die_with_parent(parent, &err);

	if (status == 0)
		status = gn_exec(run, node, command, &err);
	if (status < 0)
		gn_log(GN_LOG_ERROR, "%s", err.text);
	_exit(status < 0 ? 1 : status);
}

static int start(struct session *s, const char *run, const char *node, char *const *command,
		 struct gn_err *err)
{
	int pipes[STREAMS][2];

	for (int i = 0; i < STREAMS; i++) {
		if (pipe2(pipes[i], O_CLOEXEC) < 0) {
			if (i) {
				close(pipes[0][0]);
				close(pipes[0][1]);
			}
			return gn_fail(err, -errno, "a pipe: %m");
		}
	}
	const pid_t self = getpid(), pid = fork();

	if (pid == 0)
		become_client(run, node, command, self, (const int[]){ pipes[0][1], pipes[1][1] });
	*s = (struct session){ .node = node, .pid = GN_MAX(pid, 0) };
	for (int i = 0; i < STREAMS; i++) {
		s->streams[i] = (struct stream){ .fd = pipes[i][0], .to = i ? stderr : stdout };
		close(pipes[i][1]);
		if (pid < 0)
			close_stream(&s->streams[i]);
	}
	return pid < 0 ? gn_fail(err, -errno, "cannot start a process: %m") : 0;
}

/* What it has left in the background may hold its streams open: that is not waited for. */
static bool has_ended(struct session *s, int *ret_status)
{
	int status = 0;

	if (waitpid(s->pid, &status, WNOHANG) != s->pid)
		return false;
	for (int i = 0; i < STREAMS; i++) {
		struct stream *t = &s->streams[i];

		if (t->fd >= 0)
			fcntl(t->fd, F_SETFL, O_NONBLOCK);
		while (t->fd >= 0)
			take_output(s, t);
	}
	s->pid = 0;
	*ret_status = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
	return true;
}

/* Wait until some of them say something, and show it. */
static void listen_to(struct session *sessions)
{
	struct pollfd fds[TOGETHER * STREAMS];

	for (size_t i = 0; i < GN_ARRAY_LEN(fds); i++) {
		const struct session *s = &sessions[i / STREAMS];

		fds[i] = (struct pollfd){ .fd = s->pid ? s->streams[i % STREAMS].fd : -1, .events = POLLIN };
	}
	if (poll(fds, GN_ARRAY_LEN(fds), LOOK_EVERY_MS) < 0)
		return;
	for (size_t i = 0; i < GN_ARRAY_LEN(fds); i++)
		if (fds[i].revents)
			take_output(&sessions[i / STREAMS], &sessions[i / STREAMS].streams[i % STREAMS]);
}

int gn_exec_many(const char *run, const struct gn_node_names *nodes, char *const *command, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct session *sessions = calloc(TOGETHER, sizeof(*sessions));
	size_t next = 0, left = nodes->n;
	int worst = 0, status = 0, r = sessions ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	/* A key of the terminal reaches all commands; we stay to show what they say to it. */
	signal(SIGINT, SIG_IGN);
	signal(SIGQUIT, SIG_IGN);
	while (r == 0 && left) {
		for (size_t i = 0; r == 0 && i < TOGETHER; i++) {
			struct session *s = &sessions[i];

			if (s->pid && has_ended(s, &status)) {
				worst = GN_MAX(worst, status);
				left--;
			}
			if (!s->pid && next < nodes->n)
				r = start(s, run, nodes->names[next++], command, err);
		}
		if (r == 0 && left)
			listen_to(sessions);
	}
	return r < 0 ? r : worst;
}
