/* SPDX-License-Identifier: MIT */
/* Container images, unpacked in the user's cache and ready to serve as the lower layers of an overlay. */
#pragma once

#include "image/config.h"
#include "util/container_ids.h"

struct gn_image {
	const char *id;	    /* "sha256:..." of the configuration, which Docker shows as the image ID */
	const char *digest; /* of the manifest in the registry or layout; NULL if the source has none */
	const char *origin; /* "cache", "docker", "podman", "registry", "archive", "layout" or "build" */
	struct gn_image_config config;
	/*
	 * The layers, lowest first; there is at least one. Each is a directory in the format of an overlay
	 * that is mounted with the option userxattr. Its files belong to the IDs that gn_container_ids maps
	 * them to.
	 */
	struct gn_image_layer {
		const char *diff_id, *path;
	} * layers;
	uint32_t n_layers;
};

/* Write a text that identifies the struct gn_image_source @source, apart from its pull policy. */
void gn_image_describe(const void *source, FILE *f);

/* Announce that gn_image_get() will be called for @source before any further build, so that one call of
 * Docker's slow command can look up several images. */
void gn_image_expect(const struct gn_image_source *source);

/*
 * Find, fetch or build the image @source, and unpack the layers that the cache lacks. Call this function
 * before the run enters a user namespace. The layers are protected from eviction until gn_image_free() or the
 * caller's exit. Return: 0 or -Exxx.
 */
int gn_image_get(const struct gn_image_source *source, const struct gn_container_ids *ids,
		 struct gn_image **ret, struct gn_err *err);
struct gn_image *gn_image_free(struct gn_image *image);

/* ---- images for the guest kernel ---- */

/* With these IDs, gn_image_get() packs all layers into one file (image/packed.h), whose key each layer has.
 */
extern const struct gn_container_ids gn_image_as_packed;

/* Return the borrowed record of @image; see image/fetch.h. */
json_t *gn_image_record(const struct gn_image *image);

/* Return the packed image of an earlier @record, whose layers are at the mount point @path. If @path is NULL,
 * the image is held in the cache instead. Return NULL if the cache lacks it, or if @record is invalid. */
struct gn_image *gn_image_restore(json_t *record, const char *path);

/* ---- sending an image to another machine ---- */

/*
 * With these IDs, gn_image_get() keeps the verified archives of all layers instead of unpacking them, and the
 * path of a layer is that of its archive. An unpacked layer cannot be sent, because it has lost its digest
 * and possibly the owners of its files.
 */
extern const struct gn_container_ids gn_image_as_archives;

/* Write what gn_image_receive() must know about @image, which is a struct gn_image with archives. */
void gn_image_write_offer(const void *image, FILE *f);

struct gn_image_sender {
	const char *offer; /* from gn_image_write_offer() */
	/* Write the archive of the layer with the index @layer to @f. Return: 0 or -Exxx. */
	int (*download)(void *context, uint32_t layer, const char *diff_id, FILE *f, struct gn_err *err);
	void *context;
};

/* Like gn_image_get(), but download the layers that the cache lacks from @sender, and verify them. */
int gn_image_receive(const struct gn_image_sender *sender, const struct gn_container_ids *ids,
		     struct gn_image **ret, struct gn_err *err);
