/* SPDX-License-Identifier: MIT */
/*
 * Supervises the worker of `gossipnet agent` with two processes, so that nothing outlives a run. The monitor
 * admits one coordinator, and forks a worker that serves the connection. It answers the coordinator's clock
 * probes, which are also heartbeats. If the coordinator falls silent or the worker ends or is frozen, the
 * monitor kills the worker and removes its directory.
 *
 * The monitor is a child of the agent's first process, the guard. Either of the two cleans up if the other
 * is killed or frozen. The worker answers no probes, because it may block for a long time.
 */
#pragma once

#include "live/channel/dispatcher.h"
#include "util/aead.h"

/* The line that an agent prints on standard output once it listens, followed by the port. */
#define GN_AGENT_ANNOUNCEMENT "gossipnet agent: listening on port "

struct gn_agent_monitor_options {
	struct gn_aead_key secret; /* the worker erases its copy */
	uint16_t port;		   /* for TCP and UDP; 0 for any */
	/* The worker's main function. @directory is empty and private. Return: 0 or a negative errno. */
	int (*work)(void *context, const struct gn_run_connection *coordinator, const char *directory,
		    struct gn_err *err);
	void *context;
};

/* Serve one run. Return: 0 if the worker has succeeded, or a negative errno. */
int gn_agent_serve(struct gn_agent_monitor_options *o, struct gn_err *err);
