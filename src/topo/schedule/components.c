/* SPDX-License-Identifier: MIT */
#include "topo/schedule/components.h"

#include <string.h>

#include "topo/graph.h"
#include "topo/addresses.h"
#include "topo/paths.h"
#include "topo/schedule/active_faults.h"

enum { ALL_PPM = 1000000 };

struct gn_components {
	const struct gn_topology *t;
	bool static_routes;
	struct gn_paths paths;	 /* used with `lan: direct` */
	struct gn_owner *owners; /* used with `lan: ethernet` */
	uint32_t n_owners;
	bool *failed; /* by link direction, or by path in an ideal network: no packet passes */
	bool any_failed;
	struct gn_reach_copy cuts;  /* the partition and the cuts */
	struct gn_pair_rules rules; /* empty unless one of them loses every packet */
	bool is_division;	    /* without failed links, the classes of @cuts are the components */
	/* By node: a union-find forest of the nodes that working links connect (an island), and at each
	 * root the first member of the island that has no component yet. */
	uint32_t *island, *first;
	uint32_t *lan; /* by node: like .island, for the links between switches only */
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

static bool has_failed(const struct gn_topology *t, const struct gn_active_faults *f, uint32_t direction)
{
	struct gn_shape now;

	if (t->matrix && !gn_pair_is_used(t->matrix, direction))
		return false;
	if (gn_is_pairwise(t) ? t->call_loss_ppm == ALL_PPM
			      : f && gn_active_faults_link_down(f, direction / 2))
		return true;
	if (f && gn_active_fault_at(f, GN_FAULT_SET, direction) &&
	    !gn_active_faults_shape(f, direction, 0, &now, NULL))
		return loses_all(&now);
	now = gn_is_pairwise(t) ? gn_pair_shape_at(t, direction)
				: t->links[direction / 2].shape[direction % 2];
	return loses_all(&now);
}

static uint32_t count_directions(const struct gn_topology *t)
{
	return gn_is_pairwise(t) ? gn_pair_count(t) : 2 * t->n_links;
}

static uint8_t side_of(const struct gn_components *c, uint32_t member)
{
	return c->cuts.class_of[gn_node_of(c->t, member)];
}

static void copy_rules(struct gn_components *c, const struct gn_pair_rules *rules)
{
	bool any = false;

	for (size_t i = 0; rules && i < rules->n; i++)
		any |= !rules->all[i].port && rules->all[i].shape.loss_ppm == ALL_PPM;
	c->whole_known &= !any && !c->rules.n;
	c->rules.n = any ? rules->n : 0;
	if (any)
		memcpy(c->rules.all, rules->all, rules->n * sizeof(*rules->all));
}

void gn_components_update(struct gn_components *c, const struct gn_active_faults *f)
{
	const struct gn_topology *t = c->t;

	c->whole_known &= !gn_reach_copy_set(&c->cuts, f ? gn_active_faults_reach(f) : NULL);
	copy_rules(c, f ? gn_active_faults_pair_rules(f) : NULL);
	c->is_division = !c->rules.n && gn_is_division(&c->cuts.reach);
	c->any_failed = false;
	for (uint32_t d = 0; d < count_directions(t); d++) {
		const bool failed = has_failed(t, f, d);

		c->whole_known &= c->failed[d] == failed;
		c->failed[d] = failed;
		c->any_failed |= failed;
	}
}

bool gn_components_need_relays(const struct gn_components *c)
{
	return (c->any_failed && c->static_routes) || !c->is_division;
}

static bool fails_from(const struct gn_components *c, uint32_t link, uint32_t from)
{
	return c->failed[2 * link + (c->t->links[link].node[0] != from)];
}

/* Find the longest-prefix route of a node in an Ethernet, including those that its addresses imply. The
 * interface of the result is NULL if the plan has no such route. */
static struct gn_ip_route find_route(const struct gn_setup *s, const struct gn_ip *to)
{
	struct gn_ip_route best = { 0 };

	for (uint32_t k = 0; k < s->n_routes; k++)
		if (gn_ip_within(to, &s->routes[k].to) &&
		    (!best.interface || s->routes[k].to.bits > best.to.bits))
			best = s->routes[k];
	for (uint32_t k = 0; k < s->n_interfaces; k++) {
		const struct gn_ip *near = gn_interface_ip_near(&s->interfaces[k], to);

		if (near && (!best.interface || near->bits > best.to.bits))
			best = (struct gn_ip_route){ .to = *near, .interface = &s->interfaces[k] };
	}
	return best;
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

/* Return whether a failed link stops the frames from the interface @out to the node @next. Between
 * switches any working link counts, because the spanning tree protocol finds it. */
static bool hop_fails(struct gn_components *c, const struct gn_interface *out, uint32_t next)
{
	const struct gn_topology *t = c->t;
	const struct gn_setup *s = &t->ethernet->setups[next];
	const uint32_t first = link_of(t, out);
	uint32_t last = GN_NONE;

	if (first == GN_NONE)
		return false;
	if (fails_from(c, first, out->node))
		return true;
	for (uint32_t k = 0; k < s->n_interfaces && last == GN_NONE; k++)
		if (s->interfaces[k].segment == out->segment && s->interfaces[k].n_ips)
			last = link_of(t, &s->interfaces[k]);
	if (last == GN_NONE || last == first)
		return false;
	const uint32_t near = gn_other_end(t, first, out->node), far = gn_other_end(t, last, next);

	return fails_from(c, last, far) ||
	       (t->nodes[near].lan != GN_NONE && t->nodes[near].lan == t->nodes[far].lan &&
		gn_find_root(c->lan, near) != gn_find_root(c->lan, far));
}

/* Follow a packet through an Ethernet as far as the plan determines its path. Return whether it meets a
 * failed link. */
static bool meets_failure(struct gn_components *c, uint32_t from, uint32_t to)
{
	const struct gn_ip ip = gn_ip_from_u32(c->t->nodes[to].ip, 32);

	for (uint32_t at = from, ttl = GN_TTL; at != to && ttl; ttl--) {
		const struct gn_ip_route route = find_route(&c->t->ethernet->setups[at], &ip);

		at = route.via.family ? gn_owners_find(c->owners, c->n_owners, &route.via) : to;
		if (route.via.family &&
		    route.interface->on_network) /* the regions share the gateway's address */
			at = gn_other_end(c->t, link_of(c->t, route.interface), route.interface->node);
		if (!route.interface || at == GN_NONE)
			return false;
		if (hop_fails(c, route.interface, at))
			return true;
	}
	return false;
}

/* Follow a packet between two nodes. Return whether it arrives. */
static bool arrives(struct gn_components *c, uint32_t from, uint32_t to)
{
	const struct gn_topology *t = c->t;
	uint32_t next = from, link;
	uint8_t ttl = GN_TTL;

	if (gn_is_blocked(&c->cuts.reach, from, to) ||
	    gn_pair_rules_find(&c->rules, from, to).loss_ppm == ALL_PPM)
		return false;
	if (t->matrix || !t->n_links)
		return !c->failed[gn_pair_index(t, from, to)];
	if (t->ethernet)
		return !c->any_failed || !c->static_routes || !meets_failure(c, from, to);
	for (uint32_t at = from; at != to; at = gn_other_end(t, link, at)) {
		link = gn_paths_next_link(&c->paths, at, to, &next, &ttl);
		if (link == GN_NONE || fails_from(c, link, at))
			return false;
	}
	return true;
}

/* Return whether two members of one island are adjacent. */
static bool are_adjacent(struct gn_components *c, uint32_t a, uint32_t b)
{
	return arrives(c, gn_node_of(c->t, a), gn_node_of(c->t, b)) ||
	       arrives(c, gn_node_of(c->t, b), gn_node_of(c->t, a));
}

/* ---- components ---- */

static uint32_t *first_on_island(struct gn_components *c, uint32_t member)
{
	if (c->whole_known)
		return &c->first[gn_node_of(c->t, c->whole[member])];
	return &c->first[gn_find_root(c->island, gn_node_of(c->t, member))];
}

/* List the members by island, so that no path is traced between members that no links connect. */
static void list_islands(struct gn_components *c)
{
	const struct gn_topology *t = c->t;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		c->island[v] = c->lan[v] = t->matrix || !t->n_links ? 0 : v;
		c->first[v] = GN_NONE;
	}
	for (uint32_t l = 0; !t->matrix && l < t->n_links; l++) {
		const uint32_t *end = t->links[l].node;

		if (t->links[l].blocked || (c->failed[2 * l] && c->failed[2 * l + 1]))
			continue;
		c->island[gn_find_root(c->island, end[0])] = gn_find_root(c->island, end[1]);
		if (gn_bridges(t->nodes[end[0]].kind) && gn_bridges(t->nodes[end[1]].kind))
			c->lan[gn_find_root(c->lan, end[0])] = gn_find_root(c->lan, end[1]);
	}
	for (uint32_t m = t->gossip.n_members; m-- > 0;) {
		uint32_t *first = first_on_island(c, m);

		c->next[m] = *first;
		*first = m;
	}
}

/* Search breadth first from @start, and label with @start each unlabeled member that is found. An absent
 * member leads only to other absent members. */
static void search(struct gn_components *c, uint32_t start, const uint8_t *absent, uint32_t *label)
{
	uint32_t n = 0;

	c->queue[n++] = label[start] = start;
	for (uint32_t i = 0; i < n; i++) {
		for (uint32_t *link = first_on_island(c, start); *link != GN_NONE;) {
			const uint32_t m = *link;
			const bool relays = !absent || !absent[c->queue[i]] || absent[m];

			if (m != start && !(relays && are_adjacent(c, c->queue[i], m))) {
				link = &c->next[m];
				continue;
			}
			*link = c->next[m];
			label[m] = start;
			if (m != start)
				c->queue[n++] = m;
		}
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
			search(c, m, absent, ret);
	for (uint32_t m = 0; m < members; m++)
		if (ret[m] == GN_NONE)
			search(c, m, NULL, ret);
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

/* ---- creation and destruction ---- */

int gn_components_new(const struct gn_topology *t, struct gn_components **ret)
{
	const size_t members = t->gossip.n_members + 1u, nodes = t->n_nodes + 1u;
	struct gn_components *c = gn_alloc(1, sizeof(*c));

	*c = (struct gn_components){
		.t = t,
		.static_routes = (t->n_links || t->matrix) &&
				 !(t->ethernet && t->ethernet->routing == GN_ROUTING_OSPF),
		.failed = calloc(count_directions(t) + 1u, sizeof(*c->failed)),
		.rules.all = gn_alloc(GN_ADDITIVE_FAULTS_MAX, sizeof(*c->rules.all)),
		.island = calloc(nodes, sizeof(*c->island)),
		.first = calloc(nodes, sizeof(*c->first)),
		.lan = calloc(nodes, sizeof(*c->lan)),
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
	if (!c->failed || !c->island || !c->first || !c->lan || !c->next || !c->queue || !c->number ||
	    !c->whole) {
		gn_components_free(c);
		return -ENOMEM;
	}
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
	free(c->lan);
	free(c->failed);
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
