/* SPDX-License-Identifier: MIT */
/* Completes the result of a run whose main process has died. */
#ifndef GN_STORE_ABANDONED_H
#define GN_STORE_ABANDONED_H

#include "util/err.h"

/* Append @reason to the log in the result directory @path, and record the run as failed with the key
 * `failure` set to @kind. A run that has recorded its own end keeps it, and one that has recorded nothing
 * counts as not started. */
int gn_result_abandon(const char *path, const char *kind, const char *reason, struct gn_err *err);

#endif
