/* SPDX-License-Identifier: MIT */
/* A command that runs in nodes at a scheduled time (a `run:` entry of `schedule:` in a topology file). The
 * topology owns this data. */
#pragma once

#include "topo/program.h"

/*
 * One scheduled command: when and in which nodes it runs, and which result it must have. Commands are
 * numbered from 1 in file order. Each waits for the preceding command to complete, which means to exit in
 * all its nodes or, for a background command, to become ready.
 */
struct gn_command_plan {
	uint32_t after; /* number of the preceding command; 0 for the start of the run */
	gn_time at;	/* delay in ns after the preceding command completes */
	/* time from this command's completion to the end of the faults and sleeps after it */
	gn_dur tail;
	const uint32_t *nodes; /* in ascending order */
	uint32_t n_nodes;
	uint32_t entry; /* position of the command's entry in the schedule, from 1 */
	/* If not NULL, @nodes lists the candidates, among which the entry's selectors choose during the run.
	 */
	const struct gn_selection *selection;
	gn_strv argv;
	const char *command_text, *target, *expectation, *place; /* display text; place is "FILE:LINE:COL" */
	enum gn_expected_result expected;
	const char *output; /* expected text with GN_EXPECTED_OUTPUT, otherwise NULL */
	gn_dur timeout;	    /* limit for one attempt; 0 for no limit */
	gn_dur within;	    /* limit for all attempts together; 0 for a single attempt */
	bool background;
	bool is_isolated; /* it runs outside the PID namespace of the node's program */
	bool has_isolated_key;
	struct {
		/* Readiness probe: output or port, whichever is set. Without a probe, the command is ready
		 * once it blocks. */
		const char *output;
		uint16_t port;
		gn_dur timeout;
	} ready;
};
