/* SPDX-License-Identifier: MIT */
#include "topo/schedule/components.h"

#include <string.h>

#include "topo/graph.h"
#include "topo/addresses.h"
#include "topo/hosts.h"
#include "topo/networks.h"
#include "topo/paths.h"

enum { ALL_PPM = 1000000 };

/* The nodes that pass a packet on where the plan does not determine its path. */
enum relays { SWITCHES, SWITCHES_AND_ROUTERS };

struct gn_components {
	const struct gn_topology *t;
	struct gn_paths paths;	 /* used with `lan: direct` */
	struct gn_owner *owners; /* used with `lan: ethernet` */
	uint32_t n_owners;
	bool has_all_routes; /* in an Ethernet, a node lacks each route that the plan does not give it */
	bool **reached;	     /* in an Ethernet, the results of walk(), by 2 * node + enum relays */
	bool *shares;	     /* by node: it is a sidecar or has one */
	bool *failed;	     /* by link direction, or by path in an ideal network: no packet passes */
	bool any_failed;
	bool *unplugged;	    /* by link: it has no carrier; NULL unless a node fails over */
	struct gn_reach_copy cuts;  /* the partition and the cuts */
	struct gn_pair_rules rules; /* empty unless one of them loses every packet */
	bool is_division;	    /* without failed links, the classes of @cuts are the components */
	/* By node: a union-find forest of the nodes that working links connect (an island), and at each
	 * root the first member of the island that has no component yet. */
	uint32_t *island, *first;
	/* By member: the next such member of its island; the queue of the search; component numbers. */
	uint32_t *next, *queue, *number;
	/* By member: its label if no member is absent. Absent members only divide these components further,
	 * so they replace the islands until the links or the partition change. */
	uint32_t *whole;
	bool whole_known;
};

/* ---- links and paths ---- */

/* netem forwards a packet that it chooses for both loss and duplication. */
static bool loses_all(const struct gn_shape *s)
{
	return !s->duplicate_ppm &&
	       (s->loss_model == GN_LOSS_RANDOM ? s->loss_ppm == ALL_PPM : gn_shape_mean_loss(s) >= 1);
}

static bool forwards(const struct gn_topology *t, uint32_t node)
{
	return t->ethernet ? t->ethernet->setups[node].forwards : gn_forwards(gn_group_of(t, node)->kind);
}

/* A host that forwards packets counts as a router. */
static bool is_down(const struct gn_topology *t, const struct gn_active_faults *f, uint32_t link)
{
	for (const uint32_t *v = t->links[link].node; t->ethernet && v < t->links[link].node + 2; v++)
		if (forwards(t, *v) && gn_active_faults_powered_off(f, *v))
			return true;
	return gn_active_faults_link_down(f, link);
}

bool gn_may_change_reach(const struct gn_topology *t, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	for (uint32_t i = 0; gn_switches_power(a) && i < a->n_targets; i++)
		if (gn_forwards(gn_group_of(t, a->targets[i])->kind) || forwards(t, a->targets[i]))
			return true;
	if (kind == GN_FAULT_SET || kind == GN_FAULT_PAIR)
		return a->fields & (GN_SHAPE_LOSS | GN_SHAPE_DUPLICATE) && !(a->rule && a->rule->port);
	return kind == GN_FAULT_DOWN || kind == GN_FAULT_PARTITION || kind == GN_FAULT_CUT;
}

static bool has_failed(const struct gn_topology *t, const struct gn_active_faults *f, uint32_t direction)
{
	struct gn_shape now;

	if (t->matrix && !gn_pair_is_used(t->matrix, direction))
		return false;
	if (gn_is_pairwise(t) ? t->call_loss_ppm == ALL_PPM : f && is_down(t, f, direction / 2))
		return true;
	if (f && gn_active_fault_at(f, GN_FAULT_SET, direction) &&
	    !gn_active_faults_shape(f, direction, 0, &now, NULL))
		return loses_all(&now);
	now = gn_written_shape(t, direction);
	return loses_all(&now);
}

static uint8_t side_of(const struct gn_components *c, uint32_t member)
{
	return c->cuts.class_of[gn_node_of(c->t, member)];
}

/* Return whether the rules may have changed. */
static bool copy_rules(struct gn_components *c, const struct gn_pair_rules *rules)
{
	const bool had_any = c->rules.n;
	bool any = false;

	for (size_t i = 0; rules && i < rules->n; i++)
		any |= !rules->all[i].port && rules->all[i].shape.loss_ppm == ALL_PPM;
	c->rules.n = any ? rules->n : 0;
	if (any)
		memcpy(c->rules.all, rules->all, rules->n * sizeof(*rules->all));
	return any || had_any;
}

static void forget_walks(struct gn_components *c)
{
	for (uint32_t i = 0; c->reached && i < 2 * c->t->n_nodes; i++)
		free(gn_steal_ptr(&c->reached[i]));
}

bool gn_components_update_cuts(struct gn_components *c, const struct gn_active_faults *f)
{
	const bool changed = gn_reach_copy_set(&c->cuts, f ? gn_active_faults_reach(f) : NULL);

	c->is_division = !c->rules.n && gn_is_division(&c->cuts.reach);
	c->whole_known &= !changed;
	return changed;
}

bool gn_components_update_links(struct gn_components *c, const struct gn_active_faults *f)
{
	const struct gn_topology *t = c->t;
	bool changed = copy_rules(c, f ? gn_active_faults_pair_rules(f) : NULL);

	c->any_failed = false;
	for (uint32_t d = 0; d < gn_direction_count(t); d++) {
		const bool failed = has_failed(t, f, d);

		changed |= c->failed[d] != failed;
		c->failed[d] = failed;
		c->any_failed |= failed;
	}
	for (uint32_t l = 0; c->unplugged && l < t->n_links; l++) {
		const bool unplugged = f && gn_active_faults_no_carrier(f, l);

		changed |= c->unplugged[l] != unplugged;
		c->unplugged[l] = unplugged;
	}
	c->whole_known &= !changed;
	if (changed)
		forget_walks(c);
	return changed;
}

bool gn_components_update(struct gn_components *c, const struct gn_active_faults *f)
{
	const bool changed = gn_components_update_links(c, f);

	return gn_components_update_cuts(c, f) || changed;
}

bool gn_components_need_relays(const struct gn_components *c)
{
	return (c->any_failed && (c->t->n_links || c->t->matrix)) || !c->is_division;
}

static bool fails_from(const struct gn_components *c, uint32_t link, uint32_t from)
{
	return c->failed[2 * link + (c->t->links[link].node[0] != from)];
}

/* Return the link that an interface sends on, or GN_NONE for a tunnel or a bridge. */
static uint32_t link_of(const struct gn_topology *t, const struct gn_interface *i)
{
	if (i->type == GN_INTERFACE_VLAN)
		i = i->parent;
	if (i->type != GN_INTERFACE_PORT)
		return GN_NONE;
	return t->ports[t->nodes[i->node].first_port + (i - t->ethernet->setups[i->node].interfaces)].link;
}

/* A lookup in the routing tables of a node in an Ethernet. */
struct lookup {
	const struct gn_components *c;
	const struct gn_setup *node;
	const struct gn_ip *source, *to; /* a source with family 0 has not been chosen yet */
	struct gn_ip_route best;
	uint64_t rank; /* of @best; the highest rank wins */
};

static void consider(struct lookup *l, const struct gn_ip_route *r)
{
	const struct gn_ip *from = gn_route_from(l->node, r);

	if (!gn_ip_within(l->to, &r->to) || (from && !gn_ip_within(l->source, from)))
		return;
	const uint32_t link = l->node->fails_over ? link_of(l->c->t, r->interface) : GN_NONE;
	const uint64_t rank = (uint64_t)(from ? 1 + from->bits : 0) << 40 | (uint64_t)r->to.bits << 32 |
			      (UINT32_MAX - gn_route_metric(r));

	if (rank > l->rank && (link == GN_NONE || !l->c->unplugged[link])) {
		l->best = *r;
		l->rank = rank;
	}
}

/* Find the route that @node uses for a packet, including those that its addresses imply. The interface of the
 * result is NULL if the plan has no such route. */
static struct gn_ip_route find_route(const struct gn_components *c, uint32_t node, const struct gn_ip *source,
				     const struct gn_ip *to)
{
	const struct gn_setup *s = &c->t->ethernet->setups[node];
	struct lookup l = { .c = c, .node = s, .source = source, .to = to };

	for (uint32_t k = 0; k < s->n_routes; k++)
		consider(&l, &s->routes[k]);
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		const struct gn_ip *near = gn_interface_ip_near(i, to);

		if (!near)
			continue;
		const struct gn_ip_route connected = gn_connected_route(i, near);

		consider(&l, &connected);
	}
	return l.best;
}

/* Return the source address that a socket of @node gets if it is not bound to one. */
static struct gn_ip choose_source(const struct gn_components *c, uint32_t node, const struct gn_ip *to)
{
	const struct gn_ip none = { 0 };
	const struct gn_ip_route r = find_route(c, node, &none, to);

	if (r.src || !r.interface)
		return r.src ? *r.src : none;
	const struct gn_ip *ip = gn_interface_ip_near(r.interface, r.via.family ? &r.via : to);

	ip = ip ? ip : gn_interface_ip(r.interface, to->family);
	return ip ? *ip : r.interface->reserved;
}

static bool passes_on(const struct gn_topology *t, uint32_t node, enum relays relays)
{
	return gn_bridges(t->nodes[node].kind) || (relays == SWITCHES_AND_ROUTERS && forwards(t, node));
}

/* Return, by node, whether a chain of working links leads there from @start in an Ethernet. */
static const bool *walk(struct gn_components *c, uint32_t start, enum relays relays)
{
	const struct gn_topology *t = c->t;

	if (c->reached[2 * start + relays])
		return c->reached[2 * start + relays];
	bool *reached = c->reached[2 * start + relays] = gn_alloc(t->n_nodes, sizeof(*reached));
	GN_CLEANUP(gn_free_p) uint32_t *stack = gn_alloc(t->n_nodes, sizeof(*stack));

	reached[stack[0] = start] = true;
	for (uint32_t n = 1; n;) {
		const uint32_t v = stack[--n];
		const struct gn_port *ports = &t->ports[t->nodes[v].first_port];

		for (const struct gn_port *p = ports; p < ports + t->nodes[v].n_ports; p++) {
			const uint32_t peer = gn_peer_of(t, p);

			if (reached[peer] || fails_from(c, p->link, v))
				continue;
			reached[peer] = true;
			if (passes_on(t, peer, relays))
				stack[n++] = peer;
		}
	}
	return reached;
}

/* A packet that is being followed. */
struct packet {
	struct gn_components *c;
	struct gn_ip ip;     /* its destination in an Ethernet; with family 0, the receiver's name decides */
	struct gn_ip source; /* with family 0, the sender's routes decide */
	/* If there is no route to that address, the packet's sender has no other way to its receiver. */
	bool needs_route;
	bool *crossed; /* see gn_components_trace(); may be NULL */
};

static bool crosses(const struct packet *p, uint32_t link, uint32_t from)
{
	if (p->crossed)
		p->crossed[2 * link + (p->c->t->links[link].node[0] != from)] = true;
	return !fails_from(p->c, link, from);
}

/* Mark the links that a chain from @from to @to may have: those that remain when all dead ends are removed.
 */
static void mark_chains(const struct packet *p, uint32_t from, uint32_t to, enum relays relays)
{
	const struct gn_topology *t = p->c->t;
	GN_CLEANUP(gn_free_p) bool *kept = gn_memdup(walk(p->c, from, relays), t->n_nodes * sizeof(*kept));

	for (bool again = true; again;) {
		again = false;
		for (uint32_t v = 0; v < t->n_nodes; v++) {
			uint32_t degree = 0;

			for (uint32_t k = 0; kept[v] && k < t->nodes[v].n_ports; k++)
				degree += kept[gn_peer_of(t, &t->ports[t->nodes[v].first_port + k])];
			if (kept[v] && v != from && v != to && (degree < 2 || !passes_on(t, v, relays))) {
				kept[v] = false;
				again = true;
			}
		}
	}
	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		p->crossed[d] |=
			!p->c->failed[d] && kept[t->links[d / 2].node[0]] && kept[t->links[d / 2].node[1]];
}

static bool finds_way(const struct packet *p, uint32_t from, uint32_t to, enum relays relays)
{
	if (p->crossed && from != to)
		mark_chains(p, from, to, relays);
	return walk(p->c, from, relays)[to];
}

/* Return whether a frame gets from the interface @out to the node @next. Between switches any working link
 * counts, because the spanning tree protocol finds it. */
static bool makes_hop(const struct packet *p, const struct gn_interface *out, uint32_t next)
{
	const struct gn_topology *t = p->c->t;
	const struct gn_setup *s = &t->ethernet->setups[next];
	const uint32_t first = link_of(t, out);
	uint32_t last = GN_NONE;
	bool is_on_segment = false;

	if (first == GN_NONE)
		return finds_way(p, out->node, next, SWITCHES_AND_ROUTERS);
	const uint32_t near = gn_other_end(t, first, out->node);

	if (!crosses(p, first, out->node))
		return false;
	if (near == next)
		return true;
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		is_on_segment |= i->segment == out->segment;
		if (i->segment == out->segment && last == GN_NONE && (i->n_ips || i->dhcp_client))
			last = link_of(t, i);
	}
	if (last == GN_NONE)
		return (is_on_segment || !p->needs_route) && finds_way(p, near, next, SWITCHES_AND_ROUTERS);
	const uint32_t far = gn_other_end(t, last, next), lan = t->nodes[near].lan;

	return crosses(p, last, far) &&
	       finds_way(p, near, far,
			 lan != GN_NONE && lan == t->nodes[far].lan ? SWITCHES : SWITCHES_AND_ROUTERS);
}

/* Follow a packet through an Ethernet as far as the plan determines its path. Return whether it arrives. */
static bool follow_in_ethernet(const struct packet *p, uint32_t from, uint32_t to)
{
	const struct gn_components *c = p->c;
	const bool has_address = p->ip.family == AF_INET6 || gn_ip_to_u32(&p->ip);
	const struct gn_ip source =
		p->source.family || !c->unplugged ? p->source : choose_source(c, from, &p->ip);
	uint32_t at = from;

	for (uint32_t ttl = GN_TTL; at != to && ttl && has_address; ttl--) {
		const struct gn_ip_route route = find_route(c, at, &source, &p->ip);
		uint32_t next = route.via.family ? gn_owners_find(c->owners, c->n_owners, &route.via) : to;

		if (route.via.family &&
		    route.interface->on_network) /* the regions share the gateway's address */
			next = gn_other_end(c->t, link_of(c->t, route.interface), at);
		if (route.unreachable || (!route.interface && p->needs_route))
			return false;
		if (!route.interface || next == GN_NONE)
			break;
		if (!makes_hop(p, route.interface, next))
			return false;
		at = next;
	}
	return at == to || finds_way(p, at, to, SWITCHES_AND_ROUTERS);
}

/* Follow a packet to each address of @to, and return whether one arrives. A node that fails over gets its
 * replies at the address from which it has sent, which need not be that of its name. */
static bool follow_to_any_address(struct packet *p, uint32_t from, uint32_t to)
{
	const struct gn_setup *s = &p->c->t->ethernet->setups[to];
	const int family = p->source.family ? p->source.family : p->ip.family;
	bool arrived = false;

	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		for (uint32_t k = 0; k < i->n_ips + i->dhcp_client; k++) {
			p->ip = k < i->n_ips ? i->ips[k] : i->reserved;
			if (p->ip.family == family && !gn_ip_is_link_local(&p->ip))
				arrived |= follow_in_ethernet(p, from, to);
		}
	}
	return arrived;
}

/* Follow a packet along the links between two nodes that own their networks. Return whether it arrives. */
static bool follow(struct packet *p, uint32_t from, uint32_t to)
{
	struct gn_components *c = p->c;
	const struct gn_topology *t = c->t;
	uint32_t next = from, link;
	uint8_t ttl = GN_TTL;

	if (t->matrix || !t->n_links)
		return !c->failed[gn_pair_index(t, from, to)];
	if (t->ethernet) {
		const struct gn_net_port *port = gn_nets_shared_port(t, from, to);
		const bool by_name = !p->ip.family;
		/* Gossip processes are bound to the first addresses of their nodes. */
		const bool is_gossip =
			by_name && !p->source.family && gn_gossips(t, from) && gn_gossips(t, to);

		if (is_gossip)
			p->source = gn_ip_from_u32(t->nodes[from].ip, 32);
		if (by_name)
			p->ip = port ? port->ip[0] : gn_host_address(t, to);
		p->needs_route =
			c->has_all_routes &&
			(t->nets || (t->ethernet->setups[to].n_interfaces == 1 && !t->ethernet->ipv6));
		if (by_name && !is_gossip && t->ethernet->setups[to].fails_over && gn_ip_to_u32(&p->ip))
			return follow_to_any_address(p, from, to);
		return follow_in_ethernet(p, from, to);
	}
	for (uint32_t at = from; at != to; at = gn_other_end(t, link, at)) {
		link = gn_paths_next_link(&c->paths, at, to, &next, &ttl);
		if (link == GN_NONE || !crosses(p, link, at))
			return false;
	}
	return true;
}

/* Return whether a packet arrives. Unless @follows is set, assume that its links carry it. */
static bool arrives(struct packet *p, uint32_t from, uint32_t to, bool follows)
{
	const struct gn_components *c = p->c;

	from = gn_network_owner(c->t, from);
	to = gn_network_owner(c->t, to);
	return from == to || (!gn_is_blocked(&c->cuts.reach, from, to) &&
			      gn_pair_rules_find(&c->rules, from, to).loss_ppm != ALL_PPM &&
			      (!follows || follow(p, from, to)));
}

bool gn_components_reaches(struct gn_components *c, uint32_t from, uint32_t to)
{
	return arrives(&(struct packet){ .c = c }, from, to, true);
}

bool gn_components_blocks(struct gn_components *c, uint32_t from, uint32_t to)
{
	return !arrives(&(struct packet){ .c = c }, from, to, c->any_failed);
}

bool gn_components_trace(struct gn_components *c, uint32_t from, uint32_t to, const struct gn_ip *ip,
			 bool is_reply, bool *crossed)
{
	struct packet p = { .c = c, .crossed = crossed };

	*(is_reply ? &p.source : &p.ip) = *ip;
	return arrives(&p, from, to, true);
}

/* Return whether the only links of two nodes lead to the same node, and are in the same state. An Ethernet
 * may route each address differently, except on `networks:`. */
static bool are_attached_alike(const struct gn_components *c, uint32_t a, uint32_t b)
{
	const struct gn_topology *t = c->t;

	if (t->nodes[a].n_ports != 1 || t->nodes[b].n_ports != 1)
		return false;
	const struct gn_port *p = &t->ports[t->nodes[a].first_port], *q = &t->ports[t->nodes[b].first_port];

	if (t->ethernet && !(gn_nets_has_link(t->nets, p->link) && gn_nets_shared_port(t, a, b)))
		return false;
	return gn_peer_of(t, p) == gn_peer_of(t, q) &&
	       c->failed[2 * p->link + p->end] == c->failed[2 * q->link + q->end] &&
	       c->failed[2 * p->link + !p->end] == c->failed[2 * q->link + !q->end];
}

bool gn_components_are_alike(const struct gn_components *c, uint32_t a, uint32_t b)
{
	const struct gn_topology *t = c->t;

	if (c->cuts.class_of[a] != c->cuts.class_of[b] || c->shares[a] || c->shares[b])
		return false;
	for (const struct gn_pair_rule *r = c->rules.all; r < c->rules.all + c->rules.n; r++)
		for (int end = 0; end < 2; end++)
			if (gn_pair_rule_includes(r, end, a) != gn_pair_rule_includes(r, end, b))
				return false;
	if (t->matrix)
		return gn_class_of(t->matrix, a) == gn_class_of(t->matrix, b);
	return !t->n_links || are_attached_alike(c, a, b);
}

/* ---- components ---- */

static uint32_t *first_on_island(struct gn_components *c, uint32_t member)
{
	if (c->whole_known)
		return &c->first[gn_node_of(c->t, c->whole[member])];
	return &c->first[gn_find_root(c->island, gn_network_owner(c->t, gn_node_of(c->t, member)))];
}

/* List the members by island, so that no path is traced between members that no links connect. */
static void list_islands(struct gn_components *c)
{
	const struct gn_topology *t = c->t;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		c->island[v] = t->matrix || !t->n_links ? 0 : v;
		c->first[v] = GN_NONE;
	}
	for (uint32_t l = 0; !t->matrix && l < t->n_links; l++) {
		const uint32_t *end = t->links[l].node;

		if (t->links[l].blocked || (c->failed[2 * l] && c->failed[2 * l + 1]))
			continue;
		c->island[gn_find_root(c->island, end[0])] = gn_find_root(c->island, end[1]);
	}
	for (uint32_t m = t->gossip.n_members; m-- > 0;) {
		uint32_t *first = first_on_island(c, m);

		c->next[m] = *first;
		*first = m;
	}
}

/* The directions in which packets must pass between a member and the next one of a search. */
enum direction { OUTWARD = 1, INWARD = 2, EITHER = OUTWARD | INWARD };

struct search {
	struct gn_components *c;
	enum direction direction;
	const uint8_t *absent; /* may be NULL */
	uint32_t *label;
	uint32_t n_queued;
};

/* Queue and label the unlabeled members that the member @from leads to. An absent member leads only to other
 * absent members. Return: whether a member is left that no cut separates from @from. */
static bool expand(struct search *s, uint32_t from)
{
	struct gn_components *c = s->c;
	const uint32_t start = c->queue[0], a = gn_node_of(c->t, from);
	const bool out = s->direction & OUTWARD, in = s->direction & INWARD;
	bool is_any_left = false;

	for (uint32_t *link = first_on_island(c, start); *link != GN_NONE;) {
		const uint32_t m = *link, b = gn_node_of(c->t, m);
		const bool relays = !s->absent || !s->absent[from] || s->absent[m];

		if (m != start && !(relays && ((out && gn_components_reaches(c, a, b)) ||
					       (in && gn_components_reaches(c, b, a))))) {
			is_any_left |= c->shares[b] || (out && !gn_is_blocked(&c->cuts.reach, a, b)) ||
				       (in && !gn_is_blocked(&c->cuts.reach, b, a));
			link = &c->next[m];
			continue;
		}
		*link = c->next[m];
		s->label[m] = start;
		if (m != start)
			c->queue[s->n_queued++] = m;
	}
	return is_any_left;
}

/* Search breadth first from @start, and label with @start each unlabeled member that is found. The search
 * skips the members that can find nothing new, so that it need not compare all pairs across a division. */
static void search(struct gn_components *c, uint32_t start, enum direction direction, const uint8_t *absent,
		   uint32_t *label)
{
	struct search s = { c, direction, absent, label, .n_queued = 1 };
	uint32_t last[GN_REACH_CLASSES][2]; /* the last node that was expanded, by side and absence */
	bool is_done[GN_REACH_CLASSES] = { false };

	memset(last, 0xff, c->cuts.reach.n_classes * sizeof(*last));
	c->queue[0] = label[start] = start;
	for (uint32_t i = 0; i < s.n_queued; i++) {
		const uint32_t m = c->queue[i], node = gn_node_of(c->t, m), side = side_of(c, m);
		uint32_t *other = &last[side][absent && absent[m]];

		if (is_done[side] || (*other != GN_NONE && gn_components_are_alike(c, *other, node)))
			continue;
		*other = node;
		is_done[side] = !expand(&s, m);
	}
}

static void label_members(struct gn_components *c, const uint8_t *absent, uint32_t *ret)
{
	const uint32_t members = c->t->gossip.n_members;

	list_islands(c);
	memset(ret, 0xff, members * sizeof(*ret));
	/* Running members go first, so that an absent member joins one of them if it can. */
	for (uint32_t m = 0; absent && m < members; m++)
		if (ret[m] == GN_NONE && !absent[m])
			search(c, m, EITHER, absent, ret);
	for (uint32_t m = 0; m < members; m++)
		if (ret[m] == GN_NONE)
			search(c, m, EITHER, NULL, ret);
}

/* Replace the labels with the sides of the partition if nothing else divides the members, and otherwise
 * with consecutive numbers. */
static void number_components(struct gn_components *c, uint32_t *label)
{
	const uint32_t members = c->t->gossip.n_members;
	bool has_side[UINT8_MAX + 1] = { false };
	uint32_t n = 0, sides = 0;

	memset(c->number, 0xff, members * sizeof(*c->number));
	for (uint32_t m = 0; m < members; m++) {
		if (c->number[label[m]] == GN_NONE)
			c->number[label[m]] = n++;
		label[m] = c->number[label[m]];
		sides += !has_side[side_of(c, m)];
		has_side[side_of(c, m)] = true;
	}
	for (uint32_t m = 0; c->is_division && n == sides && m < members; m++)
		label[m] = side_of(c, m);
}

void gn_components_find(struct gn_components *c, const uint8_t *absent, uint32_t *ret)
{
	const uint32_t members = c->t->gossip.n_members;

	if (c->t->matrix ? c->is_division && !c->any_failed
			 : !c->t->n_links && (c->is_division || c->any_failed)) {
		for (uint32_t m = 0; m < members; m++)
			ret[m] = c->any_failed ? m : side_of(c, m);
		return;
	}
	if (!c->whole_known)
		label_members(c, NULL, c->whole);
	c->whole_known = true;
	if (absent && gn_components_need_relays(c))
		label_members(c, absent, ret);
	else
		memcpy(ret, c->whole, members * sizeof(*ret));
	number_components(c, ret);
}

bool gn_components_are_connected(struct gn_components *c, const uint8_t *absent)
{
	const uint32_t members = c->t->gossip.n_members;
	const uint8_t *first = memchr(absent, 0, members);

	for (enum direction d = OUTWARD; first && d <= INWARD; d++) {
		list_islands(c);
		memset(c->number, 0xff, members * sizeof(*c->number));
		search(c, (uint32_t)(first - absent), d, absent, c->number);
		for (uint32_t m = 0; m < members; m++)
			if (!absent[m] && c->number[m] == GN_NONE)
				return false;
	}
	return true;
}

/* ---- creation and destruction ---- */

/* Routes appear during the run with OSPF and DHCP, and the user's code may add the manual ones. NAT and proxy
 * ARP deliver packets without a route. */
static bool has_all_routes(const struct gn_topology *t)
{
	const struct gn_ethernet *e = t->ethernet;

	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		if (i->dhcp_client || i->masquerade || i->n_forwards || i->proxy_arp)
			return false;
	return e->routing == GN_ROUTING_STATIC ||
	       (e->routing == GN_ROUTING_MANUAL && !gn_all_commands(t) && !gn_has_programs(t));
}

int gn_components_new(const struct gn_topology *t, struct gn_components **ret)
{
	const size_t members = t->gossip.n_members + 1u, nodes = t->n_nodes + 1u;
	struct gn_components *c = gn_alloc(1, sizeof(*c));

	*c = (struct gn_components){
		.t = t,
		.has_all_routes = t->ethernet && has_all_routes(t),
		.reached = t->ethernet ? gn_alloc(2 * nodes, sizeof(*c->reached)) : NULL,
		.failed = calloc(gn_direction_count(t) + 1u, sizeof(*c->failed)),
		.rules.all = gn_alloc(GN_ADDITIVE_FAULTS_MAX, sizeof(*c->rules.all)),
		.island = calloc(nodes, sizeof(*c->island)),
		.first = calloc(nodes, sizeof(*c->first)),
		.shares = calloc(nodes, sizeof(*c->shares)),
		.next = calloc(members, sizeof(*c->next)),
		.queue = calloc(members, sizeof(*c->queue)),
		.number = calloc(members, sizeof(*c->number)),
		.whole = calloc(members, sizeof(*c->whole)),
	};
	if (t->ethernet)
		c->owners = gn_owners_list(t, &c->n_owners);
	else if (t->n_links)
		gn_paths_init(&c->paths, t);
	gn_reach_copy_init(&c->cuts, t->n_nodes);
	if (!c->failed || !c->island || !c->first || !c->shares || !c->next || !c->queue || !c->number ||
	    !c->whole) {
		gn_components_free(c);
		return -ENOMEM;
	}
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_is_sidecar(t, v))
			c->shares[v] = c->shares[gn_network_owner(t, v)] = true;
	for (uint32_t v = 0; t->ethernet && !c->unplugged && v < t->n_nodes; v++)
		if (t->ethernet->setups[v].fails_over)
			c->unplugged = gn_alloc(t->n_links, sizeof(*c->unplugged));
	gn_components_update(c, NULL);
	*ret = c;
	return 0;
}

struct gn_components *gn_components_free(struct gn_components *c)
{
	if (!c)
		return NULL;
	gn_paths_done(&c->paths);
	free(c->owners);
	forget_walks(c);
	free(c->reached);
	free(c->shares);
	free(c->failed);
	free(c->unplugged);
	free(c->rules.all);
	gn_reach_copy_done(&c->cuts);
	free(c->island);
	free(c->first);
	free(c->next);
	free(c->queue);
	free(c->number);
	free(c->whole);
	free(c);
	return NULL;
}
