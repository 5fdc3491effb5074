/* SPDX-License-Identifier: MIT */
/* The table of the kinds of fault: the text of each in a schedule, its severities and its simpler kind. */
#pragma once

#include "hunt/space.h"

enum gn_fault_scope {
	GN_ON_NODES,
	GN_ON_PART, /* the targets and the nodes that share their side */
	GN_ON_SETS, /* the targets and the peers; an empty set of peers means all hosts */
	/* The links from a node or a whole group to one peer. In an ideal network, the paths to one peer, or
	 * without a peer to the largest group. */
	GN_ON_LINK,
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
	 * of flaps. $J removes any jitter, which must not exceed the delay. */
	const char *entry;
	enum gn_fault_scope scope;
	uint32_t weight;	    /* relative frequency in a simulated hunt */
	enum gn_drawn_kind simpler; /* the kind itself if there is none */
	unsigned flags;		    /* enum gn_kind_flag */
	const char *amounts[7];	    /* by severity; NULL-terminated */
};

extern const struct gn_kind_row gn_kind_rows[GN_DRAWN_KINDS];

/* The bits of gn_space.traits above those of the kinds that apply to the node. */
#define GN_TRAIT_TARGET	   (1u << 31)
#define GN_TRAIT_HOST	   (1u << 30) /* a host, or a router that gossips */
#define GN_TRAIT_BYSTANDER (1u << 29) /* a host that is not part of the cluster, such as a client */

_Static_assert(1u << GN_DRAWN_KINDS <= GN_TRAIT_BYSTANDER, "each kind has a bit among the traits");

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
