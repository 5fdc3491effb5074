/* SPDX-License-Identifier: MIT */
#include "sim/beliefs.h"

#include "store/membership/belief_rows.h"
#include "store/membership/presence.h"

struct report {
	uint32_t observer;
	struct gn_belief belief;
};

struct gn_sim_beliefs {
	struct gn_beliefs *all;
	struct gn_presence presence;
	/* Members that restart or resume report beliefs between the actions of one instant. These reports
	 * are deferred until the ground truth is complete. */
	bool defers, network_changed;
	struct report *deferred;
	size_t n_deferred, cap;
};

static void on_member(void *context, gn_time t, uint32_t member, enum gn_member_status now)
{
	gn_beliefs_presence(context, t, member, now);
}

static void on_partition(void *context, gn_time t, const uint32_t *part)
{
	gn_beliefs_partition(context, t, part);
}

int gn_sim_beliefs_init(struct gn_simulation *s)
{
	struct gn_sim_beliefs *b;

	if (!gn_tracks_membership(s->protocol, &s->cluster))
		return 0;
	s->beliefs = b = gn_alloc(1, sizeof(*b));
	if (gn_beliefs_new(s->cluster.members, s->cluster.n_seeds, &b->all))
		return gn_fail(s->err, -ENOMEM, "out of memory for the membership state of %u members",
			       s->cluster.members);
	b->presence = (struct gn_presence){
		.topology = s->t,
		.store = s->o->store,
		.on_member = on_member,
		.on_partition = on_partition,
		.context = b->all,
	};
	return gn_presence_init(&b->presence, s->err);
}

void gn_sim_beliefs_done(struct gn_simulation *s)
{
	if (!s->beliefs)
		return;
	gn_presence_done(&s->beliefs->presence);
	gn_beliefs_free(s->beliefs->all);
	free(s->beliefs->deferred);
	free(s->beliefs);
	s->beliefs = NULL;
}

/* Record a belief of the current member. */
static void record(struct gn_simulation *s, const struct gn_belief *belief)
{
	struct gn_sim_beliefs *b = s->beliefs;
	const char *violation =
		gn_output_check_change(belief, gn_beliefs_of(b->all, s->in.self, belief->subject));

	if (violation) {
		gn_sim_violation(s, violation);
		return;
	}
	if (!s->failed)
		gn_beliefs_change(b->all, s->in.now, s->in.self, belief);
	if (!s->failed && s->logs_arrivals)
		gn_store_belief(s->o->store, gn_node_of(s->t, s->in.self), gn_node_of(s->t, belief->subject),
				s->in.now, belief);
}

void gn_sim_believe(void *host, const struct gn_belief *belief)
{
	struct gn_simulation *s = host;
	struct gn_sim_beliefs *b = s->beliefs;
	const char *violation = gn_output_check_believe(&s->cluster, &s->in, b != NULL, belief);

	if (violation)
		gn_sim_violation(s, violation);
	else if (!b->defers)
		record(s, belief);
	else
		*GN_APPEND(b->deferred, b->n_deferred, b->cap) = (struct report){ s->in.self, *belief };
}

/* A member that restarts loses the beliefs that its previous process reported in the same instant. */
static void drop_deferred(struct gn_sim_beliefs *b, uint32_t observer)
{
	size_t n = 0;

	for (size_t i = 0; i < b->n_deferred; i++)
		if (b->deferred[i].observer != observer)
			b->deferred[n++] = b->deferred[i];
	b->n_deferred = n;
}

void gn_sim_beliefs_act(struct gn_simulation *s, const struct gn_active_faults *f, const struct gn_action *a,
			uint32_t node, enum gn_node_change change)
{
	if (!s->beliefs || s->failed)
		return;
	s->beliefs->defers = true;
	if (change == GN_NODE_STARTS)
		drop_deferred(s->beliefs, gn_member_of(s->t, node));
	gn_presence_act(&s->beliefs->presence, f, a, node, change, s->in.now);
}

void gn_sim_beliefs_network(struct gn_simulation *s, const struct gn_action *a)
{
	if (!s->beliefs)
		return;
	s->beliefs->defers = true;
	s->beliefs->network_changed |=
		gn_fault_kind_of(a) != GN_FAULT_SET || a->fields & (GN_SHAPE_LOSS | GN_SHAPE_DUPLICATE);
}

void gn_sim_beliefs_settle(struct gn_simulation *s, const struct gn_active_faults *f)
{
	struct gn_sim_beliefs *b = s->beliefs;
	const uint32_t self = s->in.self;

	if (!b || s->failed)
		return;
	gn_presence_repartition(&b->presence, b->network_changed ? f : NULL, s->in.now);
	for (size_t i = 0; i < b->n_deferred; i++) {
		s->in.self = b->deferred[i].observer;
		record(s, &b->deferred[i].belief);
	}
	s->in.self = self;
	b->n_deferred = 0;
	b->defers = b->network_changed = false;
}

void gn_sim_beliefs_end(struct gn_simulation *s)
{
	struct gn_sim_beliefs *b = s->beliefs;

	if (!b)
		return;
	gn_beliefs_settle(b->all);
	if (s->o->store)
		gn_store_detections(s->o->store, s->t, b->all);
	s->result->beliefs = gn_steal_ptr(&b->all);
}
