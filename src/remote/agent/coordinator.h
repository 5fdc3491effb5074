/* SPDX-License-Identifier: MIT */
/* The coordinator of a distributed run, from the choice of the engine to the removal of the agents. */
#pragma once

#include "live/roles/start.h"
#include "remote/agent/engine.h"

/* Like gn_live_run(), but on the machines of @engine. @t is the topology of both options, and receives its
 * placement. @with lists further paths to send. A process can call this function only once. */
int gn_coordinate(struct gn_topology *t, const struct gn_live_options *live,
		  const struct gn_engine_options *engine, gn_strv with, struct gn_err *err);

/* Give @t the placement that follows from what @engine knows about its machines, without starting agents. */
int gn_coordinator_plan(struct gn_topology *t, const struct gn_engine_options *engine, struct gn_err *err);
