/* SPDX-License-Identifier: MIT */
/*
 * The interface between a live run and the kinds of process that can run in a node: gossip processes and
 * programs. Each kind has a struct gn_process_type, listed in live/process/processes.c, which has the life
 * cycle that all kinds share, from fork to SIGKILL.
 */
#pragma once

#include <sys/types.h>

#include "topo/topology.h"
#include "util/environment.h"
#include "util/loop.h"

struct gn_shared;

/* Settings that all node processes of a run share. The pointers are borrowed. */
struct gn_process_setting {
	const struct gn_topology *topology;
	/* shared memory for the processes' counters and log records */
	const struct gn_shared *shared;
	const char *result_dir; /* absolute path of the result directory */
	struct gn_environment environment;
};

/* Parameters of one node process that is about to start. */
struct gn_node_job {
	const struct gn_topology *topology; /* inherited through the fork */
	uint32_t node;
	int netns;    /* the node's network namespace, or -1 for the current one */
	int ready_fd; /* the process writes a byte here when its setup is complete; or -1 */
	pid_t parent_pid;
	uint32_t generation;  /* number of earlier restarts of the node */
	bool standby;	      /* forked in advance: the process does its setup, then waits for begin() */
	gn_time restarted_at; /* time of the restart, CLOCK_MONOTONIC */
};

/* @common is the state that open() returned. prepare() and run() are called in child processes, and all other
 * operations in the main process. */
struct gn_process_type {
	/* The process is init of its own PID namespace, so all its descendants die with it. */
	bool own_pids;
	/* True if the process sends no packets before go() starts the run, so that it may be created while
	 * the network is still being built. */
	bool waits_for_go;

	/* Create the state that all processes of this type share, before the first one starts. */
	int (*open)(const struct gn_process_setting *s, void **ret, struct gn_err *err);
	void (*close)(void *common); /* after the last process; accepts NULL */

	bool (*runs_in)(const struct gn_topology *t, uint32_t node);

	/*
	 * Optional. Do, once, the setup that all processes of this type can inherit. This is called in the
	 * fork server, the helper that forks them. If it is skipped or fails, run() does the setup and
	 * reports errors.
	 */
	void (*prepare)(void *common);

	/* Main function of the process, called right after the fork. SIGTERM requests a stop. Return: the
	 * exit status. */
	int (*run)(void *common, const struct gn_node_job *job);

	/* Optional. Wake all processes of this type once they are ready, and wait until they respond. */
	void (*wake)(void *common, const struct gn_cancel_check *cancel);
	/* Give all processes of this type the start time of the run (CLOCK_MONOTONIC), after wake(). */
	void (*go)(void *common, gn_time start);

	/*
	 * Announce that @node restarts for the @generation-th time, at @born (CLOCK_MONOTONIC). The new
	 * process either was forked in advance and waits for this call, or is forked next. NULL if processes
	 * of this type are never forked in advance.
	 */
	void (*begin)(void *common, uint32_t node, uint32_t generation, gn_time born);

	/* Send SIGTERM (leave the cluster), SIGSTOP, SIGCONT or SIGKILL to a node's process, and update
	 * the related state in shared memory. @pid is 0 in a shared process, which gets no signal. */
	void (*signal)(void *common, uint32_t node, pid_t pid, int signal);

	/* Make the node drop its next @datagrams received datagrams. NULL if this type cannot do that. */
	void (*drop_next)(void *common, uint32_t node, uint32_t datagrams);

	/* Return whether the node's process has finished its work successfully. NULL if this type never
	 * finishes. */
	bool (*is_done)(void *common, uint32_t node);

	/* Return whether the topology expects or tolerates that the process exited with the wait() @status,
	 * and if so, log it. NULL if no exit is accepted. */
	bool (*accepts_exit)(void *common, uint32_t node, int status);

	/* Copy the error message of the node's process to @ret. The text is untrusted and may be empty. */
	void (*get_error)(void *common, uint32_t node, char *ret, size_t size);

	/*
	 * Make all processes stop sending at the end of the run. Return: a count, in any unit, of the
	 * traffic received so far. The caller repeats the call until the count stops growing, which shows
	 * that no packets are in flight.
	 */
	uint64_t (*quiet)(void *common);
};

enum { GN_PROCESS_TYPES_MAX = 8 };
