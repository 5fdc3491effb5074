/* SPDX-License-Identifier: MIT */
/*
 * The results of simulations by gn_topology_digest(), a folder each. What was used longest ago makes room. A
 * cache that does not work fails no run.
 */
#ifndef GN_STORE_CACHE_H
#define GN_STORE_CACHE_H

#include "util/err.h"
#include "util/sha256.h"
#include "util/time.h"

struct gn_cache_entry {
	char *path;
	uint64_t bytes;
	gn_time used; /* since 1970 */
};

struct gn_cache {
	char *folder;
	uint64_t limit, bytes;
	struct gn_cache_entry *entries; /* the one used last comes first */
	size_t n, cap;
};

/* $GOSSIPNET_CACHE_SIZE, in bytes. Return: 0 or -EINVAL. */
int gn_cache_limit(uint64_t *ret, struct gn_err *err);

/* @ret: zeros before, and the caller's in any case. */
int gn_cache_list(struct gn_cache *ret, struct gn_err *err);
void gn_cache_done(struct gn_cache *c);
void gn_cache_remove(const char *entry);

/* The folder of that result, the caller's; or NULL. */
char *gn_cache_find(const struct gn_sha256 *digest);

/* Copy it into a new result folder. Return: whether it is there now; if not, nothing of it is. */
bool gn_cache_restore(const struct gn_sha256 *digest, const char *folder, bool with_report);
void gn_cache_keep(const struct gn_sha256 *digest, const char *folder);

#endif
