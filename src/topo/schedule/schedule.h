/* SPDX-License-Identifier: MIT */
/* Internal state of the code that expands each entry of `schedule:` in a topology file into one or more
 * timed actions, such as taking a link down and bringing it up again. */
#pragma once

#include "topo/plan/planning.h"
#include "topo/schedule/actions.h"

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
	bool is_full;	    /* a limit was exceeded, so no more actions are added */
	/* The schedule entry that is being planned. */
	const struct gn_raw_action *raw;
	enum gn_action_what verb;
	uint64_t index; /* entry number; combined with the run's seed for random choices */
	uint32_t entry; /* see struct gn_action */
	uint32_t after; /* number of the command that raw->at is relative to */
	/* If the entry has selectors: see struct gn_selection, and the drafts of its first repetition. */
	const struct gn_selection *selection;
	const struct gn_program *upgrade; /* of a roll, once it is planned */
	uint32_t last_follower;
	size_t first_stand_in, end_of_stand_ins;
	struct gn_trigger *triggers; /* those of the topology, or NULL */
};

/* Append the timed action @a, such as taking a link down, to the schedule that is being built. If the
 * schedule is too large, report that once and set @s->is_full. */
void gn_schedule_add(struct gn_schedule *s, const struct gn_action *a);

/* Append the action @end to the schedule, as the end of the fault that was added last (for example, "up"
 * after "down"). Other faults on the same link or node stay active. */
void gn_schedule_add_end(struct gn_schedule *s, struct gn_action end);

/*
 * Append the action @a, which starts a fault, at the time of the schedule entry being processed. If the
 * entry has a duration (`for:`) that expires before the run ends, also append @end as the verb's
 * inverse at that time.
 */
void gn_schedule_add_fault(struct gn_schedule *s, struct gn_action a, struct gn_action end);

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
 * for the action to affect. Return their number, or 0 after reporting invalid input.
 */
uint32_t gn_schedule_nodes(struct gn_schedule *s, const struct gn_field *written, const uint32_t **ret);
/* Return the key of the entry that names the verb's targets. */
const struct gn_field *gn_schedule_targets(const struct gn_schedule *s);
/* Return the nodes of a region that the entry's action on nodes affects. */
enum gn_region_part gn_schedule_region_part(const struct gn_schedule *s);

/*
 * Expand the schedule entry @s->raw, a `set` entry that changes link shaping, into timed actions. The
 * functions below do the same for other types of entry. Each reports invalid input as a diagnostic.
 */
void gn_schedule_set(struct gn_schedule *s);
void gn_schedule_links(struct gn_schedule *s); /* down, up, flap */
void gn_schedule_sides(struct gn_schedule *s); /* partition, cut */
void gn_schedule_clock(struct gn_schedule *s);
void gn_schedule_disk(struct gn_schedule *s);
void gn_schedule_power_off(struct gn_schedule *s);
void gn_schedule_reset_connections(struct gn_schedule *s);
void gn_schedule_roll(struct gn_schedule *s);
void gn_schedule_kill(struct gn_schedule *s);
void gn_schedule_signal(struct gn_schedule *s);
void gn_schedule_load(struct gn_schedule *s);
void gn_schedule_operation(struct gn_schedule *s);
void gn_schedule_corruption(struct gn_schedule *s); /* flip-bit, truncate */
void gn_schedule_on_nodes(struct gn_schedule *s);   /* all other verbs on nodes */

/* Mark the targets of @a, so that their programs start as with this value of the node key `faults`. During a
 * run, it is too late for that. */
void gn_schedule_prepare(struct gn_schedule *s, const struct gn_action *a, const char *faults);
/* Begin the action of a `clock` or `disk` entry. Return false if its value is "normal". */
bool gn_schedule_begin_prepared(struct gn_schedule *s, struct gn_action *ret);
void gn_schedule_add_prepared(struct gn_schedule *s, struct gn_action a);

/* Report @f if the entry has that key. */
void gn_schedule_refuse_key(struct gn_schedule *s, const struct gn_field *f);

/* Return @text followed by the key and value of @f, if the entry has that key. */
const char *gn_schedule_describe(struct gn_schedule *s, const char *text, const struct gn_field *f);

/* Return the pattern @text without "./" at its start and slashes at its end, so "/" becomes the empty text.
 */
const char *gn_trim_path(struct gn_planning *p, const char *text);
/* Copy the pattern and the options of a `flip-bit` or a `truncate` from the entry @s->raw to @a. */
void gn_schedule_set_corruption(struct gn_schedule *s, struct gn_action *a);

/* Copy `wipe` and `expect: crash` from the entry @s->raw to its action @a, if they apply to that action. */
void gn_schedule_set_crash_options(const struct gn_schedule *s, struct gn_action *a);
/* Report a `wipe` or `expect` that does not suit the entry, whose actions begin at @s->drafts[@first]. */
void gn_schedule_check_crash_options(struct gn_schedule *s, size_t first);
/* A planning step after gn_planning_ethernet(): refuse to power off nodes whose services would survive it. */
void gn_planning_power(struct gn_planning *p);
/* A planning step: select the preloaded library of clock faults for the nodes that run a debugger, because a
 * process can have only one tracer. */
void gn_planning_debuggers(struct gn_planning *p);

/* Check that the links that the value @f of a schedule entry names exist in the topology, and report an
 * error otherwise. No action is added. */
void gn_schedule_check_links(struct gn_schedule *s, const struct gn_field *f);
/* Expand a `churn` schedule entry, which stops and restarts nodes at random, into timed actions. Call this
 * after all other entries have been expanded. */
void gn_schedule_churn(struct gn_schedule *s);

/* Allocate the topology's list of scheduled commands (the `run:` entries of `schedule:`). Call this once,
 * before processing the first entry. */
void gn_schedule_begin_commands(struct gn_schedule *s);
/* Add the command of the `run:` schedule entry @s->raw to the topology. */
void gn_schedule_run(struct gn_schedule *s);

/* Plan `operations:` before the entries of the schedule, and the operations' commands after them. */
void gn_schedule_declare_operations(struct gn_schedule *s);
void gn_schedule_add_operation_commands(struct gn_planning *p);

/* Isolate the commands that a fault on their node's program could hit, or that may look for a background
 * command. Files from before the key `isolated` rely on that. */
void gn_schedule_isolate_commands(struct gn_planning *p);

/*
 * Record that the schedule lasts at least until the time @at, so that a run that ends with its schedule
 * does not stop earlier. @at counts from the completion of the preceding scheduled command, or from the
 * start of the run if there is none.
 */
void gn_schedule_extend(struct gn_schedule *s, gn_time at);

/* Return whether an entry repeats until the end of the run. */
static inline bool gn_entry_is_endless(const struct gn_raw_action *raw)
{
	return raw->every.at && !raw->repeat.at && !raw->until.at;
}

/* Add the trigger of the entry @s->raw to the topology. Return NULL after reporting an error. */
const struct gn_trigger *gn_schedule_read_trigger(struct gn_schedule *s,
						  const struct gn_selection *selection);
/* Like gn_schedule_extend(), for the triggers that the entry @s->raw waits for. */
void gn_schedule_extend_triggers(struct gn_schedule *s, gn_time at);

/* Compute the duration of a run that ends when its schedule is complete (`until: done`). Call this after
 * all schedule entries have been processed. */
void gn_schedule_settle_end(struct gn_schedule *s);

/*
 * Check that each scheduled change of link shaping (a `set` action) is compatible with the settings that
 * the link has at that time, by replaying the changes in time order. Conflicts are reported as errors in
 * the topology file.
 */
void gn_schedule_check_values(struct gn_schedule *s);

/* Report an error if the schedule exceeds a limit on the cuts and pair rules that are active together. */
void gn_schedule_check_overlaps(struct gn_schedule *s);
/* Plan the entry @s->raw, which has no selectors, once. */
void gn_schedule_verb(struct gn_schedule *s);

/* Plan the @n entries @raw, and sort the actions. @first_index is gn_schedule.index for the first entry. */
void gn_schedule_entries(struct gn_schedule *s, const struct gn_raw_action *raw, uint32_t n,
			 uint64_t first_index);
/* Return a copy of the @s->n actions, which the caller frees. */
struct gn_action *gn_schedule_actions(const struct gn_schedule *s);

/* Call @plan with an empty schedule for the loaded topology @t, and return the actions that it adds.
 * Otherwise like gn_topology_plan_action(). */
int gn_schedule_plan_late(const struct gn_topology *t,
			  void (*plan)(struct gn_schedule *s, const void *context), const void *context,
			  struct gn_actions *ret, struct gn_err *err);

/* Format a YAML value as one line of text in the topology's arena. */
const char *gn_schedule_text(struct gn_schedule *s, const struct gn_yaml *y);

/* ---- the planning steps; see plan/planning.h ---- */

int gn_planning_schedule(struct gn_planning *p); /* `schedule:` */
void gn_planning_pairs(struct gn_planning *p);	 /* the addresses of the hosts in a `set` without a link */

/* Plan the keys of the node entry @n that concern faults. The first function calls the others. */
void gn_planning_preparations(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret);
void gn_planning_clock(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret);
void gn_planning_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret);

/* Return whether the `schedule:` of the topology file has any `run:` entry, which executes a command in a
 * node. */
bool gn_planning_has_commands(const struct gn_planning *p);
/* Set the duration of the run and the condition that ends it early, from the topology keys `duration:` and
 * `until:`. */
void gn_planning_until(struct gn_planning *p);

/* Plan the keys `start_date` and `real_time_limit`. */
void gn_planning_dates(struct gn_planning *p);
