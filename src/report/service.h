/* SPDX-License-Identifier: MIT */
/* The part of a run's summary that describes its clients and the states of its nodes. */
#ifndef GN_REPORT_SERVICE_H
#define GN_REPORT_SERVICE_H

#include <sqlite3.h>
#include <stdio.h>

#include "util/err.h"

/* Print what each fault did to the service, the other outages, the lost writes, and the periods with too many
 * or too few leaders. Print nothing if the run has neither clients nor states. */
int gn_service_print(sqlite3 *db, FILE *f, struct gn_err *err);

#endif
