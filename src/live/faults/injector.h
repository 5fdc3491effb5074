/* SPDX-License-Identifier: MIT */
/* The state of the fault injector, shared by the source files of this directory. */
#ifndef GN_LIVE_FAULTS_INJECTOR_H
#define GN_LIVE_FAULTS_INJECTOR_H

#include "live/capture/manual_taps.h"
#include "live/faults/faults.h"
#include "store/fault_log.h"
#include "topo/schedule/selectors.h"

struct queued {
	const struct gn_action *action;
	gn_time at;	    /* ns after the start of the run */
	const char *manual; /* the text of a manual entry, or NULL */
	gn_dur waited;	    /* how long the action's selectors have waited for a state */
};

struct gn_live_faults {
	struct gn_live_faults_options o;
	/* Sorted by time; actions with equal times stay in insertion order. */
	struct queued *queue;
	size_t n, cap, next;
	struct gn_actions *manual_actions; /* owners of the manual actions and of those for chosen nodes */
	size_t n_manual, cap_manual;
	uint32_t next_fault; /* next fault number for a manual action */
	struct gn_active_faults *in_force;
	struct gn_fault_log *log;
	struct gn_arena choices; /* the choices of selectors, and the texts of manual entries */
	gn_dur *command_delays;	 /* by command: how long it was held back by waiting selectors */
	gn_dur delay;		 /* the time that all selectors have waited */
	struct gn_shape *shapes; /* current settings per direction; NULL until the first change */
	gn_dur longest_path;
	gn_time last_action;	 /* ns after the start of the run */
	bool set_manually;	 /* scheduled values may now conflict with the current settings */
	struct gn_err no_effect; /* why the last action had no effect */
	bool has_cut;		 /* a link was down or the network was partitioned */
	/* The planned time of the latest action that was recorded as ground truth, and the recorded time. */
	gn_time instant_planned, instant_recorded;
	struct gn_measure lateness;
	struct gn_manual_taps taps;
	struct gn_expected_crash *crashes; /* by node; NULL until an action expects a crash */
};

/* The result of an action on one node, or on the network. */
struct action_result {
	int64_t t;
	const char *note; /* why the action had no effect, or "" */
	enum gn_node_change change;
	char outcome[64]; /* what the action did, such as "3 connections", or "" */
};

/* Return the time since the start of the run, in ns. */
static inline int64_t elapsed(const struct gn_live_faults *c)
{
	return (int64_t)(gn_now() - c->o.start);
}

static inline bool changes_shaping(const struct gn_action *a)
{
	return gn_fault_kind_of(a) == GN_FAULT_SET;
}

/* Compute the settings that a set or reset gives its directions. Return: 0, or -EINVAL if the values
 * conflict. */
int gn_faults_find_shapes(const struct gn_live_faults *c, const struct gn_action *a, struct gn_shape *ret,
			  struct gn_err *err);

/* Execute an action on links or paths. @ret_note: set to the reason if the action had no effect. */
int gn_faults_act_on_network(struct gn_live_faults *c, const struct gn_action *a, const char **ret_note,
			     struct gn_err *err);

/* Execute an action on its target node @i. */
int gn_faults_act_on_node(struct gn_live_faults *c, const struct gn_action *a, uint32_t i,
			  struct action_result *row, struct gn_err *err);

/* Choose the nodes of an entry; see gn_selection_choose(). The choice lives as long as @c. */
int gn_faults_choose(struct gn_live_faults *c, const struct gn_selection *s, const struct gn_action *trigger,
		     gn_time planned, const struct gn_choice **ret, struct gn_err *err);

/* Return when to try again to choose for an entry that was first due at @due, or GN_NEVER to give up. */
gn_time gn_faults_retry_time(const struct gn_live_faults *c, const struct gn_selection *s, gn_time due);

/* Record and report that an entry with selectors was not executed at @t. */
int gn_faults_record_miss(struct gn_live_faults *c, const struct gn_selection *s, const char *manual,
			  gn_time t, const char *why, struct gn_err *err);

#endif
