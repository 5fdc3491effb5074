/* SPDX-License-Identifier: MIT */
/* What virtual time changes about a run, and what it refuses. */
#pragma once

#include "topo/topology.h"
#include "util/environment.h"

/* Return the properties of every run in virtual time if @kernel selects that, or else no property. */
struct gn_environment gn_virtual_time_environment(const char *kernel);

/* Check that @t can run in virtual time, and describe that run in @ret, apart from its shaper. */
int gn_virtual_time_plan(const struct gn_topology *t, struct gn_environment *ret, struct gn_err *err);
