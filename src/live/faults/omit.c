/* SPDX-License-Identifier: MIT */
/* Omits later faults in the continuation of a replay. Removing them from the topology instead would change
 * how the run is prepared, and so its past. A fault that has begun still ends. */
#include "live/faults/injector.h"

void gn_live_faults_omit(struct gn_live_faults *c, const struct gn_omitted_faults *which)
{
	c->omitted = which;
	c->is_omitted = gn_alloc(c->o.topology->n_actions + 1u, sizeof(*c->is_omitted));
}

/* A restart repairs stopped nodes, and is a fault if there are none. */
static bool is_repair(const struct gn_live_faults *c, const struct gn_action *a)
{
	if (a->what == GN_ACTION_CLOCK || a->what == GN_ACTION_DISK)
		return !a->clock && !a->disk;
	for (uint32_t i = 0; a->what == GN_ACTION_RESTART && i < a->n_targets; i++)
		if (gn_nodes_lacks_process(c->o.nodes, a->targets[i]))
			return true;
	return gn_verbs[a->what].clears && a->what != GN_ACTION_RESTART;
}

static bool is_chosen(const struct gn_live_faults *c, const struct gn_action *a)
{
	for (uint32_t i = 0; i < c->omitted->n; i++)
		if (c->omitted->entries[i] == a->entry)
			return true;
	return c->omitted->all && a->entry && !is_repair(c, a);
}

bool gn_faults_omits(struct gn_live_faults *c, const struct queued *q)
{
	const struct gn_action *a = q->action;

	if (!c->omitted || q->plan || q->roll || q->is_armed || a->load)
		return false;
	bool *is_omitted = &c->is_omitted[GN_MIN(a->fault, c->o.topology->n_actions)];

	if (a->ends)
		return *is_omitted;
	if (!is_chosen(c, a))
		return false;
	GN_CLEANUP(gn_free_p) char *detail = gn_format("%s, entry %u", gn_action_name(a->what), a->entry);

	*is_omitted |= gn_action_lasts(a);
	gn_store_action(c->o.store, (int64_t)q->at, "omitted", "", detail, GN_ACTION_APPLIED);
	return true;
}
