/* SPDX-License-Identifier: MIT */
#include "remote/job/trials.h"

#include "hunt/batch.h"
#include "remote/job/job.h"
#include "remote/job/outcome_json.h"
#include "store/directory.h"
#include "store/tree.h"

static int describe(const struct gn_job_dispatcher *d, uint32_t run GN_UNUSED, json_t **ret,
		    struct gn_err *err)
{
	const struct gn_subject *s = d->work->batch->subject;
	const int r = gn_job_describe(s->topology, s->options.live, s->options.shaper, d->with, ret, err);

	if (!r && json_object_set_new(json_object_get(*ret, "head"), "hunt",
				      json_pack("{ss*}", "metric", s->options.metric)))
		return gn_fail(err, -ENOMEM, "out of memory");
	return r;
}

static json_t *request(const struct gn_study_work *w, uint32_t run)
{
	const struct gn_trial *t = &w->batch->trials[run];

	return json_pack("{sI sI sI ss sb}", "run", (json_int_t)run + 1, "seed", (json_int_t)t->seed,
			 "duration_ns", (json_int_t)t->duration, "faults", t->faults ? t->faults : "", "keep",
			 t->keep != NULL);
}

static uint64_t seed_of(const struct gn_study_work *w, uint32_t run)
{
	return w->batch->trials[run].seed;
}

static bool is_valid(const struct gn_study_work *w, json_t *outcome)
{
	struct gn_trial_outcome o;

	return gn_trial_outcome_from_json(outcome, w->batch->subject->n_properties, &o);
}

/* The directory's topology.yaml is written here, because the worker's copy has the worker's paths. */
static int store_result(const struct gn_subject *s, const struct gn_trial *t,
			const struct gn_envelope *answer, struct gn_err *err)
{
	GN_CLEANUP(gn_result_dir_done) struct gn_result_dir dir = { .log_fd = -1 };
	GN_CLEANUP(gn_free_p) char *text = gn_trial_text(s, t);

	if (!text)
		return gn_fail(err, -ENOMEM, "out of memory");
	gn_tree_remove(t->keep);
	const int r = gn_result_dir_create(&dir, s->topology, t->keep, text, err);

	return r ? r : gn_job_unpack_into(answer, &dir, err);
}

static int store(struct gn_study_work *w, uint32_t run, json_t *outcome, const struct gn_envelope *answer,
		 struct gn_err *err)
{
	const struct gn_trial *t = &w->batch->trials[run];
	struct gn_trial_outcome o = { 0 };
	int r = 0;

	gn_trial_outcome_from_json(outcome, w->batch->subject->n_properties, &o);
	if (t->keep && !w->has[run] && o.status != GN_TRIAL_REFUSED)
		r = json_object_get(json_object_get(answer->head, "files"), "/run.db")
			    ? store_result(w->batch->subject, t, answer, err)
			    : gn_fail(err, -EBADMSG, "the worker's result contains no run.db");
	return r ? r : gn_trial_batch_add(w, run, &o, err);
}

const struct gn_job_format gn_trial_format = {
	.describe = describe, .request = request, .seed_of = seed_of, .is_valid = is_valid, .store = store
};
