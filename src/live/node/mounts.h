/* SPDX-License-Identifier: MIT */
/* The layout and the mounts of a program's file system: the machine's files, read-only except for the
 * `writable` paths, plus private directories such as /tmp and /run, which are stored in the result
 * directory or on a real disk. Files in /etc that are links into the covered directories stay visible. */
#pragma once

#include <sys/types.h>

#include "live/node/user.h"
#include "topo/variables.h"

/* Directory in a node that holds the gossipnet executable, for `gossipnet app`. */
#define GN_PROGRAM_OWN_BIN "/run/bin"
#define GN_PROGRAM_HOME	   "/run/home" /* the only part of /run that survives a power loss */
#define GN_PROGRAM_LOCKS   "/run/lock" /* the target of /var/lock */

/* Return the name of the subdirectory that stores a node's @i-th private directory, or NULL after the last.
 * @ret_at receives its path in the node. */
const char *gn_private_dir(size_t i, const char **ret_at);

/* Likewise for the directories that a real disk has. */
const char *gn_disk_dir(size_t i, const char **ret_at);

/* Return whether @path is a mount point in the node of @program, or a directory above one. Deleting it would
 * detach that mount from the node's commands, which outlive the program. */
bool gn_leads_to_mount(const struct gn_program *program, const char *path);

/* Return whether /etc itself is among the `writable` paths of @program. */
bool gn_may_write_etc(const struct gn_program *program);

/* Return whether the `files` entry @path is mounted on the machine's own file, outside the cover of /etc. */
bool gn_is_exposed_mount_point(const char *path);

/* Return the working directory of a node's program and commands, as a path inside the node. */
const char *gn_node_work_dir(const struct gn_topology *t, uint32_t node);

/* Return false if the program of @node has no file in which it could have kept data across a restart. */
bool gn_program_may_have_stored(const struct gn_topology *t, uint32_t node, const char *result_dir);

/* Find the symbolic links in /etc whose files gn_node_mounts_setup() must keep visible. The main process
 * calls this function before it starts any process in a node. */
void gn_node_mounts_find_links(void);

/**
 * gn_node_mounts_setup() - set up the file system of a node. Call it as root, after gn_enter_namespaces().
 * @dir: absolute path of the node's directory in the result directory; created here.
 * @hosts: descriptor of the generated /etc/hosts, as for gn_enter().
 * @ret: receives a writable descriptor of @dir.
 *
 * /tmp, /run, /var/tmp, /var/lib and /var/log become private directories, which are stored in @dir and
 * remain there after the run. For /dev/shm, see shm.h. Everything else becomes read-only. The files that
 * the topology lists under `files:` are mounted at their target paths.
 */
int gn_node_mounts_setup(const struct gn_topology *t, uint32_t node, const char *dir,
			 const struct gn_program_user *u, int hosts, int *ret, struct gn_err *err);

/* Enter the mount namespace @namespace of @node for good, and give it the present mount of the real disk. */
int gn_node_mounts_replace_disk(const struct gn_topology *t, uint32_t node, int namespace,
				struct gn_err *err);
