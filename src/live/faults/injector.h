/* SPDX-License-Identifier: MIT */
/* The state of the fault injector, and the functions that the files of this directory share. */
#pragma once

#include "judge/no_effect.h"
#include "live/faults/faults.h"
#include "live/shaper/shaper.h"
#include "store/fault_log.h"
#include "store/membership/last_fault.h"
#include "topo/schedule/selectors.h"

struct queued {
	const struct gn_action *action;
	gn_time at;	      /* ns after the start of the run */
	uint32_t plan;	      /* the owner of the action; see gn_faults_plan() */
	bool is_announced;    /* the agents know that this action is coming */
	const char *manual;   /* the text of a manual entry, or NULL */
	gn_dur waited;	      /* how long the action has waited for a state, or for a program to exit */
	bool is_retry;	      /* @at is from gn_faults_next_attempt() */
	struct gn_roll *roll; /* for the stand-in of a roll that has begun */
	/* For the stand-in of an entry with a trigger. */
	bool is_armed, has_fired;
	uint32_t triggering; /* the node that has fired it, or GN_NONE */
};

struct gn_live_faults {
	struct gn_live_faults_options o;
	/* Sorted by time; actions with equal times stay in insertion order. */
	struct queued *queue;
	size_t n, cap, next;
	struct gn_actions *manual_actions; /* owners of the manual actions and of those for chosen nodes */
	size_t n_manual, cap_manual;
	uint32_t *uncleared; /* the plans of the manual entries since the last GN_CLEAR_ENTRY */
	size_t n_uncleared, cap_uncleared;
	uint32_t next_fault; /* next fault number for a manual action */
	struct gn_active_faults *in_force;
	/* The faults by which further actions are decided. The coordinator has sent orders that are not in
	 * force yet; in a local run, this is @in_force; an agent has NULL. */
	struct gn_active_faults *planned;
	struct gn_issuer *issuer;	      /* in the coordinator of a distributed run */
	struct gn_order_runner *runner;	      /* in an agent, whose queue has only the announced actions */
	bool is_settling;		      /* the coordinator sends no more orders */
	int64_t last_of_kind[GN_FAULT_KINDS]; /* the time of the last action on each kind of fault */
	struct gn_fault_log *log;
	struct gn_no_effect_log futile;
	struct {
		struct gn_packet_watch *all; /* in the order of their rows */
		size_t *pending; /* the watches whose faults have begun or ended since the last reading */
		size_t n, cap, n_pending, cap_pending;
		struct gn_fault_hits hits;   /* at the last reading */
		struct gn_counter_use *uses; /* by counter; NULL before the first reading */
	} packets;
	struct gn_acted *reply; /* to the manual entry that is being executed, or NULL */
	bool reply_has_effect;
	bool *has_finished;	 /* by command, from 1: the actions that follow it have been queued */
	struct gn_arena choices; /* the choices of selectors, and the texts of manual entries */
	gn_dur *command_delays;	 /* by command: how long it was held back by waiting selectors */
	gn_dur delay;		 /* the time that all selectors have waited */
	uint32_t n_armed,
		n_awaited;	 /* the triggers that wait, and those of them that `until: done` waits for */
	gn_time triggers_end;	 /* of the entries that have waited for a trigger */
	gn_time last_action;	 /* when a fault last began or ended */
	bool is_backing_off;	 /* see gn_live_faults_are_backing_off() */
	gn_time last_retry;	 /* when the last restart that had to wait is due again */
	gn_dur longest_wait;	 /* of a scheduled restart for a program that was leaving */
	struct gn_shape *shapes; /* current settings per direction; NULL until the first change */
	gn_dur longest_path;
	struct gn_last_fault last_fault;
	bool set_manually;	 /* scheduled values may now conflict with the current settings */
	struct gn_err no_effect; /* why the last action had no effect */
	bool revives;		 /* the current restart names a node that is stopped */
	bool has_raised_rate;	 /* of a link that netem shapes */
	bool has_dropped_next;	 /* a local gossip process was told to drop datagrams */
	bool has_cut;		 /* a link was down or the network was partitioned */
	/* The planned time of the latest action that was recorded as ground truth, and the recorded time. */
	gn_time instant_planned, instant_recorded;
	const struct gn_omitted_faults *omitted; /* or NULL */
	bool *is_omitted;			 /* with @omitted, by fault number */
	struct gn_measure lateness;
	struct gn_open_operation *operations; /* a list, with the oldest first */
	bool have_operations_ended;
	struct gn_mark *marks; /* the periods of `gossipnet mark` */
	size_t n_marks, cap_marks;
	struct gn_roll *rolls;		   /* the latest roll, or NULL */
	struct gn_expected_crash *crashes; /* by node; NULL until an action expects a crash */
	bool *counts_memory;		   /* by node: it has a memory cgroup; NULL until the first limit */
	struct gn_file_job *file_jobs;	   /* by node; NULL until a fault damages files */
	struct gn_node_clock *clocks;	   /* by node; NULL until the first clock fault */
	struct gn_node_disk *disks;	   /* by node; NULL until the first disk fault */
};

/* The result of an action on one node, or on the network. */
struct action_result {
	int64_t t;
	const char *note;   /* why the action had no effect, or "" */
	const char *futile; /* the same for an action on the network that has no note, or NULL */
	enum gn_node_change change;
	bool was_stopped; /* a fault had stopped the node before */
	bool was_leaving; /* that fault was a `leave` */
	bool replaces;	  /* the node was restarted although no fault had stopped it */
	char outcome[64]; /* what the action did, such as "3 connections", or "" */
};

/* Return the time since the start of the run, in ns. */
static inline int64_t elapsed(const struct gn_live_faults *c)
{
	return (int64_t)(gn_now() - c->o.start);
}

static inline struct gn_intercept_settings *settings_of(const struct gn_live_faults *c, uint32_t node)
{
	return c->o.support.settings ? c->o.support.settings[node] : NULL;
}

static inline bool targets_nodes(const struct gn_action *a)
{
	return gn_verb_is_on_nodes(a->what);
}

/* Return the number of results of an action. */
static inline uint32_t rows_of(const struct gn_action *a)
{
	return targets_nodes(a) ? a->n_targets : 1;
}

static inline bool is_executed(const struct gn_action *a)
{
	return !a->selection || a->chooses;
}

static inline bool changes_shaping(const struct gn_action *a)
{
	return gn_fault_kind_of(a) == GN_FAULT_SET;
}

/* Return the borrowed actions of the schedule for @plan 0, or else those that were adopted as number @plan.
 */
struct gn_actions gn_faults_plan(const struct gn_live_faults *c, uint32_t plan);

/* Take over @parsed as the plan c->n_manual, and give its faults numbers of their own. */
void gn_faults_adopt(struct gn_live_faults *c, struct gn_actions *parsed);

/* Answer @text if it asks for the status of nodes; see live/control/entry.h. Return: 1 if not. */
int gn_faults_answer(struct gn_live_faults *c, const char *text, struct gn_acted *ret, struct gn_err *err);

/* Return whether a process has yet to exit, pause or start because of the manual entry @plan. */
bool gn_faults_is_pending(const struct gn_live_faults *c, uint32_t plan);

/*
 * Execute the actions that were planned for the time @planned and queue the others (for churn, all of them).
 * @when has the plan, and the time that corresponds to @planned. -EINVAL means that nothing was done. If an
 * action was executed, the action that undoes it is queued even after an error.
 */
int gn_faults_act_now(struct gn_live_faults *c, const struct gn_actions *parsed, gn_time planned,
		      const struct queued *when, int64_t *ret_t, struct gn_err *err);

/* Choose the nodes for the stand-in @q and execute its entry. @reply is NULL unless a user waits for it.
 * -ENOENT and -EINVAL mean that nothing was done. */
int gn_faults_act_on_chosen(struct gn_live_faults *c, struct queued *q, struct gn_acted *reply,
			    struct gn_err *err);

/* Insert an action into the queue. */
void gn_faults_enqueue(struct gn_live_faults *c, struct queued q);

/* Queue the stand-in @q, which has just left the queue, again @step later, and with it the entries that
 * follow it in sequence. */
void gn_faults_postpone(struct gn_live_faults *c, const struct queued *q, gn_dur step);

/* Take back the postponement of the queue's entry @i as far as @now. */
void gn_faults_hasten(struct gn_live_faults *c, size_t i, gn_time now);

/* Return when to check again on an entry that has @waited for the nodes until @now. Without their activity,
 * nothing changes for the entry before @deadline. */
gn_time gn_faults_next_attempt(struct gn_live_faults *c, gn_time now, gn_dur waited, gn_time deadline);

/* Handle the stand-in @q, which is due and whose trigger has not fired before: arm the trigger, or end the
 * wait. Return: whether the entry is to be executed now. */
bool gn_faults_await_trigger(struct gn_live_faults *c, struct queued *q);

/* Make the entries due whose triggers have fired. */
void gn_faults_advance_fired(struct gn_live_faults *c);

/* Execute and record an action of a local run. @ret_t: non-NULL for a manual action, which has no planned
 * time. */
int gn_faults_act(struct gn_live_faults *c, const struct queued *q, int64_t *ret_t, struct gn_err *err);

/* Return -EINVAL if @a is a clock or disk fault that one of its local targets cannot take. */
int gn_faults_check_targets(struct gn_live_faults *c, const struct gn_action *a, struct gn_err *err);

/* Execute an action on the network, or on its target node @i. @a->at is its planned time. */
int gn_faults_execute(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
		      struct action_result *row, struct gn_err *err);

/* In the coordinator, apply and record an action whose results the agents have reported. */
int gn_faults_record_reported(struct gn_live_faults *c, const struct queued *q, struct action_result *rows,
			      int64_t *ret_t, struct gn_err *err);

/* Stop counting the target @i if @a has stopped it, even if its process has not exited yet. */
void gn_faults_stop_counting(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			     const struct action_result *row);

/* Tell the collector that @node restarts as of the planned time @at. */
void gn_faults_record_restart(struct gn_live_faults *c, uint32_t node, gn_time at,
			      const struct action_result *row);

/* Take note that a part of the scheduled action @q was executed at @t. */
void gn_faults_record_lateness(struct gn_live_faults *c, const struct queued *q, int64_t t);

/* Compute the settings that a set or reset gives its directions. Return: 0, or -EINVAL if the values
 * conflict. */
int gn_faults_find_shapes(const struct gn_active_faults *active, const struct gn_action *a,
			  struct gn_shape *ret, struct gn_err *err);

/*
 * Apply an action on links or paths to @active, without executing it. *@ret_shapes receives the new settings
 * of a set or reset, and the caller frees it in any case. @ret_note: set to the reason if the action has no
 * effect. Return: 1; 0 if the action was dropped because of manual faults; or a negative errno.
 */
int gn_faults_apply_to_network(struct gn_live_faults *c, struct gn_active_faults *active,
			       const struct gn_action *a, struct gn_shape **ret_shapes, const char **ret_note,
			       struct gn_err *err);

/* Execute an action on links or paths, which begins at @row->t. */
int gn_faults_act_on_network(struct gn_live_faults *c, const struct gn_action *a, struct action_result *row,
			     struct gn_err *err);

/* Take the links of @node down with its power, or bring those up that no other fault holds down. */
int gn_faults_switch_links(struct gn_live_faults *c, uint32_t node, bool down, struct gn_err *err);

/* Follow an action on a target node that another machine runs: apply it, and switch the local ends of the
 * node's links with its power. */
int gn_faults_follow_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err);

/* Return whether @a would start a program whose predecessor is still shutting down after a `leave`. */
bool gn_faults_must_wait(const struct gn_live_faults *c, const struct gn_action *a);

/* Execute an action on its target node @i. */
int gn_faults_act_on_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err);

/* Choose the nodes of an entry; see gn_selection_choose(). The choice lives as long as @c. */
int gn_faults_choose(struct gn_live_faults *c, const struct gn_selection *s, const struct queued *stand_in,
		     gn_time planned, const struct gn_choice **ret, struct gn_err *err);

/* Return when to try again to choose for an entry that was first due at @due and has failed at @now, or
 * GN_NEVER to give up. */
gn_time gn_faults_retry_time(struct gn_live_faults *c, const struct gn_selection *s, gn_time due,
			     gn_time now);

/* Record and report that an entry with selectors was not executed at @t. @what is its verb.
 * @code is -ENOENT if too few nodes were in a state. */
void gn_faults_record_miss(struct gn_live_faults *c, const struct gn_selection *s, const char *what,
			   const char *manual, gn_time t, int code, const char *why);

/* ---- clear.c ---- */

/* Cancel the manual actions that are queued. Return: an entry that ends all manual faults, to free(). */
char *gn_faults_prepare_clear(struct gn_live_faults *c);

/* Like gn_topology_plan_action(), but also for such an entry. */
int gn_faults_plan_entry(const struct gn_live_faults *c, const char *text, gn_time now,
			 struct gn_actions *ret, struct gn_err *err);

/* ---- omit.c ---- */

/* Return whether to drop the action @q, which is due, and record that. */
bool gn_faults_omits(struct gn_live_faults *c, const struct queued *q);

/* ---- operations.c ---- */

int gn_operations_begin(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			struct action_result *row, struct gn_err *err);
void gn_operations_done(struct gn_live_faults *c);

/* ---- packets.c ---- */

/* Take note of the action @q, which has been executed at @t and recorded. */
void gn_faults_watch_packets(struct gn_live_faults *c, const struct queued *q, int64_t t);

/* Read the counters for the faults that have begun or ended since the last call. */
int gn_faults_count_packets(struct gn_live_faults *c, struct gn_err *err);

/* At the end of the run, fill the table `fault_packets`, and record the faults that met no traffic. */
int gn_faults_write_packets(struct gn_live_faults *c, struct gn_err *err);

/* ---- rolls.c ---- */

/* Begin the roll of the stand-in @q, whose actions have just been adopted. Return: 0, or -EINVAL. */
int gn_rolls_begin(struct gn_live_faults *c, struct queued *q, struct gn_err *err);

/* Advance @roll as of the time @at. Return: 1 if it goes on, 0 if it is over, or a negative errno. */
int gn_rolls_advance(struct gn_live_faults *c, struct gn_roll *roll, gn_time at, struct gn_err *err);

/* Return when @roll must be advanced even if its nodes do nothing, or GN_NEVER. */
gn_time gn_rolls_deadline(const struct gn_roll *roll);

/* Return the result of the manual roll that began at @t: 0, -EINPROGRESS, or another error. */
int gn_rolls_result(const struct gn_live_faults *c, gn_time t, struct gn_acted *ret, struct gn_err *err);

/* Let all later starts of the program of @node have the changes of @upgrade. */
void gn_rolls_upgrade(struct gn_live_faults *c, uint32_t node, const struct gn_program *upgrade);

/* Report that the run has ended before @roll. */
void gn_rolls_abandon(struct gn_live_faults *c, struct gn_roll *roll);

/* Give the nodes their original programs back. */
void gn_rolls_done(struct gn_live_faults *c);
