/* SPDX-License-Identifier: MIT */
/* A job: a topology with all that another machine needs to run it. */
#ifndef GN_JOB_JOB_H
#define GN_JOB_JOB_H

#include "job/parcel.h"
#include "topo/topology.h"

/* What goes into the jobs of a topology, without the files' contents. @with: further files and folders, NULL
 * behind the last. @ret: the caller's. */
int gn_job_describe(const struct gn_topology *t, bool live, const char *const *with, json_t **ret,
		    struct gn_err *err);

/* Read the files of a description. @ret: the caller's also after a failure. Return: 0; -EINVAL: it is too
 * large; -Exxx. */
int gn_job_pack(const json_t *description, struct gn_packing *ret, struct gn_err *err);

/* The answer to a job of one run, which has ended with @status: its result folder. @ret: the caller's. */
int gn_job_pack_result(const char *folder, int status, const char *why, struct gn_buffer *ret,
		       struct gn_err *err);

/* As gn_parcel_unpack(); -EBADMSG also if it has other files than those. */
int gn_job_unpack_result(const struct gn_parcel *answer, const char *folder, struct gn_err *err);

#endif
