/* SPDX-License-Identifier: MIT */
/* The built-in name server (see topo/dns.h): one unprivileged process with a UDP and a TCP socket at
 * 127.0.0.11 in the namespace of each local host. It never sends a query of its own. */
#pragma once

#include <sys/types.h>

#include "live/net/network.h"

enum { GN_DNS_FILES_PER_NODE = 3 }; /* descriptors: two sockets, and one connection on average */

/*
 * Start the server and wait until it listens in all nodes. @ret_fd receives a descriptor, owned by the
 * caller, that becomes readable if the server exits. Return: the PID of the server, which the caller kills
 * and reaps, or -Exxx.
 */
pid_t gn_dns_server_start(const struct gn_network *net, int *ret_fd, struct gn_err *err);
