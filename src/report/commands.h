/* SPDX-License-Identifier: MIT */
/* Reporting the outcomes of the shell commands that a run's schedule executed in its nodes. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

struct gn_topology;

/* Return a text such as "3 of 4 commands passed", which the caller frees, or NULL if the run has no
 * commands. */
char *gn_commands_total(sqlite3 *db);

/* Print a table of the run's commands and their outcomes, followed by the total. */
void gn_commands_print(sqlite3 *db, FILE *f);

/*
 * For each scheduled shell command that did not have its expected result in the run stored in @directory,
 * call @report with a message that gives the command's position in the topology file and the reason.
 * Return: the number of such commands, or -Exxx.
 */
int gn_commands_report_failures(const char *directory, const struct gn_topology *t,
				void (*report)(void *context, const char *text), void *context,
				struct gn_err *err);
