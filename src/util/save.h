/* SPDX-License-Identifier: MIT */
/* Writes output files atomically, through a temporary file and rename(), and safely when running as root. */
#pragma once

#include "util/err.h"

/**
 * gn_save() - atomically replace the file @path with the output of the callback @write.
 * @path: "-" means standard output, which the caller must check for write errors itself.
 *
 * Return: 0 or -Exxx.
 */
int gn_save(const char *path, int (*write)(const void *context, FILE *f, struct gn_err *err),
	    const void *context, struct gn_err *err);

/* An atomic file write in progress, from gn_save_begin() to gn_save_end(). */
struct gn_save {
	const char *path; /* destination; not copied */
	char *temporary;  /* temporary file that is renamed to @path; NULL if @path is written directly */
	int fd;		  /* open for writing */
};

/**
 * gn_save_begin() - start writing the file @path.
 * @path: must stay valid until gn_save_end().
 * @ret: on success, must be passed to gn_save_end().
 *
 * If @path is a regular file or does not exist, readers see the old state until gn_save_end(). A device,
 * pipe or symbolic link is written directly and not replaced. Under sudo, a file created in a user's
 * directory belongs to that user.
 *
 * Return: 0 or -errno.
 */
int gn_save_begin(const char *path, struct gn_save *ret);

/* Close @s->fd. If @r, the caller's result so far, is 0, the new content replaces the file; if it is
 * negative, the old file is kept. Return: @r, or -errno if replacing the file fails. */
int gn_save_end(struct gn_save *s, int r);

/* Atomically replace the file @path with @n @bytes. Return: 0 or -errno. */
int gn_save_bytes(const char *path, const void *bytes, size_t n);

/* Open or create @path for writing in place, so that users can read the file while it grows. The caller
 * truncates it. Return: a file descriptor or -errno. */
int gn_save_open(const char *path);

/* Remove the temporary files that the killed process @pid left in @directory. */
void gn_save_remove_temporaries(const char *directory, pid_t pid);
