/* SPDX-License-Identifier: MIT */
/* Execution of a study (a parameter sweep of many runs) on an HPC cluster or an ssh host, as array jobs.
 * See gossipnet-machines(5). */
#pragma once

#include "remote/amqp/broker.h"
#include "remote/batch/cluster.h"
#include "study/execution/work.h"
#include "util/json_fields.h"

/* The options for executing a study (a parameter sweep) on an HPC cluster. Pass this struct as the context
 * argument of gn_batch_study() or gn_batch_workers(). */
struct gn_batch {
	const struct gn_hpc_cluster *cluster;
	const char *const *with;  /* extra files for every job; see gn_job_describe() */
	struct gn_broker *broker; /* for gn_batch_workers() only; not yet connected */
	json_t *verified;	  /* see gn_job_dispatcher_init() */
	/* Points to NULL, or to the allocated path of the local directory of a hunt whose remote directory
	 * awaits the next batch. The owner then calls gn_batch_clean_up() at the end. */
	char **parked;
};

/* Execute a study (a parameter sweep) on an HPC cluster as an array job. The job's tasks take the runs
 * from a queue of files in a directory on the cluster. */
gn_study_executor gn_batch_study;
/* Execute a study (a parameter sweep) on an HPC cluster as an array job. The job's tasks connect to an
 * AMQP broker and take the runs from its queue. */
gn_study_executor gn_batch_workers;

/*
 * Clean up the HPC cluster @c after the study (parameter sweep) in the local @study_directory is complete:
 * cancel any scheduler jobs and remove any remote directory that an earlier gossipnet invocation left
 * there.
 */
void gn_batch_clean_up(const struct gn_hpc_cluster *c, const char *study_directory);
