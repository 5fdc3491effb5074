/* SPDX-License-Identifier: MIT */
/* The planning steps for how a run is evaluated: resource usage, captures, checks and hunts; see
 * plan/planning.h. */
#pragma once

#include "topo/plan/planning.h"

void gn_planning_usage(struct gn_planning *p);

/* The planning step for `hunt:`. */
void gn_planning_hunt(struct gn_planning *p);

void gn_planning_capture(struct gn_planning *p); /* `capture:` */
void gn_planning_checks(struct gn_planning *p);	 /* `checks:` */
