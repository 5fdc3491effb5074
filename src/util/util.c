/* SPDX-License-Identifier: MIT */
#include "util/util.h"

#include <ctype.h>
#include <string.h>

int gn_grow(void *array, size_t n, size_t *cap, size_t size)
{
	void **pp = array;

	if (n < *cap)
		return 0;
	size_t more = *cap ? *cap * 2 : 16;
	void *p = reallocarray(*pp, more, size);

	if (!p)
		return -ENOMEM;
	*pp = p;
	*cap = more;
	return 0;
}

enum { WORD_MAX = 64 };

/* Return the optimal string alignment distance, which counts insertions, deletions, substitutions and
 * swaps of adjacent characters. */
static unsigned edit_distance(const char *a, const char *b)
{
	size_t na = strlen(a), nb = strlen(b);
	unsigned char d[WORD_MAX + 1][WORD_MAX + 1];

	if (na > WORD_MAX || nb > WORD_MAX)
		return WORD_MAX;
	for (size_t i = 0; i <= na; i++) {
		d[i][0] = (unsigned char)i;
		for (size_t j = 1; j <= nb; j++) {
			if (i == 0) {
				d[i][j] = (unsigned char)j;
				continue;
			}
			int ca = tolower((unsigned char)a[i - 1]), cb = tolower((unsigned char)b[j - 1]);
			unsigned best = d[i - 1][j - 1] + (ca != cb);

			best = GN_MIN(best, d[i - 1][j] + 1u);
			best = GN_MIN(best, d[i][j - 1] + 1u);
			if (i > 1 && j > 1 && ca == tolower((unsigned char)b[j - 2]) &&
			    cb == tolower((unsigned char)a[i - 2]))
				best = GN_MIN(best, d[i - 2][j - 2] + 1u);
			d[i][j] = (unsigned char)best;
		}
	}
	return d[na][nb];
}

const char *gn_nearest(const char *word, const char *(*next)(const void *ctx, size_t i), const void *ctx)
{
	const char *best = NULL;
	unsigned limit = (unsigned)(strlen(word) + 2) / 3, best_distance = limit + 1;

	for (size_t i = 0;; i++) {
		const char *candidate = next(ctx, i);

		if (!candidate)
			return best;
		unsigned distance = edit_distance(word, candidate);

		if (distance < best_distance) {
			best_distance = distance;
			best = candidate;
		}
	}
}

char *gn_path_in_root(const char *root, const char *path)
{
	char *all = gn_alloc(strlen(root) + strlen(path) + 2, 1);
	char *const top = stpcpy(all, root), *end = top;

	for (size_t n; *(path += strspn(path, "/")); path += n) {
		n = strcspn(path, "/");
		if (strncmp(path, "..", n)) {
			*end++ = '/';
			end = mempcpy(end, path, n);
		} else if (n == 2 && end > top) {
			end = memrchr(top, '/', (size_t)(end - top));
		}
	}
	strcpy(end, end > top ? "" : "/");
	return all;
}

bool gn_ends_with(const char *text, const char *end)
{
	const size_t n = strlen(text), m = strlen(end);

	return n >= m && !strcmp(text + n - m, end);
}

bool gn_has_word(const char *words, const char *word)
{
	const size_t n = strlen(word);

	for (const char *at = words; at && n && (at = strstr(at, word)); at += n) {
		if ((at == words || at[-1] == ' ') && (at[n] == ' ' || !at[n]))
			return true;
	}
	return false;
}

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

bool gn_is_below(const char *path, const char *dir)
{
	const size_t n = strlen(dir);

	return !strncmp(path, dir, n) && (path[n] == '/' || !path[n]);
}

int gn_compare_ids(const void *pa, const void *pb)
{
	const uint32_t *a = pa, *b = pb;

	return (*a > *b) - (*a < *b);
}

uint32_t gn_sort_unique_ids(uint32_t *ids, uint32_t n)
{
	uint32_t kept = 0;

	qsort(ids, n, sizeof(*ids), gn_compare_ids);
	for (uint32_t i = 0; i < n; i++)
		if (!kept || ids[kept - 1] != ids[i])
			ids[kept++] = ids[i];
	return kept;
}
