/* SPDX-License-Identifier: MIT */
/*
 * What is to happen, in order of (time, sequence): a hierarchical timing wheel (Varghese and Lauck, SOSP
 * 1987, scheme 7) over all 64 bits of the time, six at each level. An entry waits at the level of the highest
 * bit in which its time differs from the present, and moves down as that comes nearer: at most ten times, and
 * each time by a copy from one list to the end of another, so that entries of one time stay in the order in
 * which they came.
 *
 * Most are spared the last moves: a list that is short enough is sorted when its turn comes. That also tells
 * what is about to happen, so that what it needs can be fetched from memory meanwhile.
 */
#ifndef GN_SIM_WHEEL_H
#define GN_SIM_WHEEL_H

#include <stdbool.h>
#include <stddef.h>

#include "util/time.h"

#define GN_WHEEL_LEVELS	  11
#define GN_WHEEL_SLOTS	  64
#define GN_WHEEL_APPROACH 64

struct gn_wheel_entry {
	gn_time t;
	uint64_t what; /* the user's */
};

struct gn_wheel_chunk;

struct gn_wheel_list {
	struct gn_wheel_chunk *first, *last;
	size_t n, taken; /* entries that were put, and those of them that are gone */
};

struct gn_wheel {
	/* Told of entries that are about to be taken, up to GN_WHEEL_APPROACH; not of all. May be NULL. */
	void (*approach)(void *host, const struct gn_wheel_entry *next, size_t n);
	void *host;
	/* Those from next to n_sorted are to come, each before all of its time that are in the lists. */
	struct gn_wheel_entry *sorted;
	size_t next, n_sorted;
	gn_time now;	 /* what the lists are laid out by; not after the entry that was taken last */
	gn_time soonest; /* no entry of the lists is earlier */
	uint64_t used[GN_WHEEL_LEVELS]; /* a bit for each list that is not empty */
	struct gn_wheel_list lists[GN_WHEEL_LEVELS][GN_WHEEL_SLOTS];
	struct gn_wheel_chunk *free;
	void *blocks; /* that the chunks are parts of */
};

/* A wheel begins as all zeros but for approach and host. */
void gn_wheel_done(struct gn_wheel *w);

/* @t: not before the entry that was taken last. Return: false: out of memory. */
bool gn_wheel_put(struct gn_wheel *w, gn_time t, uint64_t what);

/* Take the next entry. Return: 1; 0: there is none; -ENOMEM. */
int gn_wheel_take(struct gn_wheel *w, struct gn_wheel_entry *ret);

#endif
