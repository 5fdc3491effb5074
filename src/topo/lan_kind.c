/* SPDX-License-Identifier: MIT */
/* Direct LANs or an ethernet: what the file says, or what follows from what it uses. */
#include "topo/planning.h"

/* The first thing found that asks for an ethernet. */
struct use {
	const char *what;
	struct gn_place place;
};

static void note(struct use *u, const char *what, struct gn_place place)
{
	if (!u->what)
		*u = (struct use){ what, place };
}

static struct use find_need(const struct gn_planning *p)
{
	const struct gn_schema *s = gn_schema_node();
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	struct use u = { 0 };

	for (size_t i = 0; i < p->n_ends; i++)
		if (p->ends[i].map->first)
			note(&u, p->ends[i].map->first->key, p->ends[i].map->first->key_place);
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		for (const struct gn_key *k = s->keys; k < s->keys + s->n; k++)
			if (k->kinds && gn_field_of(&nodes[i], k)->at)
				note(&u, k->name, gn_field_of(&nodes[i], k)->at->key_place);
	}
	for (uint32_t i = 0; !p->t.ideal && i < p->t.n_groups; i++)
		if (p->groups[i].kind == GN_HUB)
			note(&u, "a hub", gn_names_find(&p->names, p->groups[i].name)->place);
	if (p->raw->routing.number != GN_ROUTING_STATIC)
		note(&u, "routing", p->raw->routing.at->key_place);
	if (p->raw->tuned.at && !p->raw->tuned.number)
		note(&u, "tuned", p->raw->tuned.at->key_place);
	return u;
}

/* These work on direct LANs too, but who writes them expects ARP and detours. */
static const char *find_wish(const struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (uint32_t i = 0; i < p->raw->schedule.n; i++) {
		if (entries[i].verb[GN_VERB_RUN].at)
			return "commands";
		if (entries[i].carrier.number)
			return "carrier";
	}
	return NULL;
}

/* One address a node does for no file that names addresses, NAT, interfaces, or who forwards. */
static int begin_ethernet(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	struct gn_ethernet *e = p->ethernet = gn_arena_alloc(&p->arena, sizeof(*e));

	if (!e || !p->t.lan_reason)
		return -ENOMEM;
	for (size_t i = 0; i < p->n_ends; i++)
		p->laboratory |=
			gn_yaml_get(p->ends[i].map, "ip") || gn_yaml_get(p->ends[i].map, "masquerade");
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		p->laboratory |= nodes[i].interfaces.n > 0;
		e->own_addresses |=
			nodes[i].forwards.at && nodes[i].forwards.number != gn_forwards(nodes[i].kind.number);
	}
	e->untuned = !p->raw->tuned.number;
	e->routing = (enum gn_routing)p->raw->routing.number;
	e->own_addresses |= p->laboratory || e->routing != GN_ROUTING_STATIC;
	return 0;
}

int gn_planning_lan_kind(struct gn_planning *p)
{
	const struct gn_field *lan = &p->raw->lan;
	const struct use need = find_need(p);
	const char *used = need.what ? need.what : find_wish(p);

	p->t.lan_reason = lan->at ? "the file says so" : "nothing in the file needs an ethernet";
	if (lan->number == GN_LAN_ETHERNET || lan->bad)
		return begin_ethernet(p);
	if (need.what && lan->at)
		gn_mistake_at(p->report, need.place, "%s needs lan: ethernet: write that, or leave lan out",
			      need.what);
	else if (need.what && p->t.ideal)
		gn_mistake_at(p->report, need.place,
			      "%s needs links: without any, every host reaches every other", need.what);
	if (!used || lan->at || p->t.ideal)
		return 0;
	p->t.lan_reason = gn_arena_format(&p->arena, "the file uses %s", used);
	return begin_ethernet(p);
}
