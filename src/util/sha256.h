/* SPDX-License-Identifier: MIT */
/* What a content is known by. */
#ifndef GN_UTIL_SHA256_H
#define GN_UTIL_SHA256_H

#include "util/util.h"

enum { GN_SHA256_DIGITS = 64 };

struct gn_sha256 {
	char text[GN_SHA256_DIGITS + 1]; /* in lower case */
};

struct gn_sha256 gn_sha256_of(const void *bytes, size_t n);

/* Of its first @size bytes. Return: 0; -ENODATA: it has fewer; -errno. */
int gn_sha256_of_file(int fd, off_t size, struct gn_sha256 *ret);

#endif
