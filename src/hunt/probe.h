/* SPDX-License-Identifier: MIT */
/*
 * Measures how long a cluster needs to start, to fail over and to recover. No schedule can say "until the
 * cluster has failed over", so the probe drives a run through its control socket, which also reaches a run
 * in the guest kernel.
 */
#pragma once

#include <string.h>

#include "hunt/space.h"
#include "util/printable.h"

/* Return a duration for the run of a probe that waits at most @limit for a failover. */
gn_dur gn_probe_duration(const struct gn_space *s, gn_dur limit);

/* Probe the run with the result directory @dir. @is_stepped is as in struct gn_replay_options. Return: 0;
 * -EAGAIN if the run has not begun; or another -Exxx, in which case @ret has the times that were measured
 * before. */
int gn_probe(const struct gn_space *s, const char *dir, gn_dur limit, bool is_stepped, struct gn_pace *ret,
	     struct gn_err *err);

/* Record the untrusted @value for a @role, unless a selector could not name it. */
static inline void gn_pace_set_role(struct gn_pace *pace, int role, const char *value)
{
	snprintf(pace->roles[role], GN_ROLE_TEXT, "%s", value);
	gn_make_printable(pace->roles[role]);
	if (strcmp(pace->roles[role], value))
		*pace->roles[role] = '\0';
}
