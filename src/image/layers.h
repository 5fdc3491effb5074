/* SPDX-License-Identifier: MIT */
/* Brings the layers of an image into the cache. */
#ifndef GN_IMAGE_LAYERS_H
#define GN_IMAGE_LAYERS_H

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

/* Return a cache key for @text that also depends on the ID mapping and on the format of the cache. */
struct gn_sha256 gn_layers_key(const struct gn_container_ids *ids, const char *text);

#endif
