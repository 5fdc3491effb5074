/* SPDX-License-Identifier: MIT */
/* The search for the worst case of a metric: a (1 + lambda) evolution strategy. Each generation consists
 * of mutations of the worst schedule so far, and of new schedules that can lead out of a local maximum. */
#include <math.h>

#include "hunt/hunter.h"

/* These sizes do not depend on the number of cores, so that the result does not either. */
enum { SIMULATED_GENERATION = 128, LIVE_GENERATION = 4, MUTATIONS_MAX = 3 };
/* Shrinking may lose this fraction of the worst value. Live runs are noisy, so they may lose more. */
#define SIMULATED_TOLERANCE 0.02
#define LIVE_TOLERANCE	    0.1

static void breed(struct gn_hunter *h, const struct gn_finding *worst, uint32_t ahead,
		  struct gn_candidate *ret)
{
	struct gn_rand random;

	gn_rand_init(&random, h->o->space->topology->seed, GN_RAND_MUTATION,
		     h->result->coverage.runs + ahead);
	if (!worst->n_drawn || !gn_rand_below(&random, 3)) {
		gn_hunter_draw_run(h, ahead, ret);
		return;
	}
	*ret = worst->shrunk;
	for (uint64_t n = 1 + gn_rand_below(&random, MUTATIONS_MAX); n; n--)
		gn_space_mutate(h->o->space, &random, &ret->faults);
}

/* An equal value replaces the worst case too, so that the search drifts across plateaus. */
static int run_generation(struct gn_hunter *h, uint32_t n, struct gn_finding *worst, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *candidates = gn_alloc(n, sizeof(*candidates));
	GN_CLEANUP(gn_free_p) struct gn_trial_outcome *outcomes = gn_alloc(n, sizeof(*outcomes));
	struct gn_hunter_runs runs = {
		.candidates = candidates, .outcomes = outcomes, .n = n, .is_search = true
	};
	struct gn_hunt_coverage *coverage = &h->result->coverage;

	for (uint32_t i = 0; i < n; i++)
		breed(h, worst, i, &candidates[i]);
	const int ended = gn_hunter_execute(h, &runs, err);
	int r = ended == -ECANCELED ? 0 : ended;

	for (uint32_t i = 0; !r && i < runs.n_done; i++) {
		const struct gn_trial_outcome *o = &outcomes[i];

		r = gn_hunter_count_run(h, &candidates[i], o, err);
		if (o->status == GN_TRIAL_COMPLETE && !isnan(o->value) &&
		    (!worst->run || o->value >= worst->outcome.value))
			*worst = (struct gn_finding){ .property = GN_NONE,
						      .shrunk = candidates[i],
						      .run = coverage->runs,
						      .n_drawn = candidates[i].faults.n,
						      .outcome = *o };
	}
	return r ? r : ended;
}

int gn_hunter_maximize(struct gn_hunter *h, struct gn_err *err)
{
	const uint32_t size = h->live ? LIVE_GENERATION : SIMULATED_GENERATION;
	const gn_dur limit = h->o->limits[GN_HUNT_TIME];
	struct gn_finding *worst = &h->result->findings[0];
	int r = 0;

	/* A live hunt reserves time for the dozens of runs that shrinking and repeating take. */
	h->deadline = h->live ? limit / 5 * 3 : limit;
	while (!r && gn_hunter_runs_left(h))
		r = run_generation(h, GN_MIN(size, gn_hunter_runs_left(h)), worst, err);
	if ((r && r != -ECANCELED) || !worst->run)
		return r;
	h->deadline = gn_hunter_overtime(limit);
	const double tolerance = h->live ? LIVE_TOLERANCE : SIMULATED_TOLERANCE;
	const int completed = gn_hunter_complete_finding(h, worst->outcome.value * (1 - tolerance), err);

	return completed ? completed : r;
}
