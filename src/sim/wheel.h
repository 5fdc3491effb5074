/* SPDX-License-Identifier: MIT */
/*
 * The simulator's event queue, ordered by time and then by insertion order. It is a hierarchical timing
 * wheel (Varghese and Lauck, SOSP 1987, scheme 7) over all 64 bits of the time, with six bits per level.
 * An entry waits at the level of the highest bit in which its time differs from the current time, and
 * moves down at most ten times as its time approaches. Each move appends the entry to a list, so entries
 * with equal times keep their insertion order.
 *
 * When a short list becomes due, it is sorted instead of being moved to the lower levels, which saves most
 * entries their last moves. The sorted list also tells the caller which entries come next, so that it can
 * prefetch their data.
 */
#pragma once

#include "util/arena.h"
#include "util/time.h"

#define GN_WHEEL_LEVELS	  11
#define GN_WHEEL_SLOTS	  64
#define GN_WHEEL_APPROACH 64

struct gn_wheel_entry {
	gn_time t;
	uint64_t what; /* opaque value of the caller */
};

struct gn_wheel_chunk;

struct gn_wheel_list {
	struct gn_wheel_chunk *first, *last;
	size_t n, taken; /* entries added, and entries already removed */
};

struct gn_wheel {
	/* Optional callback that announces up to GN_WHEEL_APPROACH entries that will be removed soon, so
	 * that the caller can prefetch their data. Not every entry is announced. */
	void (*approach)(void *host, const struct gn_wheel_entry *next, size_t n);
	void *host;
	/* The entries that are due next, in sorted order; those from index @next to @n_sorted - 1 are
	 * still queued. They are removed before any entry in @lists that has the same time. */
	struct gn_wheel_entry *sorted;
	size_t next, n_sorted;
	/* the time relative to which entries are assigned to @lists; never after the last removed entry */
	gn_time now;
	gn_time soonest;		/* lower bound of the times in the lists */
	uint64_t used[GN_WHEEL_LEVELS]; /* bitmap of the non-empty lists */
	struct gn_wheel_list lists[GN_WHEEL_LEVELS][GN_WHEEL_SLOTS];
	struct gn_wheel_chunk *free;
	struct gn_arena arena; /* holds the chunks */
};

/* There is no matching init function: a zeroed struct is an empty wheel. */
void gn_wheel_done(struct gn_wheel *w);

/* Queue @what for the time @t, which must not be earlier than that of the last removed entry. */
void gn_wheel_put(struct gn_wheel *w, gn_time t, uint64_t what);

/* Move the earliest entry to @ret. Return: false if the wheel is empty. */
bool gn_wheel_take(struct gn_wheel *w, struct gn_wheel_entry *ret);
