/* SPDX-License-Identifier: MIT */
/* The watchdog process of the coordinator, which probes the agents' clocks and notices when an agent falls
 * silent. If the coordinator dies or is frozen, it marks the result as failed and has the engine remove
 * the agents. It is a separate process because the coordinator may block for long, as when it unpacks an
 * image. */
#pragma once

#include <limits.h>

#include "live/channel/dispatcher.h"
#include "remote/agent/clock_probe.h"
#include "remote/agent/engine.h"

struct gn_watched_agent {
	/* The coordinator sets these fields, and @is_admitted last. */
	union gn_inet_address address;
	struct gn_key_pair keys;
	atomic_bool is_admitted;
	/* The watchdog sets these. */
	atomic_bool has_clock; /* at both ends */
	atomic_bool is_silent;
	struct gn_heartbeat heartbeat;
};

/* The memory that the coordinator shares with the watchdog. */
struct gn_watchdog {
	pid_t pid; /* 0 once it has been reaped */
	uint32_t n_agents;
	atomic_bool has_result;
	char result[PATH_MAX];
	struct gn_watched_agent agents[];
};

/* Call this function before the engine's start(), so that no agent can be left behind. */
int gn_watchdog_start(struct gn_engine *engine, struct gn_watchdog **ret, struct gn_err *err);
/* Kill the watchdog. @w may be NULL. */
void gn_watchdog_stop(struct gn_watchdog *w);
