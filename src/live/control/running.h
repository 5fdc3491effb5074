/* SPDX-License-Identifier: MIT */
/* The client API for running networks: list them, run commands in their nodes, and inject faults. It uses
 * the control socket described in live/control/control.h. */
#pragma once

#include "live/channel/channel.h"

/* The variables that give a test command the result directory and the control socket of its run. */
#define GN_RUN_VARIABLE	    "GOSSIPNET_RUN"
#define GN_CONTROL_VARIABLE "GOSSIPNET_CONTROL"

struct gn_running {
	char socket[32]; /* abstract socket name, without the leading NUL byte */
	int pid;	 /* from the socket name; may belong to another PID namespace */
	bool untrusted;	 /* the caller is root and another user owns the network; its strings are sanitized */
	char *name, *dir, *phase;
	char *ports; /* lines that describe the published ports, not sanitized; or NULL */
	bool guest;
	uint32_t nodes;
	uint32_t machines; /* of a distributed run; otherwise 0 */
	gn_dur elapsed;	   /* time since the main process started */
};

/**
 * gn_running_list() - list the emulated networks that are running on this machine.
 * @ret: an array, oldest run first, which the caller releases with gn_running_free().
 *
 * A network that does not reply within a second is listed with the name "?" and the phase "busy". Root
 * waits at most one second in total for the networks of other users. Any other caller does not query the
 * networks of other users, and lists them with the phase "foreign".
 */
int gn_running_list(struct gn_running **ret, size_t *ret_n, struct gn_err *err);
void gn_running_free(struct gn_running *runs, size_t n);

/**
 * gn_exec() - run a command inside a node, on this process's standard streams, and wait for it.
 * @run: the running network, named by its result directory, its run.db or its topology name.
 *
 * Return: the command's exit status; 128 + n if signal n killed it; 126 or 127 if it cannot be executed,
 * after printing the error; -EPIPE if the run has ended; or another negative errno, but never -EINVAL.
 */
int gn_exec(const char *run, const char *node, char *const *command, struct gn_err *err);

struct gn_node_names {
	char **names; /* owned */
	size_t n, cap;
};

/* Resolve @words, a comma-separated list of node and group names or "all", to node names. Return: 0, or
 * -ENOENT or another negative errno with a message in @err. */
int gn_exec_nodes(const char *run, const char *words, struct gn_node_names *ret, struct gn_err *err);
void gn_node_names_done(struct gn_node_names *names);

/* Run a command in several nodes concurrently, and prefix each output line with the node name. Return: the
 * highest exit status, or a negative errno. */
int gn_exec_many(const char *run, const struct gn_node_names *nodes, char *const *command,
		 struct gn_err *err);

/*
 * Make the running network @run inject a fault, change a link or publish an event, now or as soon as the
 * run has started. @words holds the @n command-line arguments, starting with "fault", "set" or "publish".
 * @ret receives the time at which the action took effect, and the nodes that were chosen. Return: 0;
 * -EINVAL if the action is invalid; or another negative errno if it cannot be executed.
 */
int gn_act(const char *run, char **words, int n, struct gn_acted *ret, struct gn_err *err);
/* Like gn_act(), for the YAML text of a schedule entry. */
int gn_act_entry(const char *run, const char *entry, struct gn_acted *ret, struct gn_err *err);

/* Make a running network execute the schedule entry @entry (YAML text), using the existing connection @c
 * from gn_running_connect(). Return: the same as gn_act(), or -EINPROGRESS if the run has not started. */
int gn_act_over(struct gn_channel *c, const char *entry, struct gn_acted *ret, struct gn_err *err);
