/* SPDX-License-Identifier: MIT */
/* The process behind `gossipnet capture`: it reads the packets that a tap (a capture point on links)
 * records in a running network, and writes them to standard output. */
#ifndef GN_LIVE_CAPTURE_MANUAL_CAPTURE_H
#define GN_LIVE_CAPTURE_MANUAL_CAPTURE_H

#include <stdbool.h>

#include "util/err.h"

/**
 * gn_capture_manual() - write the packets of a capture that the user started to standard output.
 * @args: three strings: the ID of the tap (capture point) to read, the result directory, and the capture
 * settings in the syntax of the topology key `capture:`.
 * @run: a pidfd of the run, whose exit ends the capture; or -1 if the run sends a signal instead.
 * @quiet: do not print the number of packets at the end.
 *
 * The capture ends on SIGINT, SIGTERM or SIGHUP, at its packet limit, or when the reader of standard
 * output exits.
 *
 * Return: 0 or a negative errno.
 */
int gn_capture_manual(char **args, int run, bool quiet, struct gn_err *err);

#endif
