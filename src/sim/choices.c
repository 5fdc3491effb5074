/* SPDX-License-Identifier: MIT */
#include "sim/choices.h"

struct resolver {
	const struct gn_topology *t;
	struct gn_sim_schedule *s;
	struct gn_active_faults *active;
	uint32_t next_fault;
	const struct gn_action **later; /* actions of earlier choices that are not due yet, the last first */
	size_t n_later, cap_later;
};

/* Append an action to the result, and follow its effect on the nodes and links. */
static int emit(struct resolver *r, const struct gn_action *a)
{
	struct gn_sim_schedule *s = r->s;
	const char *note;
	int e = gn_grow(&s->resolved, s->n, &s->cap, sizeof(*s->resolved));

	if (e == 0)
		s->resolved[s->n++] = *a;
	if (e || a->selection)
		return e;
	if (a->what < GN_ACTION_KILL)
		return gn_active_faults_apply(r->active, a, &note);
	for (uint32_t i = 0; e >= 0 && i < a->n_targets; i++)
		e = gn_active_faults_apply_node(r->active, a, i, &note);
	return GN_MIN(e, 0);
}

/* At equal times, actions that end a fault come first. */
static bool precedes(const struct gn_action *a, const struct gn_action *b)
{
	return a->at != b->at ? a->at < b->at : a->ends && !b->ends;
}

static int defer(struct resolver *r, const struct gn_action *a)
{
	if (gn_grow(&r->later, r->n_later, &r->cap_later, sizeof(*r->later)))
		return -ENOMEM;
	size_t i = r->n_later++;

	for (; i && !precedes(a, r->later[i - 1]); i--)
		r->later[i] = r->later[i - 1];
	r->later[i] = a;
	return 0;
}

static int choose(struct resolver *r, const struct gn_action *stand_in, struct gn_err *err)
{
	const struct gn_node_view view = { .active = r->active };
	struct gn_sim_schedule *s = r->s;
	struct gn_action trigger = *stand_in;
	int e = gn_grow(&s->planned, s->n_planned, &s->cap_planned, sizeof(*s->planned));

	if (e == 0)
		e = gn_selection_choose(r->t, trigger.selection, &trigger, trigger.at, &view, &s->choices,
					&trigger.choice, err);
	if (e == 0)
		e = gn_selection_plan(r->t, trigger.selection, trigger.choice, trigger.at,
				      &s->planned[s->n_planned], err);
	if (e)
		return e == -ENOMEM ? e
				    : gn_wrap(err, -EINVAL, "%s: the entry at %.3f s cannot be executed",
					      trigger.selection->place, (double)trigger.at / GN_SEC);
	const struct gn_actions *planned = &s->planned[s->n_planned++];
	uint32_t due = 0;

	for (uint32_t i = 0; i < planned->n; i++)
		planned->actions[i].fault += r->next_fault;
	r->next_fault += planned->n;
	for (e = emit(r, &trigger); e == 0 && due < planned->n && planned->actions[due].at == trigger.at;
	     due++)
		e = emit(r, &planned->actions[due]);
	for (uint32_t i = planned->n; e == 0 && i-- > due;)
		e = defer(r, &planned->actions[i]);
	return e;
}

static int resolve(struct resolver *r, struct gn_err *err)
{
	const struct gn_action *a = r->t->actions, *end = a + r->t->n_actions;
	int e = 0;

	for (; e == 0 && a < end; a++) {
		while (e == 0 && r->n_later && !precedes(a, r->later[r->n_later - 1]))
			e = emit(r, r->later[--r->n_later]);
		if (e == 0 && (a->chooses || !a->selection))
			e = a->chooses ? choose(r, a, err) : emit(r, a);
	}
	while (e == 0 && r->n_later)
		e = emit(r, r->later[--r->n_later]);
	return e;
}

int gn_sim_schedule_init(struct gn_sim_schedule *ret, const struct gn_topology *t, struct gn_err *err)
{
	struct resolver r = { .t = t, .s = ret, .next_fault = t->n_actions };
	uint32_t plain = 0;

	while (plain < t->n_actions && !t->actions[plain].selection)
		plain++;
	if (plain == t->n_actions) {
		ret->actions = t->actions;
		ret->n = t->n_actions;
		return 0;
	}
	int e = gn_active_faults_new(t, &r.active);

	if (e == 0)
		e = resolve(&r, err);
	ret->actions = ret->resolved;
	gn_active_faults_free(r.active);
	free(r.later);
	return e == -ENOMEM ? gn_fail(err, e, "out of memory for the schedule") : e;
}

void gn_sim_schedule_done(struct gn_sim_schedule *s)
{
	for (size_t i = 0; i < s->n_planned; i++)
		gn_actions_done(&s->planned[i]);
	free(s->planned);
	free(s->resolved);
	gn_arena_done(&s->choices);
}
