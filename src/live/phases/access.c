/* SPDX-License-Identifier: MIT */
/* The callbacks through which the control socket and `gossipnet exec` reach a running network. */
#include "live/control/exec_server.h"
#include "live/phases/emulation.h"

int gn_emulation_netns(void *context, const char *name, struct gn_err *err)
{
	const struct emulation *e = context;
	uint32_t node;

	if (!e->wired)
		return gn_fail(err, -EAGAIN, "the network's nodes are not available now");
	const int r = gn_node_find(e->t, name, &node, err);

	if (r == 0 && gn_bridges(e->t->nodes[node].kind))
		gn_network_expose_switches(e->net);
	return r < 0 ? r : gn_network_netns(e->net, node);
}

int gn_emulation_program(void *context, const char *name)
{
	const struct emulation *e = context;
	uint32_t node;
	int fd = -1;

	if (gn_node_find(e->t, name, &node, NULL) == 0 &&
	    GN_FEATURES_TRY(e->o->features, open_mounts, node, &fd))
		return fd;
	return gn_nodes_program_mntns(&e->nodes, name);
}

int gn_emulation_request(void *context, const char *text, struct gn_acted *ret, struct gn_err *err)
{
	const struct emulation *e = context;
	const int r = gn_now() < e->start ? 0 : GN_FEATURES_TRY(e->o->features, answer, text, ret, err);

	return r ? GN_MIN(r, 0) : gn_live_faults_manual(e->faults, text, ret, err);
}

int gn_emulation_exec_server(struct emulation *e, struct gn_channel *channel,
			     const struct gn_machine_clock *clock, struct gn_exec_server **ret,
			     struct gn_err *err)
{
	const bool is_outside = e->o->replay.is_outside;
	const struct gn_exec_server_options o = { .channel = channel,
						  .netns = gn_emulation_netns,
						  .program = is_outside ? NULL : gn_emulation_program,
						  .context = e,
						  .topology = is_outside ? NULL : e->t,
						  .hosts = e->hosts,
						  .clock = clock,
						  .serves_debugger = e->o->replay.stops };

	return gn_exec_server_new(&o, ret, err);
}
