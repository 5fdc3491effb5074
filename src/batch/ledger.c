/* SPDX-License-Identifier: MIT */
#include "batch/ledger.h"

#include <string.h>

#include "job/execute.h"
#include "util/log.h"
#include "util/printable.h"

enum {
	JOBS_OF_A_TASK = 8,  /* so that tasks end at about the same time */
	SHARE_MAX = 2000000, /* members: little is lost with a task */
	OUT_MAX = 10000,     /* jobs there at a time, and their bytes: folders have quotas */
	OUT_BYTES_MAX = 1 << 30,
};

int gn_ledger_init(struct gn_ledger *l, struct gn_study_work *w, const char *const *with, struct gn_err *err)
{
	l->work = w;
	l->tries = calloc(w->plan->n_runs, 1);
	l->out = calloc(w->plan->n_runs, 1);
	return l->tries && l->out ? gn_study_jobs_new(w, with, &l->jobs, err)
				  : gn_fail(err, -ENOMEM, "out of memory");
}

void gn_ledger_done(struct gn_ledger *l)
{
	gn_study_jobs_free_p(&l->jobs);
	gn_buffer_done(&l->orders);
	free(l->tries);
	free(l->out);
}

void gn_ledger_divide(struct gn_ledger *l, uint32_t tasks)
{
	uint64_t all = 0;

	for (uint32_t i = 0; i < l->work->order.n_simulated; i++)
		all += gn_study_work_of(l->work->plan, l->work->order.runs[i]);
	l->tasks = tasks;
	l->share = GN_MIN(all / tasks / JOBS_OF_A_TASK, SHARE_MAX);
}

/* ---- what has come ---- */

static void count_failure(struct gn_ledger *l, const struct gn_spool_file *f, struct gn_err *why)
{
	gn_make_printable(why->text);
	for (uint32_t run = f->first; run < f->first + f->n; run++) {
		if (l->work->has[run] || l->tries[run] == GN_JOB_TRIES)
			continue;
		gn_log(GN_LOG_DEBUG, "run %u, try %u: %s", run + 1, l->tries[run] + 1, why->text);
		if (++l->tries[run] == GN_JOB_TRIES && !l->n_given_up++) {
			l->first_given_up = run;
			l->why = *why;
		}
	}
}

static int take_ended(struct gn_ledger *l, const struct gn_spool_record *record, struct gn_err *err)
{
	struct gn_err why = { "its task was killed, as for lack of memory, or its node has failed" };
	int r = 0;

	if (record->file.stage == GN_SPOOL_FAILED)
		gn_fail(&why, -EIO, "%.*s", (int)GN_MIN(record->n, sizeof(why.text)), record->bytes);
	if (record->file.stage == GN_SPOOL_DONE) {
		gn_fail(&why, -EIO, "the answer lacks it");
		r = gn_study_jobs_take(l->jobs, record->bytes, record->n, &why);
	}
	if (r < 0 && r != -EBADMSG)
		return gn_fail(err, r, "%s", why.text);
	count_failure(l, &record->file, &why);
	l->n_ended++;
	return gn_spool_record_add(&l->orders, &(struct gn_spool_record){ .file = record->file }, err);
}

static void count_out(struct gn_ledger *l, const struct gn_spool_file *f)
{
	memset(l->out + f->first, true, f->n);
	l->n_out++;
	l->n_live += gn_study_is_live(l->work->plan, f->first);
	l->n_unread += f->stage >= GN_SPOOL_DONE;
}

int gn_ledger_read(struct gn_ledger *l, const struct gn_buffer *records, bool deserted, struct gn_err *err)
{
	const uint32_t n_runs = l->work->plan->n_runs;
	struct gn_spool_record record;
	const struct gn_spool_file *f = &record.file;
	int r = 0;

	memset(l->out, false, n_runs);
	l->orders.n = l->n_out = l->n_live = l->n_ended = l->n_unread = 0;
	for (size_t at = 0;
	     !r && at < records->n && !(r = gn_spool_record_next(records, &at, &record, err));) {
		if (f->first >= n_runs || f->n > n_runs - f->first)
			continue;
		if (record.n || (deserted && f->stage == GN_SPOOL_TAKEN))
			r = take_ended(l, &record, err);
		else
			count_out(l, f);
	}
	return r;
}

/* ---- what is to go ---- */

static bool needs_job(const struct gn_ledger *l, uint32_t run)
{
	return !l->work->has[run] && !l->out[run] && l->tries[run] < GN_JOB_TRIES;
}

/* Jobs shrink with each failure, and at its last try a run is alone: it takes no other with it. */
static uint32_t runs_of_a_job(const struct gn_ledger *l, uint32_t run)
{
	const uint64_t n = GN_MIN(l->share / gn_study_work_of(l->work->plan, run), GN_JOB_RUNS_MAX);

	if (gn_study_is_live(l->work->plan, run) || l->tries[run] == GN_JOB_TRIES - 1)
		return 1;
	return (uint32_t)GN_MAX(l->tries[run] ? n / 8 : n, 1);
}

static bool may_join(const struct gn_ledger *l, uint32_t other, uint32_t run)
{
	return l->work->has[other] || (needs_job(l, other) && l->tries[other] == l->tries[run]);
}

/* The run of that rank, with its neighbours in one of the equal blocks of its point. */
static struct gn_spool_file job_around(const struct gn_ledger *l, uint32_t rank)
{
	const struct gn_study_plan *plan = l->work->plan;
	const uint32_t run = l->work->order.runs[rank], size = runs_of_a_job(l, run);
	const struct gn_study_point *p = &plan->points[gn_study_point_of(plan, run)];
	const uint32_t block = run - (run - p->first_run) % size;
	uint32_t first = run, end = run + 1;

	while (first > block && may_join(l, first - 1, run))
		first--;
	while (end < GN_MIN(block + size, p->first_run + p->n_runs) && may_join(l, end, run))
		end++;
	return (struct gn_spool_file){
		.stage = GN_SPOOL_TODO, .rank = rank, .first = first, .n = end - first
	};
}

static int order_job(struct gn_ledger *l, struct gn_spool_file f, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 };
	uint32_t runs[GN_JOB_RUNS_MAX], n = 0;

	for (uint32_t run = f.first; run < f.first + f.n; run++) {
		if (!l->work->has[run])
			runs[n++] = run;
	}
	const int r =
		gn_study_work_goes_on(l->work) ? gn_study_jobs_make(l->jobs, runs, n, &job, err) : -ECANCELED;

	if (r < 0)
		return r;
	count_out(l, &f);
	l->largest = GN_MAX(l->largest, job.n);
	return gn_spool_record_add(&l->orders, &(struct gn_spool_record){ f, job.text, job.n }, err);
}

static bool has_room(const struct gn_ledger *l)
{
	return l->orders.n < GN_SPOOL_LOAD &&
	       (l->n_out / 2 < l->tasks ||
		(l->n_out < OUT_MAX && (uint64_t)l->n_out * l->largest < OUT_BYTES_MAX));
}

int gn_ledger_offer(struct gn_ledger *l, bool live, struct gn_err *err)
{
	const struct gn_study_order *order = &l->work->order;
	const uint32_t before = l->n_out, end = live ? order->n : order->n_simulated;
	int r = 0;

	for (uint32_t rank = live ? order->n_simulated : 0; !r && rank < end && has_room(l); rank++) {
		if (needs_job(l, order->runs[rank]))
			r = order_job(l, job_around(l, rank), err);
	}
	return r < 0 ? r : (int)(l->n_out - before);
}
