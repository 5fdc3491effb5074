/* SPDX-License-Identifier: MIT */
/* Counts the leaders that lost their role although no fault required it; see gossipnet-service(7). */
#pragma once

#include "metrics/measurement.h"
#include "store/reader.h"

/* Measure the state @name, or all states if @name is NULL. The caller initializes @ret with the value NAN,
 * which remains unless one of the states is a role with a single leader. */
int gn_needless_elections(sqlite3 *db, const char *name, struct gn_measurement *ret, struct gn_err *err);
