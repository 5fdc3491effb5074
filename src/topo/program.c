/* SPDX-License-Identifier: MIT */
/* Answers questions about the plan of a node's program: which health statuses it can have, which of its
 * conditions other programs wait for, and which variables it defines. */
#include <string.h>

#include "topo/disk.h"
#include "topo/topology.h"

const char *gn_health_name(enum gn_health_status status)
{
	static const char *const names[GN_HEALTH_STATUSES] = { "starting", "healthy", "unhealthy" };

	return names[status];
}

bool gn_is_health_name(const char *value)
{
	for (enum gn_health_status s = 0; s < GN_HEALTH_STATUSES; s++)
		if (!strcmp(value, gn_health_name(s)))
			return true;
	return false;
}

struct gn_awaited gn_awaited_in(const struct gn_topology *t, uint32_t node)
{
	unsigned conditions = 0;
	bool required = false;

	for (uint32_t g = 0; t->nodes[node].program->is_awaited && g < t->n_groups; g++) {
		const struct gn_program *other = gn_group_program(t, &t->groups[g]);

		for (uint32_t i = 0; other && i < other->n_dependencies; i++) {
			const struct gn_dependency *d = &other->dependencies[i];

			if (node - d->first >= d->count)
				continue;
			conditions |= 1u << d->condition;
			required |= d->required;
		}
	}
	return (struct gn_awaited){ conditions, conditions && !required };
}

bool gn_program_defines(const struct gn_program *program, const char *name)
{
	for (uint32_t i = 0; program && i < program->n_environment; i++)
		if (!strcmp(program->environment[i].name, name))
			return true;
	return false;
}

bool gn_has_real_disk(const struct gn_topology *t, uint32_t node)
{
	return t->nodes && t->nodes[node].program && t->nodes[node].program->disk;
}

bool gn_any_real_disk(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_has_real_disk(t, v))
			return true;
	return false;
}
