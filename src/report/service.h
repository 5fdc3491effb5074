/* SPDX-License-Identifier: MIT */
/* The part of a run's summary that shows how the service under test fared: the impact of each fault, outages,
 * lost writes, agreement, leaders, and the totals of each client. */
#pragma once

#include <sqlite3.h>

#include "history/check.h"
#include "util/err.h"

/* Print what each fault did to the service, the other outages, the lost writes, and the periods with too many
 * or too few leaders. Print nothing if the run has neither clients nor states. */
int gn_service_print(sqlite3 *db, FILE *f, struct gn_err *err);

/* Print for each history what it violated, with witnesses, what holds, and what cannot be judged. The derived
 * tables must exist. */
int gn_consistency_print(sqlite3 *db, FILE *f, struct gn_err *err);

/* Check a history that belongs to no run, and print the same lines for it, with its @name unless that is
 * NULL. Return: the worst outcome of its properties. */
enum gn_finding_outcome gn_consistency_judge(const struct gn_history *h, const char *name, FILE *f);
