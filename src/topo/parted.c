/* SPDX-License-Identifier: MIT */
#include "topo/parted.h"

#include <stdio.h>

#include "config/units.h"

bool gn_separates_nobody(const struct gn_topology *t, const struct gn_action *partition)
{
	uint32_t first = GN_NONE;

	for (uint32_t i = 0; i < t->n_groups; i++) {
		const struct gn_group *g = &t->groups[i];

		for (uint32_t v = g->first; v < g->first + g->count; v++) {
			if (!gn_is_end(g->kind) && gn_member_of(t, v) == GN_NONE)
				continue;
			if (first == GN_NONE)
				first = v;
			if (partition->part[v] != partition->part[first])
				return false;
		}
	}
	return true;
}

bool gn_parted_text(const struct gn_topology *t, char ret[GN_PARTED_TEXT])
{
	char at[GN_UNIT_TEXT];

	*ret = '\0';
	for (uint32_t i = 0; i < t->n_actions && !*ret; i++) {
		const struct gn_action *a = &t->actions[i];

		if (a->what == GN_ACTION_PARTITION && gn_separates_nobody(t, a))
			snprintf(ret, GN_PARTED_TEXT, "the partition %s%s " GN_SEPARATES_NOBODY,
				 a->after ? "after a command" : "at ",
				 a->after ? "" : gn_unit_format(GN_QUANTITY_DURATION, a->at, at));
	}
	return *ret;
}
