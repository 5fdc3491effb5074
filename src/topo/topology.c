/* SPDX-License-Identifier: MIT */
/* The lookups of topology.h that are not inline. */
#include "topo/names.h"
#include "topo/topology.h"

static void no_memory(const struct gn_cluster *cluster GN_UNUSED, struct gn_sizes *ret)
{
	*ret = (struct gn_sizes){ 0 };
}

const struct gn_protocol gn_programs_protocol = {
	.abi = GN_PROTOCOL_ABI,
	.name = "programs",
	.help = "the nodes' own programs spread the events",
	.sizes = no_memory,
};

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
