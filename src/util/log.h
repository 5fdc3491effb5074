/* SPDX-License-Identifier: MIT */
/*
 * Logging: one-line messages for the user on standard error, optionally copied to a log file. Only the
 * subcommands and the code that drives a run, a report or a remote job write log messages. The protocols
 * and the topology model return errors to their callers instead.
 */
#pragma once

#include "util/util.h"

enum gn_log_level { GN_LOG_ERROR, GN_LOG_WARNING, GN_LOG_INFO, GN_LOG_DEBUG };

/* Set the most verbose level that is printed to standard error. The default is GN_LOG_INFO. */
void gn_log_set_level(enum gn_log_level level);

/* Also append every message, regardless of its level, to @fd. The caller keeps @fd; -1 turns the log file
 * off. */
void gn_log_set_file(int fd);

/* Offer each message to @divert, and print it only if that returns false. NULL ends the diversion. */
void gn_log_divert(bool (*divert)(void *context, enum gn_log_level level, const char *text), void *context);

/* Declare whether the terminal's last line shows a progress indicator, which each log message must then
 * erase first. */
void gn_log_set_progress_shown(bool shown);

/* Log one line. @fmt has no trailing newline. */
void gn_log(enum gn_log_level level, const char *fmt, ...) GN_PRINTF(2, 3);
