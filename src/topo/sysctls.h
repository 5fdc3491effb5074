/* SPDX-License-Identifier: MIT */
/* The kernel settings that a node's key `sysctl:` changes. */
#ifndef GN_TOPO_SYSCTLS_H
#define GN_TOPO_SYSCTLS_H

#include <stdbool.h>
#include <stdint.h>

#define GN_SYSCTL_CONGESTION_CONTROL "net/ipv4/tcp_congestion_control"
/* The simulator applies these two to streams. */
#define GN_SYSCTL_SLOW_START_AFTER_IDLE "net/ipv4/tcp_slow_start_after_idle"
#define GN_SYSCTL_TCP_WMEM		"net/ipv4/tcp_wmem"

/* One entry of a node's list, which ends with an entry whose name is NULL. */
struct gn_sysctl {
	const char *name; /* as written in the topology file */
	const char *path; /* relative to /proc/sys */
	const char *value;
	bool is_ipc; /* belongs to the IPC namespace, and not to the network namespace */
};

struct gn_planning;
struct gn_raw_node;

/* Check the key `sysctl:` of the entry @n, and store its list in *@ret. Without the key, *@ret is unchanged.
 * Return: 0 or -ENOMEM. */
int gn_planning_sysctls(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_sysctl **ret);

/* Return the value that @list, which may be NULL, sets for @path; or NULL. */
const char *gn_sysctl_value(const struct gn_sysctl *list, const char *path);
/* Return the number at @index in that value, or @otherwise if there is none. */
uint64_t gn_sysctl_number(const struct gn_sysctl *list, const char *path, uint32_t index, uint64_t otherwise);

/* Return whether a simulation acts on all sysctls of the topology. */
bool gn_sysctls_are_simulated(const struct gn_planning *p);

#endif
