/* SPDX-License-Identifier: MIT */
/* Writes run.db in a separate process, so that time-critical code can queue rows without waiting for a
 * database lock, a slow disk or SQLite itself. Internal to src/store. */
#pragma once

#include "store/store.h"

struct gn_writer_process;

/* Start the writer process and wait until it has created run.db. Return: as gn_store_create(). */
int gn_writer_process_start(const struct gn_store_options *o, const struct gn_topology *t,
			    struct gn_writer_process **ret, struct gn_err *err);

/* Copy a row into the writer's queue. If that fails, gn_writer_process_check() reports the error. */
void gn_writer_process_enqueue(struct gn_writer_process *a, enum gn_db_table table, struct gn_row row);

/* Check that the writer process is alive and has not failed. Return: 0 or -Exxx. */
int gn_writer_process_check(struct gn_writer_process *a, struct gn_err *err);

bool gn_writer_process_has_backlog(const struct gn_writer_process *a);
int gn_writer_process_drain(struct gn_writer_process *a, struct gn_err *err);

/* From now on, wait for the writer only while it makes progress, and without the caller's cancel callback. */
void gn_writer_process_hurry(struct gn_writer_process *a);

/* Wait until the writer has written all rows, closed the file and exited, then free @a. */
int gn_writer_process_close(struct gn_writer_process *a, struct gn_err *err);
