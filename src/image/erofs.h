/* SPDX-License-Identifier: MIT */
/*
 * Writes an uncompressed EROFS file system, as Linux defines it in fs/erofs/erofs_fs.h. The caller appends
 * the contents of files, and builds their tree in memory. The directories and inodes follow at the end. The
 * bytes depend on nothing but the caller's calls.
 */
#pragma once

#include <sys/stat.h>

#include "util/arena.h"

enum { GN_EROFS_BLOCK = 4096 };

struct gn_erofs_file {
	mode_t mode;
	uint32_t uid, gid;
	struct timespec mtime;
	uint64_t size;
	uint32_t block;	    /* from gn_erofs_next_block(); for a device, its number */
	const char *target; /* of a symbolic link */
	/* Of a directory, sorted by name, with "." and "..". Several entries may lead to one file. */
	struct gn_erofs_entry {
		const char *name;
		struct gn_erofs_file *file;
		uint32_t layer; /* the caller's own */
	} * entries;
	size_t n_entries, cap_entries;
	uint32_t depth; /* the caller's own */

	/* The remaining fields are private. */
	char *xattrs;
	size_t xattrs_size, xattrs_cap;
	uint32_t links;
	uint64_t nid;
};

/* Move the offset of @fd to the next unused block, at which the contents of a file can begin. Return: the
 * number of that block. */
uint32_t gn_erofs_next_block(int fd);

/* @name must begin with "user." or "security.". Return: 0, or -E2BIG if the inode has no room. */
int gn_erofs_add_xattr(struct gn_arena *arena, struct gn_erofs_file *f, const char *name, const void *value,
		       size_t size);

/* Complete the file system in @fd with the tree at @root. Return: 0 or -errno. */
int gn_erofs_finish(int fd, struct gn_erofs_file *root);
