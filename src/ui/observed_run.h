/* SPDX-License-Identifier: MIT */
/* A running or finished run that `gossipnet view` or `gossipnet top` displays: its result database and,
 * while it is running, its control connection. */
#pragma once

#include <limits.h>
#include <sqlite3.h>

#include "live/control/counts.h"

struct gn_observed_run {
	char directory[PATH_MAX];
	/* control connection; NULL if the run has ended or belongs to another user */
	struct gn_channel *run;
	struct gn_counts counts; /* per-node counters from the latest poll */
	sqlite3 *db;
	bool guest; /* a guest kernel writes @db, so new rows are visible only after reopening it */
};

/**
 * Find the run named @run and connect to it if it is still running. A running network takes precedence
 * over finished results of the same name. Release @ret with gn_observed_run_done(). Return: 0 or -Exxx.
 */
int gn_observed_run_find(const char *run, struct gn_observed_run *ret, struct gn_err *err);

/* Connect to the running network whose control socket is named @socket and whose results go to @directory. */
int gn_observed_run_connect(const char *socket, const char *directory, struct gn_observed_run *ret,
			    struct gn_err *err);

/* Open the run's result database. If the run has not created the database yet and @wait is set, wait for
 * it. */
int gn_observed_run_open(struct gn_observed_run *l, bool wait, struct gn_err *err);

/* Poll a running network for its per-node counters and make new rows visible in @l->db. If the run has
 * ended, set @l->run to NULL. */
void gn_observed_run_refresh(struct gn_observed_run *l);

void gn_observed_run_done(struct gn_observed_run *l);
