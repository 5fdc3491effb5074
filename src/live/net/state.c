/* SPDX-License-Identifier: MIT */
#include "live/net/state.h"

#include "live/net/services/ovs.h"

int gn_network_new(const struct gn_topology *t, struct gn_network **ret, struct gn_err *err)
{
	struct gn_network *net = *ret = malloc(sizeof(*net));

	if (!net)
		return gn_fail(err, -ENOMEM, "out of memory");
	*net = (struct gn_network){ .topology = t, .netns.switches = -1 };
	net->netns.nodes = malloc((t->n_nodes + 1) * sizeof(*net->netns.nodes));
	if (!net->netns.nodes)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < t->n_nodes; i++)
		net->netns.nodes[i] = -1;
	return 0;
}

struct gn_network *gn_network_free(struct gn_network *net)
{
	if (!net)
		return NULL;
	gn_daemons_done(&net->daemons);
	/* These namespaces go first, or the kernel searches them once for each other namespace. */
	if (net->shaper)
		net->shaper->ops->free(net->shaper);
	gn_close_p(&net->netns.switches);
	for (uint32_t i = 0; net->netns.nodes && i < net->topology->n_nodes; i++)
		gn_close_p(&net->netns.nodes[i]);
	gn_ovs_free(net->ovs);
	for (uint32_t i = 0; net->cables && i < net->topology->n_links; i++)
		gn_buffer_done(&net->cables[i].lost);
	free(net->cables);
	free(net->netns.nodes);
	free(net);
	return NULL;
}

int gn_network_netns(const struct gn_network *net, uint32_t node)
{
	if (!gn_is_local(net->topology, node))
		return -1;
	return gn_bridges(net->topology->nodes[node].kind) ? net->netns.switches : net->netns.nodes[node];
}

struct gn_daemons *gn_network_daemons(struct gn_network *net)
{
	return &net->daemons;
}

gn_dur gn_network_phase_time(const struct gn_network *net, enum gn_build_phase phase)
{
	return net->phase_time[phase];
}

void gn_network_tell_agents(const struct gn_network *net, struct gn_network_change n)
{
	if (net->notify)
		net->notify(net->notify_context, &n);
}
