/* SPDX-License-Identifier: MIT */
/*
 * The reader of `gossipnet capture`. The command asks the run for a tap (a capture point on links), and then
 * starts this reader inside a node, where it writes the packets of the tap to standard output.
 */
#pragma once

#include <stdbool.h>

#include "util/err.h"

/* Prefix of the control socket request that starts a packet capture. The capture settings follow the
 * prefix, in the syntax of the topology key `capture:`. */
#define GN_CAPTURE_VERB "capture "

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
