/* SPDX-License-Identifier: MIT */
/* Prints the anomalies of a history of transactions, and the isolation levels that they rule out. */
#pragma once

#include <stdio.h>

#include "history/check.h"
#include "store/reader.h"

/* Print the stored outcome of a run's @history. Each line but those of witnesses begins with @prefix. */
void gn_isolation_print(sqlite3 *db, const char *history, const char *prefix, FILE *f);

/* Check a history that belongs to no run. Return: the outcome for the @promised level. */
enum gn_finding_outcome gn_isolation_judge(const struct gn_history *h, enum gn_level promised, FILE *f);
