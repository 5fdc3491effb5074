/* SPDX-License-Identifier: MIT */
/* Resolves names in a topology: that of a node to its ID, and those of two hosts or groups to the entries of
 * the matrix between them. */
#include "topo/names.h"
#include "topo/topology.h"

uint32_t gn_topology_find(const struct gn_topology *t, const char *name)
{
	const struct gn_names *names = t->names;
	const struct gn_name *found = gn_names_find(names, name);
	uint32_t number;

	if (found)
		return found->group || found->only ? GN_NONE : found->first;
	found = gn_names_group_of(names, name, &number);
	return found ? found->first + number - 1 : GN_NONE;
}

uint32_t gn_matrix_select(const struct gn_matrix *m, const struct gn_name *from, const struct gn_name *to,
			  uint32_t *ret)
{
	uint32_t n = 0;

	for (uint32_t a = m->class_of[from->first]; m->first[a] < from->first + from->count; a++)
		for (uint32_t b = m->class_of[to->first]; m->first[b] < to->first + to->count; b++) {
			if (!gn_pair_is_used(m, a * m->n_classes + b))
				continue;
			if (ret)
				ret[n] = a * m->n_classes + b;
			n++;
		}
	return n;
}
