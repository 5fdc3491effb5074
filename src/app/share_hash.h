/* SPDX-License-Identifier: MIT */
/* What a shared file is known by: its SHA-256. */
#ifndef GN_APP_SHARE_HASH_H
#define GN_APP_SHARE_HASH_H

#include "util/err.h"
#include "util/sha256.h"

enum { GN_SEARCH_MAX = 100, GN_SHARED_MAX = 100000 /* files of one node */ };

#define GN_SHA256_IS	"a hash is the 64 hexadecimal digits that sha256sum prints"
#define GN_HASH_IDS_ARE "hash_ids needs 1 to 100 hashes with commas between them; " GN_SHA256_IS

/* Of exactly @n bytes. */
bool gn_sha256_parse(const char *text, size_t n, struct gn_sha256 *ret);

/* The first one that stands somewhere in @text. */
bool gn_sha256_within(const char *text, struct gn_sha256 *ret);

/* "a,b". Return: how many; 0: it is no such list, or NULL. */
size_t gn_sha256_parse_list(const char *text, struct gn_sha256 ret[GN_SEARCH_MAX]);

/* Of two struct gn_sha256, for qsort(). */
int gn_sha256_compare(const void *a, const void *b);

#endif
