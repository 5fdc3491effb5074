/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/departures.h"

#define BYTES_MAX ((size_t)1 << 30)

static bool precedes(const struct gn_departure *a, const struct gn_departure *b)
{
	return a->due != b->due ? a->due < b->due : a->serial < b->serial;
}

static size_t memory_of(const struct gn_frame *f)
{
	return sizeof(struct gn_departure) + sizeof(*f) + f->size;
}

int gn_departures_add(struct gn_departures *d, struct gn_frame *f, gn_time due)
{
	const struct gn_departure added = { due, d->added++, f };
	size_t i = d->n;

	if (d->bytes > BYTES_MAX || gn_grow(&d->heap, d->n, &d->cap, sizeof(*d->heap)))
		return -ENOMEM;
	for (; i && precedes(&added, &d->heap[(i - 1) / 2]); i = (i - 1) / 2)
		d->heap[i] = d->heap[(i - 1) / 2];
	d->heap[i] = added;
	d->n++;
	d->bytes += memory_of(f);
	return 0;
}

struct gn_frame *gn_departures_take(struct gn_departures *d)
{
	struct gn_frame *f = d->heap[0].frame;
	const struct gn_departure last = d->heap[--d->n];
	size_t i = 0;

	for (size_t child; (child = 2 * i + 1) < d->n; i = child) {
		child += child + 1 < d->n && precedes(&d->heap[child + 1], &d->heap[child]);
		if (!precedes(&d->heap[child], &last))
			break;
		d->heap[i] = d->heap[child];
	}
	d->heap[i] = last;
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
