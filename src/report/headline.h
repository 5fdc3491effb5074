/* SPDX-License-Identifier: MIT */
/* The sentences that open the HTML report and the terminal summary of a run, the worst fact first. */
#pragma once

#include <sqlite3.h>

#include "report/json.h"
#include "util/err.h"

/* Print the first alarm or else the longest outage as one line, if there is any. Return: 0 or -Exxx. */
int gn_worst_fact_print(sqlite3 *db, FILE *f, struct gn_err *err);

/*
 * Write the summary sentences at the top of a run's HTML report as the JSON array `headline`. They state
 * whether the measurements can be trusted and give the main results. A suspect or invalid verdict is always
 * the first sentence. The SQL table temp.page_event must list the events that the report shows. @live means
 * that the run is still in progress, and @has_proof that it shows a failure for which timing does not matter.
 */
int gn_headline_write(sqlite3 *db, bool live, bool has_proof, struct gn_json *j, struct gn_err *err);
