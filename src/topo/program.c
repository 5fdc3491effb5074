/* SPDX-License-Identifier: MIT */
/* Lookups in the settings of programs: health, dependencies, environment and sysctls. */
#include <ctype.h>
#include <string.h>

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

bool gn_sysctl_is_simulated(const struct gn_sysctl *s)
{
	return !strcmp(s->path, GN_SYSCTL_SLOW_START_AFTER_IDLE) || !strcmp(s->path, GN_SYSCTL_TCP_WMEM);
}

bool gn_sysctl_read_numbers(const char *text, uint32_t index, uint64_t *ret)
{
	char *end;

	for (uint32_t i = 0; isdigit((unsigned char)*(text += strspn(text, " \t"))); i++, text = end) {
		const uint64_t number = strtoull(text, &end, 0);

		if (i == index)
			*ret = number;
	}
	return !*text;
}

const char *gn_sysctl_value(const struct gn_sysctl *list, const char *path)
{
	for (; list && list->name; list++)
		if (!strcmp(list->path, path))
			return list->value;
	return NULL;
}

uint64_t gn_sysctl_number(const struct gn_sysctl *list, const char *path, uint32_t index, uint64_t otherwise)
{
	const char *text = gn_sysctl_value(list, path);

	if (text)
		gn_sysctl_read_numbers(text, index, &otherwise);
	return otherwise;
}
