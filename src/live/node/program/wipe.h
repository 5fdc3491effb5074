/* SPDX-License-Identifier: MIT */
/* Emptying the private directories of a node, for a restart with `wipe: true`. */
#ifndef GN_LIVE_NODE_PROGRAM_WIPE_H
#define GN_LIVE_NODE_PROGRAM_WIPE_H

#include "topo/topology.h"
#include "util/err.h"

/*
 * Delete the contents of the private directories of @node, which are stored below the result directory
 * @result. Call this function before entering the node, so that the working directory and the `writable`
 * paths are not mounted there. Symbolic links are deleted and never followed, even if the node's commands
 * change the tree meanwhile.
 */
int gn_wipe_node(const struct gn_topology *t, uint32_t node, const char *result, struct gn_err *err);

/* Delete the contents of the directory @path with the same care. Return: 0 or -errno. */
int gn_wipe_directory(const char *path);

#endif
