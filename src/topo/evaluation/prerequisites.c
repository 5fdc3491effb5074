/* SPDX-License-Identifier: MIT */
/* Determines whether a topology has what a check needs: suitable clients, states, events, members or
 * programs. */
#include <string.h>

#include "topo/check.h"
#include "topo/client.h"
#include "topo/states.h"

const struct gn_consistency_model *gn_prerequisite_model(enum gn_prerequisite what)
{
	return what >= GN_WITH_REGISTER ? &gn_models[what - GN_WITH_REGISTER] : NULL;
}

static bool provides(const struct gn_topology *t, const struct gn_client_plan *c, enum gn_prerequisite what)
{
	const struct gn_consistency_model *model = c->workload.model;

	if (model && model->has_transactions)
		return what == GN_WITH_CLIENT || model == gn_prerequisite_model(what);
	for (uint32_t i = 0; what == GN_WITH_REPLICAS && i < t->n_clients; i++)
		if (t->clients[i].workload.n_replicas > 1 && gn_share_history(c, &t->clients[i]))
			return true;
	return what == GN_WITH_CLIENT || (what == GN_WITH_MODEL && model) ||
	       (what == GN_WITH_VERIFY && (c->verify.exchange.kind || (model && model->accumulates))) ||
	       (model && model == gn_prerequisite_model(what));
}

static bool has_client(const struct gn_topology *t, const char *name, enum gn_prerequisite what)
{
	for (const struct gn_client_plan *c = t->clients; c && c < t->clients + t->n_clients; c++)
		if ((!name || !strcmp(c->name, name)) && provides(t, c, what))
			return true;
	return false;
}

static bool has_state(const struct gn_topology *t, const char *name, uint32_t max_leaders)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_program *program = t->nodes[v].program;

		for (uint32_t i = 0; program && i < program->n_states; i++)
			if ((!name || !strcmp(program->states[i].name, name)) &&
			    program->states[i].leaders <= max_leaders)
				return true;
	}
	return false;
}

static bool has_membership(const struct gn_topology *t)
{
	if (!t->gossip.n_members || !t->gossip.protocol || t->gossip.by_programs)
		return false;
	const struct gn_cluster cluster = gn_cluster_of(t);

	return gn_tracks_membership(t->gossip.protocol, &cluster);
}

bool gn_topology_has(const struct gn_topology *t, enum gn_prerequisite what, const char *name)
{
	if (what == GN_WITH_EVENTS || what == GN_WITH_MEMBERSHIP)
		return what == GN_WITH_EVENTS ? t->n_events : has_membership(t);
	if (what == GN_WITH_STATE || what == GN_WITH_LEADER)
		return has_state(t, name, what == GN_WITH_LEADER ? 1 : UINT32_MAX);
	return has_client(t, name, what);
}

/* The image of a container may have a health check. */
static bool shows_progress(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_program *p = t->nodes[v].program;

		if (p && (gn_program_has_ready_condition(p) || p->healthcheck || p->container ||
			  p->expect == GN_EXPECT_EXIT_0))
			return true;
	}
	return false;
}

bool gn_eventual_applies(const struct gn_topology *t, enum gn_eventual e)
{
	if (e == GN_EVENTUALLY_READY)
		return shows_progress(t);
	if (e == GN_EVENTUALLY_AGREED)
		return gn_topology_has(t, GN_WITH_MEMBERSHIP, NULL) ||
		       gn_topology_has(t, GN_WITH_STATE, NULL);
	return e == GN_EVENTUALLY_INFORMED ? t->n_events : t->n_clients;
}
