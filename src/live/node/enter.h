/* SPDX-License-Identifier: MIT */
/* The steps of executing a command in a node: finding the node by its name, entering its namespaces, and
 * the exec itself. */
#pragma once

#include "live/node/name_files.h"

/* Path of the Unix socket through which a user's program reaches the node API, gossipnet-api(7). */
#define GN_API_SOCKET "/run/gossipnet.sock"

/* The environment variable that gives a user's program the path of the node API socket. */
#define GN_API_VARIABLE "GOSSIPNET_SOCKET"

/* Look up the node @name. Return: 0, or -ENOENT with a message that suggests the closest name. */
int gn_node_find(const struct gn_topology *t, const char *name, uint32_t *ret, struct gn_err *err);

struct gn_enter {
	int netns;	  /* borrowed */
	const char *node; /* the name of the node */
	/* Borrowed descriptor: the memfd from gn_hosts_open(), or -1 for no name resolution. For
	 * gn_sandbox_join(), it may also be the mount namespace of the node's program. */
	int hosts;
	bool shares_pids; /* a command of `gossipnet exec` joins the PID namespace of the node's program */
	bool is_debugger; /* the node's clock and disk faults spare that command */
};

/**
 * gn_enter() - move this process into a node. Meant for a process that will exec.
 *
 * The process gets its own mount and UTS namespaces, in which /sys shows the node's interfaces and
 * /etc/hosts is the generated file. It needs all capabilities in the user namespace of the network.
 */
int gn_enter(const struct gn_enter *e, struct gn_err *err);

/* Like gn_enter(), but keep the host name and the files in /etc. */
int gn_enter_namespaces(const struct gn_enter *e, struct gn_err *err);

/* POSIX, Shell Command Language, 2.8.2 */
enum { GN_STATUS_NOT_EXECUTABLE = 126, GN_STATUS_NOT_FOUND = 127 };

/* Execute @command with default signal handling, by execvp() or a function like it. Return (only on failure,
 * with a message in @err): the shell's exit status, 127 if the command was not found and 126 otherwise. */
int gn_enter_exec(char *const command[], int (*execute)(const char *, char *const[]), struct gn_err *err);
