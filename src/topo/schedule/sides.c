/* SPDX-License-Identifier: MIT */
/* Plans the schedule's actions that separate sets of nodes: partition and cut. */
#include <string.h>

#include "topo/schedule/partitions.h"
#include "topo/schedule/schedule.h"

enum { PARTS_MAX = UINT8_MAX - 1, UNLISTED = UINT16_MAX };

/* A set of sides. */
struct set {
	uint64_t bits[4];
	uint16_t extended; /* the set that also has the side that is being read, or 0 if there is none yet */
	bool used;
};

/* The sides of an entry while they are read. The set with the index k < n has only the side k. */
struct draft {
	struct gn_schedule *s;
	const struct gn_field *written;
	const char *verb;
	uint16_t *set_of; /* by node, or UNLISTED */
	struct set *sets;
	size_t n_sets, cap;
};

static void draft_done(struct draft *d)
{
	free(d->set_of);
	free(d->sets);
}

static bool has(const struct set *set, uint32_t side)
{
	return set->bits[side / 64] >> side % 64 & 1;
}

static bool is_cut(const struct draft *d)
{
	return d->s->verb == GN_ACTION_CUT;
}

/* ---- reading the names; -EINVAL means that an error has been reported ---- */

static int report_too_many(const struct draft *d)
{
	gn_value_error(d->s->p, d->written->at,
		       "the overlapping parts divide the nodes into more than %d groups that have the same "
		       "parts; use fewer parts",
		       GN_REACH_CLASSES);
	return -EINVAL;
}

/* Append the set that has the sides of @set and @side. */
static void add_set(struct draft *d, struct set set, uint32_t side)
{
	set.bits[side / 64] |= UINT64_C(1) << side % 64;
	*GN_APPEND(d->sets, d->n_sets, d->cap) = set;
}

static bool is_listed(const struct draft *d, uint32_t node, uint32_t side)
{
	return d->set_of[node] != UNLISTED && has(&d->sets[d->set_of[node]], side);
}

static bool is_listed_by_region(const struct draft *d, uint32_t node, uint32_t side)
{
	const struct gn_topology *t = &d->s->p->t;
	const struct gn_region *region = t->regions ? t->nodes[node].region : NULL;

	return region && region->router != node && is_listed(d, region->router, side);
}

static int put_node(struct draft *d, const struct gn_field *written, uint32_t node, uint32_t side)
{
	const uint16_t before = d->set_of[node];

	if (before == UNLISTED) {
		d->set_of[node] = (uint16_t)side;
		return 0;
	}
	if (has(&d->sets[before], side)) {
		if (is_listed_by_region(d, node, side))
			return 0;
		gn_value_error(d->s->p, written->at, "%s is listed twice in one %s",
			       GN_NODE_NAME(&d->s->p->t, node),
			       is_cut(d) ? "set of the cut" : "part of the partition");
		return -EINVAL;
	}
	if (!d->sets[before].extended) {
		if (d->n_sets == UNLISTED)
			return report_too_many(d);
		add_set(d, d->sets[before], side);
		d->sets[before].extended = (uint16_t)(d->n_sets - 1);
	}
	d->set_of[node] = d->sets[before].extended;
	return 0;
}

static int put_name(struct draft *d, const struct gn_field *written, uint32_t side)
{
	struct gn_planning *p = d->s->p;
	struct gn_name name;
	int r = 0;

	if (!gn_planning_resolve_any(p, written, &name))
		return -EINVAL;
	if (name.count && gn_bridges(gn_group_of(&p->t, name.first)->kind)) {
		gn_value_error(p, written->at,
			       "%s is a switch or hub; a %s can list only hosts and routers%s",
			       GN_NODE_NAME(&p->t, name.first), d->verb,
			       is_cut(d) ? ", and \"down\" takes a link down" : "");
		return -EINVAL;
	}
	for (uint32_t v = name.first; !r && v < name.first + name.count; v++)
		r = gn_name_includes(&name, v) ? put_node(d, written, v, side) : 0;
	const struct gn_region *region = gn_region_named(&p->t, &name);

	for (uint32_t i = 0; !r && region && i < region->n_nodes; i++)
		if (!gn_bridges(p->t.nodes[region->nodes[i]].kind))
			r = put_node(d, written, region->nodes[i], side);
	return r;
}

/* Add the host of each sidecar that @side lists. */
static bool put_owners(struct draft *d, uint32_t side)
{
	const struct gn_topology *t = &d->s->p->t;

	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		if (is_listed(d, v, side) && !is_listed(d, gn_network_owner(t, v), side) &&
		    put_node(d, d->written, gn_network_owner(t, v), side))
			return false;
	return true;
}

/* Continue after invalid input, so that all wrong names are reported. */
static int read_sides(struct draft *d)
{
	const struct gn_field *sides = d->written->items;
	bool good = true;

	for (uint32_t k = 0; k < d->written->n; k++)
		add_set(d, (struct set){ .used = false }, k);
	for (uint32_t k = 0; k < d->written->n; k++) {
		const struct gn_field *names = sides[k].items;

		if (!sides[k].n)
			gn_value_error(d->s->p, sides[k].at, "this %s of the %s has no nodes",
				       is_cut(d) ? "set" : "part", d->verb);
		good &= sides[k].n > 0;
		for (size_t i = 0; i < d->n_sets; i++)
			d->sets[i].extended = 0;
		for (uint32_t i = 0; i < sides[k].n; i++)
			good &= put_name(d, &names[i], k) == 0;
		good &= put_owners(d, k);
	}
	for (uint32_t v = 0; d->s->p->t.nodes && v < d->s->p->t.n_nodes; v++)
		d->set_of[v] = d->set_of[gn_network_owner(&d->s->p->t, v)];
	return good ? 0 : -EINVAL;
}

/* ---- classes ---- */

/* Give the unlisted hosts and routers the empty set, and mark the sets that have nodes. */
static void put_rest(struct draft *d)
{
	const struct gn_topology *t = &d->s->p->t;
	const uint16_t empty = (uint16_t)d->n_sets;

	GN_APPEND(d->sets, d->n_sets, d->cap)->used = false;
	for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++) {
		for (uint32_t v = g->first; !gn_bridges(g->kind) && v < g->first + g->count; v++) {
			if (d->set_of[v] == UNLISTED)
				d->set_of[v] = empty;
			d->sets[d->set_of[v]].used = true;
		}
	}
}

/* Keep only the sets that have nodes, in their order. They are the classes. */
static int number_classes(struct draft *d, uint8_t *class_of)
{
	GN_CLEANUP(gn_free_p) uint8_t *number = gn_alloc(d->n_sets, 1);
	size_t n = 0;

	for (size_t i = 0; i < d->n_sets; i++) {
		if (!d->sets[i].used)
			continue;
		if (n == GN_REACH_CLASSES)
			return report_too_many(d);
		number[i] = (uint8_t)n;
		d->sets[n++] = d->sets[i];
	}
	for (uint32_t v = 0; v < d->s->p->t.n_nodes; v++)
		class_of[v] = d->set_of[v] < d->n_sets ? number[d->set_of[v]] : 0;
	d->n_sets = n;
	return 0;
}

static bool blocks(const struct draft *d, uint32_t from, uint32_t to)
{
	const struct set *a = &d->sets[from], *b = &d->sets[to];
	uint64_t shared = 0;

	if (is_cut(d))
		return (has(a, 0) && has(b, 1)) || (!d->s->raw->one_way.number && has(a, 1) && has(b, 0));
	for (size_t i = 0; i < GN_ARRAY_LEN(a->bits); i++)
		shared |= a->bits[i] & b->bits[i];
	return from != to && !shared;
}

static int make_sides(struct draft *d, const struct gn_sides **ret)
{
	struct gn_arena *arena = &d->s->p->arena;
	uint8_t *class_of = gn_arena_alloc(arena, d->s->p->t.n_nodes + 1u);

	put_rest(d);
	if (number_classes(d, class_of))
		return -EINVAL;
	const uint32_t classes = (uint32_t)d->n_sets, n = d->written->n;
	uint8_t *blocked = gn_arena_alloc(arena, classes * classes + 1);
	uint8_t *listed = gn_arena_alloc(arena, classes * n + 1);
	struct gn_sides *sides = gn_arena_alloc(arena, sizeof(*sides));

	for (uint32_t a = 0; a < classes; a++) {
		for (uint32_t b = 0; b < classes; b++)
			blocked[a * classes + b] = blocks(d, a, b);
		for (uint32_t k = 0; k < n; k++)
			listed[a * n + k] = has(&d->sets[a], k);
	}
	*sides = (struct gn_sides){ { classes, class_of, blocked }, n, listed, d->s->raw->one_way.number };
	*ret = sides;
	return 0;
}

/* ---- validation ---- */

/* Return a part that lists all nodes of the part @part, or GN_NONE. */
static uint32_t find_superset(const struct draft *d, uint32_t part)
{
	struct set common = { .bits = { UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX } };
	bool any = false;

	for (const struct set *set = d->sets; set < d->sets + d->n_sets; set++) {
		for (size_t i = 0; has(set, part) && i < GN_ARRAY_LEN(set->bits); i++)
			common.bits[i] &= set->bits[i];
		any |= has(set, part);
	}
	for (uint32_t k = 0; any && k < d->written->n; k++)
		if (k != part && has(&common, k))
			return k;
	return GN_NONE;
}

/* A part within another one has no effect, although it looks as if it isolated its nodes. */
static bool check_parts(const struct draft *d, const struct gn_reachability *reach)
{
	const struct gn_field *parts = d->written->items;

	for (uint32_t k = 0; k < d->written->n; k++) {
		const uint32_t other = find_superset(d, k);

		if (other == GN_NONE)
			continue;
		gn_value_error(
			d->s->p, parts[k].at,
			"this part has no effect, because part %u also lists all its nodes; to isolate "
			"them, list them in no other part",
			other + 1);
		return false;
	}
	if (memchr(reach->blocked, 1, (size_t)reach->n_classes * reach->n_classes))
		return true;
	gn_value_error(d->s->p, d->written->at, "the partition separates nothing: %s",
		       d->written->n == 1 ? "all nodes are in one part" : "any two nodes share a part");
	return false;
}

static bool check_effect(const struct draft *d, const struct gn_action *a)
{
	const struct gn_planning *p = d->s->p;

	if (!is_cut(d) && !check_parts(d, &a->sides->reach))
		return false;
	if (is_cut(d) && !gn_separates_nodes(&p->t, &a->sides->reach, true)) {
		gn_value_error(p, d->written->at,
			       "the cut separates nothing: both sets consist of the same node");
		return false;
	}
	/* In a file, this is only a warning. */
	if (p->raw || gn_separates_nodes(&p->t, &a->sides->reach, false))
		return true;
	gn_value_error(p, d->written->at, "this %s " GN_SEPARATES_NO_HOSTS, d->verb);
	return false;
}

static bool check_count(const struct draft *d)
{
	const struct gn_field *f = d->written;

	if (is_cut(d) ? f->n == 2 : f->n && f->n <= PARTS_MAX)
		return true;
	if (is_cut(d))
		gn_value_error(d->s->p, f->at,
			       "\"cut\" needs two sets of nodes, as in [a, b] or [[a], [b, c]]");
	else
		gn_value_error(d->s->p, f->at, "\"partition\" needs 1 to %d lists of nodes", PARTS_MAX);
	return false;
}

/* ---- actions ---- */

static void add_actions(struct gn_schedule *s, struct gn_action a)
{
	struct gn_action end = { .target = "", .detail = "" };

	a.detail = gn_schedule_text(s, s->raw->verb[s->verb].at);
	if (a.sides->one_way)
		a.detail = gn_arena_format(&s->p->arena, "%s, one way", a.detail);
	if (a.what == GN_ACTION_CUT)
		end.detail = a.detail;
	gn_schedule_add_fault(s, a, end);
}

void gn_schedule_sides(struct gn_schedule *s)
{
	const size_t size = (s->p->t.n_nodes + 1u) * sizeof(uint16_t);
	struct gn_action a = { .what = s->verb, .target = "" };
	GN_CLEANUP(draft_done)
	struct draft d = { .s = s,
			   .written = &s->raw->verb[s->verb],
			   .verb = gn_action_name(a.what),
			   .set_of = gn_alloc(size, 1) };

	if (!check_count(&d))
		return;
	memset(d.set_of, 0xff, size);
	if (read_sides(&d) == 0 && make_sides(&d, &a.sides) == 0 && check_effect(&d, &a))
		add_actions(s, a);
}
