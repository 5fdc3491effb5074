/* SPDX-License-Identifier: MIT */
/*
 * Which runs of a study travel together. A job costs some milliseconds, so short simulations of one point
 * share one; towards the end fewer, so that all workers finish together.
 */
#ifndef GN_QUEUE_PORTIONS_H
#define GN_QUEUE_PORTIONS_H

#include "job/study_jobs.h"

struct gn_portions {
	const struct gn_study_work *work;
	uint8_t *flags; /* by run */
	uint32_t next;	/* in the order: none before it is free */
	uint64_t left;	/* gn_study_work_of() the simulations that are not out */
};

struct gn_portion {
	uint32_t runs[GN_JOB_RUNS_MAX], n;
};

/* Return: 0 or -ENOMEM. */
int gn_portions_init(struct gn_portions *p, const struct gn_study_work *w);
void gn_portions_done(struct gn_portions *p);

/* The run that the next one begins with, or GN_NONE. */
uint32_t gn_portions_next(struct gn_portions *p);

/* Take that one. @each: what such a run takes, or GN_NEVER. */
void gn_portions_take(struct gn_portions *p, gn_dur each, uint32_t workers, struct gn_portion *ret);

/* Those of its runs that are still missing come again. @alone: each in a job of its own. */
void gn_portions_return(struct gn_portions *p, const struct gn_portion *portion, bool alone);

#endif
