/* SPDX-License-Identifier: MIT */
/*
 * Tracks which injected faults (link down, partition, killed process and so on) are active at each link
 * and node. This state machine does no I/O, and is shared by live runs, the simulator and the topology
 * loader.
 *
 * A fault ends when its `for:` duration expires. An up, heal, restart or resume action ends all faults of
 * the matching kind at its link or node. If several faults of one kind overlap, the most recent one is in
 * effect; changes of link shaping are tracked separately for each setting. Without an active fault, the
 * value from the topology file applies. Cuts are the exception: all of them apply together with the
 * partition, and a heal action ends them too.
 *
 * Faults of different kinds are independent. For example, if a node is paused, killed and then restarted
 * while the pause is still active, its new process starts paused.
 * A power loss and a kill are independent too: a restart ends only kills, and power-on only power losses.
 */
#pragma once

#include "link/pair_rules.h"
#include "topo/topology.h"

enum { GN_REACH_CLASSES = UINT8_MAX + 1 };

/*
 * Which nodes partitions and cuts allow to send to which. Nodes that these faults treat alike form a class,
 * and a directed matrix of classes says where packets are dropped. The shapers, the simulator and the ground
 * truth of membership protocols all consult this one structure.
 */
struct gn_reachability {
	uint32_t n_classes;	 /* at most GN_REACH_CLASSES */
	const uint8_t *class_of; /* by node; meaningless for switches and hubs */
	const uint8_t *blocked;	 /* at a * n_classes + b: 1 if packets from class a to class b are dropped */
};

/* Return whether the packets from the node @from to another node @to are dropped. @r may be NULL. */
static inline bool gn_is_blocked(const struct gn_reachability *r, uint32_t from, uint32_t to)
{
	return r && r->blocked[r->class_of[from] * r->n_classes + r->class_of[to]];
}

/* The parts of a partition, or the two sets of a cut. If no parts overlap, a node's class is its part. */
struct gn_sides {
	struct gn_reachability reach; /* the effect of this fault alone */
	uint32_t n;		      /* the number of sides that are listed */
	const uint8_t *listed;	      /* at class * n + side: 1 if that side lists the class */
	bool one_way;		      /* a cut drops only the packets from its first set to its second */
};

/* Return whether a host or router is listed on the side @side, counted from 0. The nodes that no part of a
 * partition lists form one more part. */
static inline bool gn_side_lists(const struct gn_sides *s, uint32_t side, uint32_t node)
{
	return s->listed[s->reach.class_of[node] * s->n + side];
}

/* Return whether the classes are disjoint parts: nodes reach each other exactly if they share a class. */
bool gn_is_division(const struct gn_reachability *r);

/* A reachability that owns its arrays. */
struct gn_reach_copy {
	struct gn_reachability reach;
	uint32_t n_nodes;
	uint8_t *class_of, *blocked;
};

/* Create a copy in which nothing is blocked. */
void gn_reach_copy_init(struct gn_reach_copy *c, uint32_t n_nodes);
void gn_reach_copy_done(struct gn_reach_copy *c);

/* Overwrite the copy with @r; NULL blocks nothing. Return: whether the copy has changed. */
bool gn_reach_copy_set(struct gn_reach_copy *c, const struct gn_reachability *r);

/* Also block what @r blocks. Return: 0; or, with the copy unchanged, -E2BIG if the result would
 * have more than GN_REACH_CLASSES classes. */
int gn_reach_copy_add(struct gn_reach_copy *c, const struct gn_reachability *r);

/* The maximum number of active cuts, and of active pair rules. */
#define GN_ADDITIVE_FAULTS_MAX 1024

/* A reserved fault ID for a node whose program has a delayed start. Until the program starts, the node is
 * treated as if a fault with this ID had stopped it. */
#define GN_FAULT_NOT_STARTED UINT32_MAX

/* An injected fault that is currently active at one link or node. The pointers refer to data of the struct
 * gn_action that started the fault. */
struct gn_fault {
	uint32_t number; /* gn_action.fault */
	enum gn_action_what what;
	uint64_t value; /* this and the next three fields are copied from struct gn_action */
	const struct gn_sides *sides;
	const struct gn_shape *shape;
	uint32_t fields;
	bool paused; /* for leave: the node was paused, and leaves when it is resumed */
};

/* The effect of a fault injection action on a node's process. */
enum gn_node_change {
	GN_NODE_UNCHANGED,
	GN_NODE_STOPS, /* gracefully for `leave`, otherwise immediately */
	/* A new process starts, paused if a pause fault is active. An old process that is still paused
	 * with a pending `leave` is killed first. */
	GN_NODE_STARTS,
	GN_NODE_PAUSES,
	GN_NODE_RESUMES,
};

struct gn_active_faults;

/* Create a fault tracker for the topology @t, which must outlive the tracker. */
struct gn_active_faults *gn_active_faults_new(const struct gn_topology *t);
struct gn_active_faults *gn_active_faults_free(struct gn_active_faults *f);

static inline bool gn_switches_power(const struct gn_action *a)
{
	return gn_verbs[a->what].switches_power;
}

/* Return the kind of fault that an action starts or ends. */
static inline enum gn_fault_kind gn_fault_kind_of(const struct gn_action *a)
{
	return a->rule ? GN_FAULT_PAIR : gn_verbs[a->what].kind;
}

/**
 * gn_active_faults_apply() - update the set of active faults with the action @a, which starts or ends a
 * fault on links or on the whole network.
 * @ret_note: receives a static string that explains why the action had no effect, or "" if it had one.
 *
 * Return: 0, or -E2BIG if too many cuts or pair rules would be active. @ret_note then states the
 * limit, and gn_active_faults_revert() undoes an action that starts a fault.
 */
int gn_active_faults_apply(struct gn_active_faults *f, const struct gn_action *a, const char **ret_note);

/**
 * gn_active_faults_apply_node() - update the set of active faults with the action @a (such as kill or
 * pause) for one node, @a->targets[@i].
 * @ret_note: receives a static string that explains why the action had no effect, or "" if it had one.
 *
 * Return: the resulting change to the node's process.
 */
enum gn_node_change gn_active_faults_apply_node(struct gn_active_faults *f, const struct gn_action *a,
						uint32_t i, const char **ret_note);

/* Return whether the action @a on a node did nothing, given its @note. A pause or a resume changes no process
 * of a stopped node, but decides whether the node restarts paused. */
bool gn_did_nothing(const struct gn_action *a, const char *note);

/* Return why applying @a, an action on links or paths, would change nothing, or NULL. A fault that overlaps
 * another one is not futile. */
const char *gn_active_faults_why_futile(const struct gn_active_faults *f, const struct gn_action *a);

/* Remove the fault that action @a started from all its targets, as if the action had never happened. */
void gn_active_faults_revert(struct gn_active_faults *f, const struct gn_action *a);

/*
 * Return the injected fault of @kind that is in effect at @target (a link or node index, depending on
 * @kind), or NULL. The pointer is valid until the next action is applied to @f. For changes of link
 * shaping, which can combine several faults, use gn_active_faults_shape().
 */
const struct gn_fault *gn_active_fault_at(const struct gn_active_faults *f, enum gn_fault_kind kind,
					  uint32_t target);

/* Like gn_active_fault_at(), for the @i-th most recent of the faults that no later fault overrides
 * completely. @kind may be GN_FAULT_NONE, which has no active faults. */
const struct gn_fault *gn_active_fault_nth(const struct gn_active_faults *f, enum gn_fault_kind kind,
					   uint32_t target, uint32_t i);

/* Return whether the fault @number is still active at @target, but completely overridden by a later one. */
bool gn_active_fault_is_overridden(const struct gn_active_faults *f, enum gn_fault_kind kind, uint32_t target,
				   uint32_t number);

/* Return what the partition and the cuts block together, or NULL if none is active. This result and the next
 * are valid until the next action is applied to @f. */
const struct gn_reachability *gn_active_faults_reach(const struct gn_active_faults *f);

/* Return the active settings between hosts that have no link. */
const struct gn_pair_rules *gn_active_faults_pair_rules(const struct gn_active_faults *f);

/* Return whether the cut or pair rule with the fault number @number is active. */
bool gn_active_faults_has_additive(const struct gn_active_faults *f, uint32_t number);

/* Return whether the fault that @a started is still active at any of its places, even if it is overridden. */
bool gn_active_faults_has(const struct gn_active_faults *f, const struct gn_action *a);

/* Return whether the setting @number of a port is active, with a delay or loss that no later one replaces. */
bool gn_active_faults_impairs_port(const struct gn_active_faults *f, uint32_t number);

bool gn_active_faults_powered_off(const struct gn_active_faults *f, uint32_t node);

/* Return whether @link is down, or leads to a router without power. */
bool gn_active_faults_link_down(const struct gn_active_faults *f, uint32_t link);

/* Return whether @link is down because of an injected fault that also removes the carrier at both ends
 * (`carrier: true`), as if the cable were unplugged. */
bool gn_active_faults_no_carrier(const struct gn_active_faults *f, uint32_t link);

/**
 * gn_active_faults_shape() - compute the current shaping (delay, loss and so on) of a link direction, by
 * applying the active faults to the values from the topology file.
 * @direction: 2 * link index + (0 or 1), or the index of a path in an ideal network.
 * @fields: mask (enum gn_shape_field) of the settings that have just changed, for the error message.
 * @ret: receives the settings; unchanged on failure.
 *
 * Return: 0, or -EINVAL with a message in @err if the combined settings conflict.
 */
int gn_active_faults_shape(const struct gn_active_faults *f, uint32_t direction, uint32_t fields,
			   struct gn_shape *ret, struct gn_err *err);
