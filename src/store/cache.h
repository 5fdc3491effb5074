/* SPDX-License-Identifier: MIT */
/*
 * A cache of simulation results, with one directory per entry. The key is a hash of the topology, from
 * gn_topology_digest(). The least recently used entries are evicted first. A cache failure never fails a
 * run.
 */
#pragma once

#include "util/err.h"
#include "util/sha256.h"
#include "util/time.h"

struct gn_cache_entry {
	char *path;
	uint64_t bytes;
	gn_time used; /* time of last use, ns since the Unix epoch */
};

struct gn_cache {
	char *dir;
	uint64_t limit, bytes;
	struct gn_cache_entry *entries; /* most recently used first */
	size_t n, cap;
};

/* Return the cache directory, which the caller frees. Return NULL if there is none or if it belongs to
 * another user, since sudo may leave $HOME unchanged. */
char *gn_cache_dir(void);

/* Read a size in bytes from the environment @variable. Return: 0 or -EINVAL. */
int gn_cache_parse_limit(const char *variable, uint64_t fallback, uint64_t *ret, struct gn_err *err);

/* List the entries of any directory ret->dir whose names are SHA-256 hashes. */
int gn_cache_scan(struct gn_cache *ret, uint64_t (*size_of)(const char *path), struct gn_err *err);

/* Read the cache size limit in bytes from $GOSSIPNET_CACHE_SIZE; the default is 1 GiB. Return: 0 or
 * -EINVAL. */
int gn_cache_limit(uint64_t *ret, struct gn_err *err);

/* List the cache entries. The caller zeroes @ret and releases it with gn_cache_done(), even after a
 * failure. */
int gn_cache_list(struct gn_cache *ret, struct gn_err *err);
void gn_cache_done(struct gn_cache *c);
void gn_cache_remove(const char *entry);

/* Return the directory of the cached simulation result for the topology hash @digest, or NULL if there is
 * none. The caller frees the path. */
char *gn_cache_find(const struct gn_sha256 *digest);

/*
 * Copy the cached simulation result for the topology hash @digest into the new result directory @dir,
 * including the HTML report if @with_report is set. Return: true on success; on failure, no partial copy
 * remains.
 */
bool gn_cache_restore(const struct gn_sha256 *digest, const char *dir, bool with_report);
void gn_cache_store(const struct gn_sha256 *digest, const char *dir);
