/* SPDX-License-Identifier: MIT */
/* What the C library lacks and all layers need: common macros, cleanup on scope exit, growable arrays,
 * complete reads and writes, and functions on strings and paths. */
#pragma once

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"

#define GN_ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))
#define GN_MIN(a, b)	((a) < (b) ? (a) : (b))
#define GN_MAX(a, b)	((a) > (b) ? (a) : (b))
#define GN_UNUSED	__attribute__((unused))
#define GN_PRINTF(f, a) __attribute__((format(printf, f, a)))
#define GN_CLEANUP(fn)	__attribute__((cleanup(fn)))

/*
 * Binary search: return the first index in [@from, @to) for which the condition @is_before is false, or @to.
 * @is_before is an expression of the index @i. It must be true up to some index, and false from there on.
 */
#define GN_BISECT(i, from, to, is_before)                                     \
	({                                                                    \
		__typeof__((to) + 0) low_ = (from), high_ = (to);             \
		while (low_ < high_) {                                        \
			const __typeof__(low_) i = low_ + (high_ - low_) / 2; \
			if (is_before)                                        \
				low_ = i + 1;                                 \
			else                                                  \
				high_ = i;                                    \
		}                                                             \
		low_;                                                         \
	})

/* Handlers for GN_CLEANUP. They preserve errno, so that a cleanup does not change the error that the
 * caller reports. */
static inline void gn_close_p(int *fd)
{
	int saved = errno;

	if (*fd >= 0)
		close(*fd);
	errno = saved;
}

static inline void gn_fclose_p(FILE **f)
{
	int saved = errno;

	if (*f)
		fclose(*f);
	errno = saved;
}

static inline void gn_free_p(void *p)
{
	void **pp = p;

	free(*pp);
}

static inline int gn_steal_fd(int *fd)
{
	int taken = *fd;

	*fd = -1;
	return taken;
}

static inline void *gn_steal_ptr(void *p)
{
	void **pp = p, *taken = *pp;

	*pp = NULL;
	return taken;
}

/**
 * gn_grow() - make room for one more element in an array that may become huge; see util/alloc.h.
 * @array: address of the array pointer; the caller releases the array with free().
 * @n: number of elements in use.
 * @cap: number of elements allocated; updated.
 * @size: size of one element in bytes.
 *
 * Return: 0, or -ENOMEM with the array unchanged.
 */
int gn_grow(void *array, size_t n, size_t *cap, size_t size);

/* Read the rest of the file @f into a buffer @ret of *@ret_n bytes, which the caller frees. Return: 0,
 * -EFBIG if there are more than @max bytes, or another -Exxx. */
int gn_slurp(FILE *f, size_t max, char **ret, size_t *ret_n);

/* Write all @n bytes, retrying after short writes and EINTR. Return: 0 or -errno. */
int gn_write_all(int fd, const void *bytes, size_t n);

/* The initial value for gn_hash_bytes(). */
#define GN_HASH_START UINT64_C(0xcbf29ce484222325)
/* Continue the non-cryptographic FNV-1a hash @h over @n bytes. Start a new hash with GN_HASH_START. */
static inline uint64_t gn_hash_bytes(uint64_t h, const void *bytes, size_t n)
{
	for (const unsigned char *b = bytes; n; n--)
		h = (h ^ *b++) * UINT64_C(0x100000001b3);
	return h;
}

/*
 * Append @path to the directory @root, resolving "." and ".." textually as if @root were the root
 * directory, so that the result never leaves @root. @root may be "". Return: a string to free().
 */
char *gn_path_in_root(const char *root, const char *path);

bool gn_ends_with(const char *text, const char *end);

/* Return true if @word occurs in the space-separated list @words. A NULL list is empty. */
bool gn_has_word(const char *words, const char *word);

/* Return true if @key is in @words, ignoring case. Each word in @words has a space before and after it. */
bool gn_is_one_of(const char *key, const char *words);

/* Return true if @text contains one of the @parts, which are separated by bars, ignoring case. */
bool gn_contains_any(const char *text, const char *parts);

/**
 * gn_nearest() - find the closest candidate to a misspelled @word, for a "did you mean" hint.
 * @next: returns the i-th candidate, or NULL after the last.
 *
 * Return: the closest candidate whose case-insensitive edit distance is at most a third of the length of
 * @word, or NULL.
 */
const char *gn_nearest(const char *word, const char *(*next)(const void *ctx, size_t i), const void *ctx);

/* Return whether @path is the directory @dir or lies below it. */
bool gn_is_below(const char *path, const char *dir);

/* Compare two uint32_t values, such as node IDs, for qsort() and bsearch(). */
static inline int gn_compare_ids(const void *pa, const void *pb)
{
	const uint32_t *a = pa, *b = pb;

	return (*a > *b) - (*a < *b);
}

/* Sort the @n values of @ids in ascending order and remove duplicates. Return how many remain. */
static inline uint32_t gn_sort_unique_ids(uint32_t *ids, uint32_t n)
{
	uint32_t kept = 0;

	qsort(ids, n, sizeof(*ids), gn_compare_ids);
	for (uint32_t i = 0; i < n; i++)
		if (!kept || ids[kept - 1] != ids[i])
			ids[kept++] = ids[i];
	return kept;
}
