/* SPDX-License-Identifier: MIT */
#include "remote/job/dispatch.h"

#include <inttypes.h>
#include <string.h>

#include "remote/job/job.h"
#include "store/tree.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/version.h"

#define VERIFIED_RUN_MAX GN_SEC /* longest run that is repeated locally to verify a worker */

struct gn_dispatch_point {
	json_t *description; /* NULL until it is needed */
	struct gn_dispatch_cost cost;
};

uint64_t gn_dispatch_study_hash(const struct gn_study_plan *plan, uint64_t salt)
{
	uint64_t hash = gn_hash_bytes(plan->topologies + salt, plan->text, strlen(plan->text));

	for (uint32_t i = 0; i < plan->n_files; i++)
		hash = gn_hash_bytes(hash, &plan->files[i].hash, sizeof(hash));
	return hash;
}

static int describe_once(struct gn_job_dispatcher *d, uint32_t run, struct gn_err *err)
{
	json_t **description = &d->points[gn_study_point_of(d->work->plan, run)].description;

	return *description ? 0 : d->format->describe(d, run, description, err);
}

int gn_job_dispatcher_init(struct gn_job_dispatcher *d, struct gn_study_work *w, const char *const *with,
			   json_t *verified, struct gn_err *err)
{
	*d = (struct gn_job_dispatcher){ .work = w,
					 .format = w->batch ? &gn_trial_format : &gn_study_format,
					 .with = with,
					 .files = json_object(),
					 .layers = json_object(),
					 .verified = json_incref(verified) };
	d->points = calloc(w->plan->n_points, sizeof(*d->points));
	d->failures = calloc(w->plan->n_runs, sizeof(*d->failures));
	d->outstanding = calloc(w->plan->n_runs, sizeof(*d->outstanding));
	if (!d->files || !d->layers || !d->verified || !d->points || !d->failures || !d->outstanding)
		return gn_fail(err, -ENOMEM, "out of memory");
	snprintf(d->study_id, sizeof(d->study_id), "%016" PRIx64, gn_dispatch_study_hash(w->plan, 0));
	for (uint32_t i = 0; i < w->order.n_simulated; i++)
		d->pending_work += gn_study_work_of(w->plan, w->order.runs[i]);
	int r = 0;

	/* All images are loaded before any machine waits for them. */
	for (uint32_t i = w->order.n_simulated; !r && i < w->order.n; i++)
		r = describe_once(d, w->order.runs[i], err);
	return r;
}

void gn_job_dispatcher_done(struct gn_job_dispatcher *d)
{
	for (uint32_t i = 0; d->points && i < d->work->plan->n_points; i++)
		json_decref(d->points[i].description);
	json_decref(d->files);
	json_decref(d->layers);
	json_decref(d->verified);
	free(d->points);
	free(d->failures);
	free(d->outstanding);
}

/* ---- state of the runs ---- */

static bool is_pending(const struct gn_job_dispatcher *d, uint32_t run)
{
	return !d->work->has[run] && !d->outstanding[run] && d->failures[run] < GN_JOB_ATTEMPTS;
}

uint32_t gn_dispatch_next(struct gn_job_dispatcher *d)
{
	for (; d->next_rank < d->work->order.n; d->next_rank++)
		if (is_pending(d, d->work->order.runs[d->next_rank]))
			return d->work->order.runs[d->next_rank];
	return GN_NONE;
}

void gn_dispatch_set_outstanding(struct gn_job_dispatcher *d, struct gn_run_range range, bool outstanding)
{
	for (uint32_t run = range.first; run < range.first + range.n; run++) {
		const bool was_pending = is_pending(d, run);

		d->outstanding[run] = outstanding;
		if (is_pending(d, run) == was_pending)
			continue;
		const uint64_t work =
			gn_study_is_live(d->work->plan, run) ? 0 : gn_study_work_of(d->work->plan, run);

		d->pending_work += outstanding ? -work : work;
		if (!outstanding)
			d->next_rank = 0;
	}
}

bool gn_dispatch_count_failure(struct gn_job_dispatcher *d, struct gn_run_range range, unsigned attempts)
{
	const unsigned limit = range.n > 1 ? GN_JOB_ATTEMPTS - 1 : GN_JOB_ATTEMPTS, before = d->n_abandoned;

	for (uint32_t run = range.first; run < range.first + range.n; run++) {
		if (d->work->has[run] || d->failures[run] >= limit)
			continue;
		d->failures[run] = (uint8_t)GN_MIN(d->failures[run] + attempts, limit);
		d->n_abandoned += d->failures[run] == GN_JOB_ATTEMPTS;
	}
	return d->n_abandoned > before;
}

/* ---- jobs ---- */

static int check_unchanged(const struct gn_job_dispatcher *d, json_t *files, struct gn_err *err)
{
	if (files && json_object_update_missing(d->files, files))
		gn_out_of_memory();
	for (void *i = json_object_iter(files); i; i = json_object_iter_next(files, i))
		if (!json_equal(json_object_iter_value(i),
				json_object_get(d->files, json_object_iter_key(i))))
			return gn_study_fail_changed(json_object_iter_key(i), err);
	return 0;
}

static void add_runs(const struct gn_job_dispatcher *d, struct gn_run_range range, json_t *head)
{
	json_t *runs = json_array();

	gn_json_add(head, "study", json_string(d->study_id));
	gn_json_add(head, "runs", runs);
	/* The first run is missing, unless the job only repeats it to verify a worker. */
	for (uint32_t run = range.first; run < range.first + range.n; run++)
		if (run == range.first || !d->work->has[run])
			gn_json_add(runs, NULL, d->format->request(d->work, run));
}

static int pack_job(struct gn_job_dispatcher *d, struct gn_run_range range, struct gn_buffer *ret,
		    struct gn_err *err)
{
	const struct gn_dispatch_point *point = &d->points[gn_study_point_of(d->work->plan, range.first)];
	GN_CLEANUP(gn_envelope_writer_done) struct gn_envelope_writer job = { 0 };
	int r = describe_once(d, range.first, err);

	r = r ? r : gn_job_pack(point->description, &job, err);
	r = r ? r : check_unchanged(d, json_object_get(job.head, "files"), err);
	if (r)
		return r;
	add_runs(d, range, job.head);
	return gn_envelope_finish(&job, ret, err);
}

/* Jobs shrink after a failure. The last attempt of a run is a job of its own, so no other run fails with it.
 */
static uint32_t job_size(const struct gn_job_dispatcher *d, uint32_t run, uint64_t max_runs)
{
	const uint32_t n = (uint32_t)GN_MIN(max_runs, GN_JOB_RUNS_MAX);

	if (gn_study_is_live(d->work->plan, run) || d->failures[run] == GN_JOB_ATTEMPTS - 1)
		return 1;
	return GN_MAX(d->failures[run] ? n / 8 : n, 1);
}

static bool may_share_job(const struct gn_job_dispatcher *d, uint32_t other, uint32_t run)
{
	return d->work->has[other] || (is_pending(d, other) && d->failures[other] == d->failures[run]);
}

/* Select up to @size pending runs around @run. Ranges are aligned to multiples of @size within the point, so
 * that no small gaps remain between them, and they begin and end with a pending run. */
static struct gn_run_range range_around(const struct gn_job_dispatcher *d, uint32_t run, uint32_t size)
{
	const struct gn_study_point *p = &d->work->plan->points[gn_study_point_of(d->work->plan, run)];
	const uint32_t offset = run % d->work->plan->runs_per_pass - p->first_run;
	const uint32_t block = run - offset % size, end = run - offset + p->n_runs;
	uint32_t first = run, last = run, n = 1;

	for (uint32_t i = run; i-- > block && may_share_job(d, i, run);) {
		first = d->work->has[i] ? first : i;
		n += !d->work->has[i];
	}
	for (uint32_t i = run + 1; n < size && i < end && may_share_job(d, i, run); i++) {
		last = d->work->has[i] ? last : i;
		n += !d->work->has[i];
	}
	return (struct gn_run_range){ first, last - first + 1 };
}

int gn_dispatch_make_job(struct gn_job_dispatcher *d, uint32_t run, uint64_t max_runs,
			 struct gn_run_range *ret_range, struct gn_buffer *ret, struct gn_err *err)
{
	*ret_range = range_around(d, run, job_size(d, run, max_runs));
	gn_dispatch_set_outstanding(d, *ret_range, true);
	return pack_job(d, *ret_range, ret, err);
}

/* ---- answers ---- */

static uint32_t run_of(const json_t *item)
{
	return (uint32_t)gn_json_get_int(item, "run") - 1;
}

static int check_run(const struct gn_job_dispatcher *d, const json_t *item, struct gn_err *err)
{
	const json_int_t id = gn_json_get_int(item, "run"), seed = gn_json_get_int(item, "seed");
	const bool readable = d->format->is_valid(d->work, json_object_get(item, "outcome"));

	if (id < 1 || id > d->work->plan->n_runs)
		return gn_fail(err, -EBADMSG, "the %s has no run %lld", d->work->type->name, id);
	if ((uint64_t)seed != d->format->seed_of(d->work, run_of(item)))
		return gn_fail(err, -EBADMSG, "run %lld was executed with seed %lld instead of %" PRIu64, id,
			       seed, d->format->seed_of(d->work, run_of(item)));
	return readable ? 0 : gn_fail(err, -EBADMSG, "the result of run %lld is malformed", id);
}

/* Return a copy of the outcome of an answer's first run, without its timing and its messages. The caller owns
 * the copy. */
static json_t *first_outcome(const json_t *head)
{
	json_t *rows =
		json_copy(json_object_get(json_array_get(json_object_get(head, "runs"), 0), "outcome"));

	json_object_del(rows, "started");
	json_object_del(rows, "wall_ns");
	json_object_del(rows, "reasons");
	return rows;
}

static bool is_before(void *end)
{
	return gn_now() < *(const gn_time *)end;
}

/* Repeat an answer's first run locally and record whether the outcomes match. If the local run fails, the
 * worker counts as verified. */
static int rerun_locally(struct gn_job_dispatcher *d, const json_t *head, uint32_t run, struct gn_err *err)
{
	gn_time end = gn_now() + 10 * VERIFIED_RUN_MAX;
	const struct gn_job_options o = { .worker = "",
					  .skip_lock = true,
					  .cancel = &(struct gn_cancel_check){ is_before, &end } };
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 }, answer = { 0 };
	GN_CLEANUP(gn_envelope_done) struct gn_envelope own = { 0 };
	const int r = pack_job(d, (struct gn_run_range){ run, 1 }, &job, err);

	if (r)
		return r;
	if (gn_job_run(&o, job.text, job.n, &answer, NULL) == GN_JOB_DONE)
		gn_envelope_open(answer.text, answer.n, &own, NULL);
	json_auto_t *ours = first_outcome(own.head), *theirs = first_outcome(head);

	json_object_set_new(d->verified, gn_json_get_str(head, "worker"),
			    json_boolean(!ours || json_equal(ours, theirs)));
	return 0;
}

/* A worker can report the right seed but have used another one, so one run of each worker is repeated. */
static int check_worker(struct gn_job_dispatcher *d, const json_t *head, const json_t *first,
			struct gn_err *err)
{
	const char *worker = gn_json_get_str(head, "worker");
	const gn_dur took = (gn_dur)gn_json_get_int(first, "took_ns");
	int r = 0;

	if (!json_object_get(d->verified, worker) && took <= VERIFIED_RUN_MAX &&
	    !gn_study_is_live(d->work->plan, run_of(first)))
		r = rerun_locally(d, head, run_of(first), err);
	if (!r && json_is_false(json_object_get(d->verified, worker)))
		return gn_fail(err, -EBADMSG,
			       "the same seed gives a different result on this machine; stop that worker, "
			       "or check that your protocol plugin is deterministic");
	return r;
}

static int check_answer(struct gn_job_dispatcher *d, const json_t *head, struct gn_err *err)
{
	const json_t *runs = json_object_get(head, "runs");
	int r = json_array_size(runs) ? 0 : gn_fail(err, -EBADMSG, "the worker's reply contains no runs");

	if (strcmp(gn_json_get_str(head, "version"), gn_exact_version))
		return gn_fail(err, -EBADMSG, "the worker runs gossipnet %.40s, but this machine runs %s",
			       gn_json_get_str(head, "version"), gn_exact_version);
	if (strcmp(gn_json_get_str(head, "study"), d->study_id))
		return gn_fail(err, -EBADMSG, "the worker's reply belongs to a different %s",
			       d->work->type->name);
	for (size_t i = 0; !r && i < json_array_size(runs); i++)
		r = check_run(d, json_array_get(runs, i), err);
	return r ? r : check_worker(d, head, json_array_get(runs, 0), err);
}

static void add_cost(struct gn_dispatch_cost *s, gn_dur ns, uint64_t work)
{
	s->ns += (double)ns;
	s->work += (double)work;
}

static int store_run(struct gn_job_dispatcher *d, const json_t *item, const struct gn_envelope *answer,
		     struct gn_err *err)
{
	const struct gn_study_plan *plan = d->work->plan;
	const uint32_t run = run_of(item);
	const gn_dur took = (gn_dur)GN_MAX(gn_json_get_int(item, "took_ns"), 0);

	add_cost(&d->points[gn_study_point_of(plan, run)].cost, took, gn_study_work_of(plan, run));
	if (!gn_study_is_live(plan, run))
		add_cost(&d->simulated, took, gn_study_work_of(plan, run));
	return d->format->store(d->work, run, json_object_get(item, "outcome"), answer, err);
}

int gn_dispatch_store_answer(struct gn_job_dispatcher *d, const char *bytes, size_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_done) struct gn_envelope answer = { 0 };
	int r = gn_envelope_open(bytes, n, &answer, err);
	const json_t *runs = json_object_get(answer.head, "runs");

	if (r)
		return gn_wrap(err, r, "rejected a result from a worker");
	r = check_answer(d, answer.head, err);
	for (size_t i = 0; !r && i < json_array_size(runs); i++)
		r = store_run(d, json_array_get(runs, i), &answer, err);
	if (r == -EBADMSG && err) {
		gn_wrap(err, r, "rejected a result from worker %.80s",
			gn_json_get_str(answer.head, "worker"));
		gn_make_printable(err->text);
	}
	return r;
}

void gn_dispatch_store_logs(const struct gn_job_dispatcher *d, uint32_t run, const char *logs, size_t n)
{
	GN_CLEANUP(gn_envelope_done) struct gn_envelope envelope = { 0 };
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/failed/%" PRIu32, d->work->dir, run + 1);
	struct gn_err why;

	gn_tree_remove(path); /* the run may have failed before */
	if (!gn_envelope_open(logs, n, &envelope, &why) && !gn_job_unpack_result(&envelope, path, &why)) {
		gn_log(GN_LOG_INFO, "the logs of run %" PRIu32 " are in %s", run + 1, path);
		return;
	}
	gn_make_printable(why.text);
	gn_log(GN_LOG_WARNING, "cannot store the logs of run %" PRIu32 ": %s", run + 1, why.text);
}

gn_dur gn_dispatch_estimate(const struct gn_job_dispatcher *d, uint32_t run)
{
	const struct gn_study_plan *plan = d->work->plan;
	const struct gn_dispatch_cost *own = &d->points[gn_study_point_of(plan, run)].cost;
	const struct gn_dispatch_cost *s = own->work || gn_study_is_live(plan, run) ? own : &d->simulated;

	return s->work ? (gn_dur)GN_MIN(s->ns / s->work * (double)gn_study_work_of(plan, run),
					(double)INT64_MAX)
		       : GN_NEVER;
}
