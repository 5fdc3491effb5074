/* SPDX-License-Identifier: MIT */
/* Measures how long a cluster needs to start, to fail over and to recover. The probe drives a run through its
 * control socket, as a test suite would, so each fault lasts just as long as the cluster needs. */
#ifndef GN_HUNT_PROBE_H
#define GN_HUNT_PROBE_H

#include "hunt/space.h"

/* Return the kind of fault with which the probe removes a node, or GN_DRAWN_KINDS if no allowed kind does so
 * or if nothing would show a failover. */
enum gn_drawn_kind gn_probe_kind(const struct gn_space *s);

/* Return a duration for the run of a probe that waits at most @limit for a failover. */
gn_dur gn_probe_duration(const struct gn_space *s, gn_dur limit);

/* Probe the run with the result directory @dir. Return: 0; -EAGAIN if the run has not begun; or another
 * -Exxx, in which case @ret has the times that were measured before. */
int gn_probe(const struct gn_space *s, const char *dir, gn_dur limit, struct gn_pace *ret,
	     struct gn_err *err);

#endif
