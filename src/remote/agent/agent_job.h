/* SPDX-License-Identifier: MIT */
/* The job of a distributed run: that of a worker (remote/job/job.h), with the sources of bind mounts. */
#ifndef GN_REMOTE_AGENT_AGENT_JOB_H
#define GN_REMOTE_AGENT_AGENT_JOB_H

#include "topo/topology.h"
#include "util/buffer.h"

/* Serialize @t with its files and the paths @with, and warn about writes that stay on the agents' machines.
 * The caller releases @ret. */
int gn_agent_job_pack(const struct gn_topology *t, gn_strv with, bool trust, struct gn_buffer *ret,
		      struct gn_err *err);

/* Unpack @job below @root, which then stands for "/", and load its topology. The caller frees *@ret even
 * after a failure. */
int gn_agent_job_load(const struct gn_buffer *job, const char *root, bool trust, struct gn_topology **ret,
		      struct gn_err *err);

#endif
