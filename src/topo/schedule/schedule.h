/* SPDX-License-Identifier: MIT */
/* Internal state of the code that expands each entry of `schedule:` in a topology file into one or more
 * timed actions, such as taking a link down and bringing it up again. */
#ifndef GN_TOPO_SCHEDULE_SCHEDULE_H
#define GN_TOPO_SCHEDULE_SCHEDULE_H

#include "topo/planning.h"
#include "topo/regions/regions.h"

struct gn_draft_action {
	struct gn_action action;
	struct gn_location place; /* position of the schedule entry in the file */
	uint32_t number;	  /* insertion order, the tie-breaker for sorting */
};

/* A time in a run's schedule, relative to the completion of a scheduled shell command: .at ns after the
 * command with the number .after completes. If .after is 0, the time is relative to the start of the run. */
struct gn_schedule_time {
	uint32_t after;
	gn_time at;
};

struct gn_schedule {
	struct gn_planning *p;
	struct gn_draft_action *drafts; /* owned */
	size_t n, cap;
	uint64_t n_targets; /* total over all actions */
	/* The schedule entry that is being planned. */
	const struct gn_raw_action *raw;
	enum gn_verb verb;
	uint64_t index; /* entry number; combined with the run's seed for random choices */
	uint32_t entry; /* see struct gn_action */
	uint32_t after; /* number of the command that raw->at is relative to */
	/* If the entry has selectors: see struct gn_selection, and the drafts of its first repetition. */
	const struct gn_selection *selection;
	uint32_t last_follower;
	size_t first_stand_in, end_of_stand_ins;
};

/* Append the timed action @a, such as taking a link down, to the schedule that is being built. Return 0,
 * -ENOMEM, or -E2BIG after reporting that the schedule is too large. */
int gn_schedule_add(struct gn_schedule *s, const struct gn_action *a);

/* Append the action @end to the schedule, as the end of the fault that was added last (for example, "up"
 * after "down"). Other faults on the same link or node stay active. Return 0, -ENOMEM or -E2BIG. */
int gn_schedule_add_end(struct gn_schedule *s, struct gn_action end);

/*
 * Append the action @a, which starts a fault, at the time of the schedule entry being processed. If the
 * entry has a duration (`for:`) that expires before the run ends, also append @end, which undoes the fault
 * at that time. Return 0, -ENOMEM or -E2BIG.
 */
int gn_schedule_add_fault(struct gn_schedule *s, struct gn_action a, struct gn_action end);

/* Return the time from which scheduled actions are too late to be executed. This is the end of the run or,
 * if gossip proceeds in synchronous rounds (`clock: rounds`), 1 ns after the last round. */
gn_time gn_schedule_end(const struct gn_topology *t);

/*
 * Sort the scheduled actions into execution order: first by the shell command whose completion they wait
 * for, then by time. At equal times, actions that end a fault come first, and the rest keep their
 * insertion order.
 */
void gn_schedule_sort(struct gn_schedule *s);

/*
 * Resolve the node and group names @written of a schedule entry to a sorted array of unique node IDs,
 * which the topology owns. Unless the entry only runs a command (`run:`), each node must have a process
 * for the action to affect. Return 0 or -ENOMEM. After reporting invalid input, return 0 and set *@ret_n
 * to 0.
 */
int gn_schedule_nodes(struct gn_schedule *s, const struct gn_field *written, const uint32_t **ret,
		      uint32_t *ret_n);
/* Return the nodes of a region that the entry's action on nodes affects. */
enum gn_region_part gn_schedule_region_part(const struct gn_schedule *s);

/*
 * Expand the schedule entry @s->raw, a `set` entry that changes link shaping, into timed actions. The
 * functions below do the same for other types of entry. Each returns 0 (even after reporting invalid
 * input), -ENOMEM or -E2BIG.
 */
int gn_schedule_set(struct gn_schedule *s);
int gn_schedule_links(struct gn_schedule *s); /* down, up, flap */
int gn_schedule_sides(struct gn_schedule *s); /* partition, cut */
int gn_schedule_clock_disk(struct gn_schedule *s);
/* Check that the links that the value @f of a schedule entry names exist in the topology, and report an
 * error otherwise. No action is added. */
int gn_schedule_check_links(struct gn_schedule *s, const struct gn_field *f);
/* Expand a `churn` schedule entry, which stops and restarts nodes at random, into timed actions. Call this
 * after all other entries have been expanded. */
int gn_schedule_churn(struct gn_schedule *s);

/* Allocate the topology's list of scheduled commands (the `run:` entries of `schedule:`). Call this once,
 * before processing the first entry. Return 0 (even after reporting invalid input) or -ENOMEM. */
int gn_schedule_begin_commands(struct gn_schedule *s);
/* Add the command of the `run:` schedule entry @s->raw to the topology. Return 0 (even after reporting
 * invalid input) or -ENOMEM. */
int gn_schedule_run(struct gn_schedule *s);

/*
 * Record that the schedule lasts at least until the time @at, so that a run that ends with its schedule
 * does not stop earlier. @at counts from the completion of the preceding scheduled command, or from the
 * start of the run if there is none.
 */
void gn_schedule_extend(struct gn_schedule *s, gn_time at);

/* Compute the duration of a run that ends when its schedule is complete (`until: done`). Call this after
 * all schedule entries have been processed. */
void gn_schedule_settle_end(struct gn_schedule *s);

/*
 * Check that each scheduled change of link shaping (a `set` action) is compatible with the settings that
 * the link has at that time, by replaying the changes in time order. Conflicts are reported as errors in
 * the topology file.
 */
int gn_schedule_check_values(struct gn_schedule *s);

/* Report an error at @set, and return false, if the addresses of an Ethernet do not identify the hosts of
 * @rule. A file's Ethernet is planned after its schedule, so gn_planning_pairs() repeats the check. */
bool gn_schedule_check_pair(struct gn_planning *p, const struct gn_pair_rule *rule,
			    const struct gn_field *set);

/* Report an error if the schedule exceeds a limit on the cuts and pair rules that are active together. */
int gn_schedule_check_overlaps(struct gn_schedule *s);
/* Plan the entry @s->raw, which has no selectors, once. Return like gn_schedule_set(). */
int gn_schedule_verb(struct gn_schedule *s);

/* Call @plan with an empty schedule for the loaded topology @t, and return the actions that it adds.
 * Otherwise like gn_topology_plan_action(). */
int gn_schedule_plan_late(const struct gn_topology *t,
			  int (*plan)(struct gn_schedule *s, const void *context), const void *context,
			  struct gn_actions *ret, struct gn_err *err);

/* Format a YAML value as one line of text in the topology's arena. Return NULL if out of memory. */
const char *gn_schedule_text(struct gn_schedule *s, const struct gn_yaml *y);

#endif
