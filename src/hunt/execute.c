/* SPDX-License-Identifier: MIT */
/* Obtains the outcomes of candidates: recalls them from the journal, or executes them in the pool or in
 * batches, showing progress until they end or the hunt's time is up. */
#include <inttypes.h>
#include <string.h>

#include "hunt/batch.h"
#include "hunt/hunter.h"

#define RETRY_BIT (UINT32_C(1) << 31) /* marks the attempt that replaces an invalid run */

struct execution {
	struct gn_hunter *h;
	struct gn_hunter_runs *runs;
	struct gn_trial *all;	     /* by run; owns the strings */
	bool *is_done;		     /* by run */
	uint32_t *attempts;	     /* by run */
	struct gn_trial *missing;    /* the trials to execute next */
	uint32_t *run_of, n_missing; /* by missing trial */
};

static void show_progress(struct gn_hunter *h, gn_dur spent)
{
	const uint64_t *limits = h->o->limits;
	const uint32_t runs = h->result->coverage.runs;
	struct gn_status s = { .done = runs, .findings = h->result->n_findings, .left_seconds = -1 };

	snprintf(s.phase, sizeof(s.phase), "%s", h->phase);
	if (limits[GN_HUNT_TIME] != UINT64_MAX)
		s.left_seconds = (double)(limits[GN_HUNT_TIME] - GN_MIN(spent, limits[GN_HUNT_TIME])) / 1e9;
	if (limits[GN_HUNT_RUNS] != UINT64_MAX) {
		const double left =
			runs ? (double)spent / 1e9 / runs * (double)(limits[GN_HUNT_RUNS] - runs) : -1;

		s.total = (uint32_t)limits[GN_HUNT_RUNS];
		if (runs && !strcmp(h->phase, "hunting") && (s.left_seconds < 0 || left < s.left_seconds))
			s.left_seconds = left;
	}
	h->result->interrupted |= h->o->on_progress(h->o->context, &s) != 0;
}

static bool should_continue(void *execution)
{
	struct gn_hunter *h = ((struct execution *)execution)->h;
	const gn_dur spent = gn_hunter_spent(h);

	if (!h->error && gn_now() - h->last_progress >= GN_STUDY_PROGRESS) {
		h->last_progress = gn_now();
		h->error = gn_journal_commit(h->journal, spent, &h->error_text);
		show_progress(h, spent);
	}
	return !h->error && !h->result->interrupted && spent < h->deadline;
}

/* Record that @run has an outcome, unless that outcome calls for a retry. */
static void accept_outcome(struct execution *e, uint32_t run)
{
	e->is_done[run] = e->runs->outcomes[run].status != GN_TRIAL_INVALID || e->attempts[run] & RETRY_BIT;
	e->attempts[run] |= RETRY_BIT;
}

static int on_outcome(void *execution, uint32_t i, const struct gn_trial_outcome *o, struct gn_err *err)
{
	struct execution *e = execution;
	const uint32_t run = e->run_of[i];
	const int r = gn_journal_add(e->h->journal, &e->all[run], e->attempts[run], o, err);

	e->runs->outcomes[run] = *o;
	accept_outcome(e, run);
	return r;
}

static int run_batch(struct execution *e, struct gn_err *err)
{
	struct gn_hunter *h = e->h;
	const struct gn_trial_batch b = {
		.subject = h->o->subject,
		.trials = e->missing,
		.n = e->n_missing,
		.dir = h->o->dir,
		.parallel = h->o->cores,
		.executor = h->live || e->runs->is_search ? h->o->executor : NULL,
		.executor_context = h->o->executor_context,
		.context = e,
		.on_outcome = on_outcome,
		.should_continue = should_continue,
	};
	const int r = gn_trial_batch_run(&b, err);

	return r == GN_STUDY_STOPPED ? -ECANCELED : r;
}

static int offer_missing(struct execution *e, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0;
	     !r && i < e->n_missing && (!e->runs->is_alone || gn_live_pool_is_empty(e->h->pool)); i++)
		r = gn_live_pool_offer(e->h->pool, &e->missing[i], e->attempts[e->run_of[i]],
				       e->runs->is_search, err);
	return r;
}

static int advance_pool(struct execution *e, struct gn_err *err)
{
	int r = offer_missing(e, err);

	if (!r && e->h->look_ahead && !e->runs->is_alone)
		r = e->h->look_ahead(e->h, err);
	return r ? r : gn_live_pool_wait(e->h->pool, err);
}

/* Read the outcomes that the journal has, and list the runs that are still needed. */
static int find_missing(struct execution *e, struct gn_err *err)
{
	const struct gn_hunter_runs *runs = e->runs;
	int r = 0;

	for (uint32_t i = 0; r >= 0 && i < runs->n; i++)
		while (!e->is_done[i] && (r = gn_journal_find(e->h->journal, &e->all[i], e->attempts[i],
							      &runs->outcomes[i], err)) > 0)
			accept_outcome(e, i);
	e->n_missing = 0;
	for (uint32_t i = 0; i < runs->n; i++) {
		if (e->is_done[i] || (runs->is_needed && !runs->is_needed(runs->context, e->is_done, i)))
			continue;
		e->run_of[e->n_missing] = i;
		e->missing[e->n_missing++] = e->all[i];
	}
	return GN_MIN(r, 0);
}

/* The caller frees .faults. */
static struct gn_trial trial_of(const struct gn_hunter *h, const struct gn_candidate *c)
{
	return (struct gn_trial){ c->seed,
				  gn_candidate_length(c),
				  gn_space_format(h->o->space, &c->faults),
				  .extension = c->extension,
				  .decisive = c->decisive,
				  .has_real_disks = c->has_real_disks,
				  .variation = c->variation,
				  .probe = c->probe };
}

char *gn_hunter_result_dir(const struct gn_hunter *h, const struct gn_candidate *c)
{
	const struct gn_trial trial = trial_of(h, c);
	const uint64_t key = gn_trial_key(&trial, c->attempt);

	free((char *)trial.faults);
	return gn_format("%s/" GN_KEPT_RUNS "/%016" PRIx64, h->o->dir, key);
}

static struct execution execution_begin(struct gn_hunter *h, struct gn_hunter_runs *runs)
{
	const uint32_t n = runs->n;
	const struct execution e = { h,
				     runs,
				     .all = gn_alloc(n, sizeof(*e.all)),
				     .is_done = gn_alloc(n, sizeof(*e.is_done)),
				     .attempts = gn_alloc(n, sizeof(*e.attempts)),
				     .missing = gn_alloc(n, sizeof(*e.missing)),
				     .run_of = gn_alloc(n, sizeof(*e.run_of)) };

	for (uint32_t i = 0; i < n; i++) {
		const struct gn_candidate *c = &runs->candidates[i];

		e.attempts[i] = c->attempt;
		e.all[i] = trial_of(h, c);
		e.all[i].captures = runs->captures && h->pool;
		e.all[i].keep = runs->keeps ? gn_hunter_result_dir(h, c) : NULL;
		runs->outcomes[i] = (struct gn_trial_outcome){ .status = GN_TRIAL_INVALID };
	}
	return e;
}

static void execution_done(struct execution *e)
{
	struct gn_hunter_runs *runs = e->runs;

	for (runs->n_done = 0; runs->n_done < runs->n && e->is_done[runs->n_done];)
		runs->n_done++;
	for (uint32_t i = 0; i < runs->n; i++) {
		free((char *)e->all[i].faults);
		free((char *)e->all[i].keep);
	}
	free(e->all);
	free(e->is_done);
	free(e->attempts);
	free(e->missing);
	free(e->run_of);
}

bool gn_hunter_recall(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret)
{
	struct gn_hunter_runs run = { .candidates = c, .outcomes = ret, .n = 1 };
	GN_CLEANUP(execution_done) struct execution e = execution_begin(h, &run);

	return !find_missing(&e, NULL) && !e.n_missing;
}

int gn_hunter_prefetch(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err)
{
	GN_CLEANUP(execution_done) struct execution e = execution_begin(h, runs);
	const int r = find_missing(&e, err);

	return r ? r : offer_missing(&e, err);
}

int gn_hunter_execute(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err)
{
	GN_CLEANUP(execution_done) struct execution e = execution_begin(h, runs);
	int r = 0;

	while (!r && !(r = find_missing(&e, err)) && e.n_missing)
		r = !should_continue(&e) ? -ECANCELED : h->pool ? advance_pool(&e, err) : run_batch(&e, err);
	if (h->pool)
		gn_live_pool_cancel(h->pool);
	/* Replaying a long journal must show progress and be interruptible too. */
	if (!r && runs->is_search && !should_continue(&e) && h->result->interrupted)
		r = -ECANCELED;
	return h->error ? gn_fail(err, h->error, "%s", h->error_text.text) : r;
}

int gn_hunter_await_overdue(struct gn_hunter *h, struct gn_err *err)
{
	int r = 0;

	h->phase = "finishing";
	h->deadline = UINT64_MAX;
	gn_live_pool_keep_overdue(h->pool);
	while (!r && !gn_live_pool_is_empty(h->pool) && should_continue(&(struct execution){ .h = h }))
		r = gn_live_pool_wait(h->pool, err);
	return r;
}

int gn_hunter_execute_one(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret,
			  struct gn_err *err)
{
	return gn_hunter_execute(h, &(struct gn_hunter_runs){ .candidates = c, .outcomes = ret, .n = 1 },
				 err);
}
