/* SPDX-License-Identifier: MIT */
/* The schedule of faults and changes, carried out on a running network. */
#ifndef GN_RUN_FAULTS_H
#define GN_RUN_FAULTS_H

#include "run/cgroups.h"
#include "run/collector.h"
#include "run/judge.h"
#include "run/processes.h"
#include "topo/load.h"

struct gn_live_faults;

struct gn_live_faults_options {
	const struct gn_topology *topology; /* all borrowed */
	struct gn_network *network;
	struct gn_nodes *nodes;
	struct gn_cgroups *cgroups;
	struct gn_collector *collector;
	struct gn_store *store;
	gn_time start; /* the run's zero, CLOCK_MONOTONIC */
};

/* @ret: owned by the caller, released with gn_live_faults_free(), which accepts NULL and returns it.
 * Return: 0; -ENOMEM. */
int gn_live_faults_new(const struct gn_live_faults_options *o, struct gn_live_faults **ret,
		       struct gn_err *err);
struct gn_live_faults *gn_live_faults_free(struct gn_live_faults *c);

/* When the next action is due, CLOCK_MONOTONIC; GN_NEVER: there is none. */
gn_time gn_live_faults_next(const struct gn_live_faults *c);

/**
 * gn_live_faults_due() - carry out what is due, each with its row in the table action. Values that do not go
 * together with what was set by hand have no effect, and their row says so.
 *
 * Return: 0; -Exxx: an action could not be carried out, or not be written down: @err says which and why.
 */
int gn_live_faults_due(struct gn_live_faults *c, struct gn_err *err);

/* The command of this number was over at @t, ns after the run's start: the actions that follow it have their
 * times now. Return: 0; -ENOMEM. */
int gn_live_faults_follow(struct gn_live_faults *c, uint32_t command, gn_time t, struct gn_err *err);

/* Get ready what is to come and takes time, as long as there is room before the next action. */
int gn_live_faults_prepare(struct gn_live_faults *c, struct gn_err *err);

/* The run is over, and the rings are empty: write down what there is left to say, such as events that were
 * not published as their origin was dead. */
int gn_live_faults_end(struct gn_live_faults *c, struct gn_err *err);

/* By how much the schedule's latest action missed its time, ns, and what it was; NAN: there was none. */
struct gn_measure gn_live_faults_lateness(const struct gn_live_faults *c);

/* What is in force in a direction (2 * link + which). */
const struct gn_shape *gn_live_faults_shape(const struct gn_live_faults *c, uint32_t direction);

/**
 * gn_live_faults_by_hand() - carry out an entry of a schedule now, and put what comes of it later (`for:`)
 * into the schedule.
 * @text: as for gn_topology_act(); or GN_PUBLISH_VERB with a node and a text; or GN_CAPTURE_VERB with what
 *could stand behind `capture:`.
 * @ret_t: when it took effect, ns after the run's start; of a capture the number of its tap.
 *
 * Return: 0; -EINVAL: @text is wrong, or its values do not go together with those in force: nothing was done;
 * -EINPROGRESS: the run has not begun; -Exxx: it could not be carried out. The run goes on.
 */
int gn_live_faults_by_hand(struct gn_live_faults *c, const char *text, int64_t *ret_t, struct gn_err *err);

#endif
