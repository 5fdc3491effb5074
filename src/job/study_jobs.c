/* SPDX-License-Identifier: MIT */
#include "job/study_jobs.h"

#include <inttypes.h>
#include <string.h>

#include "job/execute.h"
#include "job/job.h"
#include "job/outcome_json.h"
#include "util/printable.h"
#include "util/version.h"

#define REPEATED_UP_TO GN_SEC /* a run that took longer is not made again to check a worker */

struct spent {
	double ns, work;
};

struct point {
	json_t *description; /* NULL until it is needed */
	struct spent spent;
};

struct gn_study_jobs {
	struct gn_study_work *work;
	const char *const *with;
	char study[17];	  /* tells its answers from those of others */
	json_t *files;	  /* as they were sent first */
	json_t *believed; /* by a worker's name, once it has been checked: whether it is */
	struct spent simulated;
	struct point points[];
};

int gn_study_jobs_new(struct gn_study_work *w, const char *const *with, struct gn_study_jobs **ret,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_study_jobs_free_p)
	struct gn_study_jobs *j = calloc(1, sizeof(*j) + w->plan->n_points * sizeof(j->points[0]));
	uint64_t hash = gn_hash_bytes(w->plan->topologies, w->plan->text, strlen(w->plan->text));

	if (j)
		*j = (struct gn_study_jobs){
			.work = w, .with = with, .files = json_object(), .believed = json_object()
		};
	if (!j || !j->files || !j->believed)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < w->plan->n_files; i++)
		hash = gn_hash_bytes(hash, &w->plan->files[i].hash, sizeof(hash));
	snprintf(j->study, sizeof(j->study), "%016" PRIx64, hash);
	*ret = gn_steal_ptr(&j);
	return 0;
}

void gn_study_jobs_free_p(struct gn_study_jobs **j)
{
	if (!*j)
		return;
	for (uint32_t i = 0; i < (*j)->work->plan->n_points; i++)
		json_decref((*j)->points[i].description);
	json_decref((*j)->files);
	json_decref((*j)->believed);
	free(*j);
}

/* ---- jobs ---- */

static int describe(const struct gn_study_jobs *j, uint32_t run, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_err why;
	const int r = gn_study_load_checked(j->work->plan, run, &t, &why);

	if (r)
		return gn_study_fail_run(j->work->plan, run, r, why.text, err);
	return gn_job_describe(t, gn_study_is_live(j->work->plan, run), j->with, ret, err);
}

static int check_unchanged(const struct gn_study_jobs *j, json_t *files, struct gn_err *err)
{
	if (files && json_object_update_missing(j->files, files))
		return gn_fail(err, -ENOMEM, "out of memory");
	for (void *i = json_object_iter(files); i; i = json_object_iter_next(files, i))
		if (!json_equal(json_object_iter_value(i),
				json_object_get(j->files, json_object_iter_key(i))))
			return gn_study_fail_changed(json_object_iter_key(i), err);
	return 0;
}

static int ask_for(const struct gn_study_jobs *j, const uint32_t *runs, uint32_t n, json_t *head,
		   struct gn_err *err)
{
	int failed = json_object_update_new(head, json_pack("{ss s[]}", "study", j->study, "runs"));

	for (uint32_t i = 0; i < n; i++)
		failed |= json_array_append_new(
			json_object_get(head, "runs"),
			json_pack("{sI sI}", "run", (json_int_t)runs[i] + 1, "seed",
				  (json_int_t)gn_study_seed_of(j->work->plan, runs[i])));
	return failed ? gn_fail(err, -ENOMEM, "out of memory") : 0;
}

int gn_study_jobs_make(struct gn_study_jobs *j, const uint32_t *runs, uint32_t n, struct gn_buffer *ret,
		       struct gn_err *err)
{
	struct point *point = &j->points[gn_study_point_of(j->work->plan, runs[0])];
	GN_CLEANUP(gn_packing_done) struct gn_packing job = { 0 };
	int r = point->description ? 0 : describe(j, runs[0], &point->description, err);

	r = r ? r : gn_job_pack(point->description, &job, err);
	r = r ? r : check_unchanged(j, json_object_get(job.head, "files"), err);
	r = r ? r : ask_for(j, runs, n, job.head, err);
	return r ? r : gn_packing_close(&job, ret, err);
}

/* ---- answers ---- */

static uint32_t run_of(const json_t *item)
{
	return (uint32_t)gn_integer_at(item, "run") - 1;
}

static int check_run(const struct gn_study_plan *plan, const json_t *item, struct gn_err *err)
{
	const json_int_t id = gn_integer_at(item, "run"), seed = gn_integer_at(item, "seed");
	struct gn_study_outcome outcome = { 0 };
	const bool readable = gn_outcome_from_json(json_object_get(item, "outcome"), &outcome);

	free(outcome.times);
	if (id < 1 || id > plan->n_runs)
		return gn_fail(err, -EBADMSG, "the study has no run %lld", id);
	if ((uint64_t)seed != gn_study_seed_of(plan, run_of(item)))
		return gn_fail(err, -EBADMSG, "it has made run %lld with seed %lld instead of %" PRIu64, id,
			       seed, gn_study_seed_of(plan, run_of(item)));
	return readable ? 0 : gn_fail(err, -EBADMSG, "its result of run %lld makes no sense", id);
}

/* Of an answer's first run, all but the timing; the caller's. */
static json_t *first_rows(const json_t *head)
{
	json_t *rows =
		json_copy(json_object_get(json_array_get(json_object_get(head, "runs"), 0), "outcome"));

	json_object_del(rows, "started");
	json_object_del(rows, "wall_ns");
	return rows;
}

static bool is_before(void *end)
{
	return gn_now() < *(const gn_time *)end;
}

/* Make an answer's first run here as well, and note whether it is the same. If this machine cannot, the
 * worker is believed. */
static int repeat(struct gn_study_jobs *j, const json_t *head, uint32_t run, struct gn_err *err)
{
	gn_time end = gn_now() + 10 * REPEATED_UP_TO;
	const struct gn_job_options o = { .worker = "",
					  .at_once = true,
					  .patience = &(struct gn_patience){ is_before, &end } };
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 }, answer = { 0 };
	GN_CLEANUP(gn_parcel_done) struct gn_parcel own = { 0 };
	const int r = gn_study_jobs_make(j, &run, 1, &job, err);

	if (r)
		return r;
	if (gn_job_run(&o, job.text, job.n, &answer, NULL) == GN_JOB_DONE)
		gn_parcel_open(answer.text, answer.n, &own, NULL);
	json_auto_t *ours = first_rows(own.head), *theirs = first_rows(head);

	json_object_set_new(j->believed, gn_text_at(head, "worker"),
			    json_boolean(!ours || json_equal(ours, theirs)));
	return 0;
}

/* Whoever names the right seed may have used another one. */
static int check_worker(struct gn_study_jobs *j, const json_t *head, const json_t *first, struct gn_err *err)
{
	const char *worker = gn_text_at(head, "worker");
	const gn_dur took = (gn_dur)gn_integer_at(first, "took_ns");
	int r = 0;

	if (!json_object_get(j->believed, worker) && took <= REPEATED_UP_TO &&
	    !gn_study_is_live(j->work->plan, run_of(first)))
		r = repeat(j, head, run_of(first), err);
	if (!r && json_is_false(json_object_get(j->believed, worker)))
		return gn_fail(
			err, -EBADMSG,
			"the seed that it names gives another result on this machine; stop that worker, or look for what else a protocol of your own depends on");
	return r;
}

static int check_answer(struct gn_study_jobs *j, const json_t *head, struct gn_err *err)
{
	const json_t *runs = json_object_get(head, "runs");
	int r = json_array_size(runs) ? 0 : gn_fail(err, -EBADMSG, "its answer has no runs");

	if (strcmp(gn_text_at(head, "version"), gn_exact_version))
		return gn_fail(err, -EBADMSG, "it is gossipnet %.40s, and this is %s",
			       gn_text_at(head, "version"), gn_exact_version);
	if (strcmp(gn_text_at(head, "study"), j->study))
		return gn_fail(err, -EBADMSG, "its answer is of another study");
	for (size_t i = 0; !r && i < json_array_size(runs); i++)
		r = check_run(j->work->plan, json_array_get(runs, i), err);
	return r ? r : check_worker(j, head, json_array_get(runs, 0), err);
}

static void spend(struct spent *s, gn_dur ns, uint64_t work)
{
	s->ns += (double)ns;
	s->work += (double)work;
}

static int add_run(struct gn_study_jobs *j, const json_t *item, struct gn_err *err)
{
	const struct gn_study_plan *plan = j->work->plan;
	const uint32_t run = run_of(item);
	const gn_dur took = (gn_dur)GN_MAX(gn_integer_at(item, "took_ns"), 0);
	struct gn_study_outcome outcome = { 0 };
	const int r = gn_outcome_from_json(json_object_get(item, "outcome"), &outcome)
			      ? gn_study_work_add(j->work, run, &outcome, err)
			      : gn_fail(err, -ENOMEM, "out of memory");

	spend(&j->points[gn_study_point_of(plan, run)].spent, took, gn_study_work_of(plan, run));
	if (!gn_study_is_live(plan, run))
		spend(&j->simulated, took, gn_study_work_of(plan, run));
	free(outcome.times);
	return r;
}

int gn_study_jobs_take(struct gn_study_jobs *j, const char *bytes, size_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_parcel_done) struct gn_parcel answer = { 0 };
	int r = gn_parcel_open(bytes, n, &answer, err);
	const json_t *runs = json_object_get(answer.head, "runs");

	if (r)
		return gn_wrap(err, r, "an answer is not believed");
	r = check_answer(j, answer.head, err);
	if (r == -EBADMSG && err) {
		gn_wrap(err, r, "worker %.80s is not believed", gn_text_at(answer.head, "worker"));
		gn_make_printable(err->text);
	}
	for (size_t i = 0; !r && i < json_array_size(runs); i++)
		r = add_run(j, json_array_get(runs, i), err);
	return r;
}

gn_dur gn_study_jobs_estimate(const struct gn_study_jobs *j, uint32_t run)
{
	const struct gn_study_plan *plan = j->work->plan;
	const struct spent *own = &j->points[gn_study_point_of(plan, run)].spent;
	const struct spent *s = own->work || gn_study_is_live(plan, run) ? own : &j->simulated;

	return s->work ? (gn_dur)GN_MIN(s->ns / s->work * (double)gn_study_work_of(plan, run),
					(double)INT64_MAX)
		       : GN_NEVER;
}
