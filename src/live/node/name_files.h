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

/* The files that gn_hosts_mount() may replace. NULL ends the list. */
extern const char *const gn_name_file_paths[];

/*
 * If the machine renames or deletes a file, Linux detaches the mounts on that file in all other namespaces.
 * A node's mounts in /etc therefore need mount points of their own, which a cover of that directory provides.
 */
enum gn_etc_cover {
	GN_ETC_UNCOVERED, /* /etc stays writable */
	GN_ETC_MIRROR,	  /* its existing files and its subdirectories stay writable */
	GN_ETC_OVERLAY,	  /* read-only and much faster; a mirror takes its place where it cannot work */
};

/* Set the host name of @node, cover /etc, and mount the node's files there. */
int gn_hosts_mount(int hosts, const char *node, enum gn_etc_cover cover, struct gn_err *err);

/* Attach the detached mount @tree at the file @path, after gn_hosts_mount(). Below a covered /etc, the mount
 * survives the replacement of the machine's file. Return: 0 or -errno, which is @tree if that is negative. */
int gn_mount_over_file(int tree, const char *path);
