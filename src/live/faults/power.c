/* SPDX-License-Identifier: MIT */
#include "live/faults/power.h"

#include "live/net/connections.h"

bool gn_faults_link_is_down(const struct gn_live_faults *c, uint32_t link)
{
	const uint32_t *ends = c->o.topology->links[link].node;

	return gn_active_faults_link_down(c->in_force, link) ||
	       gn_active_faults_powered_off(c->in_force, ends[0]) ||
	       gn_active_faults_powered_off(c->in_force, ends[1]);
}

int gn_faults_switch_links(struct gn_live_faults *c, uint32_t node, bool down, struct gn_err *err)
{
	const struct gn_node *v = &c->o.topology->nodes[node];
	GN_CLEANUP(gn_free_p) uint32_t *links = calloc(v->n_ports + 1u, sizeof(*links));
	uint32_t n = 0;

	if (!links)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < v->n_ports; i++) {
		links[n] = c->o.topology->ports[v->first_port + i].link;
		n += gn_faults_link_is_down(c, links[n]) == down;
	}
	c->has_cut |= n > 0;
	return n ? gn_network_down(c->o.network, links, n, down, err) : 0;
}

/* The processes are paused first, so that they cannot react to the removal of their connections. */
int gn_faults_power_off(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	struct gn_nodes *nodes = c->o.nodes;
	int r = gn_faults_switch_links(c, node, true, err);

	if (r == 0)
		r = gn_supervisors_switch_power(c->o.supervisors, node, false, err);
	if (r < 0)
		return r;
	gn_nodes_pause(nodes, node);
	gn_connections_forget(c->o.network, node, false, NULL); /* power-on removes what is left */
	gn_nodes_kill_leaving(nodes, node);
	gn_nodes_kill(nodes, node);
	return 0;
}

int gn_faults_power_on(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	gn_nodes_finish(c->o.nodes, node);
	int r = gn_connections_forget(c->o.network, node, true, err);

	if (r == 0)
		r = gn_faults_switch_links(c, node, false, err);
	return r < 0 ? r : gn_supervisors_switch_power(c->o.supervisors, node, true, err);
}
