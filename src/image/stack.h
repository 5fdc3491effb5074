/* SPDX-License-Identifier: MIT */
/*
 * A stack of layer directories, read and changed as the kernel's overlay file system would with the option
 * userxattr, but without mounting it. Only the top layer is written. The kernel never follows a symbolic link
 * or ".." here: every system call gets a directory and one component, or forbids both with openat2().
 *
 * Paths are relative to the root and shorter than PATH_MAX; the root itself is "". Functions return 0 or a
 * descriptor, or else -Exxx.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "util/util.h"

/* The beginnings of special names in the archive of a layer. */
#define GN_WHITEOUT	 ".wh."
#define GN_AUFS_METADATA ".wh..wh."
#define GN_OPAQUE_MARKER ".wh..wh..opq"

enum { GN_IMAGE_LAYERS_MAX = 128, GN_IMAGE_DEPTH_MAX = 128 };

struct gn_stack {
	int layers[GN_IMAGE_LAYERS_MAX]; /* borrowed directories, lowest first */
	uint32_t n_layers;
	bool used_lower;	   /* the top layer would be different above other layers */
	uint64_t steps;		   /* components looked up; too many of them fail with -E2BIG */
	uint64_t made_directories; /* by gn_stack_enter() */
};

/* Find the visible file at @path, which leads through no symbolic link. Return: the directory that has it. */
int gn_stack_find(struct gn_stack *s, const char *path, struct stat *ret);

/* Replace the symbolic links in the path of a directory, which need not exist. Return: -EXDEV if a link leads
 * above the root or to anything but a directory. */
int gn_stack_resolve(struct gn_stack *s, const char *path, char ret[PATH_MAX]);

/* Open the directory @path in the top layer, and store its resolved path. Missing directories are created
 * with the attributes that they have in the lower layers. */
int gn_stack_enter(struct gn_stack *s, const char *path, char ret[PATH_MAX]);

/* Append the component @name to @path. */
int gn_stack_append(char path[PATH_MAX], const char *name);

/* The following functions take the directory @dir from gn_stack_enter(), and a component @name. */

/* Make @name a directory. The contents of an existing directory stay. */
int gn_stack_mkdir(int dir, const char *name);

/* Copy @name, which is not a directory and has the status @st, from the directory @from of a lower layer. */
int gn_stack_copy_up(int from, int dir, const char *name, const struct stat *st);

/* Remove @name from the top layer, if it is there. This changes the working directory. */
int gn_stack_unlink(int dir, const char *name);

/* Hide what the lower layers have at @name, whose resolved path is @path. */
int gn_stack_whiteout(struct gn_stack *s, int dir, const char *name, const char *path);

/* Hide what the lower layers have in the directory @name, which may be ".". */
int gn_stack_make_opaque(int dir, const char *name);
bool gn_stack_is_opaque(int dir);

/* Return whether an image may set the extended attribute @name. */
bool gn_stack_allows_xattr(const char *name);
