/* SPDX-License-Identifier: MIT */
/* Parsing and comparing the SHA-256 hashes that identify shared files. */
#pragma once

#include "util/err.h"
#include "util/sha256.h"

enum { GN_SEARCH_MAX = 100, GN_SHARED_MAX = 100000 /* files per node */ };

#define GN_HASH_SYNTAX	   "a hash must be 64 hexadecimal digits as printed by sha256sum"
#define GN_HASH_IDS_SYNTAX "hash_ids must be a comma-separated list of 1 to 100 hashes; " GN_HASH_SYNTAX

/* Parse the first @n bytes of @text as a hexadecimal SHA-256 hash. Return: false if they are not one. */
bool gn_sha256_parse(const char *text, size_t n, struct gn_sha256 *ret);

/* Find the first hexadecimal SHA-256 hash anywhere in @text. Return: false if there is none. */
bool gn_sha256_find(const char *text, struct gn_sha256 *ret);

/* Parse a comma-separated list of hashes. Return: their number, or 0 if @text is NULL or malformed. */
size_t gn_sha256_parse_list(const char *text, struct gn_sha256 ret[GN_SEARCH_MAX]);

/* Compare two struct gn_sha256, for qsort() and bsearch(). */
int gn_sha256_compare(const void *a, const void *b);
