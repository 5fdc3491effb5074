/* SPDX-License-Identifier: MIT */
/* The nodes that the selectors of a schedule entry, such as {state: leader}, have chosen during a run. */
#ifndef GN_TOPO_SCHEDULE_CHOICE_H
#define GN_TOPO_SCHEDULE_CHOICE_H

#include "topo/names.h"

struct gn_chosen {
	const char *label;     /* the selector in words, such as "leader" or "random follower" */
	const uint32_t *nodes; /* in ascending order */
	uint32_t n;
};

struct gn_choice {
	const char *label;	    /* the labels of all selectors */
	const char *names;	    /* the nodes of all selectors, such as "n1, n4; n2" */
	const struct gn_chosen *of; /* by selector, in the order of the entry */
	uint32_t n;
};

/* Return the label of the first selector that chose @node, or NULL. @c may be NULL. */
static inline const char *gn_chosen_as(const struct gn_choice *c, uint32_t node)
{
	for (uint32_t i = 0; c && i < c->n; i++)
		if (bsearch(&node, c->of[i].nodes, c->of[i].n, sizeof(node), gn_compare_ids))
			return c->of[i].label;
	return NULL;
}

#endif
