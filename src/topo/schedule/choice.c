/* SPDX-License-Identifier: MIT */
/* Determines the nodes that an entry's selectors stand for, from the state of a run or from its record. */
#include <string.h>
#include "topo/schedule/selectors.h"
#include "util/rand.h"

/* Reasons to prefer other nodes; the gravest has the highest bit. */
enum { PAUSED = 1, USED = 2, UNAFFECTED = 4 };

struct candidate {
	uint64_t draw;
	uint32_t node, drawbacks;
};

struct chooser {
	const struct gn_topology *t;
	const struct gn_selection *selection;
	const struct gn_action *stand_in;
	const struct gn_node_view *view;
	gn_time at;
	struct gn_arena *arena;
	struct gn_chosen *chosen;
};

static bool contains(const uint32_t *nodes, uint32_t n, uint32_t node)
{
	return n && bsearch(&node, nodes, n, sizeof(node), gn_compare_ids);
}

static bool is_stopped(const struct gn_node_view *v, uint32_t node)
{
	return (v->active && gn_active_fault_at(v->active, GN_FAULT_STOPPED, node)) ||
	       (v->has_exited && v->has_exited(v->context, node));
}

static bool has_link_down(const struct chooser *c, uint32_t node)
{
	const struct gn_node *n = &c->t->nodes[node];

	for (uint32_t i = 0; i < n->n_ports; i++)
		if (gn_active_fault_at(c->view->active, GN_FAULT_DOWN, c->t->ports[n->first_port + i].link))
			return true;
	return false;
}

/* A verb that ends a fault needs a node that has this fault. All other verbs need a running node. */
static uint32_t drawbacks_for_verb(const struct chooser *c, uint32_t node)
{
	const enum gn_action_what what = c->stand_in ? c->stand_in->what : GN_ACTION_KILL;
	const bool paused = c->view->active && gn_active_fault_at(c->view->active, GN_FAULT_PAUSE, node);
	const bool is_off = c->view->active && gn_active_faults_powered_off(c->view->active, node);

	if (what == GN_ACTION_RESTART)
		return is_stopped(c->view, node) && !is_off ? 0 : UNAFFECTED;
	if (what == GN_ACTION_POWER_ON)
		return is_off ? 0 : UNAFFECTED;
	if (what == GN_ACTION_RESUME)
		return paused ? 0 : UNAFFECTED;
	if (what == GN_ACTION_UP)
		return has_link_down(c, node) ? 0 : UNAFFECTED;
	if (is_stopped(c->view, node) || (paused && what == GN_ACTION_PAUSE))
		return UNAFFECTED;
	return paused ? PAUSED : 0;
}

static bool is_used(const struct chooser *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->selection->n; i++)
		if (gn_chosen_has(c->t, &c->chosen[i], node))
			return true;
	return gn_selection_names(c->selection, node);
}

/* Each node draws its own number, so that one node's condition does not change the order of the others. */
static struct candidate rate(const struct chooser *c, uint32_t selector, uint32_t node)
{
	const uint64_t parts[] = { c->at, selector, node };
	uint64_t draw = gn_rand_seed(c->t->seed, GN_RAND_SELECTOR, c->selection->index);
	uint32_t drawbacks = drawbacks_for_verb(c, node);

	for (size_t i = 0; i < GN_ARRAY_LEN(parts); i++)
		draw = gn_rand_seed(draw, GN_RAND_SELECTOR, parts[i]);
	/* Sets that must differ matter more than running nodes in them. */
	if (is_used(c, node))
		drawbacks |=
			c->selection->selectors[selector].role == GN_SELECTS_NODES ? USED : 2 * UNAFFECTED;
	return (struct candidate){ draw, node, drawbacks };
}

static int by_preference(const void *pa, const void *pb)
{
	const struct candidate *a = pa, *b = pb;

	if (a->drawbacks != b->drawbacks)
		return a->drawbacks < b->drawbacks ? -1 : 1;
	return a->draw != b->draw ? (a->draw < b->draw ? -1 : 1) : gn_compare_ids(&a->node, &b->node);
}

static bool matches(const struct chooser *c, const struct gn_selector *s, uint32_t node)
{
	const struct gn_node_view *v = c->view;

	if (s->is_triggered)
		return node == v->triggering;
	return !s->state ||
	       (v->has_state && v->has_state(v->context, node, s->state) && !is_stopped(v, node));
}

/* Rate a candidate, and return whether it matches. A region is as suitable as the best of its nodes that
 * match. */
static bool consider(const struct chooser *c, uint32_t selector, uint32_t node, struct candidate *ret)
{
	const struct gn_selector *s = &c->selection->selectors[selector];
	uint32_t least = UINT32_MAX;

	*ret = rate(c, selector, node);
	if (!s->residents)
		return matches(c, s, node);
	for (const uint32_t *v = s->residents; v < s->residents + s->n_residents; v++)
		if (c->t->nodes[*v].region->router == node && matches(c, s, *v))
			least = GN_MIN(least, rate(c, selector, *v).drawbacks);
	if (s->role != GN_SELECTS_END)
		ret->drawbacks = least;
	return least != UINT32_MAX;
}

static int choose_for(struct chooser *c, uint32_t selector, struct gn_err *err)
{
	const struct gn_selector *s = &c->selection->selectors[selector];
	GN_CLEANUP(gn_free_p) struct candidate *all = gn_alloc(s->n_candidates, sizeof(*all));
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->n_candidates; i++) {
		struct candidate next;

		if (!consider(c, selector, s->candidates[i], &next))
			continue;
		if (s->count != 1 || !n)
			all[n++] = next;
		else if (by_preference(&next, all) < 0)
			all[0] = next;
	}
	if (!n && s->is_triggered)
		return gn_fail(err, -EINVAL, "the client did not report which of its targets has answered");
	if (!n)
		return gn_fail(err, -ENOENT, "no node matches %s", s->text);
	if (n < s->count)
		return gn_fail(err, -ENOENT, "%s needs %u %s, but only %u match%s", s->text, s->count,
			       s->residents ? "regions" : "nodes", n, n == 1 ? "es" : "");
	qsort(all, n, sizeof(*all), by_preference);
	n = s->count ? s->count : n;
	uint32_t *nodes = gn_arena_alloc(c->arena, n * sizeof(*nodes));

	for (uint32_t i = 0; i < n; i++)
		nodes[i] = all[i].node;
	c->chosen[selector] =
		(struct gn_chosen){ s->label, nodes, gn_sort_unique_ids(nodes, n), s->residents != NULL };
	return 0;
}

/* ---- text ---- */

/* Write the labels and the names of the chosen nodes. */
static void describe_choice(const struct gn_topology *t, const struct gn_choice *c, FILE *labels, FILE *names)
{
	for (uint32_t i = 0; i < c->n; i++) {
		if (!i || strcmp(c->of[i].label, c->of[i - 1].label))
			fprintf(labels, "%s%s", i ? "; " : "", c->of[i].label);
		for (uint32_t k = 0; k < c->of[i].n; k++)
			fprintf(names, "%s%s", k ? ", " : i ? "; " : "", GN_NODE_NAME(t, c->of[i].nodes[k]));
	}
}

static const char *finish_in_arena(struct gn_string *s, struct gn_arena *arena)
{
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(s);

	return gn_arena_copy(arena, text, s->n);
}

static const struct gn_choice *make_choice(const struct gn_topology *t, const struct gn_chosen *of,
					   uint32_t n, struct gn_arena *arena)
{
	struct gn_choice *c = gn_arena_alloc(arena, sizeof(*c));
	struct gn_string labels, names;

	*c = (struct gn_choice){ .of = of, .n = n };
	describe_choice(t, c, gn_string_begin(&labels), gn_string_begin(&names));
	c->label = finish_in_arena(&labels, arena);
	c->names = finish_in_arena(&names, arena);
	return c;
}

int gn_selection_choose(const struct gn_topology *t, const struct gn_selection *s,
			const struct gn_action *stand_in, gn_time at, const struct gn_node_view *view,
			struct gn_arena *arena, const struct gn_choice **ret, struct gn_err *err)
{
	struct chooser c = {
		t, s, stand_in, view, at, arena, gn_arena_alloc(arena, s->n * sizeof(*c.chosen))
	};
	int r = 0;

	for (uint32_t i = 0; !r && i < s->n; i++)
		r = choose_for(&c, s->order[i], err);
	if (!r)
		*ret = make_choice(t, c.chosen, s->n, arena);
	return r;
}

/* ---- recorded choices ---- */

static int recall_one(const struct gn_topology *t, const struct gn_selector *s, char *names,
		      struct gn_arena *arena, struct gn_chosen *ret)
{
	uint32_t *nodes = gn_arena_alloc(arena, (strlen(names) / 2 + 1) * sizeof(*nodes)), n = 0;
	char *rest = NULL;

	for (const char *name = strtok_r(names, ", ", &rest); name; name = strtok_r(NULL, ", ", &rest)) {
		nodes[n] = gn_topology_find(t, name);
		if (!contains(s->candidates, s->n_candidates, nodes[n++]))
			return -EINVAL;
	}
	*ret = (struct gn_chosen){ s->label, nodes, gn_sort_unique_ids(nodes, n), s->residents != NULL };
	return n && (!s->count || ret->n == s->count) ? 0 : -EINVAL;
}

int gn_selection_recall(const struct gn_topology *t, const struct gn_selection *s, const char *names,
			struct gn_arena *arena, const struct gn_choice **ret)
{
	struct gn_chosen *of = gn_arena_alloc(arena, s->n * sizeof(*of));
	char *rest = gn_arena_copy(arena, names, strlen(names));
	int r = 0;

	for (uint32_t i = 0; !r && i < s->n; i++)
		r = rest ? recall_one(t, &s->selectors[i], strsep(&rest, ";"), arena, &of[i]) : -EINVAL;
	if (!r)
		*ret = make_choice(t, of, s->n, arena);
	return r;
}
