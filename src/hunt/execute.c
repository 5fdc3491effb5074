/* SPDX-License-Identifier: MIT */
/* Turns candidates into outcomes, through the journal and batches of trials. */
#include <string.h>

#include "hunt/batch.h"
#include "hunt/hunter.h"

#define RETRY_BIT (UINT32_C(1) << 31) /* marks the attempt that replaces an invalid run */

struct execution {
	struct gn_hunter *h;
	struct gn_hunter_runs *runs;
	struct gn_trial *all;	  /* by run; owns the strings */
	struct gn_trial *missing; /* the trials of the batch */
	uint32_t *run_of;	  /* by trial of the batch */
	bool *is_done;		  /* by run */
	uint32_t retry;		  /* 0 or RETRY_BIT */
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

static int on_outcome(void *execution, uint32_t i, const struct gn_trial_outcome *o, struct gn_err *err)
{
	struct execution *e = execution;
	const uint32_t run = e->run_of[i];

	e->runs->outcomes[run] = *o;
	e->is_done[run] = true;
	return gn_journal_add(e->h->journal, &e->all[run], e->runs->candidates[run].attempt | e->retry, o,
			      err);
}

/* Run fewer live trials at a time while they disturb each other, and more again when they do not. */
static void adapt_parallelism(struct execution *e, uint32_t n)
{
	struct gn_hunter *h = e->h;
	uint32_t invalid = 0;

	for (uint32_t i = 0; i < n; i++)
		invalid += e->runs->outcomes[e->run_of[i]].status == GN_TRIAL_INVALID;
	h->parallel = invalid ? GN_MAX(h->parallel / 2, 1u) : GN_MIN(h->parallel + 1, h->o->cores);
}

static int run_batch(struct execution *e, uint32_t n, struct gn_err *err)
{
	struct gn_hunter *h = e->h;
	const struct gn_trial_batch b = {
		.subject = h->o->subject,
		.trials = e->missing,
		.n = n,
		.dir = h->o->dir,
		.parallel = h->parallel,
		.executor = h->live || e->runs->is_search ? h->o->executor : NULL,
		.executor_context = h->o->executor_context,
		.context = e,
		.on_outcome = on_outcome,
		.should_continue = should_continue,
	};
	const int r = should_continue(e) ? gn_trial_batch_run(&b, err) : GN_STUDY_STOPPED;

	if (h->error)
		return gn_fail(err, h->error, "%s", h->error_text.text);
	if (r == GN_STUDY_COMPLETE)
		adapt_parallelism(e, n);
	return r == GN_STUDY_STOPPED ? -ECANCELED : r;
}

static int execute_missing(struct execution *e, struct gn_err *err)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < e->runs->n; i++) {
		if (e->is_done[i] && e->runs->outcomes[i].status != GN_TRIAL_INVALID)
			continue;
		if (e->retry && !e->is_done[i])
			continue;
		const int r =
			gn_journal_find(e->h->journal, &e->all[i], e->runs->candidates[i].attempt | e->retry,
					&e->runs->outcomes[i], err);

		if (r < 0)
			return r;
		e->is_done[i] = r;
		if (r)
			continue;
		e->run_of[n] = i;
		e->missing[n++] = e->all[i];
	}
	if (n)
		return run_batch(e, n, err);
	/* Replaying a long journal must show progress and be interruptible too. */
	return e->runs->is_search && !should_continue(e) && e->h->result->interrupted ? -ECANCELED : 0;
}

static bool prepare(struct execution *e)
{
	const struct gn_hunter_runs *runs = e->runs;

	e->all = calloc(runs->n + 1, sizeof(*e->all));
	e->missing = calloc(runs->n + 1, sizeof(*e->missing));
	e->run_of = calloc(runs->n + 1, sizeof(*e->run_of));
	e->is_done = calloc(runs->n + 1, sizeof(*e->is_done));
	if (!e->all || !e->missing || !e->run_of || !e->is_done)
		return false;
	for (uint32_t i = 0; i < runs->n; i++) {
		const struct gn_candidate *c = &runs->candidates[i];

		e->all[i] =
			(struct gn_trial){ .seed = c->seed,
					   .duration = c->duration,
					   .faults = gn_space_format(e->h->o->space, &c->faults),
					   .keep = runs->keep ? gn_format("%s.%u", runs->keep, i) : NULL };
		if (!e->all[i].faults || (runs->keep && !e->all[i].keep))
			return false;
	}
	return true;
}

int gn_hunter_execute(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err)
{
	struct execution e = { .h = h, .runs = runs };
	int r = prepare(&e) ? execute_missing(&e, err) : gn_fail(err, -ENOMEM, "out of memory");

	e.retry = RETRY_BIT;
	if (!r)
		r = execute_missing(&e, err);
	for (runs->n_done = 0; e.is_done && runs->n_done < runs->n && e.is_done[runs->n_done];)
		runs->n_done++;
	for (uint32_t i = 0; e.all && i < runs->n; i++) {
		free((char *)e.all[i].faults);
		free((char *)e.all[i].keep);
	}
	free(e.all);
	free(e.missing);
	free(e.run_of);
	free(e.is_done);
	return r;
}

int gn_hunter_execute_one(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret,
			  struct gn_err *err)
{
	return gn_hunter_execute(h, &(struct gn_hunter_runs){ .candidates = c, .outcomes = ret, .n = 1 },
				 err);
}
