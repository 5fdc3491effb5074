/* SPDX-License-Identifier: MIT */
#include "util/sha256.h"

#include <sha2.h>

struct gn_sha256 gn_sha256_of(const void *bytes, size_t n)
{
	struct gn_sha256 hash;

	SHA256Data(bytes, n, hash.text);
	return hash;
}

int gn_sha256_of_file(int fd, off_t size, struct gn_sha256 *ret)
{
	return gn_sha256_of_part(fd, 0, size, ret);
}

int gn_sha256_of_part(int fd, off_t offset, off_t size, struct gn_sha256 *ret)
{
	uint8_t block[65536];
	SHA2_CTX context;

	SHA256Init(&context);
	for (off_t at = 0, n; at < size; at += n) {
		n = pread(fd, block, (size_t)GN_MIN(size - at, (off_t)sizeof(block)), offset + at);
		if (n <= 0)
			return n ? -errno : -ENODATA;
		SHA256Update(&context, block, (size_t)n);
	}
	SHA256End(&context, ret->text);
	return 0;
}
