/* SPDX-License-Identifier: MIT */
/* Finds and reads the files of an image, which are the members of a tar archive or lie in a directory. */
#pragma once

#include <jansson.h>

#include "image/tar.h"

struct gn_bundle {
	int fd;		 /* the directory or the uncompressed archive; -1 until it is opened */
	json_t *members; /* of an archive: [offset, size] or the target of a link, by absolute path */
};

/* Open the directory or archive @path. A compressed archive is expanded into a nameless file in the
 * directory @scratch. Return: 0, -EDQUOT if the archive has more than @limit bytes, or another -Exxx. */
int gn_bundle_open(struct gn_bundle *b, const char *path, int scratch, uint64_t limit, struct gn_err *err);
void gn_bundle_done(struct gn_bundle *b);

/* Find the regular file @path. The caller closes ret->fd. Return: 0 or -Exxx. */
int gn_bundle_find(const struct gn_bundle *b, const char *path, struct gn_blob *ret, struct gn_err *err);
/* The function gn_manifest.read for a struct gn_bundle. */
int gn_bundle_read(void *bundle, const char *path, char **ret, size_t *ret_n, struct gn_err *err);
