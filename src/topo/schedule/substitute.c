/* SPDX-License-Identifier: MIT */
/* Plans a schedule entry with names in place of its selectors: those of the candidates when the topology is
 * loaded, and those of the chosen nodes during the run. */
#include <string.h>

#include "topo/schedule/schedule.h"
#include "topo/schedule/selectors.h"

enum { CHECKED_ENDS_MAX = 256 }; /* up to this many candidates for an end of links are checked one by one */

/* The names that replace a selector. */
struct names {
	const struct gn_name *of;
	uint32_t n;
	uint32_t current; /* for an end of links, the name that is being planned */
};

struct substitution {
	struct gn_schedule *s;
	const struct gn_selection *selection;
	struct names names[GN_SELECTORS_MAX];
	struct gn_arena scratch; /* the names and the copies of the entry */
	size_t per_pair;	 /* number of actions for one pair of ends */
	bool anonymous;		 /* drop the locations, which refer to the sources of other diagnostics */
};

static void substitution_done(struct substitution *b)
{
	gn_arena_done(&b->scratch);
}

/* Replace a selector with the names of @nodes. */
static void name_nodes(struct substitution *b, uint32_t selector, const uint32_t *nodes, uint32_t n)
{
	struct gn_name *of = gn_arena_alloc(&b->scratch, n * sizeof(*of));

	for (uint32_t i = 0; i < n; i++) {
		of[i] = (struct gn_name){ .first = nodes[i], .count = 1 };
		of[i].text = gn_arena_format(&b->scratch, "%s", GN_NODE_NAME(&b->s->p->t, nodes[i]));
	}
	b->names[selector] = (struct names){ .of = of, .n = n };
}

/* ---- the YAML of the entry ---- */

/* Return the index of the selector that is written as @y, or GN_NONE. */
static uint32_t selector_at(const struct substitution *b, const struct gn_yaml *y)
{
	for (uint32_t i = 0; y->kind == GN_YAML_MAP && i < b->selection->n; i++)
		if (b->selection->selectors[i].written == y)
			return i;
	return GN_NONE;
}

/* Append a childless copy of @like to @parent. */
static struct gn_yaml *add_node(struct substitution *b, struct gn_yaml *parent, struct gn_yaml like)
{
	struct gn_yaml *y = gn_arena_alloc(&b->scratch, sizeof(*y));

	*y = like;
	y->next = y->first = y->last = NULL;
	y->n = 0;
	if (b->anonymous)
		y->loc = y->key_loc = GN_FILE_START;
	gn_yaml_append(parent, y);
	return y;
}

static int compare_first(const void *node, const void *name)
{
	return gn_compare_ids(node, &((const struct gn_name *)name)->first);
}

/* @names must be single nodes in ascending order. */
static bool has_node(const struct names *names, uint32_t node)
{
	return names->n && bsearch(&node, names->of, names->n, sizeof(*names->of), compare_first);
}

/* Return whether the @list has @node already: by name, or through a selector before @selector. */
static bool is_listed(const struct substitution *b, const struct gn_yaml *list, uint32_t selector,
		      uint32_t node)
{
	struct gn_name name;

	for (const struct gn_yaml *y = list->first; y; y = y->next) {
		const uint32_t other = selector_at(b, y);

		if (other < selector && has_node(&b->names[other], node))
			return true;
		if (y->kind == GN_YAML_SCALAR && gn_names_resolve(&b->s->p->names, y->text, &name) &&
		    gn_name_includes(&name, node))
			return true;
	}
	return false;
}

/* Append the names for a selector to @to. @list holds the selector, and @depth is the number of lists around
 * it. A selector that is a whole list, or a whole list of lists, gets these lists. */
static void add_names(struct substitution *b, struct gn_yaml *to, const struct gn_yaml *list, uint32_t depth,
		      uint32_t selector)
{
	const struct gn_selector *s = &b->selection->selectors[selector];
	const struct names *names = &b->names[selector];
	const bool in_part = s->role == GN_SELECTS_PART && depth == 2;
	struct gn_yaml like = *s->written;

	like.kind = GN_YAML_LIST;
	for (; depth < (s->role == GN_SELECTS_PART ? 2 : 1); depth++, like.key = NULL)
		to = add_node(b, to, like);
	like.kind = GN_YAML_SCALAR;
	for (uint32_t i = 0; i < names->n; i++) {
		like.text = names->of[i].text;
		if (s->role == GN_SELECTS_END ? i == names->current
					      : !in_part || !is_listed(b, list, selector, names->of[i].first))
			add_node(b, to, like);
	}
}

static void add_copy(struct substitution *b, struct gn_yaml *to, const struct gn_yaml *parent, uint32_t depth,
		     const struct gn_yaml *y)
{
	const uint32_t selector = selector_at(b, y);

	if (selector != GN_NONE) {
		add_names(b, to, parent, depth, selector);
		return;
	}
	struct gn_yaml *copy = add_node(b, to, *y);

	for (const struct gn_yaml *child = y->first; child; child = child->next)
		add_copy(b, copy, y, depth + 1, child);
}

/* Decode and plan the entry once with the current names, at the time of @b->s->raw. */
static void plan_once(struct substitution *b)
{
	struct gn_schedule *s = b->s;
	const struct gn_raw_action *timed = s->raw;
	struct gn_yaml entry = { .kind = GN_YAML_MAP, .loc = timed->shape.raw.loc };
	struct gn_raw_action raw = { 0 };

	for (uint32_t i = 0; i < b->selection->n_values; i++)
		add_copy(b, &entry, NULL, 0, b->selection->values[i]);
	gn_schema_walk_as(&gn_action_schema, &entry, &raw, &b->scratch, s->p->diag);
	raw.at = timed->at;
	if (!raw.every.at) {
		raw.every = timed->every;
		raw.repeat = timed->repeat;
	}
	s->raw = &raw; /* cppcheck-suppress autoVariables ; until the end of this function */
	if (!raw.shape.raw.bad)
		gn_schedule_verb(s);
	s->raw = timed;
}

/* ---- several nodes at an end of links ---- */

static void *concatenate(struct gn_planning *p, const void *a, size_t n_a, const void *b, size_t n_b)
{
	char *both = gn_planning_copy(p, a, n_a, n_a + n_b + 1, 1);

	if (n_b)
		memcpy(both + n_a, b, n_b);
	return both;
}

/* Merge the @n actions from @second on into the @n actions before them, which do the same to other places. */
static void merge(struct gn_schedule *s, size_t second, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct gn_action *a = &s->drafts[second - n + i].action;
		const struct gn_action *b = &s->drafts[second + i].action;
		const size_t id = sizeof(*a->targets), shape = sizeof(*a->values);

		if (a->values && a->n_targets)
			a->values = concatenate(s->p, a->values, a->n_targets * shape, b->values,
						b->n_targets * shape);
		a->targets = concatenate(s->p, a->targets, a->n_targets * id, b->targets, b->n_targets * id);
		a->pairs = concatenate(s->p, a->pairs, a->n_pairs * id, b->pairs, b->n_pairs * id);
		a->n_targets += b->n_targets;
		a->n_pairs += b->n_pairs;
	}
	s->n = second;
}

/* A rule between hosts without a link covers two ranges of hosts, and so stays a fault of its own. */
static bool can_merge(const struct gn_schedule *s, size_t first, size_t second)
{
	if (second == first || s->n - second != second - first)
		return false;
	for (size_t i = first; i < s->n; i++)
		if (s->drafts[i].action.rule)
			return false;
	return true;
}

/* Return whether both ends are the same node, which happens if two selectors overlap. */
static bool is_loop(const struct substitution *b)
{
	const struct gn_selection *s = b->selection;
	const struct gn_name *one = &b->names[0].of[b->names[0].current];

	if (one->count != 1)
		return false;
	if (s->n == 1)
		return s->n_named == 1 && s->named[0] == one->first;
	const struct gn_name *other = &b->names[1].of[b->names[1].current];

	return other->count == 1 && other->first == one->first;
}

/* Plan the combinations @from to @to - 1 of the names at the two ends, as one fault. Merging halves keeps
 * the copying within n log n. */
static void plan_ends(struct substitution *b, uint32_t from, uint32_t to)
{
	struct gn_schedule *s = b->s;
	const size_t first = s->n, errors = gn_diag_count(s->p->diag);

	if (to - from == 1) {
		b->names[0].current = from % b->names[0].n;
		b->names[1].current = from / b->names[0].n;
		if (!is_loop(b))
			plan_once(b);
		b->per_pair = GN_MAX(b->per_pair, s->n - first);
		return;
	}
	plan_ends(b, from, (from + to) / 2);
	const size_t second = s->n;

	if (gn_diag_count(s->p->diag) == errors)
		plan_ends(b, (from + to) / 2, to);
	if (can_merge(s, first, second))
		merge(s, second, second - first);
}

/* Format one end of the entry's links with all its names. */
static const char *end_text(struct substitution *b, const struct gn_yaml *end)
{
	const uint32_t selector = selector_at(b, end);
	struct gn_yaml list = { .kind = GN_YAML_LIST };

	if (selector == GN_NONE)
		return end->text;
	for (uint32_t i = 0; i < b->names[selector].n; i++)
		add_node(b, &list, (struct gn_yaml){ .text = b->names[selector].of[i].text });
	const char *text = gn_schedule_text(b->s, &list);

	return gn_arena_copy(&b->s->p->arena, text + 1, strlen(text) - 2);
}

static void plan_all(struct substitution *b)
{
	const struct gn_selection *selection = b->selection;
	struct gn_schedule *s = b->s;
	const size_t first = s->n, errors = gn_diag_count(s->p->diag);

	if (!selection->n || selection->selectors[0].role != GN_SELECTS_END) {
		plan_once(b);
		return;
	}
	plan_ends(b, 0, b->names[0].n * (selection->n == 2 ? b->names[1].n : 1));
	const struct gn_yaml *ends = selection->values[0]; /* the verb is the first key */
	const char *one = end_text(b, ends->first), *other = end_text(b, ends->last);
	const char *target = gn_arena_format(&s->p->arena, "%s - %s", one, other);

	if (s->n == first && gn_diag_count(s->p->diag) == errors)
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc, "both ends are the node %s", one);
	for (size_t i = first; s->n - first == b->per_pair && i < s->n; i++)
		s->drafts[i].action.target = target;
}

/* ---- when the topology is loaded ---- */

/* A region and its nodes overlap. */
static bool is_taken(const struct substitution *b, uint32_t node)
{
	const struct gn_region *region = b->s->p->t.regions ? b->s->p->t.nodes[node].region : NULL;

	for (uint32_t i = 0; i < b->selection->n; i++)
		if (has_node(&b->names[i], node) || (region && has_node(&b->names[i], region->router)))
			return true;
	for (uint32_t i = 0; region && region->router == node && i < region->n_nodes; i++)
		if (is_taken(b, region->nodes[i]))
			return true;
	return gn_selection_names(b->selection, node);
}

/* Replace a selector with a possible choice that overlaps with the rest of the entry as little as it can. */
static void name_sample(struct substitution *b, uint32_t selector)
{
	const struct gn_selector *s = &b->selection->selectors[selector];
	const uint32_t count = s->count ? s->count : 1;
	GN_CLEANUP(gn_free_p) uint32_t *nodes = gn_alloc(count, sizeof(*nodes));
	uint32_t n = 0;

	for (int taken = 0; taken < 2; taken++)
		for (uint32_t i = 0; i < s->n_candidates && n < count; i++)
			if (is_taken(b, s->candidates[i]) == taken)
				nodes[n++] = s->candidates[i];
	name_nodes(b, selector, nodes, gn_sort_unique_ids(nodes, n));
}

/* Let all candidates stand in for a selector. In a part, they could leave nothing to separate, so a possible
 * choice stands in there. */
static void name_stand_ins(struct substitution *b)
{
	for (uint32_t k = 0; k < b->selection->n; k++) {
		const uint32_t i = b->selection->order[k];
		const struct gn_selector *s = &b->selection->selectors[i];

		if (s->role == GN_SELECTS_PART)
			name_sample(b, i);
		else
			b->names[i] = (struct names){ .of = s->groups, .n = s->n_groups };
	}
}

/* Check that each candidate for one end has a link to the other end; their group has one if any has. */
static void check_each_end(struct substitution *b)
{
	const struct gn_selector *only = b->selection->selectors;
	struct gn_schedule *s = b->s;
	const size_t n = s->n;
	const uint64_t n_targets = s->n_targets;

	if (b->selection->n != 1 || only->role != GN_SELECTS_END || only->n_candidates > CHECKED_ENDS_MAX)
		return;
	name_nodes(b, 0, only->candidates, only->n_candidates);
	plan_all(b);
	s->n = n;
	s->n_targets = n_targets;
}

/* A shared rate changes for all members of its switch or for none. */
static void check_shared_rate(struct gn_schedule *s, const struct gn_action *a)
{
	const struct gn_topology *t = &s->p->t;

	for (uint32_t i = 0; a->what == GN_ACTION_SET && a->fields & GN_SHAPE_RATE && i < a->n_targets; i++) {
		const uint32_t *ends = t->links[a->targets[i] / 2].node;
		const bool second = t->nodes[ends[1]].shared;

		if (!t->nodes[ends[second]].shared || gn_bridges(t->nodes[ends[!second]].kind))
			continue;
		gn_diag_error(
			s->p->diag, s->raw->shape.raw.loc,
			"switch %s has a shared rate, which a selector cannot set; name all its members",
			t->nodes[ends[second]].name);
		return;
	}
}

static void plan_stand_ins(struct gn_schedule *s)
{
	GN_CLEANUP(substitution_done) struct substitution b = { .s = s, .selection = s->selection };
	const size_t first = s->n, errors = gn_diag_count(s->p->diag);
	const uint32_t commands = s->p->t.n_commands;

	check_each_end(&b);
	if (gn_diag_count(s->p->diag) == errors)
		name_stand_ins(&b);
	if (gn_diag_count(s->p->diag) == errors)
		plan_all(&b);
	if (s->p->t.n_commands > commands)
		s->p->commands[commands].selection = s->selection;
	for (size_t i = first; i < s->n; i++)
		s->drafts[i].action.selection = s->selection;
	if (s->n == first || s->is_full)
		return;
	check_shared_rate(s, &s->drafts[first].action);
	s->drafts[first].action.chooses = true;
	s->drafts[first].action.at = s->raw->at.number; /* the first action of churn is later */
}

/* The stand-ins of a later repetition are those of the first, shifted in time. */
void gn_schedule_stand_ins(struct gn_schedule *s)
{
	const gn_dur shift = s->raw->at.number - s->selection->first_at;

	if (!shift) {
		s->first_stand_in = s->n;
		plan_stand_ins(s);
		s->end_of_stand_ins = s->n;
	}
	for (size_t i = s->first_stand_in; shift && i < s->end_of_stand_ins; i++) {
		struct gn_action a = s->drafts[i].action;

		a.at += shift;
		if (a.at < s->p->t.duration && a.ends)
			gn_schedule_add_end(s, a);
		else if (a.at < s->p->t.duration)
			gn_schedule_add(s, &a);
	}
}

/* ---- during the run ---- */

struct chosen_entry {
	const struct gn_selection *selection;
	const struct gn_choice *choice;
	gn_time at;
};

static void plan_chosen(struct gn_schedule *s, const void *context)
{
	const struct chosen_entry *e = context;
	const struct gn_raw_action timed = { .shape.raw.loc = GN_FILE_START, .at.number = e->at };
	GN_CLEANUP(substitution_done)
	struct substitution b = { .s = s, .selection = e->selection, .anonymous = true };

	s->raw = &timed; /* cppcheck-suppress autoVariables ; until the end of this function */
	s->verb = gn_verb_named(e->selection->values[0]->key);
	s->index = e->selection->index;
	s->entry = e->selection->entry;
	s->upgrade = e->selection->upgrade;
	for (uint32_t i = 0; i < e->choice->n; i++)
		name_nodes(&b, i, e->choice->of[i].nodes, e->choice->of[i].n);
	plan_all(&b);
	s->raw = NULL;
	for (size_t i = 0; i < s->n; i++)
		s->drafts[i].action.choice = e->choice;
	gn_schedule_sort(s);
}

int gn_selection_plan(const struct gn_topology *t, const struct gn_selection *s,
		      const struct gn_choice *choice, gn_time at, struct gn_actions *ret, struct gn_err *err)
{
	return gn_schedule_plan_late(t, plan_chosen, &(struct chosen_entry){ s, choice, at }, ret, err);
}
