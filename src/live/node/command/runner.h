/* SPDX-License-Identifier: MIT */
/*
 * The command runner: the process that runs a node's commands, as init of its own PID namespace.
 *
 * The main process controls it over a SOCK_SEQPACKET socket: it sends the index of a command in the
 * topology (a uint32_t) and receives reports. When the main process shuts down its end of the socket, the
 * runner kills the remaining commands, reports them, and exits. SIGUSR1 from the main process
 * cuts short the time that the commands have to exit.
 */
#ifndef GN_LIVE_NODE_COMMAND_RUNNER_H
#define GN_LIVE_NODE_COMMAND_RUNNER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "live/node/enter.h"

/* Bounded capture of a command's output. Only the beginning and the end are stored, but the whole stream
 * can be searched while it is read. */

enum { GN_OUTPUT_KEPT = 16384, GN_OUTPUT_TEXT = GN_OUTPUT_KEPT + 64 };

struct gn_command_output {
	size_t n, fresh;   /* bytes stored; bytes added by the last read */
	uint64_t left_out; /* bytes omitted between the stored beginning and the stored end */
	char bytes[GN_OUTPUT_KEPT];
};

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

/*
 * Main function of the process that runs a node's shell commands. Call it in a new process that has all
 * signals blocked and no open descriptors other than /dev/null and those in @o. Return: the exit status
 * for the process.
 */
int gn_command_runner_main(const struct gn_command_runner_options *o);

/*
 * No process can enter a PID namespace beside its own, so the runner asks the program's supervisor to host
 * each command that is not isolated. It connects, and sends the command's index with the output pipe, and
 * later the numbers of signals. The supervisor replies with one of the following values, and finally with the
 * wait() status. If the supervisor is absent or does not start the command, the runner does.
 */
enum { GN_HOSTED_STARTED = -1, GN_HOSTED_REFUSED = -2 };

/* Open the socket of the supervisor of @node, or connect to it. Return: a descriptor, or -1 with errno set.
 */
int gn_hosting_socket(uint32_t node, bool listens);

/* Return whether the peer of the socket @fd has the caller's user, and is outside its PID namespace. */
bool gn_hosting_is_trusted(int fd);

#endif
