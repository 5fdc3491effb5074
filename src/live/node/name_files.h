/* SPDX-License-Identifier: MIT */
/* Gives a node its names: sets its host name, and generates and mounts its /etc/hosts, hostname,
 * machine-id, resolv.conf, host.conf and nsswitch.conf. */
#pragma once

#include <limits.h>

#include "topo/topology.h"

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

/* Set the host name of @node and mount its files. gn_enter() does so; repeat it after covering /etc. */
int gn_hosts_mount(int hosts, const char *node, struct gn_err *err);
