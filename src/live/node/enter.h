/* SPDX-License-Identifier: MIT */
/* Moving a process into a node: the node's network namespace, its host name, and name resolution for the
 * other nodes. */
#ifndef GN_LIVE_NODE_ENTER_H
#define GN_LIVE_NODE_ENTER_H

#include <limits.h>

#include "topo/topology.h"

/* Path of the Unix socket through which a user's program reaches the node API, gossipnet-api(7). */
#define GN_API_SOCKET "/run/gossipnet.sock"

/* The environment variable that gives a user's program the path of the node API socket. */
#define GN_API_VARIABLE "GOSSIPNET_SOCKET"

/* Create a memfd with the names and addresses of all hosts and routers, for gn_name_files_read(). */
int gn_hosts_open(const struct gn_topology *t, int *ret, struct gn_err *err);

/* The host name of a node, and the texts of its files in /etc that concern names. */
struct gn_name_files {
	char host_name[HOST_NAME_MAX + 1], domain_name[HOST_NAME_MAX + 1]; /* the domain may be empty */
	char *hostname, *hosts, *resolv_conf, *host_conf;
	bool has_server; /* resolv.conf names a name server of the topology */
};

/* Generate the files of the node named @node from @hosts, a descriptor from gn_hosts_open(). The caller must
 * be in the node's network namespace, and calls gn_name_files_done() even after a failure. */
int gn_name_files_read(int hosts, const char *node, struct gn_name_files *ret, struct gn_err *err);
void gn_name_files_done(struct gn_name_files *f);
/* Set the host and domain names in the caller's UTS namespace. Return: 0 or -errno. */
int gn_name_files_set_host(const struct gn_name_files *f);

/* Look up the node @name. Return: 0, or -ENOENT with a message that suggests the closest name. */
int gn_node_find(const struct gn_topology *t, const char *name, uint32_t *ret, struct gn_err *err);

struct gn_enter {
	int netns;	  /* borrowed */
	const char *node; /* the name of the node */
	/* Borrowed descriptor: the memfd from gn_hosts_open(), or -1 for no name resolution. For
	 * gn_sandbox_join(), it may also be the mount namespace of the node's program. */
	int hosts;
	bool shares_pids; /* a command of `gossipnet exec` joins the PID namespace of the node's program */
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

/*
 * Set the host name of the node named @node, and mount its files from gn_name_files_read() in this mount
 * namespace. gn_enter() calls this; call it again after mounting over /etc.
 */
int gn_hosts_mount(int hosts, const char *node, struct gn_err *err);

/* Execute @command with default signal handling, by execvp() or a function like it. Return (only on failure,
 * with a message in @err): the shell's exit status, 127 if the command was not found and 126 otherwise. */
int gn_enter_exec(char *const command[], int (*execute)(const char *, char *const[]), struct gn_err *err);

#endif
