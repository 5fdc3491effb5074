/* SPDX-License-Identifier: MIT */
/* The stack file of the agents on Docker Swarm, which `gossipnet stack` prints and `--on swarm` deploys. */
#pragma once

#include "topo/topology.h"

#define GN_SWARM_IMAGE	    "gossipnet-agent:" GN_VERSION
#define GN_SWARM_SERVICE    "agent"	    /* Docker prefixes the stack's name and "_" */
#define GN_SWARM_NODE_LABEL "gossipnet"	    /* with the value "true", selects the machines */
#define GN_SWARM_RUN_LABEL  "gossipnet.run" /* marks what belongs to one run */

enum { GN_SWARM_PORT = 7470, GN_SWARM_CAPABILITIES = 6 };

struct gn_swarm_stack {
	const struct gn_topology *topology;
	const char *name;  /* of the stack and of its secret */
	const char *image; /* NULL for GN_SWARM_IMAGE */
	const char *run;   /* the value of GN_SWARM_RUN_LABEL; NULL if the agents restart after each run */
	uint16_t port;
	bool trust;
	bool labeled_only; /* use only the machines with GN_SWARM_NODE_LABEL */
};

/* Return: 0, or -EINVAL if @image, which may be NULL, cannot be the name of an image. */
int gn_swarm_check_image(const char *image, struct gn_err *err);

/* Print the struct gn_swarm_stack @stack. */
void gn_swarm_stack_print(const void *stack, FILE *f);

struct gn_swarm_capability {
	const char *name, *purpose;
	bool is_needed;
};

/* List the capabilities that agents can need beyond Docker's defaults, and mark those that @t needs. */
void gn_swarm_capabilities(const struct gn_topology *t,
			   struct gn_swarm_capability ret[GN_SWARM_CAPABILITIES]);
