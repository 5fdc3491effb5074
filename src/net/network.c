/* SPDX-License-Identifier: MIT */
#include "net/internal.h"
#include "net/ovs.h"
#include "topo/check.h"

bool gn_network_is_shaped(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_links; i++)
		if (gn_shape_is_set(&t->links[i].shape[0]) || gn_shape_is_set(&t->links[i].shape[1]))
			return true;
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_SET)
			return true;
	return false;
}

bool gn_network_has_switch(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_nodes; i++)
		if (gn_bridges(t->nodes[i].kind))
			return true;
	return false;
}

bool gn_network_is_shared(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_nodes; i++)
		if (t->nodes[i].shared)
			return true;
	return false;
}

bool gn_network_is_cut(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_DOWN || t->actions[i].what == GN_ACTION_PARTITION)
			return true;
	return t->capture || gn_any_check_pings(t);
}

int gn_network_build(const struct gn_topology *t, gn_network_progress *progress, void *context,
		     struct gn_network **ret, struct gn_err *err)
{
	return gn_network_build_steps(t, progress, context, NULL, ret, err);
}

struct gn_network *gn_network_free(struct gn_network *net)
{
	if (!net)
		return NULL;
	gn_daemons_done(&net->daemons);
	gn_close_p(&net->switches); /* first: else the kernel searches it for each of the others */
	for (uint32_t i = 0; net->nodes && i < net->topology->n_nodes; i++)
		gn_close_p(&net->nodes[i]);
	gn_ovs_free(net->ovs);
	gn_cut_free(net->cut);
	gn_network_forget_cables(net);
	gn_close_p(&net->numbers);
	gn_shapes_done(&net->shapes);
	free(net->nodes);
	free(net);
	return NULL;
}

int gn_network_netns(const struct gn_network *net, uint32_t node)
{
	return gn_bridges(net->topology->nodes[node].kind) ? net->switches : net->nodes[node];
}

struct gn_daemons *gn_network_daemons(struct gn_network *net)
{
	return &net->daemons;
}

gn_dur gn_network_took(const struct gn_network *net, enum gn_build_phase phase)
{
	return net->took[phase];
}
