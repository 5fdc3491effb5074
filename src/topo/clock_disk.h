/* SPDX-License-Identifier: MIT */
/* The planned faults of a node's clock and disk. */
#ifndef GN_TOPO_CLOCK_DISK_H
#define GN_TOPO_CLOCK_DISK_H

#include "topo/disk_access.h"
#include "topo/topology.h"

/* The faults that can be injected into a node only if its program was started for them. */
enum gn_preparation {
	GN_PREPARED_CLOCK = 1,
	GN_PREPARED_DISK = 2, /* the next two imply it */
	GN_PREPARED_READS = 4,
	GN_PREPARED_POWER = 8,
	GN_PREPARED_PRELOAD = 128, /* clock faults use the preloaded library */
};

struct gn_clock_disk_fault {
	int64_t step;	   /* ns added to the wall clock */
	int64_t drift_ppm; /* how much faster the clocks run; valid with @sets_drift */
	bool sets_drift;
	const char *path; /* the pattern of the files, or "" for all */
	bool is_full;
	uint32_t error_ppm[GN_DISK_ACCESSES];
	gn_dur delay[GN_DISK_ACCESSES];
	uint64_t write_rate_bps; /* 0 for no limit */
	/* The byte that `flip-bit` changes, or the first that `truncate` removes, counted from the end. */
	uint64_t offset;
	bool has_offset;
};

bool gn_has_real_disk(const struct gn_topology *t, uint32_t node);
bool gn_any_real_disk(const struct gn_topology *t);

struct gn_planning;
struct gn_raw_node;

/* Plan the node keys `faults`, `disk`, `expendable` and `monotonic_offset`. Errors are added to @p->diag. */
void gn_planning_clock_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret);

#endif
