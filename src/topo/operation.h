/* SPDX-License-Identifier: MIT */
/* The plan of `operations:`, which are the user's own commands that serve as faults. */
#pragma once

#include "topo/topology.h"

struct gn_user_operation {
	const char *name;
	const uint32_t *nodes; /* in ascending order */
	uint32_t n_nodes;
	bool has_undo;
};

/* Return the index in t->commands of the command that performs or @undoes @o. */
static inline uint32_t gn_operation_command(const struct gn_topology *t, const struct gn_user_operation *o,
					    bool undoes)
{
	return t->n_commands + 2 * (uint32_t)(o - t->operations) + undoes;
}
