/* SPDX-License-Identifier: MIT */
/* Executes the fault `disk`: turns a node's active delays and errors into the rules that
 * live/node/faults/disk or the device of a real disk applies, and records their effects. */
#pragma once

#include "live/faults/injector.h"

/* Return -EINVAL if the fault @a cannot begin in the local @node. */
int gn_faults_check_disk(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			 struct gn_err *err);
void gn_faults_change_disk(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, int64_t t);

/* At the end of the run, record what the faults that are still active have done. */
void gn_faults_end_disks(struct gn_live_faults *c);
void gn_faults_disks_done(struct gn_live_faults *c);
