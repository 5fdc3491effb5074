/* SPDX-License-Identifier: MIT */
/* A study's side of jobs: from runs to jobs, and from answers to rows. */
#ifndef GN_JOB_STUDY_JOBS_H
#define GN_JOB_STUDY_JOBS_H

#include "study/work.h"
#include "util/buffer.h"

enum { GN_JOB_RUNS_MAX = 1000 };

struct gn_study_jobs;

/* @with: as gn_job_describe() takes it. Both are borrowed. */
int gn_study_jobs_new(struct gn_study_work *w, const char *const *with, struct gn_study_jobs **ret,
		      struct gn_err *err);
void gn_study_jobs_free_p(struct gn_study_jobs **j);

/* The job that makes @runs, all of one point. @ret: the caller's. Return: 0; -EINVAL: it is too large, or a
 * file has changed; -Exxx. */
int gn_study_jobs_make(struct gn_study_jobs *j, const uint32_t *runs, uint32_t n, struct gn_buffer *ret,
		       struct gn_err *err);

/* Add the runs of an answer of gn_job_run() that are missing. Return: 0; -EBADMSG: it is not believed, and
 * nothing was added; -Exxx. */
int gn_study_jobs_take(struct gn_study_jobs *j, const char *answer, size_t n, struct gn_err *err);

/* What a run takes by the answers so far; GN_NEVER: there are none to go by. */
gn_dur gn_study_jobs_estimate(const struct gn_study_jobs *j, uint32_t run);

#endif
