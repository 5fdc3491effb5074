/* SPDX-License-Identifier: MIT */
/*
 * The payloads of the messages through which the coordinator and its agents keep in step. The two ends have
 * the same build and architecture. All times are on the agent's clock. Some need no structure:
 * GN_MESSAGE_START has the start time, and GN_MESSAGE_THROTTLED the index of a process. GN_MESSAGE_FAILURE,
 * which aborts the run, is like GN_MESSAGE_LOG.
 */
#pragma once

#include "live/channel/dispatcher.h"

/* GN_MESSAGE_READY: the agent's nodes wait for the start. */
struct gn_ready_message {
	gn_dur lead; /* how long before the start the agent must learn its time */
	char kernel[72];
};

/* GN_MESSAGE_STOP. An agent that has not started yet abandons its setup. */
struct gn_stop_message {
	gn_time ended;
	gn_dur longest_link; /* from gn_emulation_longest_link() */
	bool is_aborted;     /* the run was interrupted or has lost a machine, so it must end quickly */
};

/* GN_MESSAGE_DEATH: a process has died unexpectedly. */
struct gn_death_message {
	gn_time t;
	uint32_t node, member;
	struct gn_err why;
};

/* GN_MESSAGE_MEASURES begins with this summary of the run on one machine; gn_measures_pack() adds the rest.
 */
struct gn_summary_message {
	uint32_t failure;     /* enum gn_failure */
	uint32_t frozen_node; /* from gn_emulation_stop_nodes() */
	bool settled;	      /* as in struct emulation */
	struct gn_err reason; /* of the failure */
};
