/* SPDX-License-Identifier: MIT */
#include "study/execution/order.h"

#include "gossipnet/protocol.h"

enum { FIXED_WORK_PER_RUN = 2000 };

uint64_t gn_study_work_of(const struct gn_study_plan *p, uint32_t run)
{
	return p->points[gn_study_point_of(p, run)].n + (uint64_t)FIXED_WORK_PER_RUN;
}

/* Fisher-Yates shuffle. */
static void shuffle(uint32_t *runs, uint32_t n, uint64_t seed)
{
	struct gn_random random = { .state = seed };

	for (uint32_t i = n; i > 1; i--) {
		uint32_t other = gn_random_below(&random, i), moved = runs[i - 1];

		runs[i - 1] = runs[other];
		runs[other] = moved;
	}
}

/* Append the missing runs of one backend, live or simulated, to the execution order. */
static void append(const struct gn_study_plan *p, const uint32_t *runs, const uint8_t *has, bool live,
		   struct gn_study_order *o)
{
	for (uint32_t i = 0; i < p->n_runs; i++) {
		if (!has[runs[i]] && gn_study_is_live(p, runs[i]) == live)
			o->runs[o->n++] = runs[i];
	}
}

struct weighted {
	uint64_t work;
	uint32_t run, position;
};

static int compare_weighted(const void *pa, const void *pb)
{
	const struct weighted *a = pa, *b = pb;

	if (a->work != b->work)
		return a->work < b->work ? 1 : -1;
	return a->position < b->position ? -1 : 1;
}

static void sort_longest_first(const struct gn_study_plan *p, uint32_t *runs, uint32_t n)
{
	GN_CLEANUP(gn_free_p) struct weighted *weighted = gn_alloc(n, sizeof(*weighted));

	for (uint32_t i = 0; i < n; i++)
		weighted[i] = (struct weighted){ .work = gn_study_work_of(p, runs[i]),
						 .run = runs[i],
						 .position = i };
	qsort(weighted, n, sizeof(*weighted), compare_weighted);
	for (uint32_t i = 0; i < n; i++)
		runs[i] = weighted[i].run;
}

/* Count how many of the last runs are needed to keep every worker busy for the length of the longest run. */
static uint32_t count_last(const struct gn_study_plan *p, const uint32_t *runs, uint32_t n, uint32_t workers)
{
	uint64_t longest = 0, work = 0;
	uint32_t last = 0;

	for (uint32_t i = 0; i < n; i++)
		longest = GN_MAX(longest, gn_study_work_of(p, runs[i]));
	while (last < n && work < longest * workers)
		work += gn_study_work_of(p, runs[n - ++last]);
	return last;
}

struct gn_study_order gn_study_order_runs(const struct gn_study_plan *p, const uint8_t *has, uint32_t workers)
{
	GN_CLEANUP(gn_free_p) uint32_t *runs = gn_alloc(p->n_runs, sizeof(*runs));
	struct gn_study_order o = { .runs = gn_alloc(p->n_runs, sizeof(*runs)) };

	for (uint32_t i = 0; i < p->n_runs; i++)
		runs[i] = i;
	shuffle(runs, p->n_runs, p->seed);
	append(p, runs, has, false, &o);
	o.n_simulated = o.n;
	append(p, runs, has, true, &o);
	uint32_t last = workers > 1 ? count_last(p, o.runs, o.n_simulated, workers) : 0;

	sort_longest_first(p, o.runs + o.n_simulated - last, last);
	return o;
}
