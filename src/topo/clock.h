/* SPDX-License-Identifier: MIT */
/* A planned fault of a program's clock. */
#pragma once

#include "topo/topology.h"

struct gn_clock_fault {
	int64_t step;	   /* ns added to the wall clock */
	int64_t drift_ppm; /* how much faster the clocks run; valid with @sets_drift */
	bool sets_drift;
};
