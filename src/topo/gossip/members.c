/* SPDX-License-Identifier: MIT */
/* Selects the nodes that gossip, including the seed members through which the others join. */
#include "topo/gossip/gossip.h"
#include "topo/schedule/schedule.h"

/* ---- `join`: the seed members ---- */

/* Add the members that a node or group name refers to. */
static void add_seeds(struct gn_planning *p, const struct gn_field *written, uint32_t *seeds, uint32_t *n)
{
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
				       GN_NODE_NAME(&p->t, node));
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

	if (!name.count)
		return;
	program = p->nodes ? p->nodes[name.first].program : NULL;
	if (program && program->delayed_start) {
		gn_value_error(p, written->at,
			       "%s cannot gossip because its program has a delayed start; "
			       "replace the key \"start\" with a sleep in the command",
			       GN_NODE_NAME(&p->t, name.first));
		return;
	}
	if (gn_is_sidecar(&p->t, name.first))
		gn_value_error(p, written->at, "%s is a sidecar and cannot gossip; name its host",
			       GN_NODE_NAME(&p->t, name.first));
	else if (!gn_bridges(gn_group_of(&p->t, name.first)->kind))
		add_span(ret, name.first, name.count);
	else
		gn_value_error(p, written->at, "%s is a switch or hub; only hosts and routers can gossip",
			       GN_NODE_NAME(&p->t, name.first));
}

static void select_written(struct gn_planning *p, const struct gn_field *written, struct spans *ret)
{
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };

	if (gn_planning_expand(p, written, GN_REGION_HOSTS, &list))
		return;
	for (size_t i = 0; i < list.n; i++)
		select_name(p, written, list.of[i], ret);
}

static struct gn_gossip_census count_nodes(const struct gn_planning *p)
{
	struct gn_gossip_census c = { 0 };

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

bool gn_gossip_is_off(const struct gn_planning *p)
{
	return (gn_planning_has_commands(p) || gn_planning_is_checked(p) || p->raw->clients.at ||
		p->raw->operations.n || p->explicit_addressing) &&
	       !p->raw->gossip.at && !p->raw->events.at;
}

/* Select the default members: the programs that report events or, if there are none, the hosts without a
 * program. A single such host among programs has no peer, so it does not gossip. */
static void select_members(struct gn_planning *p, const struct gn_gossip_census *c, struct spans *ret)
{
	if (!c->informed && (gn_gossip_is_off(p) || (c->programs && c->hosts < 2)))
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

int gn_planning_members(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_field *on = g->on.items;
	const struct gn_gossip_census counts = count_nodes(p);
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
	gn_gossip_check_keys(p, g, &counts);
	return 0;
}
