/* SPDX-License-Identifier: MIT */
/* The runs of a study on a batch computer: gossipnet-machines(5). */
#ifndef GN_BATCH_BATCH_H
#define GN_BATCH_BATCH_H

#include "amqp/broker.h"
#include "batch/computer.h"
#include "study/work.h"

/* The context of both makers. */
struct gn_batch {
	const struct gn_computer *computer;
	const char *const *with;  /* as gn_study_jobs_new() takes it */
	struct gn_broker *broker; /* of workers; not connected */
};

/* Tasks take jobs from a folder. */
gn_study_maker gn_batch_study;
/* Tasks are workers. */
gn_study_maker gn_batch_workers;

/* Remove what an earlier command has left on the machine for a study that is complete, if anything. */
void gn_batch_tidy(const struct gn_computer *c, const char *study_folder);

#endif
