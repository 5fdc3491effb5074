/* SPDX-License-Identifier: MIT */
/*
 * The part of the program supervisor that observes the program's states (`state:`), in its output or by
 * polling, and logs each change in the node's ring buffer. live/collector/states.h reads those records. A
 * health check is one more polled state, which follows the others.
 */
#pragma once

#include <sys/types.h>

#include "util/pattern.h"
#include "util/time.h"

/* Whether a state has a value, or why it has none. */
enum gn_state_status {
	GN_STATE_KNOWN,
	GN_STATE_STARTING, /* the program has started, and has not shown a value yet */
	GN_STATE_STOPPED,
	GN_STATE_PAUSED,
	GN_STATE_NO_REPLY, /* the poll failed */
	GN_STATE_NO_MATCH,
	GN_STATE_OVERDUE, /* only in a record: the value stands, but a poll has been unanswered so far */
	GN_STATE_STATUSES
};

struct gn_program;
struct gn_supervisor;

/* Load the libraries that polling needs. Call this before entering the sandbox. */
int gn_state_watchers_load(const struct gn_program *program, struct gn_err *err);

int gn_state_watchers_open(struct gn_supervisor *s, struct gn_err *err);

/* Begin to observe the states of a program that is about to start. */
void gn_state_watchers_start(struct gn_supervisor *s);

/* Make the states of a program that has exited unknown, and stop polling. If the program may have left a
 * daemon behind, @only_health keeps the other states. */
void gn_state_watchers_stop(struct gn_supervisor *s, bool only_health);

/* Poll the states or, with @of_health, probe the health check ahead of time.
 * counters.confirmed_at[@of_health] is a time since which each state has been polled, or the health check has
 * passed. */
void gn_state_watchers_confirm(struct gn_supervisor *s, bool of_health);

/* Search an output @line, which was read at time @t, for new values. */
void gn_state_watchers_match_line(struct gn_supervisor *s, const struct gn_pattern_subject *line, gn_time t);

/* Handle the exit of the child @pid, with wait() status @status. Return: false if it was not a poll. */
bool gn_state_watchers_reaped(struct gn_supervisor *s, pid_t pid, int status);
