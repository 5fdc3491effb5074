/* SPDX-License-Identifier: MIT */
/* Pool allocator for many short-lived objects of a few sizes, with one free list per size. */
#pragma once

#include "util/arena.h"

#define GN_POOL_PIECE_MAX 2048

/* A zeroed pool needs no initialization. */
struct gn_pool {
	/* free lists, indexed by size in units of 16 bytes */
	struct gn_pool_piece {
		struct gn_pool_piece *next;
	} * free[GN_POOL_PIECE_MAX / 16 + 1];
	struct gn_arena arena; /* holds all objects; gn_arena_done() frees them */
};

/* Allocate @size bytes (at most GN_POOL_PIECE_MAX), aligned to 16 and not zeroed. */
static inline void *gn_pool_alloc(struct gn_pool *p, size_t size)
{
	struct gn_pool_piece **free_list = &p->free[(size + 15) / 16], *piece = *free_list;

	if (!piece)
		return gn_arena_alloc(&p->arena, size);
	*free_list = piece->next;
	return piece;
}

/* Return an object to the pool. @size must be the size with which it was allocated. */
static inline void gn_pool_release(struct gn_pool *p, void *object, size_t size)
{
	struct gn_pool_piece **free_list = &p->free[(size + 15) / 16], *piece = object;

	piece->next = *free_list;
	*free_list = piece;
}
