/* SPDX-License-Identifier: MIT */
/* Arena allocator: many small allocations, such as the nodes of a parse tree, that are all freed together.
 * As in util/alloc.h, they cannot fail. */
#pragma once

#include "util/util.h"

struct gn_arena {
	struct gn_arena_chunk *chunks; /* newest first */
	char *next;
	size_t left;
};

/* Return @size zeroed bytes, aligned for any type. A zeroed arena is ready for use. */
void *gn_arena_alloc(struct gn_arena *a, size_t size);

/* Return a NUL-terminated copy of the first @n bytes of @s. */
char *gn_arena_copy(struct gn_arena *a, const char *s, size_t n);

/* Format a string like sprintf() into arena memory. */
char *gn_arena_format(struct gn_arena *a, const char *fmt, ...) GN_PRINTF(2, 3);

/* Discard all allocations, but keep the newest chunk of memory for reuse. */
void gn_arena_reset(struct gn_arena *a);

/* Free all memory of the arena and leave the arena empty. */
void gn_arena_done(struct gn_arena *a);
