/* SPDX-License-Identifier: MIT */
/*
 * Packs all layers of an image, or files of the machine, into one EROFS file in the cache, for a guest kernel
 * to mount. The guest sees the machine's files without foreign owners or extended attributes, and with inode
 * numbers and an order that differ between two copies. A packed file has all of that inside, takes no
 * privilege to write, and needs the guest's memory only as a cache.
 */
#pragma once

#include "image/cache.h"
#include "image/erofs.h"
#include "image/tar.h"

#define GN_PACKED_FILE "erofs" /* in the directory of a layer */

struct gn_packed {
	const struct gn_image_cache *cache;
	struct gn_work_dir work;
	int fd;
	struct gn_arena arena;
	struct gn_erofs_file *root;
	uint32_t layer;
	uint64_t n_entries;
	uint64_t steps; /* the work so far, where a lookup of a name counts as 1 */
};

/* Call gn_packed_done() even after a failure. */
int gn_packed_init(struct gn_packed *p, const struct gn_image_cache *cache, struct gn_err *err);
void gn_packed_done(struct gn_packed *p);

/* Apply the untrusted @archive as the next layer. Return: 0, -EDQUOT if the cache is too small, or -Exxx. */
int gn_packed_add_layer(struct gn_packed *p, struct gn_blob archive, struct gn_sha256 *ret_hash,
			struct gn_err *err);

/* Make the file the layer @key of the cache. Return: like gn_image_cache_hold(). */
int gn_packed_finish(struct gn_packed *p, const char *key, struct gn_err *err);

/*
 * Find the key for the present state of the files and trees at the absolute, NULL-terminated @paths. Results
 * of runs and the cache are left out of a tree, because each run changes them. Unless @p is NULL, also add
 * the files to it under their paths.
 */
int gn_packed_scan(struct gn_packed *p, const struct gn_image_cache *cache, const char *const *paths,
		   struct gn_sha256 *ret, struct gn_err *err);
