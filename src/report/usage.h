/* SPDX-License-Identifier: MIT */
/* The section of a run's summary about the resources and the traffic of the nodes. */
#ifndef GN_REPORT_USAGE_H
#define GN_REPORT_USAGE_H

#include <sqlite3.h>
#include <stdio.h>

/* Print the section, if the run has samples and any node has a program. */
void gn_usage_print(sqlite3 *db, FILE *f);

#endif
