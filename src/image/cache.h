/* SPDX-License-Identifier: MIT */
/*
 * The image cache, a directory that only its user may enter. Keys are SHA-256 hashes in hexadecimal.
 *
 *	layers/KEY/root/	an unpacked layer
 *	layers/KEY/archive	or else the archive of a layer, for other machines
 *	layers/KEY/erofs	or else a packed image or copy of bind mounts, for the guest kernel
 *	layers/KEY/size		its size in bytes
 *	records/KEY		what a source last resolved to, in JSON
 *	tmp/			work in progress, and layers that are being removed
 *	lock			one byte for each record, locked while that record is fetched
 *
 * Entries appear and disappear by rename(), so a process can be killed at any time. A process holds a shared
 * flock() on each layer and temporary directory that it uses; removing one takes the exclusive lock.
 */
#pragma once

#include <jansson.h>

#include "store/cache.h"

#define GN_IMAGE_CACHE_VARIABLE "GOSSIPNET_IMAGE_CACHE_SIZE"

struct gn_image_cache {
	char *path;
	int dir;	/* -1 if the cache does not exist */
	uint64_t limit; /* in bytes */
};

/* The caller sets c->dir to -1 first, and calls gn_image_cache_close() even after a failure. */
int gn_image_cache_open(struct gn_image_cache *c, bool create, struct gn_err *err);
void gn_image_cache_close(struct gn_image_cache *c);

/* A temporary directory in the cache. It starts as { NULL, -1 }. */
struct gn_work_dir {
	char *path;
	int fd;
};

int gn_work_dir_create(const struct gn_image_cache *c, struct gn_work_dir *ret, struct gn_err *err);
void gn_work_dir_remove(struct gn_work_dir *w);

/* Mark the layer @key as used. Return: a descriptor of layers/KEY that prevents its eviction, or -Exxx. */
int gn_image_cache_hold(const struct gn_image_cache *c, const char *key);

/* Make @w the layer @key, unless another process was faster. Return: like gn_image_cache_hold(). */
int gn_image_cache_add_layer(const struct gn_image_cache *c, struct gn_work_dir *w, const char *key,
			     uint64_t bytes, struct gn_err *err);
uint64_t gn_image_cache_layer_size(const struct gn_image_cache *c, const char *key);

/* Return the record @key and mark it as used, or return NULL. */
json_t *gn_image_cache_read(const struct gn_image_cache *c, const char *key);
int gn_image_cache_write(const struct gn_image_cache *c, const char *key, const json_t *record,
			 struct gn_err *err);

/* Wait until no other process fetches the record @key; @name is the image's name for messages. Return: a
 * descriptor that holds the lock, or -Exxx. */
int gn_image_cache_lock(const struct gn_image_cache *c, const char *key, const char *name,
			struct gn_err *err);

/* Remove what killed processes left, and the least recently used layers until at most @limit bytes remain.
 * Layers that are in use stay. */
void gn_image_cache_trim(const struct gn_image_cache *c, uint64_t limit);

struct gn_cached_image {
	const char *name, *id;
	uint64_t bytes; /* including the layers that it shares */
	gn_time used;
};

struct gn_image_cache_usage {
	size_t images, layers;
	uint64_t bytes;
};

/* Call @visit, if it is not NULL, for each complete image, the most recently used first. */
int gn_image_cache_list(const struct gn_image_cache *c,
			void (*visit)(const struct gn_cached_image *image, size_t index),
			struct gn_image_cache_usage *ret, struct gn_err *err);
