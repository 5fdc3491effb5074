/* SPDX-License-Identifier: MIT */
/* Builds the struct gn_selection of a schedule entry that is planned again during the run: its validated
 * selectors with their candidates and order, its trigger, a roll's upgrade, and its other values. */
#include "topo/schedule/selectors.h"

#include <string.h>

#include "topo/client.h"
#include "topo/trigger.h"
#include "topo/programs/programs.h"
#include "topo/schedule/schedule.h"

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
	const struct gn_name *groups = gn_planning_copy(p, list.of, list.n, list.n, sizeof(*groups));

	ret->groups = groups;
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
				GN_NODE_NAME(&p->t, *v));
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

	if (s->raw->when.at && !(selection->trigger = gn_schedule_read_trigger(s, selection)))
		return false;
	visit_entry(s->raw, read_item, &reading);
	gn_list_nodes(p, reading.named.of, (uint32_t)reading.named.n, &selection->named, &selection->n_named);
	gn_name_list_done(&reading.named);
	keep_values(s, selection);
	selection->selectors = gn_arena_alloc(&p->arena, selection->n * sizeof(*selection->selectors));
	selection->place = gn_planning_location_text(p, s->raw->shape.raw.loc);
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
