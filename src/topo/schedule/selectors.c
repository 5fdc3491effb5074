/* SPDX-License-Identifier: MIT */
/* Reads and validates the selectors of a schedule entry. */
#include "topo/schedule/selectors.h"

#include <string.h>

#include "config/selector_keys.h"
#include "topo/schedule/schedule.h"
#include "topo/lifecycle.h"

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
	const struct gn_schema *schema = gn_schema_action();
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

/* List the nodes of @groups in ascending order. *@ret_n is 0 if there are more than GN_CANDIDATES_MAX. */
static int list_nodes(struct gn_planning *p, const struct gn_name *groups, uint32_t n_groups,
		      const uint32_t **ret, uint32_t *ret_n)
{
	uint64_t total = 0;
	uint32_t n = 0;

	*ret_n = 0;
	for (uint32_t i = 0; i < n_groups; i++)
		total += groups[i].count;
	if (!total || total > GN_CANDIDATES_MAX)
		return 0;
	uint32_t *nodes = gn_arena_alloc(&p->arena, total * sizeof(*nodes));

	if (!nodes)
		return -ENOMEM;
	for (uint32_t i = 0; i < n_groups; i++)
		for (uint32_t k = 0; k < groups[i].count; k++)
			nodes[n++] = groups[i].first + k;
	*ret = nodes;
	*ret_n = gn_sort_unique_ids(nodes, n);
	return 0;
}

/* Return whether @node has a state that may take the @value. */
static bool reports_states(const struct gn_topology *t, uint32_t node, const char *value)
{
	const struct gn_program *program = t->nodes ? t->nodes[node].program : NULL;

	return program && (program->n_states || (program->healthcheck && value && gn_is_health_name(value)));
}

/* Find the groups that have the key `state`. Return 0, -ENOMEM, or -EINVAL after reporting that there are
 * none. */
static int find_stateful(struct gn_planning *p, const struct gn_raw_selector *raw, struct gn_name_list *list)
{
	for (const struct gn_group *g = p->t.groups; g < p->t.groups + p->t.n_groups; g++) {
		if (!reports_states(&p->t, g->first, raw->state.text))
			continue;
		if (gn_grow(&list->of, list->n, &list->cap, sizeof(*list->of)))
			return -ENOMEM;
		list->of[list->n++] =
			(struct gn_name){ .text = g->name, .first = g->first, .count = g->count };
	}
	if (!list->n)
		gn_diag_error(p->diag, raw->state.at->key_loc,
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

/* Resolve the names in @written. Return 0, -ENOMEM, or -EINVAL after reporting an error. */
static int find_named(struct gn_planning *p, const struct gn_raw_selector *raw,
		      const struct gn_field *written, enum gn_region_part part, struct gn_name_list *list)
{
	const struct gn_field *names = written->items;

	if (!written->n)
		gn_diag_error(p->diag, written->at->loc, "the list of candidates is empty; name a group");
	for (uint32_t i = 0; i < written->n; i++) {
		const int r =
			gn_planning_expand(p, &names[i], raw->state.at ? GN_REGION_STATEFUL : part, list);

		if (r)
			return r;
		if (!raw->state.at || reports_states(&p->t, list->of[list->n - 1].first, raw->state.text))
			continue;
		gn_diag_error(
			p->diag, raw->state.at->key_loc,
			"%s has no state to choose by; add the key \"state\" to its entry under \"nodes\"",
			names[i].text);
		return -EINVAL;
	}
	return list->n ? 0 : -EINVAL;
}

/* Fill in the candidates. @written is NULL if the selector has only a state. After reporting an error,
 * n_candidates is 0. */
static int find_candidates(struct gn_schedule *s, const struct gn_raw_selector *raw,
			   const struct gn_field *written, struct gn_selector *ret)
{
	struct gn_planning *p = s->p;
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	int r = written ? find_named(p, raw, written, region_part(s, ret->role), &list)
			: find_stateful(p, raw, &list);

	if (r)
		return r == -EINVAL ? 0 : r;
	struct gn_name *groups = gn_arena_alloc(&p->arena, list.n * sizeof(*groups));

	if (!groups)
		return -ENOMEM;
	ret->groups = memcpy(groups, list.of, list.n * sizeof(*groups));
	ret->n_groups = (uint32_t)list.n;
	for (uint32_t i = 0; ret->role == GN_SELECTS_PART && i < ret->n_groups; i++) {
		if (!gn_bridges(gn_group_of(&p->t, groups[i].first)->kind))
			continue;
		gn_diag_error(p->diag, raw->raw.loc, "%s is a switch or hub; choose among hosts and routers",
			      groups[i].text);
		return 0;
	}
	r = list_nodes(p, groups, ret->n_groups, &ret->candidates, &ret->n_candidates);
	if (!r && !ret->n_candidates)
		gn_diag_error(p->diag, raw->raw.loc, "a selector can choose among at most %d nodes",
			      GN_CANDIDATES_MAX);
	return r;
}

/* ---- one selector ---- */

/* Return the message for keys that do not go together, or NULL. */
static const char *conflict_in(const struct gn_planning *p, const struct gn_raw_selector *raw)
{
	const int groups = !!raw->random.at + !!raw->minority.at + !!raw->majority.at;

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
	uint64_t count = 0;

	if (raw->minority.at && n < 3) {
		gn_diag_error(p->diag, raw->minority.at->loc,
			      "a minority of %u node%s is empty; name at least 3 nodes, or use \"random\"", n,
			      n == 1 ? "" : "s");
		return false;
	}
	if (raw->minority.at || raw->majority.at) {
		count = raw->minority.at ? (n - 1) / 2 : n / 2 + 1;
	} else if (strcmp(raw->count.text, "all") &&
		   (!gn_parse_u64(raw->count.text, &count) || !count || count > n)) {
		gn_diag_error(p->diag, raw->count.at->loc,
			      "count must be from 1 to %u, the number of candidates%s, not \"%s\"", n,
			      raw->state.at ? ", or all" : "", raw->count.text);
		return false;
	}
	s->count = (uint32_t)count;
	return true;
}

/* After reporting an error, ret->label is NULL. */
static int read_selector(struct gn_schedule *s, const struct gn_raw_selector *raw, struct gn_selector *ret)
{
	struct gn_planning *p = s->p;
	const struct gn_field *group = raw->random.at	  ? &raw->random
				       : raw->minority.at ? &raw->minority
				       : raw->majority.at ? &raw->majority
							  : NULL;
	const char *conflict = conflict_in(p, raw);

	if (conflict) {
		gn_diag_error(p->diag, raw->raw.loc, "%s", conflict);
		return 0;
	}
	const int r = find_candidates(s, raw, group, ret);

	if (r || !ret->n_candidates || !find_count(p, raw, ret))
		return r;
	ret->state = raw->state.at ? raw->state.text : NULL;
	ret->text = gn_schedule_text(s, ret->written);
	if (group && ret->state)
		ret->label = gn_arena_format(&p->arena, "%s%s%s", group->at->key, raw->random.at ? " " : ", ",
					     ret->state);
	else
		ret->label = group ? group->at->key : ret->state;
	return ret->label && ret->text ? 0 : -ENOMEM;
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

	if (!raw)
		return gn_planning_expand(r->s->p, item, region_part(r->s, role), &r->named) == -ENOMEM
			       ? -ENOMEM
			       : 0;
	if (r->selection->n == GN_SELECTORS_MAX) {
		gn_diag_error(r->s->p->diag, raw->raw.loc, "a schedule entry can have at most %d selectors",
			      GN_SELECTORS_MAX);
		return 1;
	}
	struct gn_selector *s = &r->selectors[r->selection->n++];

	*s = (struct gn_selector){ .written = item->at, .role = role };
	r->selection->within = GN_MAX(r->selection->within, raw->within.number);
	return read_selector(r->s, raw, s);
}

/* Keep the values that are needed to plan one repetition of the entry. */
static int keep_values(struct gn_schedule *s, struct gn_selection *ret)
{
	const struct gn_schema *schema = gn_schema_action();
	const bool repeats_itself = s->verb == GN_VERB_FLAP || s->verb == GN_VERB_CHURN;

	ret->values = gn_arena_alloc(&s->p->arena, schema->n * sizeof(*ret->values));
	ret->text = "";
	for (size_t i = 0; ret->values && ret->text && i < schema->n; i++) {
		const struct gn_yaml *y = gn_field_of(s->raw, &schema->keys[i])->at;

		if (!y || gn_has_word(repeats_itself ? "at" : "at every repeat", y->key))
			continue;
		const char *value = gn_schedule_text(s, y);

		ret->values[ret->n_values++] = y;
		ret->text = value ? gn_arena_format(&s->p->arena, "%s%s%s: %s", ret->text,
						    *ret->text ? ", " : "", y->key, value)
				  : NULL;
	}
	return ret->values && ret->text ? 0 : -ENOMEM;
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

int gn_schedule_read_selectors(struct gn_schedule *s)
{
	struct gn_planning *p = s->p;
	struct gn_selection *selection = gn_arena_alloc(&p->arena, sizeof(*selection));
	struct reading reading = { .s = s, .selection = selection };
	const size_t errors = gn_planning_errors(p);
	char place[GN_LOCATION_TEXT];
	int r = !selection || visit_entry(s->raw, read_item, &reading) < 0 ? -ENOMEM : 0;

	if (!r)
		r = list_nodes(p, reading.named.of, (uint32_t)reading.named.n, &selection->named,
			       &selection->n_named);
	gn_name_list_done(&reading.named);
	if (!r)
		r = keep_values(s, selection);
	if (r)
		return r;
	selection->selectors = gn_arena_alloc(&p->arena, selection->n * sizeof(*selection->selectors));
	selection->place =
		gn_arena_format(&p->arena, "%s", gn_location_text(p->diag, s->raw->shape.raw.loc, place));
	if (!selection->selectors || !selection->place)
		return -ENOMEM;
	for (uint32_t i = 0; i < selection->n; i++) {
		if (!reading.selectors[i].label)
			return 0;
		selection->selectors[i] = reading.selectors[i];
	}
	selection->index = s->index;
	selection->entry = s->entry;
	selection->last_follower = s->last_follower;
	selection->first_at = s->raw->at.number;
	find_order(selection);
	check_pairs(s, selection);
	if (gn_planning_errors(p) == errors)
		s->selection = selection;
	return 0;
}
