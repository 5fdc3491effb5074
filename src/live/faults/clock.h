/* SPDX-License-Identifier: MIT */
/* Executes the fault `clock`: checks that it reaches a node's processes, sums the active steps and drifts,
 * publishes them in the settings that live/node/faults/clock applies, and records as gaps what they miss. */
#pragma once

#include "live/faults/injector.h"

/* Return whether the clock faults of @n need the preloaded library. */
bool gn_clock_needs_library(const struct gn_node *n);

/* Return -EINVAL if a clock fault would miss a running process of @node. */
int gn_clock_check_processes(const struct gn_nodes *nodes, uint32_t node, struct gn_err *err);

/* Return -EINVAL if the fault @a cannot begin in the local @node. */
int gn_faults_check_clock(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			  struct gn_err *err);
void gn_faults_change_clock(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, int64_t t);

/* At the end of a pause of @node, note whether a timer has expired that a change should have delayed. */
void gn_faults_resume_clock(struct gn_live_faults *c, uint32_t node);

/* At the end of the run, record the waits and timers that the faults have missed. */
void gn_faults_end_clocks(struct gn_live_faults *c);
void gn_faults_clocks_done(struct gn_live_faults *c);
