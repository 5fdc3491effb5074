/* SPDX-License-Identifier: MIT */
/* Which frames the userspace shaper forwards, and which it leaves to the kernel; see wire.h. */
#pragma once

#include <stdatomic.h>

#include "util/time.h"

/* Values of gn_diversions.since for a direction whose frames the kernel still forwards by itself. */
#define GN_BYPASSED  GN_NEVER
#define GN_DIVERTING (GN_NEVER - 1) /* the shaper already reads the frames, but ignores them */

/* The main process writes this structure, and the shaper reads it. */
struct gn_diversions {
	atomic_bool exposes_switches; /* every frame for a switch must cross the switch's bridge */
	_Atomic gn_time since[];      /* by link direction: the time from which the shaper is responsible */
};
