/* SPDX-License-Identifier: MIT */
/* Fault injection in a live run: executes the scheduled and manual actions on links and nodes, and records
 * them in table `action`. */
#pragma once

#include "judge/judgment.h"
#include "live/channel/channel_message.h"
#include "live/collector/collector.h"
#include "live/fidelity/verdict.h"
#include "live/process/command_runners.h"
#include "live/process/processes.h"
#include "topo/load/load.h"
#include "util/environment.h"

struct gn_live_faults;

/* The interval at which selectors with `within` try again. */
#define GN_CHOICE_RETRY (10 * GN_MSEC)

/* What the features of a run provide for its faults. Each field is NULL without its feature. */
struct gn_fault_support {
	struct gn_intercept_settings **settings; /* by node; NULL for one that is not prepared */
	struct gn_disks *disks;
	/* By node: the transfers through published ports that crossed no link. */
	const _Atomic uint64_t *bypasses;
};

struct gn_live_faults_options {
	const struct gn_topology *topology; /* all borrowed */
	struct gn_network *network;
	struct gn_nodes *nodes;
	struct gn_cgroups *cgroups;
	struct gn_fault_support support;
	struct gn_collector *collector;
	struct gn_store *store;
	const char *dir; /* of the result */
	gn_time began;	 /* when the setup began, CLOCK_MONOTONIC */
	gn_time start;	 /* start of the run, CLOCK_MONOTONIC */
	enum gn_shaper_kind shaper;
	struct gn_command_runners *runners; /* of the scheduled commands */
	/* The connections of a distributed run, or NULL. An agent has a reporter instead of a collector. */
	struct gn_dispatcher *dispatcher;
	void (*distribute)(struct gn_live_faults *c); /* sets up its end of them; see orders.h */
	struct gn_reporter *reporter;
	struct gn_event_relay *events;
	/* Called if a scheduled entry is not executed because its selectors find no suitable nodes. */
	void (*on_missed)(void *context, const char *message);
	void *context;
};

/* Create the fault injector. The caller releases it with gn_live_faults_free(), which accepts NULL and
 * returns NULL. */
struct gn_live_faults *gn_live_faults_new(const struct gn_live_faults_options *o);
struct gn_live_faults *gn_live_faults_free(struct gn_live_faults *c);

/* Return the CLOCK_MONOTONIC time at which gn_live_faults_due() has work to do, or GN_NEVER. In a distributed
 * run, a message from another machine can change that time. */
gn_time gn_live_faults_next(const struct gn_live_faults *c);

/* Return whether an entry that waits for the nodes has put off its next attempt, as it does in virtual time.
 * gn_live_faults_due() and gn_live_commands_due() make that attempt at once, so call them after any activity.
 */
bool gn_live_faults_are_backing_off(const struct gn_live_faults *c);

/* Return the CLOCK_MONOTONIC time of the first action that is not yet known to be in effect, or GN_NEVER. */
gn_time gn_live_faults_pending(const struct gn_live_faults *c);

/**
 * gn_live_faults_due() - execute the scheduled actions (faults and link changes) that are due.
 *
 * Each action is recorded in the database table `action`. A scheduled link change that conflicts with a
 * user's earlier manual change is not applied, and is recorded as having had no effect.
 *
 * Return: 0, or a negative errno if an action could not be executed; @err names the action and
 * the cause.
 */
int gn_live_faults_due(struct gn_live_faults *c, struct gn_err *err);

/* Schedule the actions that were waiting for a shell command of the schedule to finish. @command is the
 * index of that command, which finished at *@finished (CLOCK_MONOTONIC). That time is advanced if
 * the actions need longer to reach other machines. */
void gn_live_faults_follow(struct gn_live_faults *c, uint32_t command, gn_time *finished);

/**
 * gn_live_faults_choose() - choose the nodes for a command with selectors, and record the choice.
 * @due: when the command was first due, on CLOCK_MONOTONIC.
 * @ret: receives the choice, or NULL if no nodes match, which has then been reported.
 * @ret_retry: receives the time at which to try again instead, or GN_NEVER.
 *
 * Return: 0 or a negative errno.
 */
int gn_live_faults_choose(struct gn_live_faults *c, const struct gn_command_plan *command, gn_time due,
			  const struct gn_choice **ret, gn_time *ret_retry, struct gn_err *err);

/* Return how long selectors that waited for a state have held back the command with the index @command. For
 * GN_NONE, return by how much they and waiting restarts have prolonged the schedule. */
gn_dur gn_live_faults_delay(const struct gn_live_faults *c, uint32_t command);

/* Return the CLOCK_MONOTONIC time at which the entries end that have waited for a trigger, or GN_NEVER if one
 * is still waiting. */
gn_time gn_live_faults_triggers_end(const struct gn_live_faults *c);

/* After the last gn_live_faults_due(), record the triggers that have not fired, and hold no more calls. */
void gn_live_faults_end_triggers(struct gn_live_faults *c);

/* Fork processes in advance for the nodes that the schedule will restart, so that the restarts are on
 * time. Fork only as many as there is time for before the next scheduled action. */
int gn_live_faults_prepare(struct gn_live_faults *c, struct gn_err *err);

/* In the coordinator of a distributed run, send no more orders, and wait until those that were sent have been
 * executed and recorded. Elsewhere, do nothing. Return: as gn_live_faults_due(). */
int gn_live_faults_settle(struct gn_live_faults *c, struct gn_err *err);

/* Record in the result database how many packets the faults dropped, and which events were not published
 * because their node was dead. Call this function after the run, once the nodes' ring buffers are empty. */
int gn_live_faults_end(struct gn_live_faults *c, struct gn_err *err);

/* Once the local nodes have stopped, wait for the rollbacks of their files, and record what the clock and
 * disk faults did. */
int gn_live_faults_end_nodes(struct gn_live_faults *c, struct gn_err *err);

/* Return the longest time, in ns, by which a scheduled action ran late, with the name of that action. The
 * value is NAN if no action ran. */
struct gn_measure gn_live_faults_lateness(const struct gn_live_faults *c);

/* Return the active faults. @ret_since receives the time of the last fault that concerns the members, in ns
 * after the start. */
const struct gn_active_faults *gn_live_faults_in_force(const struct gn_live_faults *c, gn_time *ret_since);

/* Return the evidence for the check `eventually: ready`, as if the run ended now. */
struct gn_evidence gn_live_faults_readiness(const struct gn_live_faults *c, bool with_ports);

/* Return whether a program is neither ready nor unhealthy, within its ready.timeout after the last fault. */
bool gn_live_faults_await_readiness(const struct gn_live_faults *c);

/* Return the current shaping settings (delay, loss, rate and so on) of one direction of a link. @direction
 * is 2 * the link's index + the sending end (0 or 1). */
const struct gn_shape *gn_live_faults_shape(const struct gn_live_faults *c, uint32_t direction);

/* Return the largest delay plus jitter that a path between two hosts has had so far, or 0 if only links have
 * delays. */
gn_dur gn_live_faults_longest_path(const struct gn_live_faults *c);

/**
 * gn_live_faults_manual() - execute a request that a user sends to a running network.
 * @text: a schedule entry in YAML, such as a fault, or GN_PUBLISH_VERB followed by a node and a payload.
 * @ret: when the request took effect, and which nodes its selectors chose.
 *
 * If the entry has a duration (`for:`), the action that undoes it is scheduled too.
 *
 * Return: 0; -EINVAL if @text is invalid or conflicts with the current settings, in which case nothing was
 * done; -EINPROGRESS if the run has not started; or another negative errno if the execution failed. The
 * run continues in every case.
 */
int gn_live_faults_manual(struct gn_live_faults *c, const char *text, struct gn_acted *ret,
			  struct gn_err *err);

struct gn_omitted_faults {
	bool all;		 /* except the entries that repair something */
	uint32_t n, entries[16]; /* positions in the schedule, from 1 */
};

/* From now on, begin none of these faults. @which is borrowed. */
void gn_live_faults_omit(struct gn_live_faults *c, const struct gn_omitted_faults *which);
