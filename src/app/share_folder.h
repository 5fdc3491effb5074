/* SPDX-License-Identifier: MIT */
/* The files that a node shares: the regular ones in its folder and below, but for those that begin with a
 * dot. No symbolic link is followed. */
#ifndef GN_APP_SHARE_FOLDER_H
#define GN_APP_SHARE_FOLDER_H

#include <sys/stat.h>

#include "app/share_hash.h"

struct gn_resource {
	char *name; /* its path in the folder */
	struct gn_sha256 hash;
	struct stat seen; /* when it had this hash */
	bool fresh;	  /* so new then that it can have changed again with the same time stamp */
};

struct gn_resources {
	struct gn_resource *all; /* by name */
	size_t n, cap;
};

/**
 * gn_resources_scan() - list a folder. What cannot be read, or is being written, is left out.
 * @before: the last list; only what has changed since is read.
 * @ret: zeros; the caller's however it ends, gn_resources_done().
 *
 * Return: 0; -E2BIG: there are more than the GN_SHARED_MAX in @ret; -Exxx.
 */
int gn_resources_scan(const char *folder, const struct gn_resources *before, struct gn_resources *ret,
		      struct gn_err *err);
void gn_resources_done(struct gn_resources *r);

/* Return: a descriptor, or -1: it is not that file any more. */
int gn_resource_open(const char *folder, const struct gn_resource *r);

#endif
