/* SPDX-License-Identifier: MIT */
#include "store/service/largest_part.h"

enum standing { ABSENT, RUNNING, LEADING };

struct gn_largest_part {
	const struct gn_state_history *h;
	size_t applied; /* the number of separations that @apart follows from */
	/* The last result and what it followed from, by position in the history. */
	uint16_t *apart; /* a square matrix: how often the two nodes are separated; NULL if none ever are */
	uint8_t *standing;
	bool *chosen;
	/* Work space. */
	bool *undecided;
	size_t *conflicts; /* the undecided nodes from which a node is apart */
};

/* Apply the separation @s with the @sign 1, or take it back with -1. One blocked direction parts two nodes.
 */
static void apply(struct gn_largest_part *p, const struct gn_separation *s, int sign)
{
	const struct gn_state_history *h = p->h;
	const size_t src = gn_holder_from(h, s->src),
		     after = gn_is_holder(h, s->src) ? gn_holder_from(h, s->last + 1) : 0;

	for (size_t dst = gn_holder_from(h, s->first); dst < after; dst++)
		if (dst != src)
			p->apart[src * h->n + dst] = p->apart[dst * h->n + src] +=
				(uint16_t)(sign * s->change);
}

/* Return the undecided node with the fewest conflicts, preferably a leader, or SIZE_MAX if there is none. */
static size_t best_connected(const struct gn_largest_part *p)
{
	size_t best = SIZE_MAX;

	for (size_t i = 0; i < p->h->n; i++)
		if (p->undecided[i] &&
		    (best == SIZE_MAX || p->conflicts[i] < p->conflicts[best] ||
		     (p->conflicts[i] == p->conflicts[best] && p->standing[i] > p->standing[best])))
			best = i;
	return best;
}

/* Choose nodes that all reach each other. This greedy search finds the largest of disjoint parts. With
 * overlapping cuts, the problem is that of the maximum clique, and the result may be smaller. */
static void choose(struct gn_largest_part *p)
{
	const size_t n = p->h->n;

	for (size_t i = 0; i < n; i++) {
		p->chosen[i] = p->undecided[i] = p->standing[i] != ABSENT;
		p->conflicts[i] = 0;
		for (size_t k = 0; p->apart && k < n; k++)
			p->conflicts[i] += p->apart[i * n + k] && p->standing[k] != ABSENT;
	}
	for (size_t best; p->apart && (best = best_connected(p)) != SIZE_MAX;) {
		p->undecided[best] = false;
		for (size_t i = 0; i < n; i++) {
			if (!p->undecided[i] || !p->apart[best * n + i])
				continue;
			p->chosen[i] = p->undecided[i] = false;
			for (size_t k = 0; k < n; k++)
				p->conflicts[k] -= p->apart[i * n + k] != 0;
		}
	}
}

const bool *gn_largest_part_before(struct gn_largest_part *p, int64_t t)
{
	const struct gn_recorded_faults *f = p->h->faults;
	const size_t due = GN_BISECT(i, 0, f->n_separations, f->separations[i].t < t);
	bool changed = due != p->applied;

	while (p->applied < due)
		apply(p, &f->separations[p->applied++], 1);
	while (p->applied > due)
		apply(p, &f->separations[--p->applied], -1);
	for (size_t i = 0; i < p->h->n; i++) {
		const struct gn_state_change *c = gn_state_before(&p->h->nodes[i], t);
		const enum standing standing = c->is_leader ? LEADING : c->is_running ? RUNNING : ABSENT;

		changed |= standing != p->standing[i];
		p->standing[i] = (uint8_t)standing;
	}
	if (changed)
		choose(p);
	return p->chosen;
}

struct gn_largest_part *gn_largest_part_new(const struct gn_state_history *h)
{
	struct gn_largest_part *p = gn_alloc(1, sizeof(*p));

	p->h = h;
	p->apart = h->faults->n_separations ? gn_alloc(h->n * h->n, sizeof(*p->apart)) : NULL;
	p->standing = gn_alloc(h->n, sizeof(*p->standing));
	p->chosen = gn_alloc(h->n, sizeof(*p->chosen));
	p->undecided = gn_alloc(h->n, sizeof(*p->undecided));
	p->conflicts = gn_alloc(h->n, sizeof(*p->conflicts));
	return p;
}

struct gn_largest_part *gn_largest_part_free(struct gn_largest_part *p)
{
	if (!p)
		return NULL;
	free(p->apart);
	free(p->standing);
	free(p->chosen);
	free(p->undecided);
	free(p->conflicts);
	free(p);
	return NULL;
}
