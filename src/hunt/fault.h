/* SPDX-License-Identifier: MIT */
/* The lists of faults that a hunt draws and shrinks, and the sets of their targets. */
#pragma once

#include "config/hunt_keys.h"
#include "topo/trigger.h"

enum { GN_TARGETS_MAX = 32, GN_DRAWN_PATTERN = 63 };

/* Targets that are chosen by their role when the fault is due. Any other target is a node ID. */
#define GN_TARGET_LEADER   (GN_NONE - 2)
#define GN_TARGET_FOLLOWER (GN_NONE - 1)

struct gn_targets {
	uint32_t n;
	uint32_t all[GN_TARGETS_MAX]; /* ascending */
};

struct gn_drawn_fault {
	enum gn_drawn_kind kind;
	gn_time at;
	gn_dur duration; /* 0 for the kinds that take effect in an instant */
	/*
	 * A fault on nodes has only @targets, and so has a partition, which separates them from all other
	 * nodes. A fault on the network affects the packets between @targets and @peers. For the meaning of
	 * empty @peers, see enum gn_fault_scope.
	 */
	struct gn_targets targets, peers;
	/* An index into the kind's amounts, such as 10, 30 and 60 % of loss. 0 is the mildest. */
	uint32_t severity;
	uint32_t operation; /* for that kind, an index into the topology's operations */
	bool may_fail;	    /* the operation has failed in a run that needed it */
	/* Unless .count is 0, the fault waits from @at on for that many events. Without a .node, writes and
	 * syncs are those of the targets. Without a .pattern, they concern any file, and the state is that of
	 * a leader. */
	struct gn_drawn_trigger {
		enum gn_trigger_kind kind;
		uint32_t count, client;
		uint32_t within_ms; /* the longest wait, or 0 for that of the search space */
		uint32_t node;
		bool has_node;
		char pattern[GN_DRAWN_PATTERN];
	} when;
};

/* The faults of one run, in ascending order of their start. */
struct gn_faults {
	uint32_t n;
	struct gn_drawn_fault all[GN_FAULTS_MAX];
};

/* Return whether the untrusted @text is fit for the pattern of a drawn trigger. */
bool gn_is_drawn_pattern(const char *text);

/* Return the mask of the kinds in @f, with the bit 1 << kind for each. */
uint32_t gn_faults_kinds(const struct gn_faults *f);
bool gn_faults_equal(const struct gn_faults *a, const struct gn_faults *b);
void gn_faults_remove(struct gn_faults *f, uint32_t first, uint32_t n);
/* Restore the order by start time. The sort is stable. */
void gn_faults_sort(struct gn_faults *f);

/* Insert @target unless @t has it or is full. */
void gn_targets_add(struct gn_targets *t, uint32_t target);
void gn_targets_remove(struct gn_targets *t, uint32_t first, uint32_t n);

/* Return the group of several nodes that @t lists completely from its @i-th target on, or NULL. */
const struct gn_group *gn_whole_group(const struct gn_topology *topology, const struct gn_targets *t,
				      uint32_t i);
