/* SPDX-License-Identifier: MIT */
/*
 * The process that runs a node's commands, the first of a PID namespace of its own. The run talks to it over
 * a SOCK_SEQPACKET socket: it sends the place of a command in the topology, a uint32_t, and gets reports.
 * When the run shuts its side down, the keeper ends what still runs, reports that, and ends.
 */
#ifndef GN_NODE_COMMAND_KEEPER_H
#define GN_NODE_COMMAND_KEEPER_H

#include "node/command_output.h"
#include "node/enter.h"

enum gn_command_outcome {
	GN_COMMAND_PASSED,
	GN_COMMAND_FAILED, /* not as expected */
	GN_COMMAND_ERROR,  /* it says nothing of the network: it could not be started, or the run ended first
			    */
};

#define GN_COMMAND_UNFINISHED "the run ended before it did"

/* Sent up to the end of its output. */
struct gn_command_report {
	enum {
		GN_REPORT_ENTERED, /* once, first: the keeper is in the node, or has a .reason why not */
		GN_REPORT_READY,   /* at most once for a command, in the background */
		GN_REPORT_ENDED,
	} what;
	uint32_t command, tries;
	gn_time began, ready, ended; /* CLOCK_MONOTONIC; 0: never */
	int status;		     /* as a shell has it; -1: it did not end by itself */
	enum gn_command_outcome outcome;
	struct gn_err reason;
	char output[GN_OUTPUT_TEXT]; /* of the last try */
};

struct gn_command_keeper_options {
	const struct gn_topology *topology;
	uint32_t node;
	struct gn_enter enter;
	const char *folder; /* the result's, absolute */
	int socket;
	int parent; /* a pidfd */
};

/* In the new process, with all signals blocked: all of its life. Return: its exit status. */
int gn_command_keeper_live(const struct gn_command_keeper_options *o);

#endif
