/* SPDX-License-Identifier: MIT */
/* Validates switches with `shared: true`, whose hosts and routers share one rate. */
#include "topo/routing/routing.h"

/* The first member link of a shared switch, which all other member links must match. .end is the switch's
 * end. */
struct access {
	uint32_t link;
	uint8_t end;
	bool seen;
};

static const char *rate_text(const struct gn_shape *s, char buf[GN_UNIT_TEXT])
{
	return s->rate_bps ? gn_unit_format(GN_QUANTITY_RATE, s->rate_bps, buf) : "unlimited";
}

/* Check that link @l, whose end @end is at a shared switch, has the same rate as the switch's first member
 * link. */
static void check_member(struct gn_planning *p, struct access *first, uint32_t l, uint8_t end)
{
	const struct gn_link *link = &p->links[l], *other = &p->links[first->link];
	const struct gn_node *nodes = p->nodes;
	char text[2][GN_UNIT_TEXT];

	if (!first->seen) {
		*first = (struct access){ .link = l, .end = end, .seen = true };
		return;
	}
	for (int to = 1; to >= 0; to--) {
		const struct gn_shape *s = &link->shape[to ? !end : end];
		const struct gn_shape *t = &other->shape[to ? !first->end : first->end];

		if (gn_shape_equal(s, t, GN_SHAPE_RATE))
			continue;
		gn_diag_error(p->diag, p->link_places[l],
			      "the rate %s the shared switch %s is %s for %s but "
			      "%s for %s%s; use the same rate on all its links",
			      to ? "to" : "from", nodes[link->node[end]].name, rate_text(s, text[0]),
			      nodes[link->node[!end]].name, rate_text(t, text[1]),
			      nodes[other->node[!first->end]].name,
			      s->rate_bps == t->rate_bps ? ", with a different overhead" : "");
		return;
	}
}

/* A shared queue has a constant rate and drops at its tail. Return false after reporting an error. */
static bool is_shareable(struct gn_planning *p, uint32_t l, uint8_t end)
{
	const struct gn_link *link = &p->links[l];
	const char *key = gn_shape_beyond_netem(&link->shape[0]);

	key = key ? key : gn_shape_beyond_netem(&link->shape[1]);
	if (key)
		gn_diag_error(p->diag, p->link_places[l], GN_UNSHAREABLE_FORMAT, key,
			      p->nodes[link->node[end]].name);
	return !key;
}

/* Check that each shared switch of an entry has a member link with a rate. */
static void check_entry(struct gn_planning *p, const struct gn_raw_node *n, const struct access *firsts)
{
	const struct gn_name *name = n->name.text ? gn_names_find(&p->names, n->name.text) : NULL;

	if (!n->shared.number || n->raw.bad || !name || name->broken ||
	    !gn_bridges(p->nodes[name->first].kind))
		return;
	for (uint32_t v = name->first; v < name->first + name->count; v++) {
		const struct gn_link *link = &p->links[firsts[v].link];

		if (firsts[v].seen && (link->shape[0].rate_bps || link->shape[1].rate_bps))
			continue;
		gn_value_error(p, n->shared.at,
			       "switch %s has \"shared: true\", but no rate limit to "
			       "share; set \"rate\" on its links to hosts and routers",
			       p->nodes[v].name);
		return;
	}
}

void gn_planning_access(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	bool any = false;

	for (uint32_t v = 0; p->nodes && v < p->t.n_nodes; v++)
		any |= p->nodes[v].shared;
	/* Skip the check after an error: missing links would cause follow-up errors. */
	if (!any || gn_diag_has_errors(p->diag))
		return;
	GN_CLEANUP(gn_free_p) struct access *firsts = gn_alloc(p->t.n_nodes, sizeof(*firsts));

	for (uint32_t l = 0; l < p->t.n_links; l++) {
		const struct gn_link *link = &p->links[l];

		for (uint8_t end = 0; end < 2; end++) {
			if (!p->nodes[link->node[end]].shared || gn_bridges(p->nodes[link->node[!end]].kind))
				continue;
			if (!is_shareable(p, l, end))
				return;
			check_member(p, &firsts[link->node[end]], l, end);
		}
	}
	for (uint32_t i = 0; i < p->raw->nodes.n; i++)
		check_entry(p, &nodes[i], firsts);
}
