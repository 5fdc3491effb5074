/* SPDX-License-Identifier: MIT */
/*
 * Runs a study through a spool directory on an HPC cluster. Tasks exit when no job is left, which ends the
 * array job; a job that is still in taken/ at that time was lost. Live runs follow in a separate array job
 * with exclusive nodes.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "remote/batch/site.h"
#include "remote/batch/spool.h"
#include "remote/job/dispatch.h"
#include "util/log.h"
#include "util/printable.h"

enum {
	JOBS_PER_TASK = 8,	/* so that the tasks finish at about the same time */
	JOB_WORK_MAX = 2000000, /* simulated members per job; limits the work that is lost with a task */
	SPOOLED_MAX = 10000,	/* jobs in the spool directory; clusters have quotas on files and bytes */
	SPOOLED_BYTES_MAX = 1 << 30,
	ABANDONED_MAX = 100, /* so many failed runs indicate a systematic error */
	FINISHED = 1,
};

struct study {
	struct gn_job_dispatcher dispatcher;
	struct gn_site site;
	uint64_t job_work;	  /* work per job, in the units of gn_study_work_of() */
	size_t largest_job;	  /* bytes */
	struct gn_buffer changes; /* records to send with the next sync */
	struct gn_err failure;	  /* error of the first abandoned run */

	/* Counts of jobs at the last sync; the first two include the jobs that were added since. */
	uint32_t n_spooled, n_live;
	uint32_t n_ended;  /* answered, failed or lost */
	uint32_t n_unread; /* answers that did not fit into the sync */
};

/* ---- reading the spool directory ---- */

static void handle_abandoned_run(struct study *s, const struct gn_spool_record *record, const char *why)
{
	const struct gn_job_dispatcher *d = &s->dispatcher;
	const size_t logs_at = strnlen(record->bytes, record->n) + 1;

	if (d->n_abandoned == 1)
		d->work->type->fail_run(d->work, record->file.first, -EIO, why, &s->failure);
	if (record->file.stage == GN_SPOOL_FAILED && logs_at < record->n)
		gn_dispatch_store_logs(d, record->file.first, record->bytes + logs_at, record->n - logs_at);
}

static int handle_ended_job(struct study *s, const struct gn_spool_record *record, struct gn_err *err)
{
	struct gn_err why = {
		"the task was killed, possibly for lack of memory, or its compute node failed"
	};
	const struct gn_run_range runs = { record->file.first, record->file.n };
	struct gn_job_dispatcher *d = &s->dispatcher;
	int r = 0;

	if (record->file.stage == GN_SPOOL_FAILED)
		gn_fail(&why, -EIO, "%.*s", (int)GN_MIN(record->n, sizeof(why.text)), record->bytes);
	if (record->file.stage == GN_SPOOL_DONE) {
		gn_fail(&why, -EIO, "the results that the cluster task returned do not include this run");
		r = gn_dispatch_store_answer(d, record->bytes, record->n, &why);
	}
	if (r < 0 && r != -EBADMSG)
		return gn_fail(err, r, "%s", why.text);
	gn_make_printable(why.text);
	if (r < 0 || record->file.stage != GN_SPOOL_DONE)
		gn_log(GN_LOG_DEBUG, "the job with runs %u to %u failed: %s", runs.first + 1,
		       runs.first + runs.n, why.text);
	if (gn_dispatch_count_failure(d, runs, 1))
		handle_abandoned_run(s, record, why.text);
	s->n_ended++;
	return gn_spool_record_add(&s->changes, &(struct gn_spool_record){ .file = record->file }, err);
}

static void count_spooled(struct study *s, const struct gn_spool_file *f)
{
	gn_dispatch_set_outstanding(&s->dispatcher, (struct gn_run_range){ f->first, f->n }, true);
	s->n_spooled++;
	s->n_live += gn_study_is_live(s->dispatcher.work->plan, f->first);
	s->n_unread += f->stage >= GN_SPOOL_DONE;
}

/* The listing alone determines which runs are outstanding, so a restarted study needs no other state. */
static int read_listing(struct study *s, const struct gn_buffer *records, struct gn_err *err)
{
	const uint32_t n_runs = s->dispatcher.work->plan->n_runs;
	struct gn_spool_record record;
	const struct gn_spool_file *f = &record.file;
	int r = 0;

	gn_dispatch_set_outstanding(&s->dispatcher, (struct gn_run_range){ 0, n_runs }, false);
	s->changes.n = s->n_spooled = s->n_live = s->n_ended = s->n_unread = 0;
	for (size_t at = 0;
	     !r && at < records->n && !(r = gn_spool_record_next(records, &at, &record, err));) {
		if (f->first >= n_runs || f->n > n_runs - f->first)
			continue;
		if (record.n || (f->stage == GN_SPOOL_TAKEN && !gn_scheduler_is_active(s->site.state)))
			r = handle_ended_job(s, &record, err);
		else
			count_spooled(s, f);
	}
	return r;
}

static int sync_spool(struct study *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { .max = 1 << 30 };

	c.input = s->changes.text;
	c.n_input = s->changes.n;
	gn_script_add(&c.script, "%s batch visit", gn_site_enter(&s->site, &c.script));
	int r = gn_site_call(&s->site, &c, "cannot access the remote directory", err);

	s->site.keep = *s->site.ids[0];
	if (r < 0)
		return r;
	r = read_listing(s, &c.output, err);
	s->site.keep = r < 0 || s->n_unread;
	if (s->n_ended)
		s->site.failed_submissions = 0;
	return r;
}

/* Fetch the finished results after the user has interrupted the study. The job is canceled first, because
 * that matters most if a later command hangs. */
static void final_sync(struct study *s)
{
	struct gn_err ignored;

	s->site.grace_since = gn_now();
	gn_site_cancel_newest(&s->site);
	if (!s->site.gave_up)
		sync_spool(s, &ignored);
}

/* ---- adding jobs ---- */

static int upload_layer(struct gn_site *site, const char *digest, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);
	const off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	char *bytes = size > 0 ? mmap(NULL, (size_t)size, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { .input = bytes, .n_input = (size_t)size };

	if (bytes == MAP_FAILED) /* no task reads an empty archive */
		return size ? gn_fail(err, -errno, "cannot read %s: %m", path) : 0;
	gn_log(GN_LOG_INFO, "%s: sending a layer of %.1f MB", site->machine.name, (double)size / 1e6);
	gn_site_enter(site, &c.script);
	gn_script_add(&c.script, "cd " GN_SPOOL_LAYERS " && cat >$$ && [ $(wc -c <$$) = %zu ] && mv $$ %s",
		      c.n_input, gn_script_word(&c.script, digest));
	const int r = gn_site_call(site, &c, "cannot copy an image to the remote directory", err);

	munmap(bytes, (size_t)size);
	return r;
}

/* The remote directory keeps the @layers for the next batch of a hunt. */
static int upload_layers(struct gn_site *site, json_t *layers, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };

	gn_site_enter(site, &c.script);
	gn_script_add(&c.script, "mkdir -p -m 700 " GN_SPOOL_LAYERS " && ls -a " GN_SPOOL_LAYERS);
	int r = gn_site_call(site, &c, "cannot access the remote directory", err);

	for (void *i = json_object_iter(layers); !r && i; i = json_object_iter_next(layers, i))
		if (!strstr(c.output.text, json_object_iter_key(i)))
			r = upload_layer(site, json_object_iter_key(i),
					 json_string_value(json_object_iter_value(i)), err);
	return r;
}

static int add_job(struct study *s, uint32_t run, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 };
	struct gn_job_dispatcher *d = &s->dispatcher;
	struct gn_run_range runs;

	if (!gn_study_should_continue(d->work))
		return -ECANCELED;
	const int r = gn_dispatch_make_job(d, run, s->job_work / gn_study_work_of(d->work->plan, run), &runs,
					   &job, err);
	const struct gn_spool_file f = { GN_SPOOL_TODO, d->next_rank, runs.first, runs.n, 0 };

	if (r < 0)
		return r;
	count_spooled(s, &f);
	s->largest_job = GN_MAX(s->largest_job, job.n);
	return gn_spool_record_add(&s->changes, &(struct gn_spool_record){ f, job.text, job.n }, err);
}

static bool has_room(const struct study *s)
{
	return s->changes.n < GN_SPOOL_SYNC_MAX &&
	       (s->n_spooled / 2 < s->site.tasks ||
		(s->n_spooled < SPOOLED_MAX && (uint64_t)s->n_spooled * s->largest_job < SPOOLED_BYTES_MAX));
}

/* Live runs wait until the array job of the simulations has ended. Return: the number of jobs added, or
 * -Exxx. */
static int add_jobs(struct study *s, struct gn_err *err)
{
	const bool live_allowed = s->n_live || (!s->n_spooled && !gn_scheduler_is_active(s->site.state));
	int n = 0, r = 0;

	for (uint32_t run; !r && has_room(s) && (run = gn_dispatch_next(&s->dispatcher)) != GN_NONE; n++) {
		if (gn_study_is_live(s->dispatcher.work->plan, run) && !(live_allowed && (!n || s->n_live)))
			break;
		r = add_job(s, run, err);
	}
	return r < 0 ? r : n;
}

/* Return: 0, FINISHED or -Exxx. */
static int step(struct study *s, struct gn_err *err)
{
	const struct gn_study_work *w = s->dispatcher.work;
	struct gn_site *site = &s->site;
	int r = sync_spool(s, err);

	if (r < 0 || s->n_unread)
		return r;
	if (w->done == w->plan->n_runs || s->dispatcher.n_abandoned >= ABANDONED_MAX)
		return FINISHED;
	r = add_jobs(s, err);
	if (r)
		return GN_MIN(r, 0);
	if (!gn_scheduler_is_active(site->state)) {
		const bool one_node = s->n_live && site->machine.scheduler == GN_SCHEDULER_NONE;

		r = s->n_spooled ? gn_site_submit(site, one_node ? 1 : s->n_spooled, s->n_live, err)
				 : FINISHED;
	}
	r = r ? r : gn_site_backoff(site, site->submitted);
	/* While answers keep arriving, there is no need to query the scheduler. */
	return r || (s->n_ended && s->n_spooled) ? r : gn_site_poll(site, err);
}

static int fail_abandoned(const struct study *s, struct gn_err *err)
{
	if (s->dispatcher.n_abandoned > 1)
		return gn_fail(err, -EIO, "%s: %u runs failed after %d attempts; the first: %s",
			       s->site.machine.name, s->dispatcher.n_abandoned, GN_JOB_ATTEMPTS,
			       s->failure.text);
	return gn_fail(err, -EIO, "%s: a run failed after %d attempts: %s", s->site.machine.name,
		       GN_JOB_ATTEMPTS, s->failure.text);
}

static int run_study(struct study *s, const struct gn_batch *b, struct gn_study_work *w, struct gn_err *err)
{
	int r = gn_site_open(&s->site, b, w, NULL, err);

	if (r == 0 && json_object_size(s->dispatcher.layers))
		r = upload_layers(&s->site, s->dispatcher.layers, err);
	if (r == 0)
		s->job_work =
			GN_MIN(s->dispatcher.pending_work / s->site.tasks / JOBS_PER_TASK, JOB_WORK_MAX);
	while (r == 0)
		r = step(s, err);
	if (r == -ECANCELED && *s->site.ids[0] && !s->site.down_since && !s->site.gave_up)
		final_sync(s);
	s->site.keep |= s->site.down_since != 0;
	gn_site_leave(&s->site, b, w);
	if (r < 0)
		return r == -ECANCELED ? GN_STUDY_STOPPED : r;
	if (s->site.gave_up)
		return GN_STUDY_STOPPED;
	return w->done == w->plan->n_runs ? GN_STUDY_COMPLETE : fail_abandoned(s, err);
}

int gn_batch_study(const void *context, struct gn_study_work *w, struct gn_err *err)
{
	const struct gn_batch *b = context;
	const struct gn_cancel_check cancel = { gn_study_should_continue, w };
	struct study s = { 0 };
	int r = gn_job_dispatcher_init(&s.dispatcher, w, b->with, b->verified, err);

	gn_site_init(&s.site, b->cluster, w->dir, &cancel);
	r = r ? r : run_study(&s, b, w, err);
	gn_job_dispatcher_done(&s.dispatcher);
	gn_buffer_done(&s.changes);
	return r;
}
