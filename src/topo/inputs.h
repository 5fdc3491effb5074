/* SPDX-License-Identifier: MIT */
/* What a resolved topology takes from this machine. */
#ifndef GN_TOPO_INPUTS_H
#define GN_TOPO_INPUTS_H

#include "topo/topology.h"
#include "util/sha256.h"

struct gn_input_taker {
	/* @path: below gn_load_options.root; @from: on this machine, NULL for an empty folder. Return: 0 to
	 * go on. */
	int (*take)(void *context, const char *path, const char *from);
	void *context;
};

/* Its files, tc's tables of delays, the folders where programs start, and the files that words of commands
 * name from there. Some may come twice. Return: 0, -ENOMEM, or what the taker does. */
int gn_topology_inputs(const struct gn_topology *t, const struct gn_input_taker *taker);

/* Is its protocol one of those files? */
bool gn_topology_has_plugin(const struct gn_topology *t);

/* Of all that a simulation's result depends on: topology, seed, inputs and version. Return: 0 or -errno. */
int gn_topology_digest(const struct gn_topology *t, struct gn_sha256 *ret);

#endif
