/* SPDX-License-Identifier: MIT */
/* The entry point of a live run: checks the prerequisites, creates the result directory and the control
 * socket, and executes the run on the host kernel or in a User-Mode Linux guest. */
#pragma once

#include "live/environment/trust.h"
#include "live/phases/emulation.h"
#include "report/grades.h"

struct gn_dispatcher;
struct gn_test_command;
struct gn_tunnels;

struct gn_live_options {
	const struct gn_topology *topology; /* borrowed, like the next three */
	const char *output;		    /* result directory; NULL for the default */
	const char *kernel;		    /* as for gn_environment_plan() */
	const char *shaper;		    /* "netem", "user" or "auto"; NULL means "auto" */
	struct gn_result_options wanted;    /* final output; .quiet also suppresses the progress line */
	bool trust; /* allow programs to run as the system users that the topology names */
	enum gn_listening listening;
	struct gn_test_command *test; /* with its guard started; or NULL */
	bool writes_junit;	      /* into the result directory, if there are checks */
	const char *junit;	      /* a file that gets the JUnit report in any case, or NULL */
	FILE *notify;		      /* from gn_fork_run_and_view(), or NULL; the run takes ownership */
	/* receives the last output line of a program that fails at startup; or NULL */
	struct gn_err *last_line;
	const char *keep_data; /* "always", "failed" or "never"; NULL means "always" */
	/* Receives the results of the topology's assertions (`checks:`). If NULL, a failed assertion fails
	 * the run. */
	struct gn_grades *grades;
	/* The agents of a distributed run, which have received the topology and its placement; or NULL. */
	struct gn_dispatcher *agents;
	struct gn_run_control *control;	 /* or NULL; a run in the guest kernel ignores it */
	struct gn_replay_options replay; /* only in virtual time, like the next two */
	const char *kernel_release;	 /* as for gn_virtual_kernel_find() */
	const char *trace; /* a file in the result directory that lists the system calls, or NULL */
	const struct gn_inputs *inputs; /* what a replay sees in place of the machine's files, or NULL */
	/* With @agents: called with the result directory once it exists. May be NULL. */
	void (*on_directory)(void *context, const char *path);
	void *context;
};

/*
 * Execute a live run and write its result directory. Return: the exit status for the command, or a
 * negative errno. For any nonzero result, @err holds the cause; for a positive one, the cause has already
 * been shown to the user.
 *
 * A rootless run leaves the process in its user namespace and without a network. A process that executes
 * several runs, or needs the network afterwards, must call this function in a child.
 */
int gn_live_run(const struct gn_live_options *o, struct gn_err *err);

/* Add the derived tables and the results of the checks that need them to the run.db in @dir. */
int gn_run_conclude(const struct gn_topology *t, const char *dir, struct gn_err *err);

/*
 * Prepare this machine for a live run of @t: check that the required packages are installed, choose
 * the kernel and the shaper (stored in @ret), and raise resource limits. @kernel and @shaper are the values
 * of --kernel and --shaper. Return: 0, or a negative errno if this machine cannot run the topology.
 */
int gn_live_prepare(const struct gn_topology *t, const char *kernel, const char *shaper,
		    struct gn_environment *ret, struct gn_err *err);

/* Execute a live run from inside the User-Mode Linux guest kernel, where gossipnet is the init process.
 * Return: 0, or a negative errno with a message in @err. */
int gn_live_run_as_guest(struct gn_err *err);

struct gn_agent_options {
	const struct gn_topology *topology; /* with its placement; all borrowed */
	const char *dir; /* an empty directory for the files of the nodes, as an absolute path */
	struct gn_dispatcher *coordinator;
	struct gn_tunnels *tunnels; /* with their peers, but not yet measured */
	bool trust;
};

/* Build and run this machine's nodes of a distributed run. Every error is sent to the coordinator. Like
 * gn_live_run(), this function may leave the process in a user namespace. Return: 0 or a negative errno. */
int gn_live_run_as_agent(const struct gn_agent_options *o, struct gn_err *err);
