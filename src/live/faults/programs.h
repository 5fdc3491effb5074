/* SPDX-License-Identifier: MIT */
/* The faults that only a program can have: signals, wiped data, and crashes that the schedule expects. */
#ifndef GN_LIVE_FAULTS_PROGRAMS_H
#define GN_LIVE_FAULTS_PROGRAMS_H

#include "live/faults/faults.h"

/* Have the supervisor of @node send @signal to its program. Return: false if the program does not run. */
bool gn_faults_signal(struct gn_live_faults *c, uint32_t node, int signal);

/* Prepare the next start of the stopped program of @node, if it has one, including the `wipe` of @a. */
void gn_faults_prepare_start(struct gn_live_faults *c, const struct gn_action *a, uint32_t node);

/* If @a has `expect: crash`, pass that to the current or next supervisor of @node. */
int gn_faults_expect_crash(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			   struct gn_err *err);

/* Call this function before a fault stops @node: a crash that is still expected will then not happen. */
void gn_faults_end_expectation(struct gn_live_faults *c, uint32_t node);

/* What faults have demanded of a program, and it has not done yet. */
struct gn_program_duties {
	uint32_t wipe, crash; /* 0 or 1 */
	gn_time crash_since;
};

/* An agent reads the duties of its programs, and the coordinator stores them in its mirror of the nodes. */
struct gn_program_duties gn_faults_duties(const struct gn_live_faults *c, uint32_t node);
int gn_faults_mirror_duties(struct gn_live_faults *c, uint32_t node, const struct gn_program_duties *duties,
			    struct gn_err *err);

/* Return whether the private directories of @node are being emptied. */
bool gn_faults_is_wiping(const struct gn_live_faults *c, uint32_t node);

/* Return whether a run with `until: done` should keep waiting for an expected crash. */
bool gn_faults_await_crash(const struct gn_live_faults *c);

/* After the run, return 0, or -ECHILD with a message if an expected crash of @node did not happen. */
int gn_faults_check_crashed(struct gn_live_faults *c, uint32_t node, struct gn_err *err);

#endif
