/* SPDX-License-Identifier: MIT */
/*
 * Chooses between `lan: direct` and `lan: ethernet`, from the key `lan` or from the features that the file
 * uses. All LANs are of one kind: the prefilled neighbor tables of a direct LAN need one address per node and
 * paths that are known before the run, and a single NAT or spanning tree makes them unpredictable.
 */
#include <string.h>

#include "topo/layout/layout.h"
#include "topo/routing/routing.h"

/* The first feature found in the file that requires `lan: ethernet`. */
struct use {
	const char *what;
	struct gn_location place;
	const char *not_simulated; /* the first such feature other than `drop` */
};

static void note(struct use *u, const char *what, struct gn_location place)
{
	if (!u->what)
		*u = (struct use){ .what = what, .place = place };
	if (!u->not_simulated && strcmp(what, "drop") != 0)
		u->not_simulated = what;
}

static struct use find_requirement(const struct gn_planning *p)
{
	const struct gn_schema *s = &gn_node_schema;
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	const struct gn_raw_action *entries = p->raw->schedule.items;
	struct use u = { 0 };

	if (p->nets)
		note(&u, "networks", gn_planning_find_networks(p)->key_loc);
	for (size_t i = 0; i < p->n_ends; i++)
		if (p->ends[i].map->first)
			note(&u, p->ends[i].map->first->key, p->ends[i].map->first->key_loc);
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		for (const struct gn_key *k = s->keys; k < s->keys + s->n; k++)
			if (k->kinds && gn_field_of(&nodes[i], k)->at)
				note(&u, k->name, gn_field_of(&nodes[i], k)->at->key_loc);
	}
	for (uint32_t i = 0; !gn_is_pairwise(&p->t) && i < p->t.n_groups; i++)
		if (p->groups[i].kind == GN_HUB)
			note(&u, "a hub", gn_names_find(&p->names, p->groups[i].name)->place);
	if (p->raw->routing.number != GN_ROUTING_STATIC)
		note(&u, "routing", p->raw->routing.at->key_loc);
	if (p->raw->tuned.at && !p->raw->tuned.number)
		note(&u, "tuned", p->raw->tuned.at->key_loc);
	for (uint32_t i = 0; i < p->raw->schedule.n; i++)
		if (entries[i].ip.at)
			note(&u, "a new address", entries[i].ip.at->key_loc);
	return u;
}

/* Return a feature that makes `lan: ethernet` the default, or NULL. These features also work with `lan:
 * direct`, but their users expect ARP and rerouting. */
static const char *find_preference(const struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (uint32_t i = 0; i < p->raw->schedule.n; i++) {
		if (entries[i].verb[GN_ACTION_RUN].at)
			return "commands";
		if (entries[i].carrier.number)
			return "carrier";
	}
	return NULL;
}

/* Such a node needs an address for each link, or its replies would all take the link that has failed. */
static bool fails_over(const struct gn_raw_node *node)
{
	const struct gn_raw_route *routes = node->routes.items;

	for (uint32_t k = 0; k < node->routes.n; k++)
		if (gn_raw_route_fails_over(&routes[k]))
			return true;
	return node->multihomed.number;
}

/* Select `lan: ethernet`. Addresses are assigned per interface if the file configures addresses, NAT,
 * interfaces, forwarding or routing. */
static void begin_ethernet(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	struct gn_ethernet *e = p->ethernet = gn_arena_alloc(&p->arena, sizeof(*e));

	for (size_t i = 0; i < p->n_ends; i++)
		p->explicit_addressing |=
			gn_yaml_get(p->ends[i].map, "ip") || gn_yaml_get(p->ends[i].map, "masquerade");
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		p->explicit_addressing |= nodes[i].interfaces.n > 0;
		e->own_addresses |= fails_over(&nodes[i]);
		e->own_addresses |=
			nodes[i].forwards.at && nodes[i].forwards.number != gn_forwards(nodes[i].kind.number);
	}
	p->explicit_addressing |= p->nets != NULL;
	e->untuned = !p->raw->tuned.number;
	e->routing = (enum gn_routing)p->raw->routing.number;
	e->own_addresses |= p->explicit_addressing || e->routing != GN_ROUTING_STATIC;
}

void gn_planning_lan_kind(struct gn_planning *p)
{
	const struct gn_field *lan = &p->raw->lan;
	const struct use need = find_requirement(p);
	const char *live = need.not_simulated ? need.not_simulated : find_preference(p);
	const char *used = live ? live : need.what;

	p->t.lan_reason = lan->at ? "the file says so" : "nothing in the file needs an ethernet";
	if (p->t.hidden_switch)
		p->t.lan_reason = "the file has no links, so one switch connects all hosts";
	if (lan->number == GN_LAN_ETHERNET || lan->bad) {
		begin_ethernet(p);
		return;
	}
	if (need.what && lan->at)
		gn_diag_error(p->diag, need.place,
			      "%s requires \"lan: ethernet\"; set that value, or remove the key \"lan\"",
			      need.what);
	else if (need.what && gn_is_pairwise(&p->t))
		gn_diag_error(p->diag, need.place, "%s requires a topology with links", need.what);
	if (!used || lan->at || gn_is_pairwise(&p->t))
		return;
	p->t.lan_reason = gn_arena_format(&p->arena, "the file uses %s", used);
	begin_ethernet(p);

	p->ethernet->only_drops = !live;
}
