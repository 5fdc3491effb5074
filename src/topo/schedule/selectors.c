/* SPDX-License-Identifier: MIT */
/* Reads and validates the selectors of a schedule entry, and chooses their nodes during a run. */
#include "topo/schedule/selectors.h"

#include <string.h>

#include "topo/client.h"
#include "topo/trigger.h"
#include "topo/programs/programs.h"
#include "topo/schedule/schedule.h"
#include "util/rand.h"

/* ---- choosing during a run ---- */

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
	char name[GN_NODE_NAME_MAX + 1];

	for (uint32_t i = 0; i < c->n; i++) {
		if (!i || strcmp(c->of[i].label, c->of[i - 1].label))
			fprintf(labels, "%s%s", i ? "; " : "", c->of[i].label);
		for (uint32_t k = 0; k < c->of[i].n; k++)
			fprintf(names, "%s%s",
				k   ? ", "
				: i ? "; "
				    : "",
				gn_node_name(t, c->of[i].nodes[k], name));
	}
}

static const char *finish_in_arena(struct gn_string *s, struct gn_arena *arena)
{
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(s);

	return gn_arena_copy(arena, text, s->n);
}

static void make_choice(const struct gn_topology *t, const struct gn_chosen *of, uint32_t n,
			struct gn_arena *arena, const struct gn_choice **ret)
{
	struct gn_choice *c = gn_arena_alloc(arena, sizeof(*c));
	struct gn_string labels, names;

	*c = (struct gn_choice){ .of = of, .n = n };
	describe_choice(t, c, gn_string_begin(&labels), gn_string_begin(&names));
	c->label = finish_in_arena(&labels, arena);
	c->names = finish_in_arena(&names, arena);
	*ret = c;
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
		make_choice(t, c.chosen, s->n, arena, ret);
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
		make_choice(t, of, s->n, arena, ret);
	return r;
}

/* Call @visit for each name and selector of a decoded entry, until it returns a value other than 0. */
typedef int visitor(void *context, const struct gn_field *item, enum gn_selector_role role);

static int visit_items(const struct gn_field *list, enum gn_selector_role role, visitor *visit, void *context)
{
	const struct gn_field *items = list->items;
	int r = 0;

	for (uint32_t i = 0; !r && items && i < list->n; i++)
		r = items[i].at ? visit(context, &items[i], role) : 0;
	return r;
}

static int visit_entry(const struct gn_raw_action *raw, visitor *visit, void *context)
{
	const struct gn_schema *schema = &gn_action_schema;
	int r = 0;

	for (const struct gn_key *k = schema->keys; !r && k < schema->keys + schema->n; k++) {
		const struct gn_field *f = gn_field_of(raw, k), *parts = f->items;

		if (!gn_key_names_nodes(k))
			continue;
		if (k->type != GN_TYPE_NAME_LISTS)
			r = visit_items(f, k->type == GN_TYPE_REFERENCES ? GN_SELECTS_NODES : GN_SELECTS_END,
					visit, context);
		for (uint32_t i = 0; !r && k->type == GN_TYPE_NAME_LISTS && parts && i < f->n; i++)
			r = visit_items(&parts[i], GN_SELECTS_PART, visit, context);
	}
	return r;
}

static int is_selector(void *context GN_UNUSED, const struct gn_field *item,
		       enum gn_selector_role role GN_UNUSED)
{
	return item->items != NULL;
}

bool gn_has_selectors(const struct gn_raw_action *raw)
{
	return visit_entry(raw, is_selector, NULL);
}

/* ---- candidates ---- */

void gn_list_nodes(struct gn_planning *p, const struct gn_name *groups, uint32_t n_groups,
		   const uint32_t **ret, uint32_t *ret_n)
{
	uint64_t total = 0;
	uint32_t n = 0;

	*ret_n = 0;
	for (uint32_t i = 0; i < n_groups; i++)
		total += groups[i].count;
	if (!total || total > GN_CANDIDATES_MAX)
		return;
	uint32_t *nodes = gn_arena_alloc(&p->arena, total * sizeof(*nodes));

	for (uint32_t i = 0; i < n_groups; i++)
		for (uint32_t k = 0; k < groups[i].count; k++)
			nodes[n++] = groups[i].first + k;
	*ret = nodes;
	*ret_n = gn_sort_unique_ids(nodes, n);
}

/* Find the groups that have the key `state`. Return 0, or -EINVAL after reporting that there are
 * none. */
static int find_stateful(struct gn_planning *p, const struct gn_raw_selector *raw, struct gn_name_list *list)
{
	for (const struct gn_group *g = p->t.groups; g < p->t.groups + p->t.n_groups; g++) {
		if (!gn_reports_states(&p->t, g->first, raw->state.text))
			continue;
		*GN_APPEND(list->of, list->n, list->cap) =
			(struct gn_name){ .text = g->name, .first = g->first, .count = g->count };
	}
	if (!list->n)
		gn_key_error(p, raw->state.at,
			     "no node has a state; add the key \"state\" to the nodes, or choose with "
			     "\"random\", \"minority\" or \"majority\"");
	return list->n ? 0 : -EINVAL;
}

static enum gn_region_part region_part(const struct gn_schedule *s, enum gn_selector_role role)
{
	return role == GN_SELECTS_END	 ? GN_REGION_ROUTER
	       : role == GN_SELECTS_PART ? GN_REGION_HOSTS
					 : gn_schedule_region_part(s);
}

/* Resolve the names in @written. Return 0, or -EINVAL after reporting an error. */
static int find_named(struct gn_planning *p, const struct gn_raw_selector *raw,
		      const struct gn_field *written, enum gn_region_part part, struct gn_name_list *list)
{
	const struct gn_field *names = written->items;

	if (!written->n)
		gn_value_error(p, written->at, "the list of candidates is empty; name a group");
	for (uint32_t i = 0; i < written->n; i++) {
		const int r =
			gn_planning_expand(p, &names[i], raw->state.at ? GN_REGION_STATEFUL : part, list);

		if (r)
			return r;
		if (!raw->state.at || gn_reports_states(&p->t, list->of[list->n - 1].first, raw->state.text))
			continue;
		gn_key_error(
			p, raw->state.at,
			"%s has no state to choose by; add the key \"state\" to its entry under \"nodes\"",
			names[i].text);
		return -EINVAL;
	}
	return list->n ? 0 : -EINVAL;
}

/* Find the nodes that can fire @t. For an acknowledgment, these are the client's targets. Return 0, or
 * -EINVAL after reporting that there are none. */
static int find_triggering(struct gn_planning *p, const struct gn_raw_selector *raw,
			   const struct gn_trigger *t, struct gn_name_list *list)
{
	const uint32_t *nodes = t->nodes;
	uint32_t n = t->n_nodes;

	for (uint32_t i = 0; t->kind == GN_ON_ACKNOWLEDGED && i < p->t.n_clients; i++) {
		if (strcmp(p->t.clients[i].name, t->value))
			continue;
		nodes = p->t.clients[i].targets;
		n = p->t.clients[i].n_targets;
	}
	for (uint32_t i = 0; i < n; i++)
		if (nodes[i] != GN_NONE)
			*GN_APPEND(list->of, list->n, list->cap) = (struct gn_name){
				.text = p->t.nodes[nodes[i]].name, .first = nodes[i], .count = 1
			};
	if (!list->n)
		gn_diag_error(p->diag, raw->raw.loc,
			      "the client %s has no target that could be the triggering node; name the nodes",
			      t->value);
	return list->n ? 0 : -EINVAL;
}

/* Fill in the candidates. @written is NULL if the selector names none. After reporting an error,
 * n_candidates is 0. */
static void find_candidates(struct gn_schedule *s, const struct gn_raw_selector *raw,
			    const struct gn_field *written, const struct gn_trigger *trigger,
			    struct gn_selector *ret)
{
	struct gn_planning *p = s->p;
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };

	if (written		? find_named(p, raw, written, region_part(s, ret->role), &list)
	    : ret->is_triggered ? find_triggering(p, raw, trigger, &list)
				: find_stateful(p, raw, &list))
		return;
	struct gn_name *groups = gn_arena_alloc(&p->arena, list.n * sizeof(*groups));

	ret->groups = memcpy(groups, list.of, list.n * sizeof(*groups));
	ret->n_groups = (uint32_t)list.n;
	for (uint32_t i = 0; ret->role == GN_SELECTS_PART && i < ret->n_groups; i++) {
		if (!gn_bridges(gn_group_of(&p->t, groups[i].first)->kind))
			continue;
		gn_diag_error(p->diag, raw->raw.loc, "%s is a switch or hub; choose among hosts and routers",
			      groups[i].text);
		return;
	}
	gn_list_nodes(p, groups, ret->n_groups, &ret->candidates, &ret->n_candidates);
	if (!ret->n_candidates)
		gn_diag_error(p->diag, raw->raw.loc, "a selector can choose among at most %d nodes",
			      GN_CANDIDATES_MAX);
}

/* Replace the candidates with their regions. After reporting an error, n_candidates is 0. */
static void widen_to_regions(struct gn_planning *p, const struct gn_raw_selector *raw, struct gn_selector *s)
{
	struct gn_name *names = gn_arena_alloc(&p->arena, GN_REGIONS_MAX * sizeof(*names));
	bool is_listed[GN_REGIONS_MAX] = { false };
	char name[GN_NODE_NAME_MAX + 1];

	s->residents = s->candidates;
	s->n_residents = s->n_candidates;
	s->groups = names;
	s->n_groups = s->n_candidates = 0;
	for (const uint32_t *v = s->residents; v < s->residents + s->n_residents; v++) {
		const struct gn_region *r = p->t.regions ? p->t.nodes[*v].region : NULL;

		if (!r) {
			gn_value_error(
				p, raw->scope.at,
				"%s is in no region; place it with \"regions\" and \"region\", or remove \"scope\"",
				gn_node_name(&p->t, *v, name));
			return;
		}
		if (!is_listed[r - p->t.regions->all])
			names[s->n_groups++] =
				(struct gn_name){ .text = r->name, .first = r->router, .count = 1 };
		is_listed[r - p->t.regions->all] = true;
	}
	gn_list_nodes(p, names, s->n_groups, &s->candidates, &s->n_candidates);
}

/* A choice among several regions looks as if it chose one of them. */
static void warn_if_regions(struct gn_planning *p, const struct gn_field *group)
{
	const struct gn_field *items = group->items;
	struct gn_name name;

	for (uint32_t i = 0; i < group->n; i++)
		if (!gn_names_resolve(&p->names, items[i].text, &name) || !gn_region_named(&p->t, &name))
			return;
	if (group->n > 1)
		gn_yaml_warn(
			p->reader, group->at->key_loc,
			"the selector chooses among the nodes of these regions; add \"scope: region\" to choose a whole region, or \"scope: node\"");
}

/* ---- one selector ---- */

/* Return the message for keys that do not go together, or NULL. */
static const char *conflict_in(const struct gn_planning *p, const struct gn_raw_selector *raw,
			       const struct gn_trigger *trigger)
{
	const int groups = !!raw->random.at + !!raw->minority.at + !!raw->majority.at;

	if (raw->triggered.number && (groups || raw->state.at || raw->count.at || raw->within.at))
		return "\"triggered\" chooses exactly one node; remove the selector's other keys";
	if (raw->triggered.number)
		return trigger ? NULL : "\"triggered\" needs a trigger; add the key \"when\" to the entry";
	if (groups > 1)
		return "a selector takes only one of the keys \"random\", \"minority\" and \"majority\"";
	if (!groups && !raw->state.at)
		return "a selector needs one of the keys \"state\", \"random\", \"minority\" and \"majority\"";
	if (raw->state.at && !*raw->state.text)
		return "the state is empty; give a value such as leader";
	if (raw->count.at && (raw->minority.at || raw->majority.at))
		return "a minority or majority has its own size; remove \"count\", or use \"random\"";
	if (!raw->state.at && !strcmp(raw->count.text, "all"))
		return "\"count: all\" requires the key \"state\"; for a whole group, write its name";
	if (!raw->state.at && raw->within.at)
		return "the key \"within\" waits for a state, and so requires the key \"state\"";
	if (raw->within.at && !p->raw)
		return "the key \"within\" is allowed only in a topology file's schedule; repeat the command instead";
	return NULL;
}

/* Set the number of nodes to choose. Return false after reporting an error. */
static bool find_count(struct gn_planning *p, const struct gn_raw_selector *raw, struct gn_selector *s)
{
	const uint32_t n = s->n_candidates;
	const char *unit = s->residents ? "region" : "node";
	uint64_t count = 0;

	if (raw->minority.at && n < 3) {
		gn_value_error(p, raw->minority.at,
			       "a minority of %u %s%s is empty; name at least 3 %ss, or use \"random\"", n,
			       unit, n == 1 ? "" : "s", unit);
		return false;
	}
	if (raw->minority.at || raw->majority.at) {
		count = raw->minority.at ? (n - 1) / 2 : n / 2 + 1;
	} else if (strcmp(raw->count.text, "all") &&
		   (!gn_parse_u64(raw->count.text, &count) || !count || count > n)) {
		gn_value_error(p, raw->count.at,
			       "count must be from 1 to %u, the number of candidates%s, not \"%s\"", n,
			       raw->state.at ? ", or all" : "", raw->count.text);
		return false;
	}
	s->count = (uint32_t)count;
	return true;
}

/* After reporting an error, ret->label is NULL. */
static void read_selector(struct gn_schedule *s, const struct gn_raw_selector *raw,
			  const struct gn_trigger *trigger, struct gn_selector *ret)
{
	struct gn_planning *p = s->p;
	const struct gn_field *group = raw->random.at	  ? &raw->random
				       : raw->minority.at ? &raw->minority
				       : raw->majority.at ? &raw->majority
							  : NULL;
	const char *conflict = conflict_in(p, raw, trigger);

	if (conflict) {
		gn_diag_error(p->diag, raw->raw.loc, "%s", conflict);
		return;
	}
	ret->is_triggered = raw->triggered.number;
	find_candidates(s, raw, group, trigger, ret);
	if (raw->scope.number)
		widen_to_regions(p, raw, ret);
	else if (group && !raw->scope.at && ret->role != GN_SELECTS_END && p->raw)
		warn_if_regions(p, group);
	if (!ret->n_candidates || !find_count(p, raw, ret))
		return;
	ret->state = raw->state.at ? raw->state.text : NULL;
	ret->text = gn_schedule_text(s, ret->written);
	if (group && ret->state)
		ret->label = gn_arena_format(&p->arena, "%s%s%s", group->at->key, raw->random.at ? " " : ", ",
					     ret->state);
	else
		ret->label = group ? group->at->key : ret->is_triggered ? "triggered" : ret->state;
	if (ret->residents)
		ret->label =
			gn_arena_format(&p->arena, "%s region%s", ret->label, ret->count == 1 ? "" : "s");
}

/* ---- the entry ---- */

struct reading {
	struct gn_schedule *s;
	struct gn_selection *selection;
	struct gn_selector selectors[GN_SELECTORS_MAX];
	struct gn_name_list named;
};

static int read_item(void *context, const struct gn_field *item, enum gn_selector_role role)
{
	struct reading *r = context;
	const struct gn_raw_selector *raw = item->items;

	if (!raw) {
		gn_planning_expand(r->s->p, item, region_part(r->s, role), &r->named);
		return 0;
	}
	if (r->selection->n == GN_SELECTORS_MAX) {
		gn_diag_error(r->s->p->diag, raw->raw.loc, "a schedule entry can have at most %d selectors",
			      GN_SELECTORS_MAX);
		return 1;
	}
	struct gn_selector *s = &r->selectors[r->selection->n++];

	*s = (struct gn_selector){ .written = item->at, .role = role };
	r->selection->within = GN_MAX(r->selection->within, raw->within.number);
	read_selector(r->s, raw, r->selection->trigger, s);
	return 0;
}

/* Keep the values that are needed to plan one repetition of the entry. */
static void keep_values(struct gn_schedule *s, struct gn_selection *ret)
{
	const struct gn_schema *schema = &gn_action_schema;
	const bool repeats_itself = gn_verbs[s->verb].repeats_itself;

	ret->values = gn_arena_alloc(&s->p->arena, schema->n * sizeof(*ret->values));
	ret->text = "";
	for (size_t i = 0; i < schema->n; i++) {
		const struct gn_yaml *y = gn_field_of(s->raw, &schema->keys[i])->at;

		if (!y || gn_has_word(repeats_itself ? "at when" : "at when every repeat", y->key))
			continue;
		const char *value = gn_schedule_text(s, y);

		ret->values[ret->n_values++] = y;
		ret->text = gn_arena_format(&s->p->arena, "%s%s%s: %s", ret->text, *ret->text ? ", " : "",
					    y->key, value);
	}
}

static void check_pairs(struct gn_schedule *s, const struct gn_selection *selection)
{
	uint64_t pairs = 1;

	for (const struct gn_selector *e = selection->selectors; e < selection->selectors + selection->n; e++)
		if (e->role == GN_SELECTS_END)
			pairs *= e->count ? e->count : e->n_candidates;
	if (pairs > GN_CHOSEN_PAIRS_MAX)
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
			      "the selectors can choose more than %d pairs of ends; name a group at one end",
			      GN_CHOSEN_PAIRS_MAX);
}

static bool chooses_before(const struct gn_selector *a, const struct gn_selector *b)
{
	if (a->is_triggered != b->is_triggered)
		return a->is_triggered;
	return !a->state != !b->state ? !b->state : a->n_candidates < b->n_candidates;
}

static void find_order(struct gn_selection *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		uint32_t k = i;

		for (; k && chooses_before(&s->selectors[i], &s->selectors[s->order[k - 1]]); k--)
			s->order[k] = s->order[k - 1];
		s->order[k] = (uint8_t)i;
	}
}

/* The upgrade is planned only once, because the paths in it are relative to the topology file. */
static const struct gn_program *plan_upgrade(struct gn_schedule *s, const struct gn_selection *selection)
{
	const uint32_t *node = selection->n_named ? selection->named
			       : selection->n	  ? selection->selectors->candidates
						  : NULL;
	const struct gn_program *program = node && s->p->t.nodes ? s->p->t.nodes[*node].program : NULL;

	return gn_planning_upgrade(s->p, s->raw, program && program->container);
}

bool gn_schedule_read_selectors(struct gn_schedule *s)
{
	struct gn_planning *p = s->p;
	struct gn_selection *selection = gn_arena_alloc(&p->arena, sizeof(*selection));
	struct reading reading = { .s = s, .selection = selection };
	const size_t errors = gn_diag_count(p->diag);
	char place[GN_LOCATION_TEXT];

	if (s->raw->when.at && !(selection->trigger = gn_schedule_read_trigger(s, selection)))
		return false;
	visit_entry(s->raw, read_item, &reading);
	gn_list_nodes(p, reading.named.of, (uint32_t)reading.named.n, &selection->named, &selection->n_named);
	gn_name_list_done(&reading.named);
	keep_values(s, selection);
	selection->selectors = gn_arena_alloc(&p->arena, selection->n * sizeof(*selection->selectors));
	selection->place =
		gn_arena_format(&p->arena, "%s", gn_location_text(p->diag, s->raw->shape.raw.loc, place));
	for (uint32_t i = 0; i < selection->n; i++) {
		if (!reading.selectors[i].label)
			return false;
		selection->selectors[i] = reading.selectors[i];
	}
	selection->index = s->index;
	selection->entry = s->entry;
	selection->last_follower = s->last_follower;
	selection->first_at = s->raw->at.number;
	if (s->verb == GN_ACTION_ROLL)
		s->upgrade = selection->upgrade = plan_upgrade(s, selection);
	find_order(selection);
	check_pairs(s, selection);
	if (gn_diag_count(p->diag) == errors)
		s->selection = selection;
	return s->selection;
}
