/* SPDX-License-Identifier: MIT */
#include "util/arena.h"

#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>

enum { ALIGNMENT = 16, CHUNK_MIN = 4 * 1024, CHUNK_MAX = 4 * 1024 * 1024 }; /* chunks grow with the arena */

struct gn_arena_chunk {
	_Alignas(ALIGNMENT) struct gn_arena_chunk *older;
	size_t bytes; /* size including this header */
};

/* Allocate a zeroed chunk. Page faults dominate the cost of a tree with millions of
 * nodes, so the largest chunks ask for huge pages. */
static struct gn_arena_chunk *new_chunk(size_t bytes)
{
	struct gn_arena_chunk *c;

	if (bytes < CHUNK_MAX) {
		c = gn_alloc(1, bytes);
	} else {
		c = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
		if (c == MAP_FAILED)
			gn_out_of_memory();
		madvise(c, bytes, MADV_HUGEPAGE);
	}
	c->bytes = bytes;
	return c;
}

static void free_chunks(struct gn_arena_chunk *c)
{
	while (c) {
		struct gn_arena_chunk *older = c->older;

		if (c->bytes < CHUNK_MAX)
			free(c);
		else
			munmap(c, c->bytes);
		c = older;
	}
}

void *gn_arena_alloc(struct gn_arena *a, size_t size)
{
	if (size > SIZE_MAX / 2)
		gn_out_of_memory();
	size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
	if (size > a->left || !a->chunks) {
		const size_t usual = a->chunks ? GN_MIN(2 * a->chunks->bytes, (size_t)CHUNK_MAX) : CHUNK_MIN;
		struct gn_arena_chunk *c = new_chunk(GN_MAX(size + sizeof(*c), usual));

		c->older = a->chunks;
		a->chunks = c;
		a->next = (char *)(c + 1);
		a->left = c->bytes - sizeof(*c);
	}
	char *p = a->next;

	a->next += size;
	a->left -= size;
	return p;
}

char *gn_arena_copy(struct gn_arena *a, const char *s, size_t n)
{
	char *p = gn_arena_alloc(a, n + 1);

	if (n)
		memcpy(p, s, n);
	return p;
}

char *gn_arena_format(struct gn_arena *a, const char *fmt, ...)
{
	char small[256];
	va_list ap, again;

	va_start(ap, fmt);
	va_copy(again, ap);
	int n = vsnprintf(small, sizeof(small), fmt, ap);
	char *p = gn_arena_alloc(a, n < 0 ? SIZE_MAX : (size_t)n + 1);

	if ((size_t)n < sizeof(small))
		memcpy(p, small, (size_t)n);
	else
		vsnprintf(p, (size_t)n + 1, fmt, again);
	va_end(again);
	va_end(ap);
	return p;
}

void gn_arena_reset(struct gn_arena *a)
{
	struct gn_arena_chunk *c = a->chunks;

	if (!c)
		return;
	free_chunks(c->older);
	c->older = NULL;
	a->next = (char *)(c + 1);
	memset(a->next, 0, c->bytes - sizeof(*c) - a->left);
	a->left = c->bytes - sizeof(*c);
}

void gn_arena_done(struct gn_arena *a)
{
	free_chunks(a->chunks);
	*a = (struct gn_arena){ 0 };
}
