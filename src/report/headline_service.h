/* SPDX-License-Identifier: MIT */
/* The sentences that open the summary and the HTML report of a run, the worst fact first. */
#ifndef GN_REPORT_HEADLINE_SERVICE_H
#define GN_REPORT_HEADLINE_SERVICE_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdio.h>

#include "util/err.h"

enum gn_facts {
	GN_FACTS_ALARMS, /* lost writes, crashes, failed checks and the like, in any kind of run */
	GN_FACTS_OUTAGE, /* the longest outage */
	GN_FACTS_OTHERS, /* the remaining results of a service */
};

/* Call @visit for each sentence, which contains untrusted text. The derived tables must exist. @live: the run
 * is in progress. Return: the number of sentences, or -Exxx. */
int gn_facts_visit(sqlite3 *db, enum gn_facts which, bool live,
		   void (*visit)(void *context, const char *text), void *context, struct gn_err *err);

/* Print the first alarm or else the longest outage as one line, if there is any. Return: 0 or -Exxx. */
int gn_worst_fact_print(sqlite3 *db, FILE *f, struct gn_err *err);

#endif
