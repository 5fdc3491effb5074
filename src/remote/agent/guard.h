/* SPDX-License-Identifier: MIT */
/* The first process of an agent, which owns the work directory and watches the supervisor. It defines
 * gn_agent_supervise(); this header has what it shares with the supervisor. */
#ifndef GN_REMOTE_AGENT_GUARD_H
#define GN_REMOTE_AGENT_GUARD_H

#include "remote/agent/supervisor.h"
#include "util/signals.h"

/* What the processes of an agent share in memory. */
struct gn_agent_state {
	struct gn_heartbeat heartbeat;
	const struct gn_agent_state *read_only; /* a second mapping, for the worker's children */
	pid_t guard;
	/* The errors of the two processes, which are valid if they exit with a nonzero status. */
	struct gn_agent_error {
		int code;
		struct gn_err err;
	} supervisor, worker;
};

/* The main function of the supervisor. It removes @directory before it returns. */
int gn_supervisor_run(struct gn_agent_supervisor_options *o, struct gn_agent_state *state,
		      const char *directory, struct gn_signals *signals, struct gn_err *err);

/* Wait until all descendants of the caller, which must be a subreaper, have ended, and remove @directory. */
void gn_agent_clean_up(const char *directory);

#endif
