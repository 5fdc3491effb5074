/* SPDX-License-Identifier: MIT */
/* Identifies the local inputs of a topology, which are its files, working directories and protocol plugin, by
 * their paths or by one digest. */
#pragma once

#include "topo/topology.h"
#include "util/sha256.h"

struct gn_input_visitor {
	/* Callback for one input. @path is its path relative to gn_load_options.root. @from is the local
	 * file to copy, or NULL for an empty directory. Return 0 to continue. */
	int (*visit)(void *context, const char *path, const char *from);
	void *context;
};

/*
 * Call @visitor for each input of a topology: the files that it references, tc's delay distribution
 * tables, the working directories of its programs, and the files that commands name relative to those
 * directories. An input may be visited twice. Return 0, -ENOMEM, or the callback's nonzero result.
 */
int gn_topology_inputs(const struct gn_topology *t, const struct gn_input_visitor *visitor);

/* Return whether the topology loads its gossip protocol from a shared object. */
bool gn_topology_has_plugin(const struct gn_topology *t);

/* Compute a SHA-256 digest of everything that determines a simulation's result: the topology, the seed,
 * the input files and the gossipnet version. Return 0 or -errno. */
int gn_topology_digest(const struct gn_topology *t, struct gn_sha256 *ret);
