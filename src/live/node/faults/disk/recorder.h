/* SPDX-License-Identifier: MIT */
/* Writes to the undo log what a stopped call is about to do to the node's files. */
#pragma once

#include "live/node/faults/disk/undo_log.h"
#include "live/node/faults/intercept/calls.h"

/* Call this just before @c continues. Return: 0; or a negative errno, with a message in @err if the log has
 * failed, and without one if the calling process cannot be inspected. */
int gn_record_call(const struct gn_undo_log *log, const struct gn_call *c, struct gn_err *err);

/* Likewise, for a sync that a fault fails. As on Linux, its data stays readable, but no later sync writes it.
 */
int gn_record_failed_sync(const struct gn_undo_log *log, const struct gn_call *c, struct gn_err *err);

/* Make the mapped files below the node's @root durable: all if @is_sync, and otherwise those with old
 * changes. */
int gn_record_write_back(const struct gn_undo_log *log, int root, bool is_sync, struct gn_err *err);
