/* SPDX-License-Identifier: MIT */
/*
 * `gossipnet exec` for a network on the host kernel. The command runs inside the node as a child of the
 * client, in the client's process group and on its terminal.
 *
 * No process may outlive the run, because it would keep the namespace alive. A detached guard process
 * waits for the run to end, for whatever reason, and then terminates everything that is still inside the
 * node, including background processes of the command.
 */
#pragma once

#include "live/node/enter.h"

struct gn_exec_local {
	struct gn_enter node; /* its file descriptors are borrowed */
	bool is_container;    /* .node.hosts is the stage of a container */
	char *const *command;
	int run; /* file descriptor that becomes readable when the run ends; borrowed */
	/* Called in the node before a command outside a container is executed; or NULL. */
	int (*prepare)(const void *context, struct gn_err *err);
	const void *context;
};

/* Run the command and wait for it. Return: as gn_exec(); with -EPIPE, the command was terminated. */
int gn_exec_local(const struct gn_exec_local *x, struct gn_err *err);

/* Send SIGHUP to all processes in the network namespace @netns, and kill those that do not exit soon. */
void gn_exec_clear_node(int netns);
