/* SPDX-License-Identifier: MIT */
#include "study/execution/runner.h"

#include "live/environment/virtual_time.h"
#include "store/directory.h"
#include "study/analysis/analysis.h"
#include "study/database.h"
#include "study/execution/pool.h"
#include "util/log.h"
#include "util/loop.h"

/* Progress of the runs of one backend, in units of work, for estimating the remaining time. */
struct backend_progress {
	uint64_t left, done;
	gn_time begun;
};

struct runner {
	struct gn_study_work work; /* the public part; must be the first member */
	const struct gn_study_options *o;
	struct gn_study_database *database;
	int lock_fd;
	struct gn_study_worker workers[GN_STUDY_WORKERS_MAX];
	uint32_t n_workers;
	gn_time last_progress;
	bool analysing, stopped;
	struct backend_progress simulated, live;
};

/* ---- in a worker process ---- */

static int make_run(const struct gn_study_plan *p, const char *dir, uint32_t run,
		    struct gn_study_outcome *ret, struct gn_err *err)
{
	const bool has_company = gn_virtual_time_environment(p->kernel).is_repeatable; /* see pool.c */
	GN_CLEANUP(gn_free_p)
	char *files = has_company ? gn_format("%s/live-%u", dir, run + 1) : gn_format("%s/live", dir);
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const int r = gn_study_load_checked(p, run, &t, err);

	if (r)
		return r;
	return gn_study_is_live(p, run) ? gn_study_emulate(t, p->kernel, p->shaper, files, ret, err)
					: gn_study_simulate(t, ret, err);
}

/* The parent keeps its own database connection open, but idle. */
static int analyze_directory(const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", dir);
	sqlite3 *db = NULL;

	int r = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL);

	if (!r)
		r = sqlite3_exec(db, "PRAGMA busy_timeout = 5000; PRAGMA synchronous = OFF;", NULL, NULL,
				 NULL);
	r = r ? gn_fail(err, -EIO, "%s: %s", path, sqlite3_errmsg(db)) : gn_study_analyze(db, dir, err);
	sqlite3_close(db);
	return r;
}

/* The reply is the outcome, followed by its times. */
static int execute(const struct gn_study_work *w, uint32_t run, struct gn_buffer *reply, struct gn_err *err)
{
	struct gn_study_outcome o = { 0 };

	if (run == GN_STUDY_ANALYSIS)
		return analyze_directory(w->dir, err);
	int r = make_run(w->plan, w->dir, run, &o, err);

	if (!r && !(gn_buffer_add(reply, (const char *)&o, sizeof(o), SIZE_MAX) &&
		    gn_buffer_add(reply, (const char *)o.times, o.n_events * sizeof(*o.times), SIZE_MAX)))
		r = gn_fail(err, -ENOMEM, "out of memory");
	free(o.times);
	return r;
}

/* ---- starting ---- */

static int start_workers(struct runner *r, struct gn_err *err)
{
	/* one worker is still needed for the analysis */
	const uint32_t cores = r->o->executor ? 1 : gn_sim_cpu_count();
	uint32_t n = GN_MIN(GN_MIN(cores, (uint32_t)GN_STUDY_WORKERS_MAX), r->work.plan->n_runs);

	while (r->n_workers < n) {
		int e = gn_study_worker_start(&r->workers[r->n_workers], &r->work, err);

		if (e)
			return e;
		r->n_workers++;
	}
	return 0;
}

static int open_database(struct runner *r, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/study.db", r->o->dir);
	GN_CLEANUP(gn_free_p) char *builds = NULL;

	int e = gn_study_database_open(path, r->work.plan, &r->database, err);

	if (!e)
		e = gn_study_database_mixed_builds(r->database, &builds, err);
	if (!e && *builds)
		gn_log(GN_LOG_WARNING,
		       "%s mixes runs of different gossipnet builds (%s), whose results may differ; the report lists the runs of each build",
		       path, builds);
	return e;
}

/* The duration of a live run does not depend on its number of members, so each counts as one unit. */
static uint64_t work_of(const struct runner *r, const struct backend_progress *progress, uint32_t run)
{
	return progress == &r->live ? 1 : gn_study_work_of(r->work.plan, run);
}

static void plan_work(struct runner *r)
{
	r->work.has = gn_study_database_runs(r->database);
	r->simulated.begun = r->live.begun = gn_now();
	r->work.order = gn_study_order_runs(r->work.plan, r->work.has,
					    r->o->executor ? GN_STUDY_WORKERS_MAX : r->n_workers);
	r->work.done = r->work.plan->n_runs - r->work.order.n;
	for (uint32_t i = 0; i < r->work.order.n; i++) {
		struct backend_progress *progress = i < r->work.order.n_simulated ? &r->simulated : &r->live;

		progress->left += work_of(r, progress, r->work.order.runs[i]);
	}
}

/* Lock the directory, because two studies in it would execute every run twice. The lock is taken after the
 * workers are forked, so that they do not inherit it. */
static int begin(struct runner *r, struct gn_err *err)
{
	int e = start_workers(r, err);

	if (!e)
		e = gn_lock_directory(r->o->dir, "study", &r->lock_fd, err);
	if (!e)
		e = open_database(r, err);
	if (!e)
		plan_work(r);
	return e;
}

/* ---- running ---- */

int gn_study_work_add(struct gn_study_work *w, uint32_t run, const struct gn_study_outcome *o,
		      struct gn_err *err)
{
	struct runner *r = (struct runner *)w;
	struct backend_progress *progress = gn_study_is_live(w->plan, run) ? &r->live : &r->simulated;

	if (w->has[run])
		return 0;
	int e = gn_study_database_add(r->database, run, o, err);

	if (e)
		return e;
	progress->left -= work_of(r, progress, run);
	progress->done += work_of(r, progress, run);
	if (!r->live.done) /* live runs start after all simulations */
		r->live.begun = gn_now();
	w->done++;
	return 0;
}

static int store(struct gn_study_work *w, uint32_t run, void *reply, struct gn_err *err)
{
	struct gn_study_outcome *o = reply;

	o->times = (void *)(o + 1);
	return gn_study_work_add(w, run, o, err);
}

static int fail_run(const struct gn_study_work *w, uint32_t run, int code, const char *why,
		    struct gn_err *err)
{
	return gn_study_fail_run(w->plan, run, code, why, err);
}

static double seconds_left(struct runner *r, gn_time now)
{
	const struct backend_progress *progress = r->live.left ? &r->live : &r->simulated;

	if (!progress->done)
		return -1;
	return (double)(now - progress->begun) / 1e9 * (double)progress->left / (double)progress->done;
}

static bool should_continue(struct gn_study_work *w)
{
	struct runner *r = (struct runner *)w;
	gn_time now = gn_now();

	if (r->stopped || !r->o->on_progress || now - r->last_progress < GN_STUDY_PROGRESS)
		return !r->stopped;
	const struct gn_study_progress p = {
		.done = r->work.done,
		.runs = r->work.plan->n_runs,
		.left_seconds = seconds_left(r, now),
		.analyzing = r->analysing,
	};

	r->last_progress = now;
	r->stopped = r->o->on_progress(r->o->context, &p);
	return !r->stopped;
}

/* Analyze in a worker, so that the user can interrupt the analysis. Return: enum gn_study_ending or -Exxx. */
static int analyze(struct runner *r, struct gn_err *err)
{
	struct gn_study_worker *w = &r->workers[0];
	int e = gn_study_worker_request(w, GN_STUDY_ANALYSIS, err);

	r->analysing = true;
	while (!e) {
		if (gn_wait_for(w->fd, POLLIN, gn_now() + GN_STUDY_PROGRESS))
			return gn_study_worker_collect_analysis(w, err);
		if (!should_continue(&r->work))
			return GN_STUDY_STOPPED;
	}
	return e;
}

static int finish(struct runner *r, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *suspect = NULL;
	int e = gn_study_database_complete(r->database, err);

	if (!e)
		e = gn_study_database_suspect_runs(r->database, &suspect, err);
	if (!e && *suspect)
		gn_log(GN_LOG_WARNING,
		       "the fidelity verdict is suspect for %s live runs, and the results include them; "
		       "use an idle machine or a smaller topology",
		       suspect);
	return e ? e : analyze(r, err);
}

static int end(struct runner *r, int result, struct gn_err *err)
{
	gn_study_workers_stop(r->workers, r->n_workers);
	int e = gn_study_database_close(r->database, result < 0 ? NULL : err);

	free(r->work.order.runs);
	gn_close_p(&r->lock_fd);
	return result < 0 ? result : e < 0 ? e : result;
}

int gn_study_directory(const struct gn_study_plan *plan, const char *output, char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = output ? gn_strdup(output) : gn_format("results/%s", plan->name);
	GN_CLEANUP(gn_free_p) char *database = gn_format("%s/study.db", path);
	bool made;

	/* A directory given with -o must be empty, unless it holds a study to resume. */
	bool given = output && access(database, F_OK) < 0;
	int r = given ? gn_mkdir_output(path, &made, err) : gn_mkdir_parents(path, err);

	if (r == 0)
		*ret = gn_steal_ptr(&path);
	return r;
}

int gn_study_run(const struct gn_study_options *o, uint32_t *ret_done, struct gn_err *err)
{
	static const struct gn_work_type type = { .name = "study",
						  .execute = execute,
						  .store = store,
						  .fail_run = fail_run,
						  .should_continue = should_continue };
	struct runner r = { .work = { .type = &type, .plan = o->plan, .dir = o->dir },
			    .o = o,
			    .lock_fd = -1 };
	int result = begin(&r, err);

	if (!result && r.work.order.n)
		result = o->executor ? o->executor(o->executor_context, &r.work, err)
				     : gn_study_run_locally(r.workers, r.n_workers, &r.work, err);
	if (result == GN_STUDY_COMPLETE)
		result = finish(&r, err);
	*ret_done = r.work.done;
	return end(&r, result, err);
}
