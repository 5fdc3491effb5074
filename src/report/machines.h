/* SPDX-License-Identifier: MIT */
/* The machines and tunnels of a distributed run, for the summary and the HTML report. */
#pragma once

#include <sqlite3.h>
#include <stdio.h>

/* Selects the table "machine" with two more columns: the number of nodes, and the clock's error bound, which
 * is also known before the run has ended. In an older result, node.machine refers to the NULL. */
#define GN_MACHINES_QUERY                                                                                     \
	"SELECT m.*, (SELECT (SELECT count(*) FROM node WHERE machine = m.id) FROM (SELECT NULL AS machine))" \
	" AS nodes, coalesce((SELECT value FROM machine_stat WHERE machine = m.id"                            \
	"  AND key = 'clock_error'), error_ns) AS clock_error_ns FROM machine AS m"                           \
	" LEFT JOIN (SELECT machine AS id, max(error_ns) AS error_ns FROM clock GROUP BY 1) USING (id)"

/* Print a table of the machines and a line on the tunnels, or nothing if the run was not distributed. */
void gn_machines_print(sqlite3 *db, FILE *f);
