/* SPDX-License-Identifier: MIT */
/* Plans the node key `sidecar_of`; see gn_network_owner(). */
#include "topo/layout/layout.h"

/* Report the keys of the sidecar @n that would describe a network stack of its own. */
static void check_keys(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_field *const of_owner[] = {
		&n->networks,	&n->region,	&n->machine,	&n->classes, &n->mtu,	      &n->ports,
		&n->hostname,	&n->domainname, &n->aliases,	&n->hosts,   &n->resolv_conf, &n->gateway,
		&n->routes,	&n->forwards,	&n->interfaces, &n->arp,     &n->drop,	      &n->dns,
		&n->nameserver, &n->informed,	&n->speaks,
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(of_owner); i++)
		if (of_owner[i]->at)
			gn_key_error(
				p, of_owner[i]->at,
				"%s uses the network of %s, so it cannot have the key \"%s\"; move the key there",
				n->name.text, n->sidecar_of.text, of_owner[i]->at->key);
}

static void attach(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_group *g)
{
	const struct gn_location at = n->sidecar_of.at->loc;
	struct gn_name owners;

	check_keys(p, n);
	if (!gn_planning_resolve(p, &n->sidecar_of, &owners))
		return;
	if (!gn_group_program(&p->t, g) || !gn_is_end_host(g->kind))
		gn_diag_error(p->diag, at, "a sidecar must be a host with a \"command\" or an \"image\"");
	else if (owners.count != 1 && owners.count != g->count)
		gn_diag_error(p->diag, at, "%s has %u nodes; name one of them, or give %s the same \"count\"",
			      n->sidecar_of.text, owners.count, g->name);
	else if (!gn_is_end_host(p->nodes[owners.first].kind))
		gn_diag_error(p->diag, at, "only a host can have a sidecar, and %s is none",
			      n->sidecar_of.text);
	else
		for (uint32_t i = 0; i < g->count; i++)
			p->nodes[g->first + i].sidecar_of = 1 + owners.first + i % owners.count;
}

/* Make each sidecar of a sidecar in @g refer to the node that has the network. */
static void follow_chains(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_group *g)
{
	for (uint32_t v = g->first; v < g->first + g->count; v++) {
		for (uint32_t steps = 0; gn_is_sidecar(&p->t, gn_network_owner(&p->t, v)); steps++) {
			p->nodes[v].sidecar_of = p->nodes[gn_network_owner(&p->t, v)].sidecar_of;
			if (steps < p->t.n_groups)
				continue;
			gn_value_error(p, n->sidecar_of.at,
				       "the sidecars form a cycle; name a host that has its own network");
			return;
		}
	}
}

void gn_planning_sidecars(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;
	/* After an error, the groups may not correspond to the entries. */
	const uint32_t n = gn_diag_has_errors(p->diag) ? 0 : p->raw->nodes.n;

	for (uint32_t i = 0; i < n; i++)
		if (entries[i].sidecar_of.at)
			attach(p, &entries[i], &p->groups[i]);
	for (uint32_t i = 0; i < n && !gn_diag_has_errors(p->diag); i++)
		if (entries[i].sidecar_of.at)
			follow_chains(p, &entries[i], &p->groups[i]);
}
