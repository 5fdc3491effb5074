/* SPDX-License-Identifier: MIT */
/* Translates the runs of a study and the trials of a hunt into jobs, and their answers into stored
 * outcomes. */
#include "hunt/batch.h"
#include "live/node/container/container.h"
#include "live/roles/start.h"
#include "remote/job/dispatch.h"
#include "remote/job/job.h"
#include "remote/job/outcome_json.h"
#include "store/directory.h"
#include "store/tree.h"

/* Add the images and bind mounts of the live topology @t to @description. */
static int add_containers(const struct gn_job_dispatcher *d, const struct gn_topology *t, bool trust,
			  json_t *description, struct gn_err *err)
{
	if (!gn_first_container(t))
		return 0;
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_container *c = gn_container_of(t, v);

		for (uint32_t i = 0; c && i < c->n_volumes; i++)
			if (c->volumes[i].of_machine)
				return gn_fail(
					err, -EINVAL,
					"node %s: a job cannot carry the bind mount of %s; use a volume or a "
					"path in the project, or run locally",
					t->nodes[v].name, c->volumes[i].source);
	}
	if (!trust && gn_live_check_trust(t, err))
		return -EINVAL;
	GN_CLEANUP(gn_free_p) char *results = realpath(d->work->dir, NULL);

	if (results) /* a container may mount the whole project */
		gn_json_add(description, "excluded", json_string_nocheck(results));
	gn_job_add_mounts(t, "run", trust, description);
	return gn_job_offer_images(t, json_object_get(description, "head"), d->layers, err);
}

/* ---- the format of a hunt's trials; see HUNTS in gossipnet-queue(7) ---- */

static int describe_hunt(const struct gn_job_dispatcher *d, uint32_t run GN_UNUSED, json_t **ret,
			 struct gn_err *err)
{
	const struct gn_subject *s = d->work->batch->subject;
	const int r = gn_job_describe(s->topology, s->options.live, s->options.shaper, d->with, ret, err);

	if (!r)
		gn_json_add(json_object_get(*ret, "head"), "hunt",
			    json_pack("{ss*}", "metric", s->options.metric));
	return r || !s->options.live ? r : add_containers(d, s->topology, s->options.trust, *ret, err);
}

static json_t *request_trial(const struct gn_study_work *w, uint32_t run)
{
	const struct gn_trial *t = &w->batch->trials[run];

	return json_pack("{sI sI sI ss sb sI sI}", "run", (json_int_t)run + 1, "seed", (json_int_t)t->seed,
			 "duration_ns", (json_int_t)t->duration, "faults", t->faults ? t->faults : "", "keep",
			 t->keep != NULL, "extension_ns", (json_int_t)t->extension, "probe_ns",
			 (json_int_t)t->probe);
}

static uint64_t trial_seed(const struct gn_study_work *w, uint32_t run)
{
	return w->batch->trials[run].seed;
}

static bool is_trial_outcome(const struct gn_study_work *w, json_t *outcome)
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

	gn_tree_remove(t->keep);
	const int r = gn_result_dir_create(&dir, s->topology, t->keep, text, err);

	return r ? r : gn_job_unpack_into(answer, &dir, err);
}

static int store_trial(struct gn_study_work *w, uint32_t run, json_t *outcome,
		       const struct gn_envelope *answer, struct gn_err *err)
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

const struct gn_job_format gn_trial_format = { .describe = describe_hunt,
					       .request = request_trial,
					       .seed_of = trial_seed,
					       .is_valid = is_trial_outcome,
					       .store = store_trial };

/* ---- the format of a study's runs ---- */

static int describe_point(const struct gn_job_dispatcher *d, uint32_t run, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_err why;
	const bool live = gn_study_is_live(d->work->plan, run);
	int r = gn_study_load_checked(d->work->plan, run, &t, &why);

	if (r)
		return gn_study_fail_run(d->work->plan, run, r, why.text, err);
	r = gn_job_describe(t, live, d->work->plan->shaper, d->with, ret, err);
	return r || !live ? r : add_containers(d, t, false, *ret, err);
}

static uint64_t study_seed(const struct gn_study_work *w, uint32_t run)
{
	return gn_study_seed_of(w->plan, run);
}

static json_t *request_study_run(const struct gn_study_work *w, uint32_t run)
{
	return json_pack("{sI sI}", "run", (json_int_t)run + 1, "seed", (json_int_t)study_seed(w, run));
}

static bool is_study_outcome(const struct gn_study_work *w GN_UNUSED, json_t *json)
{
	struct gn_study_outcome outcome = { 0 };
	const bool readable = gn_outcome_from_json(json, &outcome);

	free(outcome.times);
	return readable;
}

static int store_study_run(struct gn_study_work *w, uint32_t run, json_t *json,
			   const struct gn_envelope *answer GN_UNUSED, struct gn_err *err)
{
	struct gn_study_outcome outcome = { 0 };

	gn_outcome_from_json(json, &outcome);
	const int r = gn_study_work_add(w, run, &outcome, err);

	free(outcome.times);
	return r;
}

const struct gn_job_format gn_study_format = { .describe = describe_point,
					       .request = request_study_run,
					       .seed_of = study_seed,
					       .is_valid = is_study_outcome,
					       .store = store_study_run };
