/* SPDX-License-Identifier: MIT */
/*
 * Faults in a distributed run. The coordinator puts all actions into one sequence, and sends each of them
 * ahead of its time as an order to every agent. All processes apply the orders to their own copy of the
 * active faults, and so agree on what each order means. The agents execute their parts by their own clocks,
 * so that a partition begins everywhere at once. They report, and the coordinator records an order once it
 * has all reports.
 *
 * An order names its action by a plan and an index. Plan 0 is the topology's schedule. The other plans are
 * made during the run, by every process from the same input and in the same sequence.
 *
 * All times in messages are in ns after the start of the run, on the coordinator's clock, unless noted.
 */
#pragma once

#include "live/faults/injector.h"

/*
 * "An action" in a payload is u32 plan, u32 index, u64 planned time.
 *
 * GN_MESSAGE_ORDER: an action, u64 time of execution, u64 start of the run on the coordinator's clock.
 *
 * GN_MESSAGE_PREPARE starts with one of these values.
 */
enum gn_order_preparation {
	GN_PREPARE_ACTION, /* an action that will be ordered within seconds */
	GN_PREPARE_TEXT,   /* bytes: a piece of the text of the next plan */
	GN_PREPARE_MANUAL, /* u64 planned time, u32 number of actions; the text is a manual entry */
	GN_PREPARE_CHOSEN, /* a stand-in action; the text is gn_choice.names */
};

/* GN_MESSAGE_ORDER_DONE starts with one of these values. */
enum gn_order_report {
	/* The reply to GN_PREPARE_MANUAL: u32 errno, string error message. */
	GN_ORDER_CHECKED,
	/* A new process is about to start, and all records of the old one have been sent: u32 node, u64
	 * planned time, u32 whether the old one was killed for this, u64 time of that. */
	GN_ORDER_RESTARTS,
	/* u64 number of the order; then for each result u32 target index, u64 time, u32 change, u32 whether
	 * processes were replaced, string note, string outcome. */
	GN_ORDER_RESULTS,
	/* u64 number of the order, u32 errno, string error message. */
	GN_ORDER_FAILED,
	/* What a program still owes: u32 node, and the bytes of a struct gn_program_duties. */
	GN_ORDER_DUTIES,
	/* u64 number of orders that have been executed and reported completely. */
	GN_ORDER_FINISHED,
};

/* Return whether @machine has a part in executing @a. The links of a node without power may end anywhere. */
static inline bool gn_order_involves(const struct gn_topology *t, const struct gn_action *a, uint32_t machine)
{
	if (!targets_nodes(a) || gn_switches_power(a))
		return true;
	for (uint32_t i = 0; i < a->n_targets; i++)
		if (t->placement->machine_of[a->targets[i]] == machine)
			return true;
	return false;
}

/* ---- in the coordinator (issuer.c) ---- */

void gn_issuer_new(struct gn_live_faults *c);
void gn_issuer_free(struct gn_live_faults *c);

/* Return how long before its time an action is normally sent, and how long it must be sent at least. */
gn_dur gn_issuer_lead(const struct gn_live_faults *c);
gn_dur gn_issuer_shortest_lead(const struct gn_live_faults *c);

/* Return the earliest time at which all machines can execute an action that is sent now. */
gn_time gn_issuer_soonest(const struct gn_live_faults *c);

/* Return the planned time of the oldest order that has not been recorded, or GN_NEVER. */
gn_time gn_issuer_oldest(const struct gn_live_faults *c);

/* Return whether an order that has not been recorded acts on nodes, or starts the processes of @node. */
bool gn_issuer_changes_nodes(const struct gn_live_faults *c);
bool gn_issuer_restarts(const struct gn_live_faults *c, uint32_t node);

/* Send @q as the next order. @ret_t: as for gn_faults_act(), but it is written only when the order is
 * recorded, so call gn_issuer_await_manual() next. */
int gn_issuer_send(struct gn_live_faults *c, const struct queued *q, int64_t *ret_t, struct gn_err *err);

/* Tell the agents of @q well before it is ordered. */
void gn_issuer_announce(struct gn_live_faults *c, const struct queued *q);

/* Have the agents plan the entry of the stand-in @q for the nodes of @choice. */
void gn_issuer_share_choice(struct gn_live_faults *c, const struct queued *q, const struct gn_choice *choice);

/* Have the agents plan the manual entry @text, which has @n actions, and wait until they have checked it. */
int gn_issuer_share_manual(struct gn_live_faults *c, const char *text, gn_time planned, uint32_t n,
			   struct gn_err *err);

/* Wait until the orders for which a user waits have been recorded. Return: 0, or the first error of one. */
int gn_issuer_await_manual(struct gn_live_faults *c, struct gn_err *err);

/* Return: 0, or the error of a scheduled order that could not be executed or recorded. */
int gn_issuer_check(const struct gn_live_faults *c, struct gn_err *err);

/* ---- in an agent (order_runner.c) ---- */

void gn_order_runner_new(struct gn_live_faults *c);
void gn_order_runner_free(struct gn_live_faults *c);

/* Like gn_live_faults_next() and gn_live_faults_due(). Errors of actions go to the coordinator. */
gn_time gn_order_runner_next(const struct gn_live_faults *c);
int gn_order_runner_due(struct gn_live_faults *c, struct gn_err *err);

/* Make the coordinator call gn_faults_record_restart() between the old and the new records of @node. */
void gn_order_runner_report_restart(struct gn_live_faults *c, uint32_t node, gn_time at,
				    const struct action_result *row);
