/* SPDX-License-Identifier: MIT */
#include "study/execution/pool.h"

#include <signal.h>
#include <string.h>
#include <sys/socket.h>

#include "live/environment/virtual_time.h"
#include "util/loop.h"
#include "util/save.h"
#include "util/spawn.h"

/* A worker's reply, followed by the outcome. Both ends are the same binary, so the struct is sent as it
 * is. */
struct reply {
	int32_t error; /* 0, or -Exxx with a message in err */
	struct gn_err err;
	size_t n; /* size of the outcome in bytes */
};

/* Return: 0, or -EPIPE if the peer has closed the socket. */
static int write_all(int fd, const void *data, size_t n)
{
	for (const char *p = data; n;) {
		ssize_t sent = TEMP_FAILURE_RETRY(send(fd, p, n, MSG_NOSIGNAL));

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
		ssize_t got = TEMP_FAILURE_RETRY(recv(fd, p, n, MSG_WAITALL));

		if (got <= 0)
			return -EPIPE;
		p += got;
		n -= (size_t)got;
	}
	return 0;
}

/* ---- the worker's side ---- */

/* A reply is sent in one piece, so that the parent wakes up only once. */
static void serve_requests(int fd, const struct gn_study_work *work)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer bytes = { 0 };
	struct reply a = { 0 };

	for (uint32_t run; !read_all(fd, &run, sizeof(run)); bytes.n = 0) {
		if (!gn_buffer_add(&bytes, (const char *)&a, sizeof(a), SIZE_MAX))
			return;
		a.error = work->type->execute(work, run, &bytes, &a.err);
		a.n = bytes.n - sizeof(a);
		memcpy(bytes.text, &a, sizeof(a));
		if (write_all(fd, bytes.text, bytes.n))
			return;
	}
}

/* ---- the parent's side ---- */

int gn_study_worker_start(struct gn_study_worker *w, const struct gn_study_work *work, struct gn_err *err)
{
	char name[32];
	int ends[2];

	*w = (struct gn_study_worker){ .fd = -1, .work = work };
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return gn_fail(err, -errno, "cannot start a worker process for the %s: %m", work->type->name);
	GN_CLEANUP(gn_close_p) int ours = ends[0], theirs = ends[1];
	const struct gn_spawn_options options = { .name = name,
						  .death_signal = SIGKILL,
						  .new_session = true };

	snprintf(name, sizeof(name), "a %s worker", work->type->name);
	w->pid = gn_spawn(&options, err);
	if (w->pid < 0)
		return w->pid;
	if (!w->pid) {
		close(ours);
		if (work->type->closes_files)
			gn_close_all_but(GN_FDS(0, 1, 2, theirs));
		serve_requests(theirs, work);
		_exit(0);
	}
	w->fd = gn_steal_fd(&ours);
	return 0;
}

/* Reap the worker and describe in @err how it ended. Return: -EIO. */
static int reap_worker(struct gn_study_worker *w, struct gn_err *err)
{
	close(gn_steal_fd(&w->fd));
	const int status = gn_reap(w->pid);

	return gn_fail_wait_status(GN_MAX(status, 0), err);
}

int gn_study_worker_request(struct gn_study_worker *w, uint32_t run, struct gn_err *err)
{
	w->run = run;
	w->busy = true;
	/* The write fails if the worker died between two runs. */
	return write_all(w->fd, &run, sizeof(run))
		       ? gn_wrap(err, reap_worker(w, err), "a worker process of the %s died",
				 w->work->type->name)
		       : 0;
}

/**
 * collect_outcome() - receive the outcome of the worker's run once its socket is readable.
 * @ret: receives what gn_work_type.execute() has produced; the caller frees it even after a failure.
 *
 * Return: 0, or -Exxx if the run failed or the worker died; the error message names the run.
 */
static int collect_outcome(struct gn_study_worker *w, void **ret, struct gn_err *err)
{
	struct reply a;
	int r = read_all(w->fd, &a, sizeof(a));

	if (!r) {
		*ret = gn_alloc(a.n, 1);
		r = read_all(w->fd, *ret, a.n);
	}
	w->busy = false;
	if (r)
		a.error = reap_worker(w, &a.err);
	return a.error ? w->work->type->fail_run(w->work, w->run, a.error, a.err.text, err) : 0;
}

int gn_study_worker_collect_analysis(struct gn_study_worker *w, struct gn_err *err)
{
	struct reply a;
	int r = read_all(w->fd, &a, sizeof(a));

	w->busy = false;
	if (r)
		return gn_wrap(err, reap_worker(w, err), "the analysis of the study failed");
	return a.error ? gn_fail(err, a.error, "%s", a.err.text) : 0;
}

/* Remove the temporary files that a killed analysis left behind. */
static void remove_partial_files(const struct gn_study_worker *w)
{
	GN_CLEANUP(gn_free_p) char *figures = gn_format("%s/figures", w->work->dir);

	gn_save_remove_temporaries(w->work->dir, w->pid);
	gn_save_remove_temporaries(figures, w->pid);
}

static void finish_worker(struct gn_study_worker *w)
{
	const bool analyzing = w->busy && w->run == GN_STUDY_ANALYSIS;

	if (w->fd < 0)
		return;
	if (analyzing) /* also kill its gnuplot child */
		kill(-w->pid, SIGKILL);
	reap_worker(w, NULL);
	if (analyzing)
		remove_partial_files(w);
}

/* All workers are killed before the first is reaped, so that they exit in parallel. */
void gn_study_workers_stop(struct gn_study_worker *workers, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (workers[i].fd >= 0)
			kill(workers[i].pid, SIGKILL);
	for (uint32_t i = 0; i < n; i++)
		finish_worker(&workers[i]);
}

struct cores {
	struct gn_study_work *work;
	struct gn_study_worker *workers;
	uint32_t n_workers, n_busy;
	struct gn_event_loop loop;
	struct gn_descriptor outcomes[GN_STUDY_WORKERS_MAX]; /* the workers' sockets */
	/* index of the next run in the execution order */
	uint32_t next;
};

static int dispatch_runs(struct cores *c, struct gn_err *err)
{
	const struct gn_study_order *order = &c->work->order;

	for (uint32_t i = 0; i < c->n_workers && c->next < order->n; i++) {
		/* A live run of a study needs the machine to itself, unless load cannot disturb it. */
		if (c->workers[i].busy || (c->next >= order->n_simulated && c->n_busy &&
					   !gn_virtual_time_environment(c->work->plan->kernel).is_repeatable))
			continue;
		int r = gn_study_worker_request(&c->workers[i], order->runs[c->next], err);

		if (r)
			return r;
		c->next++;
		c->n_busy++;
	}
	return 0;
}

/* The worker receives its next run first, so that it is not idle while the outcome is stored. */
static int store_outcome(struct cores *c, struct gn_study_worker *w, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) void *reply = NULL;
	const uint32_t run = w->run;
	int r = collect_outcome(w, &reply, err);

	if (r)
		return r;
	c->n_busy--;
	r = c->next < c->work->order.n_simulated ? dispatch_runs(c, err) : 0;
	const int stored = c->work->type->store(c->work, run, reply, err);

	return stored ? stored : r;
}

/* Wait up to one progress interval for outcomes, and store those that arrive. */
static int collect(struct cores *c, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; i < c->n_workers && !r; i++) {
		c->outcomes[i].fd = c->workers[i].fd;
		r = gn_descriptor_watch(&c->loop, &c->outcomes[i], c->workers[i].busy ? EPOLLIN : 0);
	}
	if (r)
		return gn_fail(err, r, "cannot wait for the worker processes of the %s: %s",
			       c->work->type->name, strerror(-r));
	gn_event_loop_run_once(&c->loop, gn_now() + GN_STUDY_PROGRESS);
	for (uint32_t i = 0; i < c->n_workers && !r; i++) {
		if (gn_descriptor_was_ready(&c->outcomes[i]))
			r = store_outcome(c, &c->workers[i], err);
	}
	return r;
}

int gn_study_run_locally(struct gn_study_worker *workers, uint32_t n, struct gn_study_work *w,
			 struct gn_err *err)
{
	struct cores c = { .work = w, .workers = workers, .n_workers = n };
	int r = gn_event_loop_open(&c.loop, err);

	while (!r && w->done < w->plan->n_runs) {
		r = dispatch_runs(&c, err);
		if (!r)
			r = collect(&c, err);
		if (!r && !gn_study_should_continue(w))
			r = GN_STUDY_STOPPED;
	}
	gn_event_loop_close(&c.loop);
	return r;
}
