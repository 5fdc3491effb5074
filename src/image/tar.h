/* SPDX-License-Identifier: MIT */
/* Reads or writes a tar archive, plain or compressed with gzip, zstd, xz or bzip2, through libarchive. */
#pragma once

#include <sys/stat.h>

#include "util/err.h"
#include "util/sha256.h"

/* A part of the borrowed file @fd. */
struct gn_blob {
	int fd;
	uint64_t offset, size;
};

/* The strings are valid until the next entry is read. */
struct gn_tar_entry {
	const char *path;
	const char *hard_link, *symlink; /* the target of a link, otherwise NULL */
	mode_t mode;			 /* with the file type */
	int64_t uid, gid;
	dev_t device;
	struct timespec mtime;
	uint64_t size;
	uint64_t offset; /* of the contents in the uncompressed archive */
	bool sparse;
};

struct gn_tar_options {
	uint64_t limit; /* reading fails with -EDQUOT after this many uncompressed bytes */
	int copy;	/* receives the uncompressed bytes if the archive is compressed; or -1 */
};

struct archive;
struct gn_tar;

/* Load libarchive; call this function first. Return: 0, -ELIBACC, or -ENOTSUP in a build without it. */
int gn_tar_load(struct gn_err *err);

/* Open @blob and call @visit for each entry until it returns an error. Unless @ret_hash is NULL, it
 * receives the SHA-256 of the uncompressed archive. */
int gn_tar_read(struct gn_blob blob, struct gn_tar_options options,
		int (*visit)(void *context, struct gn_tar *tar, const struct gn_tar_entry *e,
			     struct gn_err *err),
		void *context, struct gn_sha256 *ret_hash, struct gn_err *err);

/* Write the contents of the current entry at the offset of @fd, which is not before its end. The holes of a
 * sparse file stay. */
int gn_tar_extract(struct gn_tar *tar, int fd, struct gn_err *err);

/* Get the next extended attribute of the current entry. Return: false after the last one. */
bool gn_tar_next_xattr(struct gn_tar *tar, const char **ret_name, const void **ret_value, size_t *ret_size);

/* Begin an archive in @fd, compressed as the end of its @name says. Call gn_tar_finish() even after a
 * failure. */
int gn_tar_create(int fd, const char *name, struct archive **ret, struct gn_err *err);

/* Add the regular file @fd as the entry @name. */
int gn_tar_add(struct archive *a, const char *name, int fd, struct gn_err *err);

/* Complete and free @a. Return: the caller's result so far, @r, or else 0 or -EIO. */
int gn_tar_finish(struct archive *a, int r, struct gn_err *err);
