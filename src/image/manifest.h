/* SPDX-License-Identifier: MIT */
/* Resolves an image, by name and platform, to its layers and configuration. It follows the untrusted JSON
 * documents of a registry, an OCI layout or a Docker archive, and verifies their digests. */
#pragma once

#include <jansson.h>

#include "image/stack.h"
#include "util/arena.h"
#include "util/err.h"
#include "util/sha256.h"

#define GN_DIGEST_PREFIX "sha256:"
#define GN_BLOBS	 "blobs/sha256"

enum { GN_IMAGE_JSON_MAX = 8 << 20, GN_DIGEST_PREFIX_LENGTH = sizeof(GN_DIGEST_PREFIX) - 1 };

/* A file of an archive or a layout. */
struct gn_image_file {
	const char *path;
	const char *digest;  /* NULL if it is unknown */
	const char *diff_id; /* of a layer: the digest of the uncompressed archive */
	uint64_t size;	     /* as declared, or 0 */
	bool external;	     /* the manifest gives URLs for the file */
};

struct gn_manifest {
	/* Set by the caller. @read returns the file @path in a buffer that free() releases. */
	const char *name, *platform; /* select an image; both are optional */
	int (*read)(void *context, const char *path, char **ret, size_t *ret_n, struct gn_err *err);
	void *context;

	const char *digest;	   /* of the index or manifest that the name refers to, or NULL */
	const char *chosen_digest; /* of the manifest for the platform, or NULL */
	struct gn_image_file config, layers[GN_IMAGE_LAYERS_MAX];
	uint32_t n_layers;
	json_t *settings; /* the member "config" of the configuration, or NULL */
	struct gn_arena arena;
};

/* Each of these functions finds the files of the image. Return: 0 or -Exxx. */
int gn_manifest_from_docker_archive(struct gn_manifest *m, struct gn_err *err);
int gn_manifest_from_layout(struct gn_manifest *m, struct gn_err *err);
int gn_manifest_from_digest(struct gn_manifest *m, const char *digest, struct gn_err *err);

/* Then read the configuration, which sets the diff IDs, @settings and the image ID in config.digest. */
int gn_manifest_read_config(struct gn_manifest *m, struct gn_err *err);
void gn_manifest_done(struct gn_manifest *m);

bool gn_is_digest(const char *text);

/* Compare the @actual hash of @what with the @expected digest, which may be NULL. Return: 0 or -EBADMSG. */
int gn_digest_check(const char *what, const char *expected, const struct gn_sha256 *actual,
		    struct gn_err *err);

/* Return the length of the image name @name without its tag and its digest. */
size_t gn_repository_length(const char *name);

/* Return whether @architecture is the one in @platform, or this machine's if @platform is NULL. */
bool gn_platform_has_architecture(const char *platform, const char *architecture);
