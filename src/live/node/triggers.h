/* SPDX-License-Identifier: MIT */
/*
 * The shared memory in which supervisors and clients count the events of triggers (topo/trigger.h). The main
 * process arms a trigger. The process whose event completes the count fires it, and wakes the main process,
 * which executes the entry and then releases the trigger. A process takes part in only one run, so the state
 * is per process, and children inherit it. Without triggers, all functions do nothing.
 */
#pragma once

#include "topo/trigger.h"
#include "util/pattern.h"

/* ---- in the main process ---- */

/* Create the memory, before any process of a node is forked. */
int gn_triggers_open(const struct gn_topology *t, struct gn_err *err);
void gn_triggers_close(void);

/* Return the eventfd that a firing makes readable, or -1. A child that counts events must keep it open. */
int gn_triggers_fd(void);

/* Begin to count the events of @t from zero. */
void gn_trigger_arm(const struct gn_trigger *t);

bool gn_trigger_has_fired(const struct gn_trigger *t);

struct gn_firing {
	bool has_fired;
	uint32_t events; /* the highest count of any node */
	uint32_t node;	 /* the triggering node, or GN_NONE */
	gn_time t;	 /* of the event, CLOCK_MONOTONIC; untrusted */
};

/* Stop counting, and return the outcome. A call that has fired @t is held until gn_triggers_release(). */
struct gn_firing gn_trigger_disarm(const struct gn_trigger *t);

/* Return whether a disarmed trigger holds a call of @node. */
bool gn_triggers_hold(uint32_t node);

/* Let the calls continue that disarmed triggers hold. */
void gn_triggers_release(void);

/* ---- in supervisors and clients ---- */

/* Count the events of the program of @node in this process from now on. */
int gn_triggers_watch(uint32_t node, struct gn_err *err);

/* Return whether an event of this @kind in the watched node may be counted now. */
bool gn_triggers_await(enum gn_trigger_kind kind);

/* Count a new state, or a write or a sync of the file with the path @value, in the watched node. If a write
 * or a sync fires a trigger, this function returns only when the trigger is released. */
void gn_triggers_count(enum gn_trigger_kind kind, const char *value);

/* Count a line of output of the watched node, which was read at @t. */
void gn_triggers_count_line(const struct gn_pattern_subject *line, gn_time t);

/* Count a request that @target, which may be GN_NONE, has acknowledged to the @client in @node. */
void gn_triggers_count_acknowledgment(const char *client, uint32_t node, uint32_t target);
