/* SPDX-License-Identifier: MIT */
#include "live/process/scope.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

#include "util/cleaner.h"
#include "util/compat.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/spawn.h"

enum { MAX_REQUESTS = 10, MOVE_TRIES = 2500, MOVE_POLL_MS = 4, TEXT_MAX = 65536 };

/* The processes that have yet to be moved. */
struct outsiders {
	const char *prefix; /* of the names of the caller's scopes */
	pid_t spared;
	pid_t *pids;
	size_t n, cap;
};

/* Read and close @f. Return: its text, or NULL. */
static char *read_all(FILE *f)
{
	char *text = NULL;

	if (!f)
		return NULL;
	gn_slurp(f, TEXT_MAX, &text, &(size_t){ 0 });
	fclose(f);
	return text;
}

static bool is_outside(const struct outsiders *o, pid_t pid)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/%d/cgroup", (int)pid);
	GN_CLEANUP(gn_free_p) char *cgroups = read_all(fopen(path, "re"));
	struct gn_proc_stat st;

	return cgroups && !strstr(cgroups, o->prefix) && gn_proc_stat(pid, &st) && st.state != 'Z';
}

static int find_outsiders(void *context, pid_t pid)
{
	struct outsiders *o = context;

	if (pid != o->spared && is_outside(o, pid))
		*GN_APPEND(o->pids, o->n, o->cap) = pid;
	gn_proc_visit_children(pid, find_outsiders, o);
	return 0;
}

/* Write the command that calls StartTransientUnit(); see org.freedesktop.systemd1(5). */
static void put_request(const void *context, FILE *f)
{
	const struct outsiders *o = context;

	fprintf(f,
		"busctl --user --quiet call org.freedesktop.systemd1 /org/freedesktop/systemd1 "
		"org.freedesktop.systemd1.Manager StartTransientUnit ssa(sv)a(sa(sv)) %s%08" PRIx32
		".scope fail "
		"3 Delegate b true CollectMode s inactive-or-failed PIDs au %zu",
		o->prefix, arc4random(), o->n);
	for (size_t i = 0; i < o->n; i++)
		fprintf(f, " %d", (int)o->pids[i]);
	fputs(" 0", f); /* auxiliary units */
}

static int send_request(const struct outsiders *o, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *command = gn_write_to_string(put_request, o);
	GN_CLEANUP(gn_free_p) const char **argv = gn_alloc(strlen(command), sizeof(*argv));
	char *rest = command;
	int pipes[3];

	for (size_t n = 0; rest; n++)
		argv[n] = strsep(&rest, " ");
	const struct gn_spawn_options spawn = {
		.name = "busctl",
		.stdio = (const int[]){ GN_STDIO_NULL, GN_STDIO_NULL, GN_STDIO_PIPE },
		.ret_pipes = pipes,
	};
	const pid_t pid = gn_spawn_program(&spawn, argv, err);

	if (pid < 0)
		return pid;
	GN_CLEANUP(gn_free_p) char *said = read_all(fdopen(pipes[STDERR_FILENO], "r"));

	if (gn_reap(pid) == 0)
		return 0;
	if (said)
		gn_join_lines(said);
	return gn_fail(err, -EIO, "busctl: %s", said ? said : "the call failed");
}

/* The request only queues a job, which moves one process after the other. This function empties the list. */
static int await_move(struct outsiders *o, struct gn_err *err)
{
	for (int tries = 0; o->n && tries < MOVE_TRIES;) {
		if (!is_outside(o, o->pids[o->n - 1])) {
			o->n--;
			continue;
		}
		poll(NULL, 0, MOVE_POLL_MS);
		tries++;
	}
	return o->n ? gn_fail(err, -ETIMEDOUT, "process %d was not moved into a scope",
			      (int)o->pids[o->n - 1])
		    : 0;
}

/* A process may fork before it is moved, and its child then needs another request. */
static int move_family(struct outsiders *o, struct gn_err *err)
{
	for (int i = 0; i < MAX_REQUESTS; i++) {
		find_outsiders(o, getpid());
		if (!o->n)
			return 0;
		int r = send_request(o, err);

		if (r == 0)
			r = await_move(o, err);
		if (r < 0)
			return r;
	}
	return gn_fail(err, -EAGAIN, "the nodes create processes faster than systemd moves them");
}

/* When the last session of a user ends, systemd stops all of that user's scopes. A session lasts while it has
 * a process, so one stays behind. Otherwise, a run under nohup(1) would be killed at logout. */
int gn_scope_enter(struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *prefix = gn_format("gossipnet-%d-", (int)getpid());
	struct gn_cleaner in_session = { 0 };
	int r = gn_cleaner_start(&in_session, NULL, NULL, -1, err);
	struct outsiders o = { .prefix = prefix, .spared = in_session.pid };

	if (r == 0)
		r = move_family(&o, err);
	if (r < 0)
		gn_cleaner_dismiss(&in_session);
	free(o.pids);
	return r;
}
