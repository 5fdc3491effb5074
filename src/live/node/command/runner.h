/* SPDX-License-Identifier: MIT */
/*
 * The command runner: the process that runs a node's commands, as init of its own PID namespace.
 *
 * The main process controls it over a SOCK_SEQPACKET socket: it sends the index of a command in the
 * topology (a uint32_t) and receives reports. When the main process shuts down its end of the socket, the
 * runner kills the remaining commands, reports them, and exits. SIGUSR1 from the main process
 * cuts short the time that the commands have to exit.
 */
#pragma once

#include <sys/types.h>

#include "live/node/command/output.h"
#include "live/node/enter.h"

enum gn_command_outcome {
	GN_COMMAND_PASSED,
	GN_COMMAND_FAILED, /* the result differs from the expected one */
	GN_COMMAND_ERROR,  /* no result: the command could not start, or the run ended first */
};

/* Requests that take the place of a command's index. */
#define GN_REQUEST_POWER_OFF UINT32_MAX
#define GN_REQUEST_POWER_ON  (UINT32_MAX - 1)

#define GN_COMMAND_UNFINISHED "the run ended before the command finished"

/* A status message from a node's command runner to the main process. Only the bytes up to the NUL that
 * ends .output are sent. */
struct gn_command_report {
	enum {
		/* The runner's first report: it has entered the node's namespaces, or .reason explains
		 * why it could not. */
		GN_REPORT_ENTERED,
		GN_REPORT_READY, /* a background command is ready; at most once per command */
		GN_REPORT_ENDED,
	} type;
	uint32_t command, tries;
	gn_time began, ready, ended; /* CLOCK_MONOTONIC; 0 if it did not happen */
	int status;		     /* shell-style exit status; -1 if the runner killed the command */
	enum gn_command_outcome outcome;
	struct gn_err reason;
	char output[GN_OUTPUT_TEXT]; /* output of the last attempt */
};

struct gn_command_runner_options {
	const struct gn_topology *topology;
	uint32_t node;
	struct gn_enter enter;
	const char *result_dir; /* absolute path of the result directory */
	int socket;
	int parent; /* pidfd of the parent */
};

/* Call this in a new process that has all signals blocked and no open descriptors other than /dev/null and
 * those in @o. Return: the exit status for the process. */
int gn_command_runner_main(const struct gn_command_runner_options *o);
