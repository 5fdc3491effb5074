/* SPDX-License-Identifier: MIT */
/* The tables of run.db that are computed from its other tables: outage, agreement, anomaly and others.
 * gossipnet-service(7) and gossipnet-consistency(7) define their contents. */
#pragma once

#include "store/reader.h"

/* A query with one row for each fault and client, about the outages that the fault may have caused. */
#define GN_CAUSED_SQL                                                                           \
	"SELECT ifnull(c.fault, o.fault) AS fault, client, max(until_ns - t_ns) AS longest_ns," \
	" sum(until_ns - t_ns) AS all_ns, sum(errors) AS all_errors,"                           \
	" count(*) AS outages, NOT min(recovered) AS open, count(c.fault) > 0 AS ambiguous"     \
	" FROM outage AS o LEFT JOIN candidate AS c USING (client, t_ns) GROUP BY 1, 2"

/* Fill the derived tables in the file of a finished run. @db is writable and in a transaction. */
int gn_run_derive(sqlite3 *db, struct gn_err *err);

/* Make the derived tables readable through the read-only connection @db. If the run is in progress or was
 * killed, each call computes them anew as temporary tables, from all rows. */
int gn_run_derive_missing(sqlite3 *db, struct gn_err *err);

/* Return whether the run has clients or states, and therefore anything to derive. */
bool gn_run_has_service(sqlite3 *db);
