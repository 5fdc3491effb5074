/* SPDX-License-Identifier: MIT */
/* Executes a batch of trials with the remote executor of a study, or on the local cores. A local live trial
 * needs .keep. */
#pragma once

#include "hunt/trial.h"
#include "study/execution/work.h"

struct gn_trial_batch {
	const struct gn_subject *subject;
	const struct gn_trial *trials;
	uint32_t n;
	const char *dir;	     /* the hunt's directory, locked */
	uint32_t parallel;	     /* the maximum number of local trials at a time */
	gn_study_executor *executor; /* NULL for the local cores */
	const void *executor_context;
	void *context;
	/* Receives the outcome of trials[@i], once and in any order. An error ends the batch. */
	int (*on_outcome)(void *context, uint32_t i, const struct gn_trial_outcome *o, struct gn_err *err);
	/* Called at least every GN_STUDY_PROGRESS ns. False stops the batch and the trials in progress. */
	bool (*should_continue)(void *context);
};

/* Local trials start in ascending order. No process is left afterward. Return: enum
 * gn_study_ending or -Exxx. */
int gn_trial_batch_run(const struct gn_trial_batch *b, struct gn_err *err);

/* For executors: deliver the outcome of trial @i of @w->batch, unless it was delivered already. */
int gn_trial_batch_add(struct gn_study_work *w, uint32_t i, const struct gn_trial_outcome *o,
		       struct gn_err *err);
