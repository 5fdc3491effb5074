/* SPDX-License-Identifier: MIT */
/* Evaluates the checks that bound a figure of the service, such as its longest outage. */
#ifndef GN_LIVE_CHECKS_BOUNDS_H
#define GN_LIVE_CHECKS_BOUNDS_H

#include <sqlite3.h>

#include "topo/topology.h"

/* Add a row to the table `grade` for each such check. @db is writable and has the derived tables. */
int gn_checks_evaluate_bounds(const struct gn_topology *t, sqlite3 *db, struct gn_err *err);

#endif
