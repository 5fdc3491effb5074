/* SPDX-License-Identifier: MIT */
/* Moves the rest of a run into a child process, so that a crash or hang in a third-party protocol can be
 * reported. */
#pragma once

#include "util/err.h"

/**
 * gn_isolate() - fork a child that continues the work, while the parent waits for it.
 * @what: names the untrusted code in error messages.
 * @ret_status: in the parent, receives the child's exit status.
 *
 * The parent forwards interrupts to the child, and kills the child if another interrupt arrives more than
 * a second later.
 *
 * Return: 0 in the child. In the parent, 1, or -Exxx (-EPROTO if the child crashed or had to be killed).
 */
int gn_isolate(const char *what, int *ret_status, struct gn_err *err);
