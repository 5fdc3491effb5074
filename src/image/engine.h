/* SPDX-License-Identifier: MIT */
/* Obtains images from a local Docker or Podman, through their command-line programs: finds, builds and
 * exports them. A hash of a build's inputs tells when to build again. */
#pragma once

#include "topo/container.h"
#include "util/err.h"
#include "util/sha256.h"

struct gn_engine_image {
	const char *engine; /* "docker" or "podman" */
	char id[72];	    /* with the prefix "sha256:" */
	char digest[72];    /* in the registry that the image came from, or empty */
};

/* Ask each engine for the image that @source names. *@ret is unchanged if no reachable engine has it. */
void gn_engine_find(const struct gn_image_source *source, struct gn_engine_image *ret);

/* Write @image as an archive of at most @limit bytes to the new file @path. */
int gn_engine_save(const struct gn_engine_image *image, const char *path, uint64_t limit, struct gn_err *err);

/* Build @source, with temporary files in @directory. Return: 0, -ENOTCONN if no engine is reachable, or
 * another -Exxx. */
int gn_engine_build(const struct gn_image_source *source, const char *directory, struct gn_engine_image *ret,
		    struct gn_err *err);

/* Hash the names, sizes and times of the files that the build @source can read. */
void gn_engine_hash_inputs(const struct gn_image_source *source, struct gn_sha256 *ret);
