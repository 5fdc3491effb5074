/* SPDX-License-Identifier: MIT */
#include "study/runner.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

#include "store/folder.h"
#include "study/cores.h"
#include "study/database.h"
#include "util/loop.h"

enum { LOCK_TRIES = 20, LOCK_WAIT_US = 50000 };

/* The runs of one kind: work before and behind us, since when. */
struct part {
	uint64_t left, done;
	gn_time begun;
};

struct runner {
	struct gn_study_work work; /* what makers see, first */
	const struct gn_study_options *o;
	struct gn_study_database *database;
	int lock_fd;
	struct gn_study_worker workers[GN_STUDY_WORKERS_MAX];
	uint32_t n_workers;
	gn_time shown;
	bool analysing, stopped;
	struct part simulated, live;
};

/* ---- beginning ---- */

static int start_workers(struct runner *r, struct gn_err *err)
{
	const uint32_t cores = r->o->maker ? 1 : gn_sim_cores(); /* one analyses */
	uint32_t n = GN_MIN(GN_MIN(cores, (uint32_t)GN_STUDY_WORKERS_MAX), r->work.plan->n_runs);

	while (r->n_workers < n) {
		int e = gn_study_worker_start(&r->workers[r->n_workers], r->work.plan, r->o->folder, err);

		if (e)
			return e;
		r->n_workers++;
	}
	return 0;
}

/*
 * Two studies at once in one folder would make every run twice. The lock is that of the folder, and goes with
 * this process; it is taken when the workers are there already, so that they have no part in it. One that has
 * just been killed may still hold it.
 */
static int lock_folder(struct runner *r, struct gn_err *err)
{
	r->lock_fd = open(r->o->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (r->lock_fd < 0)
		return gn_fail(err, -errno, "%s: %m", r->o->folder);
	for (int i = 0; i < LOCK_TRIES; i++) {
		if (!flock(r->lock_fd, LOCK_EX | LOCK_NB))
			return 0;
		usleep(LOCK_WAIT_US);
	}
	return gn_fail(err, -EINVAL, "%s: a study is at work there already", r->o->folder);
}

static int open_database(struct runner *r, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", r->o->folder);

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	return gn_study_database_open(path, r->work.plan, &r->database, err);
}

/* A live run takes its time, however many members it has: one is one. */
static uint64_t work_of(const struct runner *r, const struct part *part, uint32_t run)
{
	return part == &r->live ? 1 : gn_study_work_of(r->work.plan, run);
}

static int plan_work(struct runner *r, struct gn_err *err)
{
	r->work.has = gn_study_database_runs(r->database);
	r->simulated.begun = r->live.begun = gn_now();
	int e = gn_study_order_runs(r->work.plan, r->work.has,
				    r->o->maker ? GN_STUDY_WORKERS_MAX : r->n_workers, &r->work.order);

	if (e)
		return gn_fail(err, e, "out of memory");
	r->work.done = r->work.plan->n_runs - r->work.order.n;
	for (uint32_t i = 0; i < r->work.order.n; i++) {
		struct part *part = i < r->work.order.n_simulated ? &r->simulated : &r->live;

		part->left += work_of(r, part, r->work.order.runs[i]);
	}
	return 0;
}

static int begin(struct runner *r, struct gn_err *err)
{
	int e = start_workers(r, err);

	if (!e)
		e = lock_folder(r, err);
	if (!e)
		e = open_database(r, err);
	return e ? e : plan_work(r, err);
}

/* ---- going on ---- */

int gn_study_work_add(struct gn_study_work *w, uint32_t run, const struct gn_study_outcome *o,
		      struct gn_err *err)
{
	struct runner *r = (struct runner *)w;
	struct part *part = gn_study_is_live(w->plan, run) ? &r->live : &r->simulated;

	if (w->has[run])
		return 0;
	int e = gn_study_database_add(r->database, run, o, err);

	if (e)
		return e;
	part->left -= work_of(r, part, run);
	part->done += work_of(r, part, run);
	if (!r->live.done) /* they come behind the others */
		r->live.begun = gn_now();
	w->done++;
	return 0;
}

static double seconds_left(struct runner *r, gn_time now)
{
	const struct part *part = r->live.left ? &r->live : &r->simulated;

	if (!part->done)
		return -1;
	return (double)(now - part->begun) / 1e9 * (double)part->left / (double)part->done;
}

bool gn_study_work_goes_on(void *work)
{
	struct runner *r = work;
	gn_time now = gn_now();

	if (r->stopped || !r->o->on_progress || now - r->shown < GN_STUDY_PROGRESS)
		return !r->stopped;
	const struct gn_study_progress p = {
		.done = r->work.done,
		.runs = r->work.plan->n_runs,
		.left_seconds = seconds_left(r, now),
		.analysing = r->analysing,
	};

	r->shown = now;
	r->stopped = r->o->on_progress(r->o->context, &p);
	return !r->stopped;
}

/* By a worker: who asks for the end need not wait for it. Return: enum gn_study_ending or -Exxx. */
static int analyse(struct runner *r, struct gn_err *err)
{
	struct gn_study_worker *w = &r->workers[0];
	int e = gn_study_worker_order(w, GN_STUDY_ANALYSIS, err);

	r->analysing = true;
	while (!e) {
		if (gn_wait_for(w->fd, POLLIN, gn_now() + GN_STUDY_PROGRESS))
			return gn_study_worker_collect_analysis(w, err);
		if (!gn_study_work_goes_on(r))
			return GN_STUDY_STOPPED;
	}
	return e;
}

static int finish(struct runner *r, struct gn_err *err)
{
	int e = gn_study_database_complete(r->database, err);

	return e ? e : analyse(r, err);
}

static int end(struct runner *r, int result, struct gn_err *err)
{
	for (uint32_t i = 0; i < r->n_workers; i++)
		gn_study_worker_stop(&r->workers[i]);
	int e = gn_study_database_close(r->database, result < 0 ? NULL : err);

	free(r->work.order.runs);
	gn_close_p(&r->lock_fd);
	return result < 0 ? result : e < 0 ? e : result;
}

int gn_study_folder(const struct gn_study_plan *plan, const char *output, char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = output ? gn_strdup(output) : gn_format("results/%s", plan->name);
	GN_CLEANUP(gn_free_p) char *database = path ? gn_format("%s/study.db", path) : NULL;
	bool made;

	if (!database)
		return gn_fail(err, -ENOMEM, "out of memory");
	/* What somebody names may be anything: only a study is gone on with. */
	bool given = output && access(database, F_OK) < 0;
	int r = given ? gn_folder_make_given(path, &made, err) : gn_folder_make(path, err);

	if (r == 0)
		*ret = gn_steal_ptr(&path);
	return r;
}

int gn_study_run(const struct gn_study_options *o, uint32_t *ret_done, struct gn_err *err)
{
	struct runner r = { .work = { .plan = o->plan, .folder = o->folder }, .o = o, .lock_fd = -1 };
	int result = begin(&r, err);

	if (!result && r.work.order.n)
		result = o->maker ? o->maker(o->maker_context, &r.work, err)
				  : gn_study_on_cores(r.workers, r.n_workers, &r.work, err);
	if (result == GN_STUDY_COMPLETE)
		result = finish(&r, err);
	*ret_done = r.work.done;
	return end(&r, result, err);
}
