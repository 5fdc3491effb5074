/* SPDX-License-Identifier: MIT */
/* Plans the key `operations`, and the schedule entries that perform them. */
#include "topo/operation.h"
#include "topo/schedule/schedule.h"
#include "topo/schedule/selectors.h"

enum { OPERATIONS_MAX = 64 };

static const struct gn_user_operation *find(const struct gn_topology *t, const char *name)
{
	for (uint32_t i = 0; i < t->n_operations; i++)
		if (!strcmp(t->operations[i].name, name))
			return &t->operations[i];
	return NULL;
}

void gn_schedule_declare_operations(struct gn_schedule *s)
{
	struct gn_planning *p = s->p;
	const struct gn_field *list = &p->raw->operations;
	const struct gn_raw_user_operation *raw = list->items;
	const uint32_t n = p->nodes_missing ? 0 : GN_MIN(list->n, (uint32_t)OPERATIONS_MAX);
	struct gn_user_operation *o = gn_planning_array(p, n + 1, sizeof(*o));

	if (list->n > OPERATIONS_MAX)
		gn_key_error(p, list->at, "too many operations; the limit is %d", OPERATIONS_MAX);
	else if (n && p->t.ideal)
		gn_key_error(p, list->at,
			     "operations require a topology with links or a \"network\" section");
	s->verb = GN_ACTION_OPERATION;
	for (p->t.operations = o; p->t.n_operations < n; p->t.n_operations++, o++, raw++) {
		*o = (struct gn_user_operation){ .name = raw->name.text ?: "", .has_undo = raw->undo.at };
		if (raw->raw.bad)
			continue;
		if (find(&p->t, o->name))
			gn_value_error(p, raw->name.at, "two operations are named \"%s\"; rename one",
				       o->name);
		o->n_nodes = gn_schedule_nodes(s, &raw->node, &o->nodes);
	}
}

void gn_schedule_add_operation_commands(struct gn_planning *p)
{
	const struct gn_raw_user_operation *raw = p->raw->operations.items;

	for (uint32_t i = 0; i < 2 * p->t.n_operations; i++) {
		const struct gn_user_operation *o = &p->t.operations[i / 2];
		const struct gn_field *written = i % 2 ? &raw[i / 2].undo : &raw[i / 2].run;
		struct gn_command_plan *c = &p->commands[gn_operation_command(&p->t, o, i % 2)];

		gn_planning_command(p, written, &c->argv);
		if (!c->argv)
			continue;
		c->nodes = o->nodes;
		c->n_nodes = o->n_nodes;
		c->timeout = raw[i / 2].timeout.number;
		c->command_text = gn_planning_command_text(p, written);
		c->place = gn_planning_location_text(p, written->at->loc);
	}
}

/* Return a target that lacks the operation, or GN_NONE. Of the candidates of a selector, one must have it. */
static uint32_t find_unsuitable(const struct gn_schedule *s, const struct gn_action *a)
{
	uint32_t suitable = 0;

	for (const uint32_t *v = a->targets; v < a->targets + a->n_targets; v++)
		if (bsearch(v, a->operation->nodes, a->operation->n_nodes, sizeof(*v), gn_compare_ids))
			suitable++;
		else if (!s->selection || gn_selection_names(s->selection, *v))
			return *v;
	return suitable ? GN_NONE : *a->targets;
}

void gn_schedule_operation(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const struct gn_field *name = &raw->verb[GN_ACTION_OPERATION];
	const struct gn_user_operation *o = find(&s->p->t, name->text);
	struct gn_action a = { .what = GN_ACTION_OPERATION,
			       .operation = o,
			       .may_fail = raw->may_fail.number,
			       .value = raw->lasting.number,
			       .target = gn_schedule_text(s, raw->node.at) };

	if (!o)
		gn_value_error(s->p, name->at, "unknown operation \"%s\"; declare it under \"operations\"",
			       name->text);
	else if (o->has_undo != !!raw->lasting.at)
		gn_value_error(s->p, name->at, "the operation \"%s\" has %s the key \"for\"", o->name,
			       o->has_undo ? "an undo; add" : "no undo; remove");
	a.n_targets = gn_schedule_nodes(s, &raw->node, &a.targets);
	if (!o || !o->n_nodes || !a.n_targets)
		return;
	const uint32_t unsuitable = find_unsuitable(s, &a);
	struct gn_action end = a;

	if (unsuitable != GN_NONE)
		gn_value_error(
			s->p, raw->node.at,
			"the operation \"%s\" is not declared for %s; add that node to its key \"node\"",
			o->name, GN_NODE_NAME(&s->p->t, unsuitable));
	a.detail = o->name;
	end.detail = gn_arena_format(&s->p->arena, "undo %s", o->name);
	gn_schedule_add_fault(s, a, end);
}
