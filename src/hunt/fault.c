/* SPDX-License-Identifier: MIT */
#include "hunt/fault.h"

#include <ctype.h>
#include <string.h>

bool gn_is_drawn_pattern(const char *text)
{
	size_t n = 0;

	while (text[n] &&
	       (isalnum((unsigned char)text[n]) || strchr(*text == '/' ? " -_./*" : " -", text[n])))
		n++;
	return !text[n] && n < GN_DRAWN_PATTERN;
}

uint32_t gn_faults_kinds(const struct gn_faults *f)
{
	uint32_t kinds = 0;

	for (uint32_t i = 0; i < f->n; i++)
		kinds |= 1u << f->all[i].kind;
	return kinds;
}

void gn_faults_remove(struct gn_faults *f, uint32_t first, uint32_t n)
{
	f->n -= n;
	memmove(f->all + first, f->all + first + n, (f->n - first) * sizeof(*f->all));
}

void gn_faults_sort(struct gn_faults *f)
{
	for (uint32_t i = 1; i < f->n; i++) {
		const struct gn_drawn_fault next = f->all[i];
		uint32_t k = i;

		for (; k && f->all[k - 1].at > next.at; k--)
			f->all[k] = f->all[k - 1];
		f->all[k] = next;
	}
}

void gn_targets_add(struct gn_targets *t, uint32_t target)
{
	uint32_t i = 0;

	while (i < t->n && t->all[i] < target)
		i++;
	if (t->n == GN_TARGETS_MAX || (i < t->n && t->all[i] == target))
		return;
	memmove(t->all + i + 1, t->all + i, (t->n++ - i) * sizeof(*t->all));
	t->all[i] = target;
}

void gn_targets_remove(struct gn_targets *t, uint32_t first, uint32_t n)
{
	t->n -= n;
	memmove(t->all + first, t->all + first + n, (t->n - first) * sizeof(*t->all));
}

static bool are_equal(const struct gn_targets *a, const struct gn_targets *b)
{
	return a->n == b->n && !memcmp(a->all, b->all, a->n * sizeof(*a->all));
}

bool gn_faults_equal(const struct gn_faults *a, const struct gn_faults *b)
{
	for (uint32_t i = 0; a->n == b->n && i < a->n; i++) {
		const struct gn_drawn_fault *x = &a->all[i], *y = &b->all[i];

		if (x->kind != y->kind || x->at != y->at || x->duration != y->duration ||
		    x->severity != y->severity || x->operation != y->operation ||
		    x->may_fail != y->may_fail || memcmp(&x->when, &y->when, sizeof(x->when)) ||
		    !are_equal(&x->targets, &y->targets) || !are_equal(&x->peers, &y->peers))
			return false;
	}
	return a->n == b->n;
}

const struct gn_group *gn_whole_group(const struct gn_topology *topology, const struct gn_targets *t,
				      uint32_t i)
{
	const struct gn_group *g = gn_group_of(topology, t->all[i]);
	const bool starts = t->all[i] == g->first && g->count > 1 && g->count <= t->n - i;

	return starts && t->all[i + g->count - 1] == g->first + g->count - 1 ? g : NULL;
}
