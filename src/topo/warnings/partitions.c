/* SPDX-License-Identifier: MIT */
#include "topo/warnings/partitions.h"

#include <stdio.h>

#include "config/units.h"

bool gn_separates_nodes(const struct gn_topology *t, const struct gn_reachability *r, bool routers)
{
	uint32_t count[GN_REACH_CLASSES] = { 0 };

	for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++)
		for (uint32_t v = g->first; !gn_bridges(g->kind) && v < g->first + g->count; v++)
			count[r->class_of[v]] +=
				routers || gn_is_end_host(g->kind) || gn_member_of(t, v) != GN_NONE;
	for (uint32_t a = 0; a < r->n_classes; a++)
		for (uint32_t b = 0; b < r->n_classes; b++)
			if (r->blocked[a * r->n_classes + b] && count[a] && count[b] > (a == b))
				return true;
	return false;
}

bool gn_partition_warning(const struct gn_topology *t, char ret[GN_PARTITION_TEXT])
{
	char at[GN_UNIT_TEXT];

	*ret = '\0';
	for (uint32_t i = 0; i < t->n_actions && !*ret; i++) {
		const struct gn_action *a = &t->actions[i];

		if (a->sides && !gn_separates_nodes(t, &a->sides->reach, false))
			snprintf(ret, GN_PARTITION_TEXT, "the %s %s%s " GN_SEPARATES_NO_HOSTS,
				 gn_action_name(a->what), a->after ? "after a command" : "at ",
				 a->after ? "" : gn_unit_format(GN_QUANTITY_DURATION, a->at, at));
	}
	return *ret;
}
