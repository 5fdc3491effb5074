/* SPDX-License-Identifier: MIT */
/* The runs of a job, in the process that is there for them. */
#ifndef GN_JOB_RUNS_H
#define GN_JOB_RUNS_H

#include "job/execute.h"
#include "job/parcel.h"

/* @folder: empty. Root stays root for live runs alone. @ret: the answer. */
enum gn_job_ending gn_job_make_runs(const struct gn_job_options *o, const struct gn_parcel *job,
				    const char *folder, struct gn_buffer *ret, struct gn_err *err);

#endif
