/* SPDX-License-Identifier: MIT */
/*
 * Unpacks the layers of an image into the cache, as the OCI image specification prescribes ("Image Layer
 * Filesystem Changeset"). A layer is unpacked once, by the containers' root, which has no privileges on the
 * machine. Every node then mounts it in its own overlay, without copying files or changing their owners.
 *
 * The key of most layers is their diff ID, so that images share them. A layer that deletes files, lacks
 * entries for its directories or links to a lower file is unpacked according to the layers below it, and its
 * key includes their diff IDs.
 */
#pragma once

#include "image/bundle.h"
#include "image/fetch.h"
#include "image/manifest.h"

/*
 * Unpack the layers that the cache lacks. They stay protected from eviction until the caller exits. Append to
 * the array @list an object with "key" and "diff_id" for each layer that an overlay needs, lowest first.
 * Return: 0, -EDQUOT if the image is larger than the cache, or another -Exxx.
 */
int gn_layers_add(const struct gn_fetch *request, const struct gn_manifest *m, const struct gn_bundle *bundle,
		  json_t *list, struct gn_err *err);

/* The keys under which the cache can have a layer, and the one under which it was found. */
struct gn_layer_keys {
	struct gn_sha256 own, chain;
	const char *found;
};

/* Advance @keys, which starts as zero, to the next layer of an image, and protect that layer from eviction.
 * Return: like gn_image_cache_hold(). */
int gn_layers_hold_next(const struct gn_fetch *request, struct gn_layer_keys *keys, const char *diff_id);

/* Return a cache key for @text that also depends on the ID mapping and on the format of the cache. */
struct gn_sha256 gn_layers_key(const struct gn_container_ids *ids, const char *text);

struct gn_layer_job {
	struct gn_blob archive;
	const struct gn_container_ids *ids;
	struct gn_stack stack; /* its top layer is empty and belongs to root of the container */
	uint64_t limit;	       /* for @bytes, and for the uncompressed archive */

	uint64_t bytes;		  /* result: an estimate of the disk space */
	struct gn_sha256 diff_id; /* result: the hash of the uncompressed archive */
};

/* Unpack u->archive in a child process that is root of a container. Return: 0, -EDQUOT if the layer exceeds
 * the limit, or another -Exxx. After a failure, the caller removes the top layer. */
int gn_layer_unpack(struct gn_layer_job *u, struct gn_err *err);
