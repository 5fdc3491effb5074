/* SPDX-License-Identifier: MIT */
/* A task of the array job. */
#include <limits.h>
#include <string.h>

#include "batch/spool.h"
#include "batch/upload.h"
#include "job/execute.h"
#include "util/signals.h"

struct task {
	struct gn_job_options options;
	struct gn_signals signals;
	uint32_t id, jobs;
};

static bool goes_on(void *task)
{
	struct task *t = task;

	gn_signals_read(&t->signals);
	return t->signals.first == GN_NEVER;
}

/* A scheduler signals all processes of a task, and the job's may be the first. */
static bool is_being_ended(struct task *t)
{
	if (goes_on(t))
		gn_wait_for(t->signals.fd, POLLIN, gn_now() + 100 * GN_MSEC);
	return !goes_on(t);
}

/* Return: 0; -Exxx: the job is for another task. */
static int carry_out(struct task *t, struct gn_spool_file f, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 }, answer = { 0 };
	char path[GN_SPOOL_PATH];
	const int r = gn_batch_read(gn_spool_path(&f, path), &job, err);

	if (r < 0)
		return r;
	const enum gn_job_ending ending = gn_job_run(&t->options, job.text, job.n, &answer, err);

	t->jobs++;
	f.stage = ending == GN_JOB_DONE ? GN_SPOOL_DONE : GN_SPOOL_FAILED;
	if (ending == GN_JOB_DONE)
		return gn_spool_save(&f, answer.text, answer.n, err);
	if (ending == GN_JOB_REFUSED)
		return gn_wrap(err, -ENOTSUP, "node %s refuses", t->options.worker);
	if (is_being_ended(t)) {
		gn_fail(err, -ECANCELED, "its task was cancelled, or the walltime is too short");
		if (t->jobs > 1) /* only one that had all of the walltime has had its try */
			return -ECANCELED;
	}
	return gn_spool_save(&f, err->text, strlen(err->text), err);
}

/* rename(2), BUGS: on NFS it may fail although it has been done. */
static int try_to_take(struct task *t, struct gn_spool_file f, struct gn_err *err)
{
	char todo[GN_SPOOL_PATH], taken[GN_SPOOL_PATH];

	gn_spool_path(&f, todo);
	f.stage = GN_SPOOL_TAKEN;
	f.task = t->id;
	int r = rename(todo, gn_spool_path(&f, taken)) < 0 ? -errno : 0;

	if (r < 0 && access(taken, F_OK) < 0)
		return r == -ENOENT || r == -ESTALE ? 0 : gn_fail(err, r, "%s: %s", todo, strerror(-r));
	r = carry_out(t, f, err);
	if (r < 0)
		rename(taken, todo);
	else
		unlink(taken);
	return r;
}

/* One listing serves many jobs: a cluster's file system is slow at it. */
int gn_spool_task(bool trust, struct gn_err *err)
{
	char node[HOST_NAME_MAX + 1] = "";
	struct task t = { .signals = GN_SIGNALS_NONE, .id = arc4random() };
	const struct gn_patience patience = { goes_on, &t };
	int r = gn_signals_open(&t.signals, err);

	gethostname(node, sizeof(node) - 1);
	t.options = (struct gn_job_options){ .worker = node, .trust = trust, .patience = &patience };
	for (uint32_t before = UINT32_MAX; !r && t.jobs != before;) {
		GN_CLEANUP(gn_free_p) struct gn_spool_file *files = NULL;
		const int n = gn_spool_list(GN_SPOOL_TODO, &files, err);

		before = t.jobs;
		r = GN_MIN(n, 0);
		for (int i = 0; !r && i < n && goes_on(&t); i++)
			r = try_to_take(&t, files[i], err);
	}
	gn_signals_close(&t.signals);
	return r;
}
