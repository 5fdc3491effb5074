/* SPDX-License-Identifier: MIT */
/*
 * Assigns the nodes of a distributed run to machines. Every process has the whole plan, and the placement
 * only says which nodes it builds, so addresses, routes, peers and random numbers are those of a local run.
 */
#pragma once

#include "topo/topology.h"

/**
 * gn_topology_place() - choose a machine for each node, and set t->placement for the coordinator.
 * @t: loaded for a live run.
 * @machines: 1 to GN_MACHINES_MAX of them, which are copied. Cores or memory are 0 if unknown.
 *
 * The load follows the machines' cores and memory, and the links between machines are those with the longest
 * delays. The result depends only on the arguments.
 *
 * Return: 0, or -EINVAL if the key `machine:` names none of @machines or separates the
 * containers that share a volume.
 */
int gn_topology_place(struct gn_topology *t, const struct gn_placed_machine *machines, uint32_t n,
		      struct gn_err *err);

/* Give @t a copy of the placement @p, which has been made for the same topology. */
void gn_topology_set_placement(struct gn_topology *t, const struct gn_placement *p);

/* What the traffic from one machine to another requires of the real path between them. */
struct gn_crossing {
	uint32_t links; /* number of links or paths that cross; 0 if no unicast frame takes this way */
	gn_dur allowed; /* the longest real transit that all of their delays can absorb, or GN_NEVER */
	char name[2 * GN_NODE_NAME_MAX + 16]; /* the one that allows the least, such as "link a - b" */
};

/* Describe the traffic from machine a to machine b in @ret[a * n_machines + b]. */
void gn_placement_crossings(const struct gn_topology *t, struct gn_crossing *ret);

/* Print the nodes of each machine and the links that cross. */
void gn_placement_print(const struct gn_topology *t, FILE *out);
