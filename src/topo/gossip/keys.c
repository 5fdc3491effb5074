/* SPDX-License-Identifier: MIT */
/* Checks that the keys of `gossip:` suit the members and their overlay. */
#include <inttypes.h>

#include "topo/gossip/gossip.h"

static bool is_good(const struct gn_field *f)
{
	return f->at && !f->bad;
}

/* Return the degree if it is an integer below the member count. Otherwise report an error and return 0. */
static uint64_t check_degree(struct gn_planning *p, const struct gn_field *field)
{
	uint32_t n = p->t.gossip.n_members;
	uint64_t degree = field->number / GN_DECIMAL_ONE;

	if (field->number % GN_DECIMAL_ONE)
		gn_value_error(p, field->at,
			       "the key \"degree\" (peers per node) must be an integer for this overlay");
	else if (degree >= n)
		gn_value_error(p, field->at, "degree %" PRIu64 " needs more than %u gossiping nodes", degree,
			       n);
	else
		return degree;
	return 0;
}

static void check_k_regular(struct gn_planning *p, const struct gn_field *field)
{
	uint32_t n = p->t.gossip.n_members;
	uint64_t degree = is_good(field) ? check_degree(p, field) : 0;

	if (degree * n % 2)
		gn_value_error(p, field->at,
			       "degree %" PRIu64
			       " and the node count %u are both odd; their product must be even",
			       degree, n);
	else if (degree == 1 && n > 2)
		gn_value_error(p, field->at, "a k-regular overlay of degree 1 can connect only two nodes");
}

static void check_watts_strogatz(struct gn_planning *p, const struct gn_field *field, struct gn_location at)
{
	if (p->t.gossip.n_members < 3)
		gn_diag_error(p->diag, at, "a watts-strogatz overlay needs at least three gossiping nodes");
	else if (is_good(field) && check_degree(p, field) % 2)
		gn_value_error(p, field->at, "degree must be even in a watts-strogatz overlay");
}

static void check_erdos_renyi(struct gn_planning *p, const struct gn_raw_gossip *g, struct gn_location at)
{
	uint64_t n = p->t.gossip.n_members, pairs = n * (n - 1) / 2;

	if (!g->probability.at == !g->edges.at)
		gn_diag_error(p->diag, g->edges.at ? g->edges.at->key_loc : at,
			      "an erdos-renyi overlay needs one of the "
			      "keys \"probability\" and \"edges\"%s",
			      g->edges.at ? ", not both" : "");
	else if (g->edges.number > pairs)
		gn_value_error(p, g->edges.at,
			       "too many edges: %" PRIu64 " gossiping nodes have only %" PRIu64 " pairs", n,
			       pairs);
}

static void check_rows(struct gn_planning *p, const struct gn_field *rows)
{
	uint32_t n = p->t.gossip.n_members;

	if (is_good(rows) && n % rows->number)
		gn_value_error(p, rows->at,
			       "%u gossiping nodes cannot form %" PRIu64 " grid rows of equal length", n,
			       rows->number);
}

/* There must be at least two members. */
static void check_overlay_values(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_location at = gn_location_of(&g->overlay, &g->raw);

	switch (p->t.gossip.overlay) {
	case GN_OVERLAY_GRID:
		check_rows(p, &g->rows);
		return;
	case GN_OVERLAY_K_REGULAR:
		check_k_regular(p, &g->degree);
		return;
	case GN_OVERLAY_K_OUT:
		if (is_good(&g->degree))
			check_degree(p, &g->degree);
		return;
	case GN_OVERLAY_ERDOS_RENYI:
		check_erdos_renyi(p, g, at);
		return;
	case GN_OVERLAY_WATTS_STROGATZ:
		check_watts_strogatz(p, &g->degree, at);
		return;
	case GN_OVERLAY_NEIGHBOURS:
		if (gn_is_pairwise(&p->t))
			gn_diag_error(p->diag, at, "\"overlay: neighbours\" requires a topology with links");
		return;
	case GN_OVERLAY_FULL:
	case GN_OVERLAY_RING:
	case GN_OVERLAY_BARABASI_ALBERT:
	case GN_OVERLAY_CHUNG_LU:
	case GN_OVERLAY_FILE:
		return;
	}
}

static void report_foreign_key(struct gn_planning *p, const struct gn_key *k, const struct gn_yaml *y)
{
	struct gn_word_list owners = { .n = 0 };

	for (size_t i = 0; gn_overlay_names[i]; i++) {
		if (k->overlays & 1u << i)
			gn_word_list_add(&owners, gn_overlay_names[i]);
	}
	gn_key_error(p, y, "the key \"%s\" applies only to these overlays: %s", k->name, owners.text);
}

/* Report keys that the overlay does not accept, and required keys that are missing. */
static void check_overlay_keys(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	const struct gn_schema *s = &gn_gossip_schema;
	const struct gn_location at = gn_location_of(&g->overlay, &g->raw);
	const unsigned bit = 1u << p->t.gossip.overlay;

	for (size_t i = 0; i < s->n; i++) {
		const struct gn_key *k = &s->keys[i];
		const struct gn_field *f = gn_field_of(g, k);

		if (f->at && k->overlays && !(k->overlays & bit))
			report_foreign_key(p, k, f->at);
		if (!f->at && k->needed & bit)
			gn_diag_error(p->diag, at, "the %s overlay needs the key \"%s\"", g->overlay.text,
				      k->name);
	}
}

static void check_members(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	uint32_t n = p->t.gossip.n_members;

	if (n < 2)
		gn_diag_error(p->diag, g->on.at ? g->on.at->loc : gn_planning_start(p),
			      "gossip needs at least two nodes%s, but %s %u", g->on.at ? "" : " of kind host",
			      g->on.at ? "\"gossip.on\" selects" : "the topology has", n);
	else if (g->fanout.number > n - 1)
		gn_diag_error(p->diag, gn_location_of(&g->fanout, &g->raw),
			      "fanout %" PRIu64 " is too large: each node has only %u peers",
			      g->fanout.number, n - 1);
}

/* When no gossip process runs, report the error @why for every `gossip:` key except those in @words and,
 * if @overlay_keys is set, the overlay's keys. */
static void reject_other_keys(struct gn_planning *p, const char *words, bool overlay_keys, const char *why)
{
	const struct gn_yaml *gossip = p->raw->gossip.at;

	for (const struct gn_yaml *y = gossip && gossip->kind == GN_YAML_MAP ? gossip->first : NULL; y;
	     y = y->next) {
		const struct gn_key *k = gn_key_find(&gn_gossip_schema, y->key);

		if (!k || (!(overlay_keys && k->overlays) && !gn_has_word(words, k->name)))
			gn_key_error(p, y, "%s", why);
	}
}

/* Check `gossip:` for Maelstrom programs, which receive the overlay as their list of neighbors. */
static void check_maelstrom_keys(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	reject_other_keys(p, "overlay port spare_events", true,
			  "with Maelstrom programs, the \"gossip\" section accepts only "
			  "\"overlay\", the overlay's keys, \"port\" and \"spare_events\"");
	if (g->overlay.bad || p->members_invalid)
		return;
	check_overlay_keys(p, g);
	if (p->t.gossip.n_members >= 2)
		check_overlay_values(p);
}

void gn_gossip_check_keys(struct gn_planning *p, const struct gn_raw_gossip *g,
			  const struct gn_gossip_census *c)
{
	if (c->maelstrom && c->others)
		gn_diag_error(p->diag, gn_planning_start(p),
			      "programs with \"speaks: maelstrom\" cannot be mixed "
			      "with programs that have the key \"informed\", because "
			      "the two kinds report received events differently");
	if (c->maelstrom)
		check_maelstrom_keys(p, g);
	else if (c->informed)
		reject_other_keys(p, "spare_events", false,
				  "this gossip key has no effect because programs with the key \"informed\" "
				  "spread the events themselves and replace the gossip processes");
	else if (c->programs && !p->t.gossip.n_members && !p->members_invalid)
		reject_other_keys(p, "", false,
				  "no host gossips, because the hosts run programs; "
				  "list the gossiping hosts in \"gossip.on\"");
	if (c->programs && p->t.log == GN_RECORDS_COVERAGE)
		gn_value_error(p, p->raw->log.at,
			       "\"log: coverage\" works only in simulations, which cannot run programs");
	if (c->informed || gn_gossip_is_off(p) || (c->programs && !p->t.gossip.n_members))
		return;
	if (!p->members_invalid)
		check_members(p, g);
	if (!g->overlay.bad)
		check_overlay_keys(p, g);
	if (!g->overlay.bad && !p->members_invalid && p->t.gossip.n_members >= 2)
		check_overlay_values(p);
}
