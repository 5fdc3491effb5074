/* SPDX-License-Identifier: MIT */
/* The table of the kinds of fault: the text of each in a schedule, its severities and its simpler kind. */
#pragma once

#include "hunt/space.h"
#include "topo/operation.h"

enum gn_fault_scope {
	GN_ON_NODES,
	GN_ON_PART, /* the targets and the nodes that share their side */
	GN_ON_SETS, /* the targets and the peers; an empty set of peers means all hosts */
	/* The links from a node or a whole group to one peer. In an ideal network, the paths to one peer, or
	 * without a peer to the largest group, or without targets all paths. */
	GN_ON_LINK,
	GN_ON_CLIENTS, /* the fault has no targets */
};

enum gn_kind_flag {
	GN_IS_INSTANT = 1 << 0,
	GN_FOR_LIVE = 1 << 1, /* the simulator ignores the action, or treats it like another kind */
	GN_FOR_GOSSIP = 1 << 2,
	GN_FOR_PROGRAMS = 1 << 3,
	GN_FOR_STREAMS = 1 << 4,
	GN_USES_CGROUP = 1 << 5,
	GN_ON_REQUEST = 1 << 6, /* not drawn by default, because correct software need not survive it */
};

/* A row of GN_DRAWN_FAULTS in config/verbs.h. */
struct gn_kind_row {
	enum gn_action_what verb;
	/* The schedule entry after its verb. $T stands for the targets, $S for the same as a list, $P for the
	 * peers, $L for the ends of the link, $A for the amount, $D for the duration, and $F for the timing
	 * of flaps. $J removes any jitter, which must not exceed the delay. $O is the name of the
	 * operation, and $U stands for its options. */
	const char *entry;
	enum gn_fault_scope scope;
	uint32_t weight;	    /* relative frequency in a simulated hunt */
	enum gn_drawn_kind simpler; /* the kind itself if there is none */
	unsigned flags;		    /* enum gn_kind_flag */
	const char *amounts[7];	    /* by severity; NULL-terminated */
};

extern const struct gn_kind_row gn_kind_rows[GN_DRAWN_KINDS];

/* The bits of gn_space.traits above those of the kinds that apply to the node. */
#define GN_TRAIT_TARGET	   (UINT64_C(1) << 34)
#define GN_TRAIT_HOST	   (UINT64_C(1) << 33) /* a host, or a router that gossips */
#define GN_TRAIT_BYSTANDER (UINT64_C(1) << 32) /* a host outside the cluster, such as a client */

_Static_assert(GN_DRAWN_KINDS <= 32, "each kind has a bit in a mask");

static inline const struct gn_program *gn_target_program(const struct gn_topology *t, uint32_t node)
{
	return t->nodes ? t->nodes[node].program : NULL;
}

static inline bool gn_is_role(uint32_t target)
{
	return target == GN_TARGET_LEADER || target == GN_TARGET_FOLLOWER;
}

static inline bool gn_has_role(const struct gn_targets *t)
{
	return t->n && gn_is_role(t->all[t->n - 1]);
}

static inline bool gn_fault_is_instant(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	return f->kind == GN_DRAWN_OPERATION ? !s->topology->operations[f->operation].has_undo
					     : gn_kind_rows[f->kind].flags & GN_IS_INSTANT;
}

static inline bool gn_operation_has_node(const struct gn_user_operation *o, uint32_t node)
{
	for (uint32_t i = 0; i < o->n_nodes; i++)
		if (o->nodes[i] == node)
			return true;
	return false;
}

static inline bool gn_one_in(struct gn_rand *random, uint32_t n)
{
	return !gn_rand_below(random, n);
}

/* Draw a time in whole milliseconds. */
static inline gn_dur gn_up_to(struct gn_rand *random, gn_dur most)
{
	return gn_rand_below(random, most / GN_MSEC + 1) * GN_MSEC;
}

static inline uint32_t gn_flaps_of(const struct gn_drawn_fault *f)
{
	return 2u << f->severity;
}

/* Return how long @f waits for its trigger or for its role. */
static inline gn_dur gn_fault_wait(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	return f->when.count && f->when.within_ms ? f->when.within_ms * GN_MSEC : s->role_wait;
}

/* Return the number of severities of a kind, at least 1. */
uint32_t gn_kind_severities(enum gn_drawn_kind kind);

/* Format @f for gn_topology_plan_action(). Return: a string that the caller frees. */
char *gn_fault_entry(const struct gn_space *s, const struct gn_drawn_fault *f);

/* Return the latest time at which @f can end, if it waits as long as it may for its role and its trigger. */
gn_time gn_fault_end(const struct gn_space *s, const struct gn_drawn_fault *f);

/* Return the longest duration with which @f ends before the quiet period. */
gn_dur gn_fault_room(const struct gn_space *s, const struct gn_drawn_fault *f);

/* Take the times of @s from its topology. Return: 0 or -EINVAL. */
int gn_space_set_times(struct gn_space *s, struct gn_err *err);

/* Fill @s->openings anew. */
void gn_space_list_openings(struct gn_space *s);

/* Return whether a random search finds a fault of @kind within the limits of @s. */
bool gn_space_can_draw(const struct gn_space *s, enum gn_drawn_kind kind);

/* Return the length of a fault that just outlasts a failover. */
gn_dur gn_space_time_scale(const struct gn_space *s);

/* Draw a fault of @kind like those of the opening scenarios, without a start or a trigger. @node may also be
 * a role, or GN_NONE for any or all targets. The result may lie outside @s. */
struct gn_drawn_fault gn_space_draw_step(const struct gn_space *s, struct gn_rand *random,
					 enum gn_drawn_kind kind, uint32_t node);

/* Return a time just after the start of @f, or around its end. */
gn_time gn_draw_next_start(struct gn_rand *random, const struct gn_drawn_fault *f, gn_dur scale,
			   bool may_overlap);

/* Return the longest duration of a load with @severity, which is 0 if its rate would be too high. */
gn_dur gn_load_limit(const struct gn_space *s, uint32_t severity);
