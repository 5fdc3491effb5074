/* SPDX-License-Identifier: MIT */
#include "topo/ethernet/planning.h"

#include <inttypes.h>
#include <string.h>

/* Checks that the addresses of each interface are consistent with those of its neighbors. */

/* If a segment member shares no subnet with any other member, return one of the others; otherwise return
 * NULL. One shared subnet is enough, because a router may have subnets without hosts. */
static const struct gn_interface *find_mismatch(const struct gn_segment *g, uint32_t member, int family)
{
	const struct gn_interface *i = g->members[member], *mismatch = NULL;

	for (uint32_t back = 1; back < g->n; back++) {
		const struct gn_interface *other = g->members[(member + g->n - back) % g->n];

		for (uint32_t k = 0; k < other->n_ips; k++) {
			const struct gn_ip *ip = &other->ips[k];

			if (ip->family != family || gn_ip_is_link_local(ip))
				continue;
			if (gn_interface_ip_near(i, ip))
				return NULL;
			mismatch = mismatch ? mismatch : other;
		}
	}
	return mismatch;
}

static void check_networks(struct gn_eth_planner *ep, const struct gn_segment *g, int family)
{
	for (uint32_t m = g->n; m-- > 0;) {
		const struct gn_interface *i = g->members[m];
		const struct gn_ip *ip = gn_interface_ip(i, family);
		const bool alone = !ip || ip->bits == 8 * gn_ip_size(ip) || gn_ip_is_link_local(ip);
		const struct gn_interface *other = alone ? NULL : find_mismatch(g, m, family);

		if (!other)
			continue;
		gn_eth_strict_error(ep, gn_eth_place_of_ip(ep, i),
				    "%s of %s is not in the same subnet as %s of its "
				    "neighbor %s; give both the same prefix",
				    GN_PREFIX(ip), gn_eth_name(ep, i->node),
				    GN_PREFIX(gn_interface_ip(other, family)), gn_eth_name(ep, other->node));
		return;
	}
}

static void check_mac(struct gn_eth_planner *ep, const struct gn_interface *i, const struct gn_yaml *y)
{
	const struct gn_segment *g = &ep->segments[i->segment];
	char text[GN_MAC_TEXT];

	for (uint32_t m = 0; m < g->n; m++) {
		const struct gn_interface *other = g->members[m];

		if (other->node == i->node || memcmp(other->mac, i->mac, sizeof(i->mac)) ||
		    (other > i && gn_eth_raw(ep, other)->mac.at))
			continue;
		gn_eth_strict_error(
			ep, y->loc, "MAC address %s is already used by %s; give %s a different one",
			gn_mac_text(i->mac, text), gn_eth_name(ep, other->node), gn_eth_name(ep, i->node));
		return;
	}
}

static void check_tunnel(struct gn_eth_planner *ep, const struct gn_interface *i,
			 const struct gn_raw_interface *raw)
{
	const struct gn_interface *local = gn_eth_find_in_node(ep, i->node, &i->local);
	const char *name = gn_eth_name(ep, i->node);

	if (raw->local.at && (!local || local == i))
		gn_eth_strict_error(ep, raw->local.at->loc,
				    "%s has no address %s outside the tunnel; use the "
				    "address of one of its links",
				    name, GN_IP(&i->local));
	for (uint32_t k = 0; k < i->n_remotes; k++) {
		const struct gn_ip *remote = &i->remotes[k];

		if (remote->bytes[0] >= 224)
			gn_eth_error(ep, raw->remote.at->loc,
				     "tunnel remote %s is a multicast address; list "
				     "the endpoints' addresses",
				     GN_IP(remote));
		else if (gn_eth_find_in_node(ep, i->node, remote))
			gn_eth_strict_error(ep, raw->remote.at->loc,
					    "the tunnel of %s leads to its own address %s; use "
					    "the other endpoint's address",
					    name, GN_IP(remote));
		else if (gn_eth_find_egress(ep, i->node, remote) == i)
			gn_eth_strict_error(ep, raw->remote.at->loc,
					    "tunnel remote %s is routed through the tunnel "
					    "itself; use an outer address",
					    GN_IP(remote));
	}
}

static void check_interface(struct gn_eth_planner *ep, const struct gn_interface *i)
{
	const struct gn_raw_interface *raw = gn_eth_raw(ep, i);

	if (raw->mac.at)
		check_mac(ep, i, raw->mac.at);
	if (gn_is_tunnel(i))
		check_tunnel(ep, i, raw);
	if (gn_interface_ip(i, AF_INET6) && i->mtu && i->mtu < GN_IPV6_MTU_MIN)
		gn_eth_error(ep, gn_eth_place_of_ip(ep, i),
			     "mtu %u on %s is too small for IPv6; use at least %d", i->mtu,
			     gn_eth_name(ep, i->node), GN_IPV6_MTU_MIN);
}

static void eth_check_addresses(struct gn_eth_planner *ep)
{
	for (uint32_t k = 0; k < ep->e->n_interfaces; k++)
		check_interface(ep, &ep->e->interfaces[k]);
	for (uint32_t s = 0; ep->e->own_addresses && s < ep->e->n_segments; s++) {
		check_networks(ep, &ep->segments[s], AF_INET);
		check_networks(ep, &ep->segments[s], AF_INET6);
	}
}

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
	struct gn_node *copy = same ? gn_planning_array(ep->p, p->t.n_nodes, sizeof(*copy)) : NULL;

	for (uint32_t v = 0; copy && v < p->t.n_nodes; v++)
		copy[v] = p->nodes[v];
	ep->e->direct_nodes = copy;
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

int gn_planning_ethernet(struct gn_planning *p)
{
	static void (*const steps[])(struct gn_eth_planner *) = {
		find_entries,	     gn_eth_net_sites,	       set_up_nodes,
		gn_eth_ports,	     gn_eth_net_interfaces,    gn_eth_devices,
		gn_eth_segments,     gn_eth_dhcp_ranges,       gn_eth_assign_addresses,
		eth_check_addresses, gn_eth_check_realms,      gn_eth_explicit_routes,
		gn_eth_uplinks,	     gn_eth_static_routes,     gn_eth_services,
		gn_eth_dhcp_options, gn_eth_source_tables,     gn_eth_net_routes,
		count_neighbors,     keep_paths_for_simulator, discard_direct_plan,
	};
	struct gn_eth_planner ep = { .p = p, .e = p->ethernet };

	for (size_t i = 0; ep.e && i < GN_ARRAY_LEN(steps) && !gn_diag_has_errors(p->diag); i++)
		steps[i](&ep);
	return 0;
}
