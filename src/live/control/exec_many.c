/* SPDX-License-Identifier: MIT */
/* `gossipnet exec` for a list of nodes and groups: expands the list, and runs the command in those nodes
 * concurrently, with the node's name before each line of output. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "live/control/client.h"
#include "store/reader.h"
#include "util/spawn.h"

/* Each concurrent command needs a process and a connection. Lines longer than LINE_BYTES are split. */
enum { CONCURRENCY = 32, LINE_BYTES = 8192, STREAMS = 2, POLL_INTERVAL_MS = 100 };

struct stream {
	int fd; /* -1 if closed */
	FILE *to;
	size_t n;
	char line[LINE_BYTES];
};

struct session {
	const char *node;
	pid_t pid; /* 0 if the slot is free */
	struct stream streams[STREAMS];
};

/* ---- selecting nodes ---- */

static bool is_in(const struct gn_node_names *names, const char *name)
{
	for (size_t i = 0; i < names->n; i++)
		if (!strcmp(names->names[i], name))
			return true;
	return false;
}

/* Resolve @word as a node name, then as a group name, then as "all". */
static int add_word(sqlite3 *db, const char *word, struct gn_node_names *ret, struct gn_err *err)
{
	static const char *const queries[] = {
		"SELECT name FROM node WHERE name = ?",
		"SELECT name FROM node WHERE grp = ? ORDER BY id",
		"SELECT name FROM node WHERE ? = 'all' AND kind IN ('host', 'router') ORDER BY id",
	};
	bool found = false;
	int r = 0;

	for (size_t i = 0; !found && i < GN_ARRAY_LEN(queries); i++) {
		GN_EACH_ROW (q, db, queries[i], GN_ROW(gn_text(word)), r, NULL) {
			found = true;
			if (!is_in(ret, gn_db_text(q, 0)))
				*GN_APPEND(ret->names, ret->n, ret->cap) = gn_strdup(gn_db_text(q, 0));
		}
	}
	if (r < 0)
		return gn_fail(err, r, "cannot read the nodes from run.db");
	return found ? 0 : gn_fail(err, -ENOENT, "unknown node or group \"%s\"", word);
}

int gn_exec_nodes(const char *run, const char *words, struct gn_node_names *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(words);
	struct gn_running_found found;
	int r = gn_running_find(run, &found, err);

	if (r < 0)
		return r;
	/* Root must not open a path that another user's process supplies. */
	if (found.untrusted)
		return gn_fail(err, -EPERM,
			       "network %s belongs to another user, so a command can run in "
			       "only one node at a time; name a single node",
			       run);
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", found.dir);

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

/* ---- output ---- */

static void put_line(const struct session *s, const struct stream *t, const char *line, size_t n)
{
	fprintf(t->to, "%s: %.*s\n", s->node, (int)n, line);
	fflush(t->to);
}

static void read_output(const struct session *s, struct stream *t)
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
		close(gn_steal_fd(&t->fd));
}

/* ---- processes ---- */

static int start(struct session *s, const char *run, const char *node, char *const *command,
		 struct gn_err *err)
{
	int pipes[3];
	const pid_t pid = gn_exec_spawn(run, node, command, GN_STDIO_NULL, pipes, err);

	*s = (struct session){ .node = node, .pid = GN_MAX(pid, 0) };
	for (int i = 0; i < STREAMS; i++)
		s->streams[i] = (struct stream){ .fd = pipes[STDOUT_FILENO + i], .to = i ? stderr : stdout };
	return GN_MIN(pid, 0);
}

/* Do not wait for end of file, because background processes may keep the streams open. */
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
			read_output(s, t);
	}
	s->pid = 0;
	*ret_status = gn_exit_status(status);
	return true;
}

static void poll_output(struct session *sessions)
{
	struct pollfd fds[CONCURRENCY * STREAMS];

	for (size_t i = 0; i < GN_ARRAY_LEN(fds); i++) {
		const struct session *s = &sessions[i / STREAMS];

		fds[i] = (struct pollfd){ .fd = s->pid ? s->streams[i % STREAMS].fd : -1, .events = POLLIN };
	}
	if (poll(fds, GN_ARRAY_LEN(fds), POLL_INTERVAL_MS) < 0)
		return;
	for (size_t i = 0; i < GN_ARRAY_LEN(fds); i++)
		if (fds[i].revents)
			read_output(&sessions[i / STREAMS], &sessions[i / STREAMS].streams[i % STREAMS]);
}

int gn_exec_many(const char *run, const struct gn_node_names *nodes, char *const *command, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct session *sessions = gn_alloc(CONCURRENCY, sizeof(*sessions));
	size_t next = 0, left = nodes->n;
	int worst = 0, status = 0, r = 0;

	/* Terminal signals reach all commands. Ignore them here, to print the commands' remaining output. */
	signal(SIGINT, SIG_IGN);
	signal(SIGQUIT, SIG_IGN);
	while (r == 0 && left) {
		for (size_t i = 0; r == 0 && i < CONCURRENCY; i++) {
			struct session *s = &sessions[i];

			if (s->pid && has_ended(s, &status)) {
				worst = GN_MAX(worst, status);
				left--;
			}
			if (!s->pid && next < nodes->n)
				r = start(s, run, nodes->names[next++], command, err);
		}
		if (r == 0 && left)
			poll_output(sessions);
	}
	return r < 0 ? r : worst;
}
