/* SPDX-License-Identifier: MIT */
#include "history/history.h"

#include <string.h>

struct gn_history_texts {
	char *bytes; /* all texts, each followed by a NUL */
	size_t n_bytes, bytes_cap;
	size_t *ends; /* text i lies between ends[i - 1] and ends[i] */
	size_t ends_cap;
	struct slot {
		uint32_t id, hash;
	} * slots; /* a hash table with linear probing */
	size_t n_slots;
};

const char *gn_history_text(const struct gn_history *h, uint32_t id)
{
	return id ? h->texts->bytes + h->texts->ends[id - 1] : "";
}

size_t gn_history_text_length(const struct gn_history *h, uint32_t id)
{
	return id ? h->texts->ends[id] - h->texts->ends[id - 1] - 1 : 0;
}

static int grow_slots(struct gn_history_texts *t)
{
	const size_t n = t->n_slots ? 2 * t->n_slots : 64;
	struct slot *slots = calloc(n, sizeof(*slots));

	if (!slots)
		return -ENOMEM;
	for (size_t i = 0; i < t->n_slots; i++) {
		size_t at = t->slots[i].hash & (n - 1);

		if (!t->slots[i].id)
			continue;
		while (slots[at].id)
			at = (at + 1) & (n - 1);
		slots[at] = t->slots[i];
	}
	free(t->slots);
	t->slots = slots;
	t->n_slots = n;
	return 0;
}

static int append_text(struct gn_history *h, const char *text, size_t n)
{
	struct gn_history_texts *t = h->texts;

	if (h->n_texts >= INT32_MAX ||
	    gn_grow(&t->ends, h->n_texts ? h->n_texts + 1 : 0, &t->ends_cap, sizeof(*t->ends)))
		return -ENOMEM;
	while (t->bytes_cap <= t->n_bytes + n)
		if (gn_grow(&t->bytes, t->bytes_cap, &t->bytes_cap, 1))
			return -ENOMEM;
	memcpy(t->bytes + t->n_bytes, text, n);
	t->bytes[t->n_bytes + n] = '\0';
	t->ends[h->n_texts] = t->n_bytes;
	t->n_bytes += n + 1;
	t->ends[++h->n_texts] = t->n_bytes;
	return 0;
}

int gn_history_intern(struct gn_history *h, const char *text, size_t n, uint32_t *ret)
{
	if (!n) {
		*ret = GN_NO_TEXT;
		return 0;
	}
	if (!h->texts)
		h->texts = gn_alloc(1, sizeof(*h->texts));
	struct gn_history_texts *t = h->texts;

	if (4 * h->n_texts >= 3 * t->n_slots && grow_slots(t))
		return -ENOMEM;
	const uint64_t wide = gn_hash_bytes(GN_HASH_START, text, n);
	const uint32_t hash = (uint32_t)(wide ^ wide >> 32);

	for (size_t at = hash;; at++) {
		struct slot *s = &t->slots[at & (t->n_slots - 1)];

		if (!s->id) {
			if (append_text(h, text, n))
				return -ENOMEM;
			*s = (struct slot){ (uint32_t)h->n_texts, hash };
		}
		if (s->hash == hash && gn_history_text_length(h, s->id) == n &&
		    !memcmp(gn_history_text(h, s->id), text, n)) {
			*ret = s->id;
			return 0;
		}
	}
}

int gn_history_add(struct gn_history *h, const struct gn_op *op)
{
	if (h->n_ops >= INT32_MAX || gn_grow(&h->ops, h->n_ops, &h->ops_cap, sizeof(*h->ops)))
		return -ENOMEM;
	h->ops[h->n_ops++] = *op;
	return 0;
}

static int compare_ranges(const void *a, const void *b)
{
	const struct gn_text_range *x = a, *y = b;

	return (x->first > y->first) - (x->first < y->first);
}

int gn_history_set_members(struct gn_history *h, struct gn_op *read, struct gn_text_range *ranges, size_t n)
{
	const size_t first = h->n_ranges;

	if (n)
		qsort(ranges, n, sizeof(*ranges), compare_ranges);
	for (size_t i = 0; i < n; i++) {
		if (i && h->ranges[h->n_ranges - 1].last + 1 == ranges[i].first) {
			h->ranges[h->n_ranges - 1].last = ranges[i].last;
			continue;
		}
		if (h->n_ranges >= INT32_MAX ||
		    gn_grow(&h->ranges, h->n_ranges, &h->ranges_cap, sizeof(*h->ranges)))
			return -ENOMEM;
		h->ranges[h->n_ranges++] = ranges[i];
	}
	read->first_range = (uint32_t)first;
	read->n_ranges = (uint32_t)(h->n_ranges - first);
	return 0;
}

int gn_history_add_step(struct gn_history *h, struct gn_op *txn, const struct gn_txn_step *step)
{
	if (h->n_steps >= INT32_MAX / 8 || gn_grow(&h->steps, h->n_steps, &h->steps_cap, sizeof(*h->steps)))
		return -ENOMEM;
	if (!txn->n_steps++)
		txn->first_step = (uint32_t)h->n_steps;
	h->steps[h->n_steps++] = *step;
	return 0;
}

int gn_history_add_element(struct gn_history *h, struct gn_txn_step *read, uint32_t value)
{
	if (h->n_elements >= INT32_MAX ||
	    gn_grow(&h->elements, h->n_elements, &h->elements_cap, sizeof(*h->elements)))
		return -ENOMEM;
	if (!read->n_elements++)
		read->first_element = (uint32_t)h->n_elements;
	h->elements[h->n_elements++] = value;
	return 0;
}

void gn_history_done(struct gn_history *h)
{
	if (h->texts) {
		free(h->texts->bytes);
		free(h->texts->ends);
		free(h->texts->slots);
	}
	free(h->texts);
	free(h->ops);
	free(h->lines);
	free(h->ranges);
	free(h->steps);
	free(h->elements);
	*h = (struct gn_history){ 0 };
}
