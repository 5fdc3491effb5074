/* SPDX-License-Identifier: MIT */
/*
 * A result in virtual time that is about to be executed again, and what has changed since it was made. While
 * it is open, each topology that the process loads may have the original's paths, so open one at a time.
 *
 * A debugger in the guest needs no sysroot. It reads the programs' versions of all files under their usual
 * paths, and only its own execve() and dynamic loader prefer the machine's; see kernel/files.c.
 */
#pragma once

#include "live/roles/start.h"
#include "replay/view.h"

struct gn_original {
	char *dir;
	sqlite3 *db;
	struct gn_view view;
	struct gn_topology *topology;
	char *output;		    /* the directory for the new result, which is missing or empty */
	char *release;		    /* of the original's kernel, or NULL if the machine lacks that kernel */
	struct gn_live_options run; /* repeats the original; it borrows the fields above */
};

/* Open the result or archive @name, which must be from a complete run in virtual time. Call
 * gn_original_done() even after a failure. Return: 0 or -Exxx. */
int gn_original_open(const char *name, struct gn_original *ret, struct gn_err *err);

/* Fill in o->run, once the caller has loaded o->topology. @output may be NULL. Return: 0 or -Exxx. */
int gn_original_prepare(struct gn_original *o, const char *output, bool trust, struct gn_err *err);

/* Print a line for each input in which the result in @replay differs from @o. Return: the number of those
 * that can make it inexact. */
unsigned gn_original_print_changes(const struct gn_original *o, const char *replay, FILE *out);

void gn_original_done(struct gn_original *o);
