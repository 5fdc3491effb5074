/* SPDX-License-Identifier: MIT */
/* The planning steps for what a run records and judges; see plan/planning.h. */
#ifndef GN_TOPO_EXPERIMENT_EXPERIMENT_H
#define GN_TOPO_EXPERIMENT_EXPERIMENT_H

#include "topo/plan/planning.h"

void gn_planning_usage(struct gn_planning *p);

/* The planning step for `hunt:`. */
int gn_planning_hunt(struct gn_planning *p);

int gn_planning_capture(struct gn_planning *p); /* `capture:` */
int gn_planning_checks(struct gn_planning *p);	/* `checks:` */

#endif
