/* SPDX-License-Identifier: MIT */
/* What has come of a run's commands, in words. */
#ifndef GN_VIEW_COMMANDS_H
#define GN_VIEW_COMMANDS_H

#include <sqlite3.h>
#include <stdio.h>

#include "util/err.h"

struct gn_figure;
struct gn_topology;

/* "3 of 4 commands passed", owned by the caller; NULL: there are none. */
char *gn_commands_total(sqlite3 *db);

/* Titles, a line for each, and the total. */
void gn_commands_print(sqlite3 *db, FILE *f);

/* Say place and reason of those that did not pass in the result in @folder. Return: their number, or -Exxx.
 */
int gn_commands_blame(const char *folder, const struct gn_topology *t,
		      void (*say)(void *context, const char *text), void *context, struct gn_err *err);

/* commands_figure.c: a bar for each against time, and the faults between them; ends the figure. */
int gn_commands_draw(struct gn_figure *g, sqlite3 *db, struct gn_err *err);

#endif
