/* SPDX-License-Identifier: MIT */
/* The /dev/shm of the nodes that run no container, from its creation until it is saved in the result. It
 * is a tmpfs, as on a machine: InnoDB, for example, takes a file on the device of /dev/shm for persistent
 * memory. One tmpfs has a directory for each node. It is mounted in a mount namespace that the main
 * process holds, so it outlives a node's processes but not the run. That namespace also holds the real
 * disks. */
#pragma once

#include "topo/topology.h"

/* The subdirectory of a node's directory that receives the files at the end. */
#define GN_SHM_IN_RESULT "shm"

/* The format of the path of a node's real disk in gn_shm_top(). No node name starts with a dot. */
#define GN_DISK_MOUNT_POINT ".%s"

/* Likewise for the inbox of a node with a program (live/features/behavior/inbox.c), and its mount points. */
#define GN_INBOX_IN_SHM	    "..%s"
#define GN_PROGRAM_INBOX    "/run/gossipnet-inbox"
#define GN_CONTAINER_INBOX  "/dev/gossipnet-inbox"
#define GN_INBOX_SDK_FILE   "local.jsonl"
#define GN_INBOX_OPERATIONS "file-operations" /* lines of the supervisor: "WHAT PATH", or "missed" */

/* Like gn_shm_clone(), for the inbox of @node. */
int gn_shm_clone_inbox(const char *node);

/* Create the file system in the main process, unless it exists. Call gn_shm_close() even after a failure. */
int gn_shm_create(struct gn_err *err);

/* Copy the nodes' files to the result directory @result. This does nothing without gn_shm_create(). */
int gn_shm_save(const struct gn_topology *t, const char *result, struct gn_err *err);

/* Return the directory that has a subdirectory with the name of each node, and the namespace; or -1. */
int gn_shm_top(void);
int gn_shm_namespace(void);

/* The descriptors that a child must keep until it has entered a node. */
#define GN_SHM_FDS gn_shm_top(), gn_shm_namespace()
void gn_shm_close(void);

/* Open the top directory of the real disk of @node. Return: a descriptor or -errno. */
int gn_shm_open_disk(const char *node);

/* Clone the directory @path in @dir, which is gn_shm_top() or on a real disk. The caller must have a mount
 * namespace of its own. Return: a detached mount or -errno. */
int gn_shm_clone(int dir, const char *path);
