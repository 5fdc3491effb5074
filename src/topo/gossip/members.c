/* SPDX-License-Identifier: MIT */
/*
 * Selects the nodes that gossip and the seed members through which they join, and checks which `gossip:` keys
 * apply to them and to the overlay.
 */
#include <inttypes.h>

#include "topo/gossip/gossip.h"
#include "topo/schedule/schedule.h"

/* ---- `join`: the seed members ---- */

/* Add the members that a node or group name refers to. */
static void add_seeds(struct gn_planning *p, const struct gn_field *written, uint32_t *seeds, uint32_t *n)
{
	char text[GN_NODE_NAME_MAX + 1];
	struct gn_name name;

	if (!gn_planning_resolve(p, written, &name))
		return;
	for (uint32_t i = 0; i < name.count; i++) {
		const uint32_t node = name.first + i;
		const uint32_t member = gn_member_of(&p->t, node);

		if (member == GN_NONE) {
			gn_value_error(p, written->at,
				       "nodes cannot join the gossip cluster through "
				       "%s, which does not run the gossip protocol",
				       gn_node_name(&p->t, node, text));
			return;
		}
		if (*n < p->t.gossip.n_members)
			seeds[(*n)++] = member;
	}
}

void gn_planning_join(struct gn_planning *p, const struct gn_key *key, const struct gn_yaml *join)
{
	const bool is_list = join->kind == GN_YAML_LIST;
	struct gn_key name = *key;
	struct gn_gossip *g = &p->t.gossip;
	uint32_t *seeds = gn_arena_alloc(&p->arena, (g->n_members + 1) * sizeof(*seeds)), n = 0;

	name.type = GN_TYPE_REFERENCE;
	for (const struct gn_yaml *y = is_list ? join->first : join; y; y = is_list ? y->next : NULL) {
		struct gn_field f = { .at = y };

		if (gn_schema_decode(&name, y, &f, p->diag))
			add_seeds(p, &f, seeds, &n);
	}
	g->seeds = seeds;
	g->n_seeds = gn_sort_unique_ids(seeds, n);
}

/* ---- the members ---- */

/* Nodes first .. end - 1. */
struct span {
	uint32_t first, end;
};

struct spans {
	struct span *s;
	size_t n, cap;
};

static void add_span(struct spans *t, uint32_t first, uint32_t count)
{
	struct span *last = t->n ? &t->s[t->n - 1] : NULL;

	if (last && last->end == first) {
		last->end += count;
		return;
	}
	*GN_APPEND(t->s, t->n, t->cap) = (struct span){ first, first + count };
}

static void select_name(struct gn_planning *p, const struct gn_field *written, struct gn_name name,
			struct spans *ret)
{
	const struct gn_program *program;
	char text[GN_NODE_NAME_MAX + 1];

	if (!name.count)
		return;
	program = p->nodes ? p->nodes[name.first].program : NULL;
	if (program && program->delayed_start) {
		gn_value_error(p, written->at,
			       "%s cannot gossip because its program has a delayed start; "
			       "replace the key \"start\" with a sleep in the command",
			       gn_node_name(&p->t, name.first, text));
		return;
	}
	if (gn_is_sidecar(&p->t, name.first))
		gn_value_error(p, written->at, "%s is a sidecar and cannot gossip; name its host",
			       gn_node_name(&p->t, name.first, text));
	else if (!gn_bridges(gn_group_of(&p->t, name.first)->kind))
		add_span(ret, name.first, name.count);
	else
		gn_value_error(p, written->at, "%s is a switch or hub; only hosts and routers can gossip",
			       gn_node_name(&p->t, name.first, text));
}

static void select_written(struct gn_planning *p, const struct gn_field *written, struct spans *ret)
{
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };

	if (gn_planning_expand(p, written, GN_REGION_HOSTS, &list))
		return;
	for (size_t i = 0; i < list.n; i++)
		select_name(p, written, list.of[i], ret);
}

struct counts {
	uint32_t hosts, programs; /* hosts without a program; nodes with a program */
	bool informed;		  /* some programs report the events that they receive */
	bool maelstrom, others;	  /* some report through the Maelstrom protocol; some by other means */
};

static struct counts count_nodes(const struct gn_planning *p)
{
	struct counts c = { 0 };

	for (uint32_t i = 0; i < p->t.n_groups; i++) {
		const struct gn_group *g = &p->groups[i];
		const struct gn_program *program = gn_group_program(&p->t, g);

		c.hosts += !program && gn_is_end_host(g->kind) ? g->count : 0;
		c.programs += program ? g->count : 0;
		c.informed |= program && program->informed;
		c.maelstrom |= program && program->speaks == GN_SPEAKS_MAELSTROM;
		c.others |= program && program->informed && !program->speaks;
	}
	return c;
}

/* Return whether gossip is off: a file with commands, checks, clients or explicit addresses must request
 * gossip or events. */
static bool is_without_gossip(const struct gn_planning *p)
{
	return (gn_planning_has_commands(p) || gn_planning_is_checked(p) || p->raw->clients.at ||
		p->explicit_addressing) &&
	       !p->raw->gossip.at && !p->raw->events.at;
}

/* Select the default members: the programs that report events or, if there are none, the hosts without a
 * program. A single such host among programs has no peer, so it does not gossip. */
static void select_members(struct gn_planning *p, const struct counts *c, struct spans *ret)
{
	if (!c->informed && (is_without_gossip(p) || (c->programs && c->hosts < 2)))
		return;
	for (uint32_t i = 0; i < p->t.n_groups; i++) {
		const struct gn_group *g = &p->groups[i];
		const struct gn_program *program = gn_group_program(&p->t, g);

		if (c->informed ? program && program->informed : !program && gn_is_end_host(g->kind))
			add_span(ret, g->first, g->count);
	}
}

/* Append the nodes whose program is not a member, including programs that run next to a gossip process. */
static void add_runners(struct gn_planning *p)
{
	uint32_t n = p->t.gossip.n_members;

	for (uint32_t v = 0; p->nodes && v < p->t.n_nodes; v++)
		if (p->nodes[v].program && (p->nodes[v].member == GN_NONE || !p->t.gossip.by_programs))
			p->members[n++] = v;
	p->t.gossip.n_runners = n;
}

/* Sort the spans and remove overlaps. Return the number of nodes. */
static uint32_t normalize_spans(struct spans *t)
{
	uint32_t n = 0, end = 0;

	if (t->n)
		qsort(t->s, t->n, sizeof(*t->s), gn_compare_ids); /* by .first */
	for (size_t i = 0; i < t->n; i++) {
		t->s[i].first = GN_MAX(t->s[i].first, end);
		t->s[i].end = GN_MAX(t->s[i].end, t->s[i].first);
		end = t->s[i].end;
		n += end - t->s[i].first;
	}
	return n;
}

static int number_members(struct gn_planning *p, struct spans *t)
{
	uint32_t n = normalize_spans(t), m = 0;

	p->t.gossip.n_members = p->t.gossip.n_counted = p->t.gossip.n_runners = n;
	if (p->t.ideal && n == p->t.n_nodes)
		return 0; /* node m is member m */
	p->members = malloc((n + (p->t.ideal ? 1u : p->t.n_nodes + 1u)) * sizeof(*p->members));
	if (!p->members)
		return -ENOMEM;
	p->t.gossip.members = p->members;
	for (size_t i = 0; i < t->n; i++) {
		for (uint32_t v = t->s[i].first; v < t->s[i].end; v++) {
			if (!p->t.ideal)
				p->nodes[v].member = m;
			p->members[m++] = v;
		}
	}
	add_runners(p);
	return 0;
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
	reject_other_keys(p, "overlay port", true,
			  "with Maelstrom programs, the \"gossip\" section accepts only "
			  "\"overlay\", the overlay's keys, \"port\" and \"spare_events\"");
	if (g->overlay.bad || p->members_invalid)
		return;
	check_overlay_keys(p, g);
	if (p->t.gossip.n_members >= 2)
		gn_overlay_check_values(p);
}

/* Validate the `gossip:` keys that select the members and the overlay. */
static void check_gossip(struct gn_planning *p, const struct gn_raw_gossip *g, const struct counts *c)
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
	if (c->informed || is_without_gossip(p) || (c->programs && !p->t.gossip.n_members))
		return;
	if (!p->members_invalid)
		check_members(p, g);
	if (!g->overlay.bad)
		check_overlay_keys(p, g);
	if (!g->overlay.bad && !p->members_invalid && p->t.gossip.n_members >= 2)
		gn_overlay_check_values(p);
}

int gn_planning_members(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_field *on = g->on.items;
	const struct counts counts = count_nodes(p);
	const bool written = g->on.at && !counts.informed;
	size_t before = gn_diag_count(p->diag);
	struct spans spans = { 0 };

	p->t.gossip.by_programs = counts.informed;
	p->t.gossip.maelstrom = counts.maelstrom;
	if (!written)
		select_members(p, &counts, &spans);
	for (uint32_t i = 0; written && i < g->on.n && !g->on.bad; i++)
		select_written(p, &on[i], &spans);
	const int r = number_members(p, &spans);

	free(spans.s);
	if (r)
		return r;
	/* The member count is meaningless if nodes are missing because of earlier errors. */
	p->members_invalid = p->nodes_missing || g->on.bad || gn_diag_count(p->diag) != before;
	p->t.gossip.overlay = (enum gn_overlay)g->overlay.number;
	check_gossip(p, g, &counts);
	return 0;
}
