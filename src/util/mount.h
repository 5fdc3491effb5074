/* SPDX-License-Identifier: MIT */
/* Builds a mount tree by descriptor: creates detached mounts, attaches them, and opens paths within the tree.
 * See open_tree(2), fsmount(2) and openat2(2). */
#pragma once

#include <stdint.h>

#include "util/compat.h"

#define GN_HOSTFS_MAGIC 0xc0ffee /* the type of the machine's files in the guest kernel, for statfs(2) */

/* Clone the file or directory @path as a detached bind mount. Return: its descriptor or -errno. */
int gn_mount_clone(const char *path);

/* Attach the detached mount @tree at the path @at. Return: -errno on failure. */
int gn_mount_attach(int tree, const char *at);

/* Create a detached mount of a new file system with the MOUNT_ATTR_* @attributes. @options lists names and
 * values in turn, or is NULL; an empty value makes a flag. */
int gn_mount_new(const char *type, unsigned attributes, const char *const *options);

/* Like gn_mount_clone(), for the descriptor @fd. If @fd is negative, return it. */
int gn_mount_clone_fd(int fd);

/* Add the MOUNT_ATTR_* @attributes to the detached mount @tree and its submounts. Return: @tree or -errno. */
int gn_mount_restrict(int tree, unsigned attributes);

/* Make the mount at @path in @dir, which may be "", and its submounts read-only. Return: 0 or -errno. */
int gn_mount_read_only(int dir, const char *path);

/*
 * Cover @dir with a tmpfs that has the same entries. This is slower than an overlay, but needs no upper
 * directory, and also works in a user namespace if @dir contains mounts, as /etc does in a container.
 * Return: 0 or -errno.
 */
int gn_mount_mirror(const char *dir);

/* Return the real path of the directory that has the entry @path, or NULL. The caller frees it. */
char *gn_real_parent(const char *path);

/* Open @path as if the directory @root were the root. Return: a descriptor or -errno. */
int gn_root_open(int root, const char *path, int flags);

/* Likewise, but fail at any symbolic link. */
int gn_root_open_exactly(int root, const char *path, int flags);

/* Return the ID of the mount that contains @path, or 0. */
uint64_t gn_mount_id(int dir, const char *path);
