/* SPDX-License-Identifier: MIT */
/*
 * The live trials in progress on this machine. They mostly wait, so the pool admits as many as the idle
 * CPU time, the memory and the disk allow, and fewer after invalid runs. Their outcomes go to the journal.
 * Unlike a batch, the pool keeps the machine busy while the search waits for one slow run.
 */
#pragma once

#include "hunt/journal.h"

struct gn_live_pool;

struct gn_live_pool *gn_live_pool_new(const struct gn_hunt_options *o, struct gn_journal *journal,
				      struct gn_behaviors *known);
/* Kill all trials, and remove their files. @p may be NULL. */
void gn_live_pool_free(struct gn_live_pool *p);

/* Return the number of trials that the machine has been able to run at once. */
uint32_t gn_live_pool_capacity(const struct gn_live_pool *p);
bool gn_live_pool_has_room(const struct gn_live_pool *p);
/* Admit a third fewer trials from now on. */
void gn_live_pool_back_off(struct gn_live_pool *p);

/* Start @trial unless it is in progress or the pool has no room. Its result directory is kept only if the
 * trial is notable. */
int gn_live_pool_offer(struct gn_live_pool *p, const struct gn_trial *trial, uint32_t attempt, bool is_search,
		       struct gn_err *err);

/* Wait until a trial ends, but at most for GN_STUDY_PROGRESS. */
int gn_live_pool_wait(struct gn_live_pool *p, struct gn_err *err);

/* Kill the trials that are not part of the search. */
void gn_live_pool_cancel(struct gn_live_pool *p);

/* Kill all trials but a probe. */
void gn_live_pool_clear(struct gn_live_pool *p);

/* End the trials that have not yet lasted for their duration. */
void gn_live_pool_keep_overdue(struct gn_live_pool *p);
/* A probe does not count. */
bool gn_live_pool_is_empty(const struct gn_live_pool *p);
