/* SPDX-License-Identifier: MIT */
/* The planned faults of a node's clock and disk. */
#ifndef GN_TOPO_CLOCK_DISK_H
#define GN_TOPO_CLOCK_DISK_H

#include "topo/topology.h"

/* The faults that can be injected into a node only if its program was started for them. */
enum gn_preparation { GN_PREPARED_CLOCK = 1, GN_PREPARED_DISK = 2 };

struct gn_clock_disk_fault {
	int64_t step;	   /* ns added to the wall clock */
	int64_t drift_ppm; /* how much faster the clocks run; valid with @sets_drift */
	bool sets_drift;
	enum gn_disk_mode disk;
	gn_dur sync_delay;
	uint64_t write_rate_bps; /* 0 for no limit */
};

struct gn_planning;
struct gn_raw_node;

/* Plan the node keys `faults` and `monotonic_offset`. Errors are added to @p->diag. */
void gn_planning_clock_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret);

#endif
