/* SPDX-License-Identifier: MIT */
/*
 * Which faults of a schedule last, and which of them holds: a state machine without input or output, the same
 * for a live run, the simulator and the schedule's own planning.
 *
 * A fault lasts from its beginning until its `for:` is over, which ends it alone, or until up, heal, restart
 * or resume ends all of its kind at a target. Of those that last at a target the latest begun holds, of `set`
 * key by key; where none does, the file's value holds. Kinds do not end each other: a node that was paused
 * and killed is paused again after its restart while the pause lasts.
 */
#ifndef GN_TOPO_IN_FORCE_H
#define GN_TOPO_IN_FORCE_H

#include "topo/topology.h"

enum gn_fault_kind {
	GN_FAULT_SET,	    /* at a link's direction, 2 * link + which; in an ideal network at 0 */
	GN_FAULT_DOWN,	    /* at a link */
	GN_FAULT_PARTITION, /* at 0 */
	GN_FAULT_GONE,	    /* at a node, as the next ones: killed, or has left */
	GN_FAULT_PAUSE,
	GN_FAULT_CPU,
	GN_FAULT_MEMORY,
	GN_FAULT_KINDS, /* no fault: drop-next, which is done at once */
};

/* The number of the fault that nodes are in whose programs start later than the run. */
#define GN_FAULT_NOT_STARTED UINT32_MAX

/* A fault that lasts at one target. What it points to belongs to the action that began it. */
struct gn_fault {
	uint32_t number; /* gn_action.fault */
	enum gn_action_what what;
	uint64_t value; /* as in struct gn_action, as the next ones */
	const uint8_t *part;
	const struct gn_shape *shape;
	uint32_t fields;
	bool sleeps; /* of leave: the node was asleep, and leaves when it wakes up */
};

/* What becomes of a node's process by an action. */
enum gn_node_change {
	GN_NODE_SAME,
	GN_NODE_ENDS,	/* by `leave`, or at once */
	GN_NODE_STARTS, /* anew; asleep if GN_FAULT_PAUSE holds. One that still sleeps before it leaves is
			   killed first */
	GN_NODE_SLEEPS,
	GN_NODE_WAKES,
};

struct gn_in_force;

/* @t: borrowed. @ret: owned by the caller. Return: 0 or -ENOMEM. */
int gn_in_force_new(const struct gn_topology *t, struct gn_in_force **ret);
struct gn_in_force *gn_in_force_free(struct gn_in_force *f);

/* The kind of fault that an action begins or ends. */
enum gn_fault_kind gn_fault_kind_of(const struct gn_action *a);

/**
 * gn_in_force_take() - an action on links or on the whole network takes place.
 * @ret_note: for the table action: why everything stays as it was, a constant sentence, or "".
 *
 * Return: 0 or -ENOMEM.
 */
int gn_in_force_take(struct gn_in_force *f, const struct gn_action *a, const char **ret_note);

/**
 * gn_in_force_act() - an action on nodes takes place at the @i-th of them.
 * @ret_note: as above: why nothing changes there now.
 *
 * Return: enum gn_node_change or -ENOMEM.
 */
int gn_in_force_act(struct gn_in_force *f, const struct gn_action *a, uint32_t i, const char **ret_note);

/* The fault that an action has begun is over at all of its targets, as if it had never been. */
void gn_in_force_withdraw(struct gn_in_force *f, const struct gn_action *a);

/* What holds at a target until the next call of gn_in_force_take(), or NULL. Of `set` each key may have
 * another fault: gn_in_force_shape(). */
const struct gn_fault *gn_in_force_at(const struct gn_in_force *f, enum gn_fault_kind kind, uint32_t target);

/* Does one of the faults that last at a link have `carrier: true`? */
bool gn_in_force_is_pulled(const struct gn_in_force *f, uint32_t link);

/**
 * gn_in_force_shape() - what a link does in one direction, or an ideal network.
 * @fields: enum gn_shape_field, those that have just changed, to be named if the values do not go together.
 * @ret: untouched on failure.
 *
 * Return: 0; -EINVAL: the values that hold do not go together, @err says why.
 */
int gn_in_force_shape(const struct gn_in_force *f, uint32_t direction, uint32_t fields, struct gn_shape *ret,
		      struct gn_err *err);

#endif
