/* SPDX-License-Identifier: MIT */
/* Copies an image from its source into the cache. */
#pragma once

#include <jansson.h>

#include "image/cache.h"
#include "image/engine.h"
#include "util/container_ids.h"

/*
 * The record of an image has these members: "name", "id", "digest" and "origin" for messages and results;
 * "settings" from its configuration; "layers" (image/layers.h); "inputs", a hash of the state of the local
 * files that it came from; and "version", its ID in Docker or Podman or else its digest in the registry.
 */
struct gn_fetch {
	const struct gn_image_source *source;
	const struct gn_container_ids *ids;
	const struct gn_image_cache *cache;
	struct gn_sha256 key;	      /* of the record */
	struct gn_sha256 inputs;      /* empty for a name */
	struct gn_engine_image local; /* .engine is NULL unless an engine has the image */
	json_t *cached;		      /* the previous record if its layers are held, or NULL */
	/* For an image from another machine: its record there, and the directory in which the archives of the
	 * missing layers are named by their diff IDs. */
	const json_t *offer;
	const char *downloads;
};

/* Write the record of the image, and its missing layers. This happens in a child process, so that the
 * processes of a run do not inherit libarchive. Return: 0, -ENOTCONN if a build finds no engine, or -Exxx. */
int gn_fetch(const struct gn_fetch *f, struct gn_err *err);
