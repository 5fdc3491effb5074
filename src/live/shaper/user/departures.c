/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/departures.h"

#include "util/heap.h"

#define BYTES_MAX ((size_t)1 << 30)

static bool precedes(const struct gn_departure *a, const struct gn_departure *b)
{
	return a->due != b->due ? a->due < b->due : a->serial < b->serial;
}

GN_DEFINE_HEAP(heap, struct gn_departure *, struct gn_departure, h[i], precedes(a, b), 0)

static size_t memory_of(const struct gn_frame *f)
{
	return sizeof(struct gn_departure) + sizeof(*f) + f->size;
}

int gn_departures_add(struct gn_departures *d, struct gn_frame *f, gn_time due)
{
	const struct gn_departure added = { due, d->added++, f };

	if (d->bytes > BYTES_MAX || gn_grow(&d->heap, d->n, &d->cap, sizeof(*d->heap)))
		return -ENOMEM;
	heap_up(d->heap, d->n++, added);
	d->bytes += memory_of(f);
	return 0;
}

struct gn_frame *gn_departures_take(struct gn_departures *d)
{
	struct gn_frame *f = heap_pop(d->heap, d->n--).frame;

	d->bytes -= memory_of(f);
	return f;
}

static int compare(const void *a, const void *b)
{
	return precedes(b, a) - precedes(a, b);
}

/* A sorted array is a heap. */
void gn_departures_sort(struct gn_departures *d)
{
	if (d->n)
		qsort(d->heap, d->n, sizeof(*d->heap), compare);
}

void gn_departures_done(struct gn_departures *d)
{
	for (size_t i = 0; i < d->n; i++)
		free(d->heap[i].frame);
	free(d->heap);
	*d = (struct gn_departures){ .heap = NULL };
}
