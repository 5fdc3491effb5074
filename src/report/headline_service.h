/* SPDX-License-Identifier: MIT */
/* The sentences of the HTML report's headline that describe a service: its outages, failed requests, lost
 * writes and leaders. */
#ifndef GN_REPORT_HEADLINE_SERVICE_H
#define GN_REPORT_HEADLINE_SERVICE_H

#include <sqlite3.h>

#include "report/json.h"
#include "util/err.h"

/* Append the sentences to the open JSON array. @live means that the run is in progress. Return: 0 or -Exxx.
 */
int gn_headline_of_service(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err);

#endif
