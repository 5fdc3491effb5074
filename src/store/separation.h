/* SPDX-License-Identifier: MIT */
/* Fills the table `separation` with the changes of the reach between the nodes that a run observes. The reach
 * follows from the plan's routes, so no analysis depends on the verb that separated two nodes. */
#pragma once

#include "store/store.h"
#include "topo/schedule/active_faults.h"

struct gn_separation_log;

/* Return whether a run of @t fills the table. */
bool gn_records_separation(const struct gn_topology *t);

/* Create a log for a network without faults. The arguments are borrowed. */
struct gn_separation_log *gn_separation_log_new(const struct gn_topology *t, struct gn_store *store);
struct gn_separation_log *gn_separation_log_free(struct gn_separation_log *log);

/* Write how the reach under the @active faults differs from that at the last call. @t is in ns after the
 * start of the run, and @fault is the index of a row of the table `fault`, or GN_NONE. */
void gn_separation_log_update(struct gn_separation_log *log, const struct gn_active_faults *active, int64_t t,
			      uint32_t fault);
