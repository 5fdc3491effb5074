/* SPDX-License-Identifier: MIT */
/* The common part of the ssh and Slurm engines, which both run each agent in a shell on its machine. */
#ifndef GN_REMOTE_AGENT_SHELL_ENGINE_H
#define GN_REMOTE_AGENT_SHELL_ENGINE_H

#include "remote/agent/engine.h"
#include "remote/batch/cluster.h"

/* Create an engine for the @n machines at @hosts, which come from malloc() and belong to the engine even
 * after a failure. Each machine needs the field agent.address. */
int gn_shell_engine_new(const struct gn_engine_options *o, struct gn_hpc_cluster *hosts, uint32_t n,
			struct gn_engine **ret, struct gn_err *err);

void gn_shell_hosts_free(struct gn_hpc_cluster *hosts, uint32_t n);

#endif
