/* SPDX-License-Identifier: MIT */
/* An engine places and starts the agents of a distributed run, and removes them afterwards. */
#pragma once

#include <limits.h>

#include "topo/topology.h"
#include "util/aead.h"
#include "util/loop.h"

/* Where an agent listens for the coordinator, on both TCP and UDP. */
struct gn_agent_address {
	const char *host; /* a name or an address that the coordinator and all agents can reach */
	uint16_t port;
};

struct gn_engine_options {
	const struct gn_topology *topology;		       /* all borrowed */
	const char *on;					       /* the value of --on */
	const char *machines_file, *secret_file, *agent_image; /* the options, or NULL */
	const char *topology_file;			       /* machines.yaml may be next to it; or NULL */
	bool trust;
	const struct gn_cancel_check *cancel;
};

/* The part that all engines begin with. */
struct gn_engine {
	const struct gn_engine_ops *ops;
	struct gn_aead_key secret; /* admits the coordinator to the agents */
	/* The machines. An open engine has their names, and their capacities as far as it knows. */
	struct gn_placed_machine *machines;
	struct gn_agent_address *agents; /* by machine; valid after start() */
	uint32_t n_machines;
};

struct gn_engine_ops {
	/* Start an agent on each machine. Agents may begin to listen some seconds after the return. */
	int (*start)(struct gn_engine *e, struct gn_err *err);
	/* If the engine knows that the agent of @machine has ended, return a negative errno and the cause. */
	int (*check)(struct gn_engine *e, uint32_t machine, struct gn_err *err);
	/* Remove all that start() has created, within a few seconds. This also works after a failed or
	 * partial start(), more than once, and in a process that was forked before start(). */
	void (*remove)(struct gn_engine *e);
	void (*free)(struct gn_engine *e);
};

/* Open an engine, which lists its machines without starting anything. */
int gn_ssh_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err);
int gn_slurm_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err);
int gn_swarm_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err);

struct gn_hpc_cluster;
/* Create an engine for the @n machines at @hosts, which it takes over, unless reading them has failed with
 * the error @r. Each machine needs the field agent.address. Return: @r. */
int gn_shell_engine_new(const struct gn_engine_options *o, struct gn_hpc_cluster *hosts, uint32_t n, int r,
			struct gn_engine **ret);

/* Find this build of gossipnet on the machine, or upload it to the machine's cache. Store its path in @ret.
 */
int gn_agent_install(struct gn_hpc_cluster *c, char ret[PATH_MAX], struct gn_err *err);
