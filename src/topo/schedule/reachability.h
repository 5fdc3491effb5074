/* SPDX-License-Identifier: MIT */
/*
 * Which nodes partitions and cuts allow to send to which. Nodes that these faults treat alike form a class,
 * and a directed matrix of classes says where packets are dropped. The shapers, the simulator and the ground
 * truth of membership protocols all consult this one structure.
 */
#ifndef GN_TOPO_SCHEDULE_REACHABILITY_H
#define GN_TOPO_SCHEDULE_REACHABILITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { GN_REACH_CLASSES = UINT8_MAX + 1 };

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

/* Create a copy in which nothing is blocked. Return: 0 or -ENOMEM. */
int gn_reach_copy_init(struct gn_reach_copy *c, uint32_t n_nodes);
void gn_reach_copy_done(struct gn_reach_copy *c);

/* Overwrite the copy with @r; NULL blocks nothing. Return: whether the copy has changed. */
bool gn_reach_copy_set(struct gn_reach_copy *c, const struct gn_reachability *r);

/* Also block what @r blocks. Return: 0; or, with the copy unchanged, -ENOMEM or -E2BIG if the result would
 * have more than GN_REACH_CLASSES classes. */
int gn_reach_copy_add(struct gn_reach_copy *c, const struct gn_reachability *r);

#endif
