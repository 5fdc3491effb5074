/* SPDX-License-Identifier: MIT */
/* The faults that only a program can have: signals, wiped data, and crashes that the schedule expects. */
#pragma once

#include "live/faults/faults.h"
#include "store/gaps.h"

/* Send @signal to the processes of @node that match @pattern, or to its program if @pattern is NULL. Return:
 * the number of receivers, or -ESRCH if the program does not run. */
int gn_faults_signal(struct gn_live_faults *c, uint32_t node, int signal, const char *pattern);

/* Return the bits of gn_counters.progress that the latest supervisor of @node has published, or -EAGAIN. */
int gn_faults_progress(const struct gn_live_faults *c, uint32_t node);

/* Prepare the next start of the stopped program of @node, if it has one, including the `wipe` of @a. */
void gn_faults_prepare_start(struct gn_live_faults *c, const struct gn_action *a, uint32_t node);

/* If @a has `expect: crash`, pass that to the current or next supervisor of @node. */
void gn_faults_expect_crash(struct gn_live_faults *c, const struct gn_action *a, uint32_t node);

/* Call this function before a fault stops @node: a crash that is still expected will then not happen. */
void gn_faults_end_expectation(struct gn_live_faults *c, uint32_t node);

/* What faults have demanded of a program, and it has not done yet. */
struct gn_program_duties {
	uint32_t wipe, crash; /* 0 or 1 */
	gn_time crash_since;
};

/* An agent reads the duties of its programs, and the coordinator stores them in its mirror of the nodes. */
struct gn_program_duties gn_faults_duties(const struct gn_live_faults *c, uint32_t node);
void gn_faults_mirror_duties(struct gn_live_faults *c, uint32_t node, const struct gn_program_duties *duties);

/* Return whether the private directories of @node are being emptied. */
bool gn_faults_is_wiping(const struct gn_live_faults *c, uint32_t node);

/* Return whether a new supervisor is still setting up @node, which includes emptying its directories. */
bool gn_faults_is_setting_up(const struct gn_live_faults *c, uint32_t node);

/* Return whether a run with `until: done` should keep waiting for an expected crash. */
bool gn_faults_await_crash(const struct gn_live_faults *c);

/* After the run, return 0, or -ECHILD with a message if an expected crash of @node did not happen. */
int gn_faults_check_crashed(struct gn_live_faults *c, uint32_t node, struct gn_err *err);

/* Record a gap of this @kind if the wipe or the power loss @a spares a file that @node has written. */
void gn_faults_examine_spared(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			      enum gn_gap_kind kind);
