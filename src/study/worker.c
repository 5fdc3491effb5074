/* SPDX-License-Identifier: MIT */
#include "study/worker.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "study/analysis.h"
#include "util/apart.h"
#include "util/save.h"

/* What comes back, before the times. Both ends are one program, so it goes as it lies in memory. */
struct answer {
	int32_t error; /* 0 or -Exxx, with a sentence */
	struct gn_err err;
	struct gn_study_outcome outcome;
};

/* Return: 0, or -EPIPE if the other end is gone. */
static int write_all(int fd, const void *data, size_t n)
{
	for (const char *p = data; n;) {
		ssize_t sent = send(fd, p, n, MSG_NOSIGNAL);

		if (sent < 0 && errno == EINTR)
			continue;
		if (sent < 0)
			return -EPIPE;
		p += sent;
		n -= (size_t)sent;
	}
	return 0;
}

static int read_all(int fd, void *data, size_t n)
{
	for (char *p = data; n;) {
		ssize_t got = recv(fd, p, n, MSG_WAITALL);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return -EPIPE;
		p += got;
		n -= (size_t)got;
	}
	return 0;
}

/* ---- the worker's side ---- */

static int make_run(const struct gn_study_plan *p, const char *folder, uint32_t run,
		    struct gn_study_outcome *ret, struct gn_err *err)
{
	struct gn_topology *t = NULL;
	int r = gn_study_load_checked(p, run, &t, err);

	if (!r)
		r = gn_study_is_live(p, run) ? gn_study_emulate(t, folder, ret, err)
					     : gn_study_simulate(t, ret, err);
	gn_topology_free(t);
	return r;
}

/* The parent has a connection of its own, at rest. */
static int analyse(const char *folder, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", folder);
	sqlite3 *db = NULL;

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL);

	if (!r)
		r = sqlite3_exec(db, "PRAGMA busy_timeout = 5000; PRAGMA synchronous = OFF;", NULL, NULL,
				 NULL);
	r = r ? gn_fail(err, -EIO, "%s: %s", path, sqlite3_errmsg(db)) : gn_study_analyse(db, folder, err);
	sqlite3_close(db);
	return r;
}

static void work(int fd, const struct gn_study_plan *p, const char *folder)
{
	uint32_t run;

	while (!read_all(fd, &run, sizeof(run))) {
		struct answer a = { 0 };

		a.error = run == GN_STUDY_ANALYSIS ? analyse(folder, &a.err)
						   : make_run(p, folder, run, &a.outcome, &a.err);
		bool sent = !write_all(fd, &a, sizeof(a)) &&
			    !write_all(fd, a.outcome.times, a.outcome.n_events * sizeof(*a.outcome.times));

		free(a.outcome.times);
		if (!sent)
			return;
	}
}

/* ---- the parent's side ---- */

int gn_study_worker_start(struct gn_study_worker *w, const struct gn_study_plan *plan, const char *folder,
			  struct gn_err *err)
{
	pid_t parent = getpid();
	int ends[2];

	*w = (struct gn_study_worker){ .fd = -1, .folder = folder };
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return gn_fail(err, -errno, "cannot start a worker: %m");
	w->pid = fork();
	if (w->pid < 0) {
		int r = gn_fail(err, -errno, "cannot start a worker: %m");

		close(ends[0]);
		close(ends[1]);
		return r;
	}
	if (!w->pid) {
		close(ends[0]);
		setsid(); /* Ctrl-C is the parent's matter */
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() == parent)
			work(ends[1], plan, folder);
		_exit(0);
	}
	close(ends[1]);
	w->fd = ends[0];
	return 0;
}

/* The worker is gone: how did it end? */
static int died(struct gn_study_worker *w, struct gn_err *err)
{
	int status = 0;

	if (w->fd >= 0)
		close(w->fd);
	w->fd = -1;
	while (waitpid(w->pid, &status, 0) < 0 && errno == EINTR)
		continue;
	return gn_fail_ended(status, err);
}

int gn_study_worker_order(struct gn_study_worker *w, uint32_t run, struct gn_err *err)
{
	w->run = run;
	w->busy = true;
	/* It ended between two runs. */
	return write_all(w->fd, &run, sizeof(run)) ? gn_wrap(err, died(w, err), "a worker") : 0;
}

int gn_study_worker_collect(struct gn_study_worker *w, const struct gn_study_plan *plan,
			    struct gn_study_outcome *ret, struct gn_err *err)
{
	struct answer a;
	int r = read_all(w->fd, &a, sizeof(a));
	size_t bytes = r ? 0 : a.outcome.n_events * sizeof(*a.outcome.times);

	if (!r) {
		*ret = a.outcome;
		ret->times = malloc(bytes + 1);
		if (!ret->times)
			return gn_fail(err, -ENOMEM, "out of memory");
		r = read_all(w->fd, ret->times, bytes);
	}
	w->busy = false;
	if (r) {
		a.error = died(w, &a.err);
		return gn_study_fail_run(plan, w->run, a.error, a.err.text, err);
	}
	return a.error ? gn_study_fail_run(plan, w->run, a.error, a.err.text, err) : 0;
}

int gn_study_worker_collect_analysis(struct gn_study_worker *w, struct gn_err *err)
{
	struct answer a;
	int r = read_all(w->fd, &a, sizeof(a));

	w->busy = false;
	if (r)
		return gn_wrap(err, died(w, err), "the analysis");
	return a.error ? gn_fail(err, a.error, "%s", a.err.text) : 0;
}

/* The files that it had begun, in the folders that it writes to. */
static void clear_parts(const struct gn_study_worker *w)
{
	GN_CLEANUP(gn_free_p) char *figures = gn_format("%s/figures", w->folder);

	gn_save_clear(w->folder, w->pid);
	if (figures)
		gn_save_clear(figures, w->pid);
}

void gn_study_worker_stop(struct gn_study_worker *w)
{
	const bool analysing = w->busy && w->run == GN_STUDY_ANALYSIS;
	struct gn_err unheard;

	if (w->fd < 0)
		return;
	if (analysing) /* with the gnuplot that it waits for */
		kill(-w->pid, SIGKILL);
	kill(w->pid, SIGKILL);
	died(w, &unheard);
	if (analysing)
		clear_parts(w);
}
