/* SPDX-License-Identifier: MIT */
/* Applies the sysctls of individual nodes to their network namespaces and to new IPC namespaces, and
 * reports where the kernel denies a node a setting, such as its congestion control. The defaults of all
 * nodes are in live/netlink/namespace.c. */
#pragma once

#include "live/net/network.h"

/* Apply the key `sysctl:` of @n to the caller's IPC namespace if @ipc is set, and otherwise to its network
 * namespace. The caller must be in the node's namespace of that type. */
int gn_sysctls_apply(const struct gn_node *n, bool ipc, struct gn_err *err);

/* Move the caller into a new IPC namespace with the sysctls of @n. If there are any, a caller other than root
 * also moves into a nested user namespace, as user 0. */
int gn_sysctls_new_ipc_namespace(const struct gn_node *n, struct gn_err *err);

/* Let every user ping and bind to any port in the caller's network namespace, which is that of @n, unless its
 * key `sysctl:` says otherwise. */
void gn_sysctls_allow_unprivileged(const struct gn_node *n);

/* Return whether a node has used TCP with another congestion control than the default, although its key
 * `sysctl:` does not ask for one. If so, @ret_warning receives the explanation. */
bool gn_sysctls_tcp_differed(const struct gn_network *net, struct gn_err *ret_warning);
