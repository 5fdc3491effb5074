/* SPDX-License-Identifier: MIT */
/* Pulls images from a registry, through skopeo and with the user's credentials. */
#pragma once

#include "image/manifest.h"

/* The caller zeroes this structure and sets @name. */
struct gn_registry {
	const char *name;
	char *auth_file; /* of the user who started sudo, once the registry has refused root */
	char *document;	 /* what the name refers to, until the manifest reader takes it */
	size_t n_document;
};

/* Find the files of the image, without downloading them. */
int gn_registry_find(struct gn_registry *g, struct gn_manifest *m, struct gn_err *err);
/* Download the files of @m into GN_BLOBS in @directory. Return: 0, -EDQUOT if they have more than @limit
 * bytes, or another -Exxx. */
int gn_registry_download(struct gn_registry *g, const struct gn_manifest *m, const char *directory,
			 uint64_t limit, struct gn_err *err);
void gn_registry_done(struct gn_registry *g);
