/* SPDX-License-Identifier: MIT */
/* The user's operations in a live run; see topo/operation.h. All times are on CLOCK_MONOTONIC. */
#pragma once

#include "live/faults/faults.h"

/* Return when gn_operations_start_due() has a command to start, or GN_NEVER. */
gn_time gn_operations_next(const struct gn_live_faults *c);
void gn_operations_start_due(struct gn_live_faults *c);

/* Take the report @r, which is overwritten. Return: 0, or -Exxx if the command cannot be executed. */
int gn_operations_report(struct gn_live_faults *c, uint32_t node, struct gn_command_report *r,
			 struct gn_err *err);

/* Return until when `until: done` waits for the operations in progress, or 0 if there are none. */
gn_time gn_operations_awaited_until(const struct gn_live_faults *c);

/* Record the gaps at the end of the run. If that run @is_complete, an undo that is overdue fails it. */
void gn_operations_end(struct gn_live_faults *c, bool is_complete);
