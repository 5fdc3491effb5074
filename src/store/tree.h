/* SPDX-License-Identifier: MIT */
/* Searches, removes and changes the owner of the directory trees in which nodes have written. Symbolic links
 * are never followed, because users' programs may still be modifying the trees. */
#pragma once

#include <sys/types.h>

#include "util/err.h"

/* Remove a directory and all its contents, if it exists. That includes the files of the caller's containers.
 */
void gn_tree_remove(const char *path);

/* Return whether the tree @path exists, and has a regular file or cannot be searched completely. */
bool gn_tree_may_have_files(const char *path);

/* Change the owner of all entries in a directory tree that belong to @from, including its top, to @uid and
 * @gid. */
void gn_tree_chown(const char *path, uid_t from, uid_t uid, gid_t gid);

/*
 * Turn the files of the caller's containers in the tree @path, if it exists, into ordinary files of the
 * caller: readable and writable by the caller, writable by nobody else, and without set-ID bits or
 * capabilities. Return: 0, or -Exxx after changing as many files as possible.
 */
int gn_tree_reclaim(const char *path, struct gn_err *err);
