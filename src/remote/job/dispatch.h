/* SPDX-License-Identifier: MIT */
/* The dispatcher, which distributes the runs of a study (a parameter sweep) or a hunt to other machines. It
 * bundles runs into jobs, tracks which runs are in progress, counts failed attempts, and verifies results
 * before it stores them in study.db. Jobs and results travel through a message broker (queue/queued_study.c)
 * or a directory on an HPC cluster (batch/spool_study.c). Only study.db says which runs are done, so neither
 * transport must deliver exactly once, and a study can continue over the other. */
#pragma once

#include "remote/job/envelope.h"
#include "remote/job/execute.h"
#include "study/execution/work.h"

enum { GN_JOB_RUNS_MAX = 1000 };

/* A range of consecutive runs of a study (a parameter sweep) that all have the same parameter values. A
 * job for this range contains only the runs whose results are not yet stored. */
struct gn_run_range {
	uint32_t first, n;
};

/* The time in ns that workers took for a set of simulations, and the estimated amount of work in those
 * simulations (from gn_study_work_of()). The ratio predicts the duration of further simulations. */
struct gn_dispatch_cost {
	double ns, work;
};

/*
 * The state of distributing the runs of one study (a parameter sweep) to other machines. Each run is
 * pending (not yet sent), outstanding (sent, awaiting its result), stored in study.db, or abandoned after
 * repeated failures.
 */
struct gn_job_dispatcher {
	struct gn_study_work *work;
	const struct gn_job_format *format;
	const char *const *with; /* extra files for every job; see gn_job_describe() */
	char study_id[17];	 /* hash that distinguishes this study's answers from those of others */
	struct gn_dispatch_point *points;
	uint8_t *failures;     /* per run: failed attempts; at GN_JOB_ATTEMPTS the run is abandoned */
	bool *outstanding;     /* per run: the run is in a job that has not been answered */
	uint32_t next_rank;    /* index into work->order before which no run is pending */
	uint64_t pending_work; /* sum of gn_study_work_of() over the pending simulations */
	uint32_t n_abandoned;
	json_t *files;			   /* size and hash of each input file when it was first sent */
	json_t *layers;			   /* path of each layer of the images, by digest */
	json_t *verified;		   /* per worker name: whether a local rerun reproduced its result */
	struct gn_dispatch_cost simulated; /* total of all simulations so far */
};

/*
 * Initialize the dispatcher @d, which distributes the runs of the study @w to other machines. @with lists
 * extra files to send with every job. @verified is a JSON object that remembers the verified workers from one
 * batch of a hunt to the next. All must outlive @d. Call gn_job_dispatcher_done() even after a failure.
 */
int gn_job_dispatcher_init(struct gn_job_dispatcher *d, struct gn_study_work *w, const char *const *with,
			   json_t *verified, struct gn_err *err);
void gn_job_dispatcher_done(struct gn_job_dispatcher *d);

/* Return a hash of the study file, its topologies and its input files. @salt is mixed into the hash. */
uint64_t gn_dispatch_study_hash(const struct gn_study_plan *plan, uint64_t salt);

/* Return the next run of the study that still has to be sent to a worker, or GN_NONE if there is none.
 * Afterward, @d->next_rank is that run's position in the execution order. */
uint32_t gn_dispatch_next(struct gn_job_dispatcher *d);

/* Estimate how long a worker will take for @run, from the durations of the runs completed so far. Return
 * GN_NEVER if there is no data yet. */
gn_dur gn_dispatch_estimate(const struct gn_job_dispatcher *d, uint32_t run);

/**
 * gn_dispatch_make_job() - build a job for a remote worker from @run and the adjacent runs that have not
 * been sent yet.
 * @max_runs: the maximum number of runs in the job. Live (not simulated) runs and retries get smaller
 * jobs.
 * @ret_range: receives the runs of the job, which are now marked as sent; also set after a failure.
 * @ret: receives the serialized job, which the caller owns.
 *
 * Return: 0; -EINVAL if the job is too large or an input file has changed; -Exxx.
 */
int gn_dispatch_make_job(struct gn_job_dispatcher *d, uint32_t run, uint64_t max_runs,
			 struct gn_run_range *ret_range, struct gn_buffer *ret, struct gn_err *err);

/* If @outstanding is true, mark the runs of @range as sent to a worker and awaiting their results. If it
 * is false, clear that mark, so that the runs without a result are sent again. */
void gn_dispatch_set_outstanding(struct gn_job_dispatcher *d, struct gn_run_range range, bool outstanding);

/*
 * Add @attempts to the failure count of each run in @range that has no result yet. A run is abandoned at
 * GN_JOB_ATTEMPTS failures. The last failure counts only if the run was alone in its job, because another
 * run may have caused a larger job to fail. Return: true if this call abandoned the run.
 */
bool gn_dispatch_count_failure(struct gn_job_dispatcher *d, struct gn_run_range range, unsigned attempts);

/*
 * Verify a worker's @answer to a job (@n bytes, produced by gn_job_run()) and store the results of its
 * runs in the study's database. Return: 0; -EBADMSG if the answer is rejected, in which case nothing is
 * stored; another -Exxx.
 */
int gn_dispatch_store_answer(struct gn_job_dispatcher *d, const char *answer, size_t n, struct gn_err *err);

/* Store the @logs (@n bytes, produced by gn_job_run()) of the failed @run in the study directory, and tell
 * the user where they are. A failure only causes a warning. */
void gn_dispatch_store_logs(const struct gn_job_dispatcher *d, uint32_t run, const char *logs, size_t n);

/* How the runs of a study, or the trials of a hunt, appear in jobs and answers. */
struct gn_job_format {
	/* Call gn_job_describe() for the topology of @run. */
	int (*describe)(const struct gn_job_dispatcher *d, uint32_t run, json_t **ret, struct gn_err *err);
	/* Return a new element of a job's "runs", or NULL if out of memory. */
	json_t *(*request)(const struct gn_study_work *w, uint32_t run);
	uint64_t (*seed_of)(const struct gn_study_work *w, uint32_t run);
	bool (*is_valid)(const struct gn_study_work *w, json_t *outcome);
	/* Store a valid @outcome, which is part of @answer. */
	int (*store)(struct gn_study_work *w, uint32_t run, json_t *outcome, const struct gn_envelope *answer,
		     struct gn_err *err);
};

extern const struct gn_job_format gn_study_format, gn_trial_format;
