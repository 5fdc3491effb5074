/* SPDX-License-Identifier: MIT */
/* Reads and writes that continue until all bytes have been transferred. */
#include "util/util.h"

int gn_slurp(FILE *f, size_t max, char **ret, size_t *ret_n)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n = 0, cap = 0, got;

	do {
		if (n == cap) {
			char *more = realloc(text, cap = cap ? cap * 2 : 65536);

			if (!more)
				return -ENOMEM;
			text = more;
		}
		got = fread(text + n, 1, cap - n, f);
		n += got;
		if (n > max)
			return -EFBIG;
	} while (got);
	if (ferror(f))
		return errno ? -errno : -EIO;
	*ret = gn_steal_ptr(&text);
	*ret_n = n;
	return 0;
}

int gn_write_all(int fd, const void *bytes, size_t n)
{
	const char *from = bytes;

	while (n) {
		const ssize_t w = write(fd, from, n);

		if (w < 0 && errno != EINTR)
			return -errno;
		from += GN_MAX(w, 0);
		n -= (size_t)GN_MAX(w, 0);
	}
	return 0;
}
