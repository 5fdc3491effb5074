/* SPDX-License-Identifier: MIT */
/*
 * Error reporting. A function that can fail returns 0 or -Exxx and writes an error message into a
 * caller-owned struct gn_err. That is its last parameter, and may be NULL. The failing function does not
 * print the message; the caller that handles the error does.
 */
#pragma once

#include "util/util.h"

struct gn_err {
	char text[1024]; /* one line, without a trailing newline */
};

/* The exit status after an error, such as a lack of memory. It is 1, unless a command gives 1 another
 * meaning. */
extern int gn_failure_status;

/* Set the error message and return the negative @code, so that callers can write `return gn_fail(err,
 * -EIO, ...)`. */
int gn_fail(struct gn_err *err, int code, const char *fmt, ...) GN_PRINTF(3, 4);

/* Prefix the existing error message with the formatted context and ": ", and return @code. */
int gn_wrap(struct gn_err *err, int code, const char *fmt, ...) GN_PRINTF(3, 4);
