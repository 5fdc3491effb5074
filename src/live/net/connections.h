/* SPDX-License-Identifier: MIT */
/*
 * Ends the TCP connections of a node from outside, either with a reset or without a trace. Listening sockets
 * and the nodes of other machines are not affected.
 */
#pragma once

#include "live/net/network.h"

struct gn_connection_filter {
	const uint32_t *peers; /* node IDs; without any, all other nodes */
	uint32_t n_peers;
	uint16_t port; /* at either end; 0 for all ports */
};

struct gn_reset_counts {
	uint32_t reset;
	/* Connections that survive. Without CONFIG_INET_DIAG_DESTROY, a process must have accepted them. */
	uint32_t out_of_reach;
};

/* Reset the established connections of @node that pass @filter, so that both ends see an error. */
int gn_connections_reset(const struct gn_network *net, uint32_t node,
			 const struct gn_connection_filter *filter, struct gn_reset_counts *ret,
			 struct gn_err *err);

/*
 * Remove all connections of @node, including those that no process owns any more, without sending a packet to
 * another node. Connections within the node remain while both ends are open. Sockets in TIME-WAIT can be many
 * and send nothing by themselves, so they are removed only if @time_wait is set. The node's links must be
 * down, and its processes should not run.
 */
int gn_connections_forget(const struct gn_network *net, uint32_t node, bool time_wait, struct gn_err *err);
