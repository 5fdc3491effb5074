/* SPDX-License-Identifier: MIT */
/* Derives the properties of a planned action: whether its fault lasts, which action ends that fault, and
 * whether netem can apply it. */
#include "topo/schedule/actions.h"

#include "link/pair_rules.h"
#include "util/util.h"

bool gn_action_lasts(const struct gn_action *a)
{
	const bool is_normal =
		(a->what == GN_ACTION_CLOCK || a->what == GN_ACTION_DISK) && !a->clock && !a->disk;

	return !a->ends && !a->selection && !is_normal && gn_has_word(gn_verbs[a->what].accepts ?: "", "for");
}

struct gn_action gn_action_end(const struct gn_action *a, gn_time at)
{
	struct gn_action end = *a;

	end.what = gn_verbs[a->what].inverse;
	end.at = at;
	end.ends = true;
	end.wipes = end.expects_crash = false;
	end.loses = 0;
	end.ip = 0;
	end.values = NULL;
	end.value = a->what == GN_ACTION_DOWN ? a->value : 0;
	end.detail = "clear";
	return end;
}

const char *gn_actions_beyond_netem(const struct gn_action *actions, uint32_t n)
{
	const char *key = NULL;

	for (const struct gn_action *a = actions; !key && n--; a++) {
		if (a->rule)
			return a->rule->port ? "faults on one port"
					     : "\"set\" between hosts that have no link";
		for (uint32_t i = 0; !key && a->what == GN_ACTION_SET && i < a->n_targets; i++)
			key = gn_shape_beyond_netem(&a->values[i]);
	}
	return key;
}
