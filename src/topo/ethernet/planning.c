/* SPDX-License-Identifier: MIT */
/* Turns the plan for `lan: direct` into that of an Ethernet network: sets up the nodes, runs the planning
 * steps, checks the network's size, and discards what no longer applies. The broadcast domains are computed
 * before the run, because missing addresses and routes, the need for STP and most configuration errors follow
 * from them. */
#include "topo/ethernet/planning.h"

#include <inttypes.h>

enum {
	INTERFACES_MAX = 20000,
	SWITCH_PORTS_MAX = 1023, /* limit of a Linux bridge */
	LARGE_SEGMENT = 200,	 /* hosts per segment above which ARP traffic causes a warning */
};

static void find_entries(struct gn_eth_planner *ep)
{
	struct gn_planning *p = ep->p;
	const struct gn_raw_node *entries = p->raw->nodes.items;
	struct gn_raw_node *defaults = gn_planning_array(ep->p, 1, sizeof(*defaults));

	ep->nodes = gn_planning_array(ep->p, p->t.n_nodes, sizeof(*ep->nodes));
	ep->e->setups = gn_planning_array(ep->p, p->t.n_nodes, sizeof(*ep->e->setups));
	gn_schema_walk_as(&gn_node_schema, NULL, defaults, &p->arena, p->diag);
	defaults->raw.loc = gn_planning_start(p);
	for (uint32_t g = 0; g < p->t.n_groups; g++) {
		const struct gn_raw_node *raw = g < p->raw->nodes.n ? &entries[g] : defaults;

		gn_eth_check_kinds(ep, &gn_node_schema, raw, p->groups[g].first);
		for (uint32_t k = 0; k < p->groups[g].count; k++)
			ep->nodes[p->groups[g].first + k] = raw;
	}
}

static void set_up_nodes(struct gn_eth_planner *ep)
{
	const uint32_t most = GN_MIN(INTERFACES_MAX, 2 * ep->p->limits->links);
	uint64_t interfaces = 0;

	for (uint32_t v = 0; v < ep->p->t.n_nodes; v++) {
		const struct gn_node *n = &ep->p->nodes[v];
		const struct gn_raw_node *raw = ep->nodes[v];

		ep->e->setups[v] = (struct gn_setup){
			.n_interfaces = n->n_ports + raw->interfaces.n,
			.forwards = raw->forwards.at ? raw->forwards.number : gn_forwards(n->kind),
			.dns = raw->dns.number,
			.stp = (enum gn_stp)raw->stp.number,
			.priority = (uint16_t)raw->priority.number,
		};
		interfaces += ep->e->setups[v].n_interfaces;
		if (gn_bridges(n->kind) && n->n_ports > SWITCH_PORTS_MAX)
			gn_eth_error(ep, raw->raw.loc,
				     "switch %s has %u links, but \"lan: ethernet\" "
				     "allows %d; use several switches, or \"lan: direct\"",
				     n->name, n->n_ports, SWITCH_PORTS_MAX);
	}
	if (interfaces > most)
		gn_eth_error(ep, gn_planning_start(ep->p),
			     "\"lan: ethernet\" allows at most %u interfaces (two "
			     "per link); use fewer links, or \"lan: direct\"",
			     most);
	ep->e->n_interfaces = (uint32_t)interfaces;
}

/* Estimate the cost of ARP: each pair of hosts needs one request, which is broadcast to the whole segment. */
static void count_neighbors(struct gn_eth_planner *ep)
{
	const struct gn_segment *largest = ep->segments;

	for (const struct gn_segment *g = ep->segments; g < ep->segments + ep->e->n_segments; g++) {
		if (g->n && g->members[0]->on_network)
			continue;
		ep->e->neighbors += (uint64_t)g->n * g->n - g->n;
		ep->e->largest_segment = GN_MAX(ep->e->largest_segment, g->n);
		largest = g->n > largest->n ? g : largest;
	}
	const uint64_t n = ep->e->largest_segment, pairs = (n * n - n) / 2;

	if (n > LARGE_SEGMENT)
		gn_eth_warn(ep, largest->members[n / 2]->place,
			    "%" PRIu64 " hosts share a broadcast domain: all-to-all traffic needs "
			    "%" PRIu64 " ARP requests, %" PRIu64 " million copies (about 2 s of CPU per "
			    "million) and %" PRIu64 " neighbor entries; \"lan: direct\" avoids ARP",
			    n, pairs, pairs * n / 1000000, 2 * pairs);
}

/* Packets take the same paths as with `lan: direct` if the file only adds firewalls and has no loop of
 * switches. */
static void keep_paths_for_simulator(struct gn_eth_planner *ep)
{
	const struct gn_planning *p = ep->p;
	bool same = ep->e->only_drops && !ep->e->own_addresses;

	for (uint32_t i = 0; i < p->t.n_links; i++)
		same &= !p->links[i].blocked;
	if (same)
		ep->e->direct_nodes =
			gn_planning_copy(ep->p, p->nodes, p->t.n_nodes, p->t.n_nodes, sizeof(*p->nodes));
}

/* Discard the spanning tree and the routes planned for `lan: direct`. Ethernet switches compute their own
 * tree at run time. */
static void discard_direct_plan(struct gn_eth_planner *ep)
{
	struct gn_planning *p = ep->p;

	for (uint32_t i = 0; i < p->t.n_links; i++)
		p->links[i].blocked = false;
	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		p->nodes[v].uplink = GN_NONE;
		p->nodes[v].n_routes = 0;
	}
	p->t.n_routes = 0;
}

void gn_planning_ethernet(struct gn_planning *p)
{
	static void (*const steps[])(struct gn_eth_planner *) = {
		find_entries,		gn_eth_net_sites,	  set_up_nodes,
		gn_eth_ports,		gn_eth_net_interfaces,	  gn_eth_devices,
		gn_eth_segments,	gn_eth_dhcp_ranges,	  gn_eth_assign_addresses,
		gn_eth_check_addresses, gn_eth_check_realms,	  gn_eth_explicit_routes,
		gn_eth_uplinks,		gn_eth_static_routes,	  gn_eth_services,
		gn_eth_dhcp_options,	gn_eth_source_tables,	  gn_eth_net_routes,
		count_neighbors,	keep_paths_for_simulator, discard_direct_plan,
	};
	struct gn_eth_planner ep = { .p = p, .e = p->ethernet };

	for (size_t i = 0; ep.e && i < GN_ARRAY_LEN(steps) && !gn_diag_has_errors(p->diag); i++)
		steps[i](&ep);
}
