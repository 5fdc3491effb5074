/* SPDX-License-Identifier: MIT */
/* A planned fault of a program's disk or files, and which nodes have a real disk. */
#pragma once

#include "topo/disk_access.h"
#include "topo/topology.h"

struct gn_disk_fault {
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
