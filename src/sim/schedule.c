/* SPDX-License-Identifier: MIT */
#include "sim/schedule.h"

struct resolver {
	const struct gn_topology *t;
	struct gn_sim_schedule *s;
	struct gn_active_faults *active;
	uint32_t next_fault;
	const struct gn_action **later; /* actions of earlier choices that are not due yet, the last first */
	size_t n_later, cap_later;
};

/* Append an action to the result, and follow its effect on the nodes and links. */
static void emit(struct resolver *r, const struct gn_action *a)
{
	struct gn_sim_schedule *s = r->s;
	const char *note;

	*GN_APPEND(s->resolved, s->n, s->cap) = *a;
	if (a->selection)
		return;
	if (!gn_verb_is_on_nodes(a->what))
		gn_active_faults_apply(r->active, a, &note); /* the execution reports an exceeded limit */
	else
		for (uint32_t i = 0; i < a->n_targets; i++)
			gn_active_faults_apply_node(r->active, a, i, &note);
}

/* At equal times, actions that end a fault come first. */
static bool precedes(const struct gn_action *a, const struct gn_action *b)
{
	return a->at != b->at ? a->at < b->at : a->ends && !b->ends;
}

static void defer(struct resolver *r, const struct gn_action *a)
{
	*GN_APPEND(r->later, r->n_later, r->cap_later) = a;
	size_t i = r->n_later - 1;

	for (; i && !precedes(a, r->later[i - 1]); i--)
		r->later[i] = r->later[i - 1];
	r->later[i] = a;
}

static int choose(struct resolver *r, const struct gn_action *stand_in, struct gn_err *err)
{
	const struct gn_node_view view = { .active = r->active };
	struct gn_sim_schedule *s = r->s;
	struct gn_action trigger = *stand_in;
	struct gn_actions *planned = GN_APPEND(s->planned, s->n_planned, s->cap_planned);
	uint32_t due = 0;

	if (gn_selection_choose(r->t, trigger.selection, &trigger, trigger.at, &view, &s->choices,
				&trigger.choice, err) ||
	    gn_selection_plan(r->t, trigger.selection, trigger.choice, trigger.at, planned, err))
		return gn_wrap(err, -EINVAL, "%s: the entry at %.3f s cannot be executed",
			       trigger.selection->place, (double)trigger.at / GN_SEC);
	for (uint32_t i = 0; i < planned->n; i++)
		planned->actions[i].fault += r->next_fault;
	r->next_fault += planned->n;
	emit(r, &trigger);
	for (; due < planned->n && planned->actions[due].at == trigger.at; due++)
		emit(r, &planned->actions[due]);
	for (uint32_t i = planned->n; i-- > due;)
		defer(r, &planned->actions[i]);
	return 0;
}

int gn_sim_schedule_init(struct gn_sim_schedule *ret, const struct gn_topology *t, struct gn_err *err)
{
	struct resolver r = { .t = t, .s = ret, .next_fault = t->n_actions };
	uint32_t plain = 0;
	int e = 0;

	while (plain < t->n_actions && !t->actions[plain].selection)
		plain++;
	if (plain == t->n_actions) {
		ret->actions = t->actions;
		ret->n = t->n_actions;
		return 0;
	}
	r.active = gn_active_faults_new(t);
	for (const struct gn_action *a = t->actions; e == 0 && a < t->actions + t->n_actions; a++) {
		while (r.n_later && !precedes(a, r.later[r.n_later - 1]))
			emit(&r, r.later[--r.n_later]);
		if (a->chooses)
			e = choose(&r, a, err);
		else if (!a->selection)
			emit(&r, a);
	}
	while (r.n_later)
		emit(&r, r.later[--r.n_later]);
	ret->actions = ret->resolved;
	gn_active_faults_free(r.active);
	free(r.later);
	return e;
}

void gn_sim_schedule_done(struct gn_sim_schedule *s)
{
	for (size_t i = 0; i < s->n_planned; i++)
		gn_actions_done(&s->planned[i]);
	free(s->planned);
	free(s->resolved);
	gn_arena_done(&s->choices);
}
