/* SPDX-License-Identifier: MIT */
/* Replaces tar.c in a build without libarchive. Images that are in the cache still work. */
#include "image/tar.h"

int gn_tar_load(struct gn_err *err)
{
	return gn_fail(err, -ENOTSUP,
		       "this gossipnet was built without libarchive, which unpacks images and archives; "
		       "install libarchive-dev and run make again");
}

int gn_tar_read(struct gn_blob blob GN_UNUSED, struct gn_tar_options options GN_UNUSED,
		GN_UNUSED int (*visit)(void *context, struct gn_tar *tar, const struct gn_tar_entry *e,
				       struct gn_err *err),
		void *context GN_UNUSED, struct gn_sha256 *ret_hash GN_UNUSED, struct gn_err *err)
{
	return gn_tar_load(err);
}

int gn_tar_extract(struct gn_tar *tar GN_UNUSED, int fd GN_UNUSED, struct gn_err *err)
{
	return gn_tar_load(err);
}

bool gn_tar_next_xattr(struct gn_tar *tar GN_UNUSED, const char **ret_name GN_UNUSED,
		       const void **ret_value GN_UNUSED, size_t *ret_size GN_UNUSED)
{
	return false;
}

int gn_tar_create(int fd GN_UNUSED, const char *name GN_UNUSED, struct archive **ret GN_UNUSED,
		  struct gn_err *err)
{
	return gn_tar_load(err);
}

int gn_tar_add(struct archive *a GN_UNUSED, const char *name GN_UNUSED, int fd GN_UNUSED, struct gn_err *err)
{
	return gn_tar_load(err);
}

int gn_tar_finish(struct archive *a GN_UNUSED, int r, struct gn_err *err GN_UNUSED)
{
	return r;
}
