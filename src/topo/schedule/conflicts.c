/* SPDX-License-Identifier: MIT */
/* Replays the sorted schedule to find faults that are valid alone but cannot be active together. */
#include "topo/schedule/active_faults.h"
#include "topo/schedule/schedule.h"

/* If a link connects a shared switch to a host or router, return 2 * link + the direction away from the
 * switch. Otherwise return GN_NONE. */
static uint32_t from_shared(const struct gn_topology *t, uint32_t link)
{
	const struct gn_link *l = &t->links[link];

	for (uint32_t end = 0; end < 2 && t->nodes; end++) {
		if (t->nodes[l->node[end]].shared && !gn_bridges(t->nodes[l->node[!end]].kind))
			return 2 * link + end;
	}
	return GN_NONE;
}

static const struct gn_shape *look_up(const struct gn_topology *t, struct gn_shape *const *now,
				      uint32_t target)
{
	return now[target] ? now[target] : &t->links[target / 2].shape[target % 2];
}

/* Return whether two member links have the same rates in both directions. @a and @b lead away from the
 * switch. */
static bool is_one_rate(const struct gn_topology *t, struct gn_shape *const *now, uint32_t a, uint32_t b)
{
	return gn_shape_equal(look_up(t, now, a), look_up(t, now, b), GN_SHAPE_RATE) &&
	       gn_shape_equal(look_up(t, now, a ^ 1), look_up(t, now, b ^ 1), GN_SHAPE_RATE);
}

/* A shared switch that an action affects, with the direction to one of the affected members. */
struct touched {
	uint32_t direction;
	bool seen, mismatch; /* mismatch: the members' rates now differ */
};

static uint32_t source_of(const struct gn_topology *t, uint32_t direction)
{
	return t->links[direction / 2].node[direction % 2];
}

static bool is_rate_shared(const struct gn_topology *t, const struct gn_action *a)
{
	bool shared = false;

	for (uint32_t i = 0; a->fields & GN_SHAPE_RATE && !shared && i < a->n_targets; i++)
		shared = from_shared(t, a->targets[i] / 2) != GN_NONE;
	return shared;
}

/* Find the shared switches whose members' rates differ. @touched is a zeroed array, indexed by node. */
static void find_mismatches(const struct gn_topology *t, const struct gn_action *a,
			    struct gn_shape *const *now, struct touched *touched)
{
	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t d = from_shared(t, a->targets[i] / 2);

		if (d != GN_NONE)
			touched[source_of(t, d)] = (struct touched){ .direction = d, .seen = true };
	}
	for (uint32_t l = 0; l < t->n_links; l++) {
		const uint32_t d = from_shared(t, l);
		struct touched *at = d == GN_NONE ? NULL : &touched[source_of(t, d)];

		if (at && at->seen)
			at->mismatch |= !is_one_rate(t, now, d, at->direction);
	}
}

/* Check that a shared rate changes for all members of the switch at once. */
static int check_shared(const struct gn_topology *t, const struct gn_action *a, struct gn_shape *const *now,
			struct gn_err *err)
{
	if (!is_rate_shared(t, a))
		return 0;
	GN_CLEANUP(gn_free_p) struct touched *touched = gn_alloc(t->n_nodes, sizeof(*touched));

	find_mismatches(t, a, now, touched);
	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t d = from_shared(t, a->targets[i] / 2);

		if (d != GN_NONE && touched[source_of(t, d)].mismatch)
			return gn_fail(err, -EINVAL,
				       "switch %s has a shared rate; set the rate on all "
				       "its members' links at once",
				       t->nodes[source_of(t, d)].name);
	}
	return 0;
}

/* Apply a `set` or `reset` action to @now. Return 0, or -EINVAL with a message in @err. */
static int change(struct gn_schedule *s, struct gn_active_faults *f, const struct gn_action *a,
		  struct gn_shape **now, struct gn_err *err)
{
	const char *note;
	int r = gn_active_faults_apply(f, a, &note);

	for (uint32_t i = 0; r == 0 && i < gn_action_places(a); i++) {
		const uint32_t target = gn_action_place(a, i);
		struct gn_shape of_path = { 0 };

		if (a->n_targets && !now[target])
			now[target] = gn_arena_alloc(&s->p->arena, sizeof(**now));
		struct gn_shape *shape = a->n_targets ? now[target] : &of_path;

		r = gn_active_faults_shape(f, target, a->fields, shape, err);
	}
	return r ? r : check_shared(&s->p->t, a, now, err);
}

void gn_schedule_check_values(struct gn_schedule *s)
{
	GN_CLEANUP(gn_free_p) struct gn_shape **now = gn_alloc(2 * (size_t)s->p->t.n_links + 1, sizeof(*now));
	struct gn_active_faults *f = gn_active_faults_new(&s->p->t);
	struct gn_err err;

	for (size_t i = 0; i < s->n; i++) {
		const struct gn_action *a = &s->drafts[i].action;

		if (gn_fault_kind_of(a) != GN_FAULT_SET || change(s, f, a, now, &err) == 0)
			continue;
		gn_diag_error(s->p->diag, s->drafts[i].place, "at %s, %s %s: %s", GN_AS_DURATION(a->at),
			      gn_action_name(a->what), a->detail, err.text);
		gn_active_faults_revert(f, a); /* report each conflict only once */
	}
	gn_active_faults_free(f);
}

void gn_schedule_check_overlaps(struct gn_schedule *s)
{
	struct gn_active_faults *f = gn_active_faults_new(&s->p->t);
	int r = 0;

	for (size_t i = 0; !r && i < s->n; i++) {
		const struct gn_action *a = &s->drafts[i].action;
		const enum gn_fault_kind kind = gn_fault_kind_of(a);
		const char *note = "";

		if (kind == GN_FAULT_PARTITION || kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR)
			r = gn_active_faults_apply(f, a, &note);
		if (r == -E2BIG)
			gn_diag_error(s->p->diag, s->drafts[i].place, "at %s, %s", GN_AS_DURATION(a->at),
				      note);
	}
	gn_active_faults_free(f);
}
