/* SPDX-License-Identifier: MIT */
#include "sim/wheel.h"

#include <string.h>

enum { LEVEL_BITS = 6, CHUNK = 64, CHUNKS_AT_ONCE = 64 };
/* Maximum number of entries sorted at once, which fit in the cache, and maximum size of a bucket for
 * insertion sort. */
enum { SORTED_MAX = 65536, BUCKET_MAX = 32 };

struct gn_wheel_chunk {
	struct gn_wheel_chunk *next;
	struct gn_wheel_entry entries[CHUNK];
};

_Static_assert(GN_WHEEL_SLOTS == 1 << LEVEL_BITS && GN_WHEEL_LEVELS * LEVEL_BITS >= 64,
	       "the levels must cover all 64 bits of a time");

void gn_wheel_done(struct gn_wheel *w)
{
	gn_arena_done(&w->arena);
	free(w->sorted);
	*w = (struct gn_wheel){ 0 };
}

static void give_chunk(struct gn_wheel *w, struct gn_wheel_chunk *c)
{
	c->next = w->free;
	w->free = c;
}

static struct gn_wheel_chunk *take_chunk(struct gn_wheel *w)
{
	if (!w->free) {
		struct gn_wheel_chunk *chunks = gn_arena_alloc(&w->arena, CHUNKS_AT_ONCE * sizeof(*chunks));

		for (int i = 0; i < CHUNKS_AT_ONCE; i++)
			give_chunk(w, &chunks[i]);
	}
	struct gn_wheel_chunk *c = w->free;

	w->free = c->next;
	__builtin_prefetch(w->free, 1);
	c->next = NULL;
	return c;
}

/* Not inlined, so that put() needs no stack frame. */
static __attribute__((noinline)) void put_into_new_chunk(struct gn_wheel *w, unsigned level, unsigned slot,
							 struct gn_wheel_entry e)
{
	struct gn_wheel_list *l = &w->lists[level][slot];
	struct gn_wheel_chunk *c = take_chunk(w);

	if (l->last)
		l->last->next = c;
	else
		l->first = c;
	/* A list that has filled one chunk is likely to fill the next. */
	for (unsigned i = 0; l->n && i < CHUNK; i += 4)
		__builtin_prefetch(&c->entries[i], 1);
	l->last = c;
	l->n++;
	c->entries[0] = e;
	w->used[level] |= UINT64_C(1) << slot;
}

static inline void put(struct gn_wheel *w, struct gn_wheel_entry e)
{
	const unsigned level = (63 - (unsigned)__builtin_clzll((e.t ^ w->now) | 1)) / LEVEL_BITS;
	const unsigned slot = e.t >> level * LEVEL_BITS & (GN_WHEEL_SLOTS - 1);
	struct gn_wheel_list *l = &w->lists[level][slot];

	if (l->n % CHUNK == 0)
		put_into_new_chunk(w, level, slot, e);
	else
		l->last->entries[l->n++ % CHUNK] = e;
}

void gn_wheel_put(struct gn_wheel *w, gn_time t, uint64_t what)
{
	w->soonest = GN_MIN(w->soonest, t);
	put(w, (struct gn_wheel_entry){ .t = t, .what = what });
}

/* ---- removing entries ---- */

/* A list, and the start time of its slot. */
struct position {
	struct gn_wheel_list *list;
	unsigned level, slot;
	gn_time begins;
};

/* Return the first list of the lowest non-empty level. If the wheel is empty, its start time is GN_NEVER. */
static struct position first_list(struct gn_wheel *w)
{
	unsigned level = 0;

	while (level < GN_WHEEL_LEVELS && !w->used[level])
		level++;
	if (level == GN_WHEEL_LEVELS)
		return (struct position){ .begins = GN_NEVER };
	const unsigned slot = (unsigned)__builtin_ctzll(w->used[level]), above = (level + 1) * LEVEL_BITS;
	const gn_time prefix = above < 64 ? w->now >> above << above : 0;

	return (struct position){ &w->lists[level][slot], level, slot,
				  prefix | (gn_time)slot << level * LEVEL_BITS };
}

/* Return the number of entries in a chunk that is about to be read, and prefetch the next chunk. */
static size_t enter_chunk(const struct gn_wheel_list *l, const struct gn_wheel_chunk *c)
{
	if (!c->next)
		return (l->n - 1) % CHUNK + 1;
	for (unsigned i = 0; i < CHUNK; i += 4)
		__builtin_prefetch(&c->next->entries[i]);
	return CHUNK;
}

static void drop_first_chunk(struct gn_wheel *w, const struct position *p)
{
	struct gn_wheel_chunk *c = p->list->first;

	p->list->first = c->next;
	if (!c->next) {
		*p->list = (struct gn_wheel_list){ 0 };
		w->used[p->level] &= ~(UINT64_C(1) << p->slot);
	}
	give_chunk(w, c);
}

static void move_down(struct gn_wheel *w, const struct position *p)
{
	for (const struct gn_wheel_chunk *c; (c = p->list->first); drop_first_chunk(w, p))
		for (size_t i = 0, end = enter_chunk(p->list, c); i < end; i++)
			put(w, c->entries[i]);
}

static void insertion_sort(struct gn_wheel_entry *entries, size_t n)
{
	for (size_t i = 1; i < n; i++) {
		const struct gn_wheel_entry e = entries[i];
		size_t at = i;

		for (; at && entries[at - 1].t > e.t; at--)
			entries[at] = entries[at - 1];
		entries[at] = e;
	}
}

/* Sort the list stably: a bucket sort on the highest differing bits, then an insertion sort. Return:
 * false, with the list unchanged, if the list or one bucket is too large. */
static bool sort(struct gn_wheel *w, const struct position *p)
{
	const size_t n = p->list->n;
	const unsigned width = p->level * LEVEL_BITS;
	const unsigned bits = GN_MIN(width, 64u - (unsigned)__builtin_clzll(n)), shift = width - bits;
	uint16_t buckets[SORTED_MAX], before = 0;

	if (n >= SORTED_MAX)
		return false;
	memset(buckets, 0, sizeof(*buckets) << bits);
	for (const struct gn_wheel_chunk *c = p->list->first; c; c = c->next)
		for (size_t i = 0, end = enter_chunk(p->list, c); i < end; i++)
			if (++buckets[(c->entries[i].t - p->begins) >> shift] > BUCKET_MAX && shift)
				return false;
	for (unsigned i = 0; i < 1u << bits; i++) {
		before += buckets[i];
		buckets[i] = before - buckets[i];
	}
	for (const struct gn_wheel_chunk *c; (c = p->list->first); drop_first_chunk(w, p))
		for (size_t i = 0, end = enter_chunk(p->list, c); i < end; i++)
			w->sorted[buckets[(c->entries[i].t - p->begins) >> shift]++] = c->entries[i];
	insertion_sort(w->sorted, n);
	w->next = 0;
	w->n_sorted = n;
	return true;
}

static inline struct gn_wheel_entry take_first(struct gn_wheel *w, const struct position *p)
{
	struct gn_wheel_list *l = p->list;
	const struct gn_wheel_entry e = l->first->entries[l->taken++ % CHUNK];

	w->now = e.t;
	if (l->taken == l->n || l->taken % CHUNK == 0)
		drop_first_chunk(w, p);
	return e;
}

/* Move entries from the list to the sorted array, and return true if that was possible. Entries with equal
 * times are already in order. */
static bool refill(struct gn_wheel *w, const struct position *p)
{
	size_t n = 0;

	if (p->list->n == 1 || w->next < w->n_sorted)
		return false;
	if (p->level)
		return sort(w, p);
	while (p->list->n && n < GN_WHEEL_APPROACH)
		w->sorted[n++] = take_first(w, p);
	w->next = 0;
	w->n_sorted = n;
	return true;
}

/* Return true if the next sorted entry precedes the list entries of time @t. */
static bool sorted_precedes(const struct gn_wheel *w, gn_time t)
{
	return w->next < w->n_sorted && w->sorted[w->next].t <= t;
}

static inline bool take_sorted(struct gn_wheel *w, struct gn_wheel_entry *ret)
{
	if (w->next % GN_WHEEL_APPROACH == 0 && w->approach)
		w->approach(w->host, w->sorted + w->next,
			    GN_MIN(w->n_sorted - w->next, (size_t)GN_WHEEL_APPROACH));
	*ret = w->sorted[w->next++];
	return true;
}

static __attribute__((noinline)) bool take_slowly(struct gn_wheel *w, struct gn_wheel_entry *ret)
{
	while (!sorted_precedes(w, w->soonest)) {
		const struct position p = first_list(w);

		w->soonest = p.begins;
		if (sorted_precedes(w, p.begins))
			break;
		if (!p.list)
			return false;
		if (!w->sorted)
			w->sorted = gn_resize(NULL, SORTED_MAX, sizeof(*w->sorted));
		w->now = p.begins;
		if (refill(w, &p))
			continue;
		if (!p.level || (p.list->n == 1 && !sorted_precedes(w, p.list->first->entries[0].t))) {
			*ret = take_first(w, &p);
			return true;
		}
		move_down(w, &p);
	}
	return take_sorted(w, ret);
}

bool gn_wheel_take(struct gn_wheel *w, struct gn_wheel_entry *ret)
{
	return sorted_precedes(w, w->soonest) ? take_sorted(w, ret) : take_slowly(w, ret);
}
