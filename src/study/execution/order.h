/* SPDX-License-Identifier: MIT */
/* Chooses the order in which a study executes its runs. */
#pragma once

#include "study/plan.h"

/* The order in which a study starts the runs whose results are not stored yet. */
struct gn_study_order {
	uint32_t *runs; /* simulated runs, then live runs; the caller frees the array */
	uint32_t n, n_simulated;
};

/**
 * gn_study_order_runs() - choose the order in which a study executes its remaining runs.
 * @has: indexed by run; nonzero if the run is done already.
 * @workers: number of simulations that execute in parallel.
 *
 * The order is shuffled with the study's seed, so that a gradual change in the machine's conditions cannot
 * look like the effect of a parameter. Only the last simulations are sorted, longest first, so that the
 * study does not end with one worker busy on a long run while the others are idle.
 */
struct gn_study_order gn_study_order_runs(const struct gn_study_plan *p, const uint8_t *has,
					  uint32_t workers);

/* Estimate the relative cost of a simulation: its number of members plus a fixed overhead. */
uint64_t gn_study_work_of(const struct gn_study_plan *p, uint32_t run);
