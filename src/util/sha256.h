/* SPDX-License-Identifier: MIT */
/* Computes the SHA-256 of bytes in memory or in a file. */
#pragma once

#include "util/util.h"

enum { GN_SHA256_DIGITS = 64 };

struct gn_sha256 {
	char text[GN_SHA256_DIGITS + 1]; /* lower-case hexadecimal */
};

struct gn_sha256 gn_sha256_of(const void *bytes, size_t n);

/* Hash the first @size bytes of the file @fd. Return: 0, -ENODATA if the file is shorter, or -errno. */
int gn_sha256_of_file(int fd, off_t size, struct gn_sha256 *ret);

/* Likewise, but for the @size bytes at @offset. */
int gn_sha256_of_part(int fd, off_t offset, off_t size, struct gn_sha256 *ret);
