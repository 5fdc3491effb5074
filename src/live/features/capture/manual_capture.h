/* SPDX-License-Identifier: MIT */
/*
 * Both sides of `gossipnet capture`. The run's main process manages the taps (capture points on links). The
 * process behind the command reads the packets that a tap records in the running network, and writes them to
 * standard output.
 */
#ifndef GN_LIVE_FEATURES_CAPTURE_MANUAL_CAPTURE_H
#define GN_LIVE_FEATURES_CAPTURE_MANUAL_CAPTURE_H

#include <stdbool.h>

#include "live/net/network.h"
#include "live/shaper/tap.h"
#include "util/err.h"

/*
 * Taps (capture points on links) for the packet captures that a user starts with `gossipnet capture`
 * during a live run. The run's main process creates a tap and returns its ID to the client. The client
 * then starts a process inside a node, which reads the tap and writes the packets to standard output.
 */

/* Prefix of the control socket request that starts a packet capture. The capture settings follow the
 * prefix, in the syntax of the topology key `capture:`. */
#define GN_CAPTURE_VERB "capture "

#define GN_MANUAL_TAPS 16 /* maximum number of concurrent captures */

struct gn_manual_taps {
	struct gn_tap *at[GN_MANUAL_TAPS];
	gn_time last_poll; /* time of the last check for exited readers */
};

/*
 * Start a packet capture on the running network by adding a tap (capture point) to @h. @text holds the
 * settings, in the syntax of the topology key `capture:`. @start is the start time of the run. @ret_number
 * receives the tap's ID, for gn_capture_manual(). Return: 0; -EINVAL if @text is invalid; or another
 * negative errno.
 */
int gn_manual_taps_add(struct gn_manual_taps *h, struct gn_network *net, const struct gn_topology *t,
		       const char *text, gn_time start, uint64_t *ret_number, struct gn_err *err);

/* Remove the packet capture taps whose reader processes have exited. Call this function periodically. */
void gn_manual_taps_poll(struct gn_manual_taps *h);
void gn_manual_taps_done(struct gn_manual_taps *h);

/* Load the topology of the running network whose result directory is @dir. */
int gn_result_topology(const char *dir, struct gn_topology **ret, struct gn_err *err);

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
