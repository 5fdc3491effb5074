/* SPDX-License-Identifier: MIT */
/*
 * Runs the shell commands in the topology's schedule during a live run: starts each command at its time,
 * schedules the entries that wait for it to finish, and records the results in the database table
 * `command`.
 */
#pragma once

#include "live/faults/faults.h"

struct gn_live_commands;

struct gn_live_commands_options {
	const struct gn_topology *topology; /* all borrowed */
	struct gn_command_runners *runners;
	struct gn_live_faults *faults;
	struct gn_store *store;
	gn_time start; /* start of the run; all times in this module use CLOCK_MONOTONIC */
};

/* Create the scheduler that starts the topology's shell commands in the nodes. */
struct gn_live_commands *gn_live_commands_new(const struct gn_live_commands_options *o);
struct gn_live_commands *gn_live_commands_free(struct gn_live_commands *c);

/* Return the time at which the next scheduled shell command is due. Return GN_NEVER if none is left, or if
 * the remaining commands wait for a running command or a fault. */
gn_time gn_live_commands_next(const struct gn_live_commands *c);

/* Process the status reports of the running shell commands, and start the scheduled commands that are due.
 * Faults that are scheduled for the same time as a command are injected before the command starts. */
int gn_live_commands_due(struct gn_live_commands *c, struct gn_err *err);

/* Return when the sleeps and triggers of the schedule end, as far as that is known now; or GN_NEVER. */
gn_time gn_live_commands_done_at(const struct gn_live_commands *c);

/* Return whether the schedule has finished, including its faults and sleeps. */
bool gn_live_commands_are_done(const struct gn_live_commands *c);

/* Stop the shell commands that are still running after the run ended at time @ended. Afterwards, the
 * database table `command` has one row for each scheduled command and each node that the command targets. */
int gn_live_commands_end(struct gn_live_commands *c, gn_time ended, const struct gn_cancel_check *cancel,
			 struct gn_err *err);
