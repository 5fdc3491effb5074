/* SPDX-License-Identifier: MIT */
#include "hunt/batch.h"

#include "study/execution/pool.h"

struct batch {
	struct gn_study_work work; /* the public part; must be the first member */
	uint8_t *has;
	bool stopped;
};

static int execute(const struct gn_study_work *w, uint32_t i, struct gn_buffer *reply, struct gn_err *err)
{
	struct gn_trial_outcome o = { 0 };
	const int r = gn_trial_run(w->batch->subject, &w->batch->trials[i], NULL, &o, err);

	if (r)
		return r;
	return gn_buffer_add(reply, (const char *)&o, sizeof(o), SIZE_MAX)
		       ? 0
		       : gn_fail(err, -ENOMEM, "out of memory");
}

int gn_trial_batch_add(struct gn_study_work *w, uint32_t i, const struct gn_trial_outcome *o,
		       struct gn_err *err)
{
	if (w->has[i])
		return 0;
	((struct batch *)w)->has[i] = 1;
	w->done++;
	return w->batch->on_outcome(w->batch->context, i, o, err);
}

static int store(struct gn_study_work *w, uint32_t i, void *reply, struct gn_err *err)
{
	return gn_trial_batch_add(w, i, reply, err);
}

static int fail_run(const struct gn_study_work *w, uint32_t i, int code, const char *why, struct gn_err *err)
{
	return gn_trial_fail(&w->batch->trials[i], code, why, err);
}

static bool should_continue(struct gn_study_work *w)
{
	struct batch *b = (struct batch *)w;

	b->stopped = b->stopped || !w->batch->should_continue(w->batch->context);
	return !b->stopped;
}

static const struct gn_work_type trial_type = {
	.name = "hunt",
	.closes_files = true,
	.execute = execute,
	.store = store,
	.fail_run = fail_run,
	.should_continue = should_continue,
};

static int run_locally(struct gn_study_work *w, struct gn_err *err)
{
	const uint32_t wanted =
		GN_MIN(GN_MAX(w->batch->parallel, 1u), GN_MIN(w->batch->n, GN_STUDY_WORKERS_MAX));
	struct gn_study_worker workers[GN_STUDY_WORKERS_MAX];
	uint32_t n = 0;
	int r = 0;

	while (!r && n < wanted)
		r = gn_study_worker_start(&workers[n++], w, err);
	r = r ? r : gn_study_run_locally(workers, n, w, err);
	gn_study_workers_stop(workers, n);
	return r;
}

/* Identify the batch, so that an executor cannot mistake the answers to another batch for its own. */
static int hash_batch(const struct gn_trial_batch *b, uint64_t *ret, struct gn_err *err)
{
	const int r = gn_subject_hash(b->subject, ret, err);

	for (const struct gn_trial *t = b->trials; !r && t < b->trials + b->n; t++) {
		const uint64_t key = gn_trial_key(t, t->keep != NULL);

		*ret = gn_hash_bytes(*ret, &key, sizeof(key));
	}
	return r;
}

/* It is cheaper to repeat a simulation than to transfer its result directory. */
static bool is_remote(const struct gn_trial_batch *b)
{
	for (uint32_t i = 0; i < b->n && !b->subject->options.live; i++)
		if (b->trials[i].keep)
			return false;
	return b->executor;
}

int gn_trial_batch_run(const struct gn_trial_batch *b, struct gn_err *err)
{
	if (!b->n)
		return GN_STUDY_COMPLETE;
	const struct gn_study_series series = { .live = b->subject->options.live };
	const struct gn_study_point point = { .n = b->subject->topology->gossip.n_members, .n_runs = b->n };
	struct gn_study_plan plan = { .name = b->subject->topology->name,
				      .text = "",
				      .series = &series,
				      .n_series = 1,
				      .points = &point,
				      .n_points = 1,
				      .n_runs = b->n,
				      .runs_per_pass = b->n };
	GN_CLEANUP(gn_free_p) uint32_t *runs = gn_alloc(b->n, sizeof(*runs));
	GN_CLEANUP(gn_free_p) uint8_t *has = gn_alloc(b->n, sizeof(*has));
	struct batch state = { .work = { .type = &trial_type,
					 .batch = b,
					 .plan = &plan,
					 .dir = b->dir,
					 .order = { runs, b->n, series.live && is_remote(b) ? 0 : b->n },
					 .has = has },
			       .has = has };
	int r;

	for (uint32_t i = 0; i < b->n; i++)
		runs[i] = i;
	if (!is_remote(b))
		r = run_locally(&state.work, err);
	else if (!(r = hash_batch(b, &plan.topologies, err)))
		r = b->executor(b->executor_context, &state.work, err);
	return r == GN_STUDY_STOPPED && state.work.done == b->n ? GN_STUDY_COMPLETE : r;
}
