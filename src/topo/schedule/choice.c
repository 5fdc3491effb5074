/* SPDX-License-Identifier: MIT */
/* Chooses the nodes for the selectors of a schedule entry. */
#include <string.h>

#include "topo/schedule/selectors.h"
#include "util/rand.h"
#include "util/text.h"

/* Reasons to prefer other nodes; the gravest has the highest bit. */
enum { PAUSED = 1, USED = 2, UNAFFECTED = 4 };

struct candidate {
	uint64_t draw;
	uint32_t node, drawbacks;
};

struct chooser {
	const struct gn_topology *t;
	const struct gn_selection *selection;
	const struct gn_action *trigger;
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
	const enum gn_action_what what = c->trigger ? c->trigger->what : GN_ACTION_KILL;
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
		if (contains(c->chosen[i].nodes, c->chosen[i].n, node))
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

	return !s->state ||
	       (v->has_state && v->has_state(v->context, node, s->state) && !is_stopped(v, node));
}

static int choose_for(struct chooser *c, uint32_t selector, struct gn_err *err)
{
	const struct gn_selector *s = &c->selection->selectors[selector];
	GN_CLEANUP(gn_free_p) struct candidate *all = malloc(s->n_candidates * sizeof(*all));
	uint32_t n = 0;

	if (!all)
		return -ENOMEM;
	for (uint32_t i = 0; i < s->n_candidates; i++) {
		if (!matches(c, s, s->candidates[i]))
			continue;
		const struct candidate next = rate(c, selector, s->candidates[i]);

		if (s->count != 1 || !n)
			all[n++] = next;
		else if (by_preference(&next, all) < 0)
			all[0] = next;
	}
	if (!n)
		return gn_fail(err, -ENOENT, "no node matches %s", s->text);
	if (n < s->count)
		return gn_fail(err, -ENOENT, "%s needs %u nodes, but only %u match%s", s->text, s->count, n,
			       n == 1 ? "es" : "");
	qsort(all, n, sizeof(*all), by_preference);
	n = s->count ? s->count : n;
	uint32_t *nodes = gn_arena_alloc(c->arena, n * sizeof(*nodes));

	if (!nodes)
		return -ENOMEM;
	for (uint32_t i = 0; i < n; i++)
		nodes[i] = all[i].node;
	c->chosen[selector] = (struct gn_chosen){ s->label, nodes, gn_sort_unique_ids(nodes, n) };
	return 0;
}

/* ---- text ---- */

struct named_choice {
	const struct gn_topology *t;
	const struct gn_choice *choice;
};

static void put_labels(const void *context, FILE *f)
{
	const struct gn_choice *c = ((const struct named_choice *)context)->choice;

	for (uint32_t i = 0; i < c->n; i++)
		if (!i || strcmp(c->of[i].label, c->of[i - 1].label))
			fprintf(f, "%s%s", i ? "; " : "", c->of[i].label);
}

static void put_names(const void *context, FILE *f)
{
	const struct gn_topology *t = ((const struct named_choice *)context)->t;
	const struct gn_choice *c = ((const struct named_choice *)context)->choice;
	char name[GN_NODE_NAME_MAX + 1];

	for (uint32_t i = 0; i < c->n; i++)
		for (uint32_t k = 0; k < c->of[i].n; k++)
			fprintf(f, "%s%s",
				k   ? ", "
				: i ? "; "
				    : "",
				gn_node_name(t, c->of[i].nodes[k], name));
}

static const char *text_of(const struct gn_topology *t, const struct gn_choice *c, struct gn_arena *arena,
			   void (*put)(const void *context, FILE *f))
{
	GN_CLEANUP(gn_free_p) char *text = gn_write_to_string(put, &(struct named_choice){ t, c });

	return text ? gn_arena_copy(arena, text, strlen(text)) : NULL;
}

static int make_choice(const struct gn_topology *t, const struct gn_chosen *of, uint32_t n,
		       struct gn_arena *arena, const struct gn_choice **ret)
{
	struct gn_choice *c = gn_arena_alloc(arena, sizeof(*c));

	if (!c)
		return -ENOMEM;
	*c = (struct gn_choice){ .of = of, .n = n };
	c->label = text_of(t, c, arena, put_labels);
	c->names = text_of(t, c, arena, put_names);
	if (!c->label || !c->names)
		return -ENOMEM;
	*ret = c;
	return 0;
}

int gn_selection_choose(const struct gn_topology *t, const struct gn_selection *s,
			const struct gn_action *trigger, gn_time at, const struct gn_node_view *view,
			struct gn_arena *arena, const struct gn_choice **ret, struct gn_err *err)
{
	struct chooser c = {
		t, s, trigger, view, at, arena, gn_arena_alloc(arena, s->n * sizeof(*c.chosen))
	};
	int r = c.chosen ? 0 : -ENOMEM;

	for (uint32_t i = 0; !r && i < s->n; i++)
		r = choose_for(&c, s->order[i], err);
	if (!r)
		r = make_choice(t, c.chosen, s->n, arena, ret);
	return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
}

/* ---- recorded choices ---- */

static int recall_one(const struct gn_topology *t, const struct gn_selector *s, char *names,
		      struct gn_arena *arena, struct gn_chosen *ret)
{
	uint32_t *nodes = gn_arena_alloc(arena, (strlen(names) / 2 + 1) * sizeof(*nodes)), n = 0;
	char *rest = NULL;

	if (!nodes)
		return -ENOMEM;
	for (const char *name = strtok_r(names, ", ", &rest); name; name = strtok_r(NULL, ", ", &rest)) {
		nodes[n] = gn_topology_find(t, name);
		if (!contains(s->candidates, s->n_candidates, nodes[n++]))
			return -EINVAL;
	}
	*ret = (struct gn_chosen){ s->label, nodes, gn_sort_unique_ids(nodes, n) };
	return n && (!s->count || ret->n == s->count) ? 0 : -EINVAL;
}

int gn_selection_recall(const struct gn_topology *t, const struct gn_selection *s, const char *names,
			struct gn_arena *arena, const struct gn_choice **ret)
{
	struct gn_chosen *of = gn_arena_alloc(arena, s->n * sizeof(*of));
	char *rest = gn_arena_copy(arena, names, strlen(names));
	int r = of && rest ? 0 : -ENOMEM;

	for (uint32_t i = 0; !r && i < s->n; i++)
		r = rest ? recall_one(t, &s->selectors[i], strsep(&rest, ";"), arena, &of[i]) : -EINVAL;
	return r ? r : make_choice(t, of, s->n, arena, ret);
}
