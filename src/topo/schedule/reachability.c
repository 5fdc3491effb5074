/* SPDX-License-Identifier: MIT */
/* Operations on struct gn_reachability, the matrix that says which classes of nodes can send to which. */
#include <string.h>

#include "topo/schedule/active_faults.h"
#include "util/util.h"

bool gn_is_division(const struct gn_reachability *r)
{
	for (uint32_t a = 0; a < r->n_classes; a++)
		for (uint32_t b = 0; b < r->n_classes; b++)
			if (r->blocked[a * r->n_classes + b] != (a != b))
				return false;
	return true;
}

void gn_reach_copy_init(struct gn_reach_copy *c, uint32_t n_nodes)
{
	*c = (struct gn_reach_copy){ .n_nodes = n_nodes,
				     .class_of = gn_alloc(n_nodes, 1),
				     .blocked = gn_alloc(GN_REACH_CLASSES, GN_REACH_CLASSES) };
	c->reach = (struct gn_reachability){ 1, c->class_of, c->blocked };
}

void gn_reach_copy_done(struct gn_reach_copy *c)
{
	free(c->class_of);
	free(c->blocked);
	*c = (struct gn_reach_copy){ .n_nodes = 0 };
}

static bool clear(struct gn_reach_copy *c)
{
	if (c->reach.n_classes == 1 && !c->blocked[0])
		return false;
	memset(c->class_of, 0, c->n_nodes);
	c->reach.n_classes = 1;
	c->blocked[0] = 0;
	return true;
}

bool gn_reach_copy_set(struct gn_reach_copy *c, const struct gn_reachability *r)
{
	if (!r)
		return clear(c);
	const size_t size = (size_t)r->n_classes * r->n_classes;

	if (c->reach.n_classes == r->n_classes && !memcmp(c->blocked, r->blocked, size) &&
	    !memcmp(c->class_of, r->class_of, c->n_nodes))
		return false;
	c->reach.n_classes = r->n_classes;
	memcpy(c->class_of, r->class_of, c->n_nodes);
	memcpy(c->blocked, r->blocked, size);
	return true;
}

/* Each class of the result is a pair of one class of each operand that some node has. */
int gn_reach_copy_add(struct gn_reach_copy *c, const struct gn_reachability *r)
{
	const uint32_t n_own = c->reach.n_classes, n_other = r->n_classes;
	GN_CLEANUP(gn_free_p)
	uint16_t *number = gn_alloc((size_t)n_own * n_other, sizeof(*number)); /* from 1 */
	GN_CLEANUP(gn_free_p) uint8_t *before = gn_memdup(c->blocked, (size_t)n_own * n_own);
	uint8_t own[GN_REACH_CLASSES], other[GN_REACH_CLASSES];
	uint32_t n = 0;

	for (uint32_t v = 0; v < c->n_nodes; v++) {
		uint16_t *at = &number[c->class_of[v] * n_other + r->class_of[v]];

		if (*at)
			continue;
		if (n == GN_REACH_CLASSES)
			return -E2BIG;
		own[n] = c->class_of[v];
		other[n] = r->class_of[v];
		*at = (uint16_t)++n;
	}
	for (uint32_t v = 0; v < c->n_nodes; v++)
		c->class_of[v] = (uint8_t)(number[c->class_of[v] * n_other + r->class_of[v]] - 1);
	for (uint32_t a = 0; a < n; a++)
		for (uint32_t b = 0; b < n; b++)
			c->blocked[a * n + b] =
				before[own[a] * n_own + own[b]] | r->blocked[other[a] * n_other + other[b]];
	c->reach.n_classes = n;
	return 0;
}
