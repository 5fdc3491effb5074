/* SPDX-License-Identifier: MIT */
/*
 * The one walker of directory trees, and copying and emptying a tree with it. Users' programs may be changing
 * a tree meanwhile, so the walk never follows a symbolic link, and ends if a directory is moved out from
 * under it. They can also nest directories without limit, so it neither recurses nor keeps parents open.
 */
#pragma once

#include <sys/stat.h>

#include "util/util.h"

struct gn_walk {
	/* The current entry, which is @name in @dir. A directory is visited before and after its contents. */
	int dir;
	const char *name;
	char *path;   /* below the top: "" for the top itself, and otherwise like "/a/b" */
	size_t depth; /* 0 for the top */
	struct stat st;
	int fd;		 /* has O_PATH, so that a link cannot replace the entry; -1 if @is_leaving */
	bool is_leaving; /* the second visit of a directory */
	/* -errno if the entry cannot be opened, in which case @st is zero, or if the directory that is being
	 * left could not be read. -ESTALE, for a directory that has been moved, is the last visit. */
	int error;
	bool skip; /* set it on the first visit of a directory to omit its contents and its second visit */

	/* The remaining fields are private. */
	int parent;
	bool follows_top, has_begun;
	struct gn_walk_level *levels;
	size_t n, cap, path_cap;
};

/* Loop over the tree @top in the directory @at, in the order of strcmp(). With @follows, @top itself may be a
 * symbolic link. Entries that do not exist, or no longer, are left out. */
#define GN_WALK(w, at, top, follows)                                                                       \
	for (GN_CLEANUP(gn_walk_done) struct gn_walk                                                       \
		     w = { .name = (top), .fd = -1, .dir = -1, .parent = (at), .follows_top = (follows) }; \
	     gn_walk_next(&w);)
bool gn_walk_next(struct gn_walk *w);
void gn_walk_done(struct gn_walk *w);

/* Open the current regular file or directory for reading. Return: a descriptor, or -1 with errno set. */
int gn_walk_open(const struct gn_walk *w);

/* Delete the current entry, unless it is a directory whose contents are yet to come. Return: 0 or -errno. */
int gn_walk_remove(const struct gn_walk *w);

/* Delete the contents of the directory @name in @dir, except the entries for which
 * @keeps returns true; it may be NULL. Return: 0 or -errno, which is -EXDEV at a mount point. */
int gn_empty_directory(int dir, const char *name, bool (*keeps)(const void *context, const struct gn_walk *w),
		       const void *context);

/**
 * gn_copy_directory() - copy as much as possible of the contents of the directory @from into the directory
 * @to. Directories that exist there are merged, and no file is replaced.
 * @is_exact: also copy special files, owners, all bits of modes and times, including those of @from itself.
 * Otherwise, the caller owns the copies and may read and write them.
 * @ret_lost: if not NULL, receives the path of the first entry that is missing from the copy.
 *
 * Return: 0, or the first error.
 */
int gn_copy_directory(int from, int to, bool is_exact, char ret_lost[256]);
