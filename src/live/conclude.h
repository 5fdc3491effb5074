/* SPDX-License-Identifier: MIT */
/* The last step of a live run with clients or states. It takes place on the host, after the network is gone.
 */
#ifndef GN_LIVE_CONCLUDE_H
#define GN_LIVE_CONCLUDE_H

#include "topo/topology.h"

/* Add the derived tables and the results of the checks that need them to the run.db in @dir. */
int gn_run_conclude(const struct gn_topology *t, const char *dir, struct gn_err *err);

#endif
