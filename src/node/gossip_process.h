/* SPDX-License-Identifier: MIT */
/* The gossip process: runs one protocol instance over UDP in its node's network namespace. */
#ifndef GN_NODE_GOSSIP_PROCESS_H
#define GN_NODE_GOSSIP_PROCESS_H

#include "node/addresses.h"
#include "node/process.h"
#include "node/shared.h"

extern const struct gn_process_type gn_gossip_process;

/* What it has in common with the others and with its parent. */
struct gn_gossip_common {
	const struct gn_topology *topology; /* borrowed */
	struct gn_shared shared;	    /* a slice for each member, and more; the caller's */
	gn_dur realtime_ahead;		    /* gn_realtime_ahead() */
	bool prepared; /* this process, or the one that has forked it; then the next one is there */
	struct gn_addresses addresses;
	struct gn_loop *loop; /* in a node; it goes with the process, which is faster than to free it */
};

/* Of gn_process_type. */
void gn_gossip_prepare(void *common);

/**
 * gn_gossip_live() - the life of a gossip process, called in the child right after fork().
 * @common: struct gn_gossip_common.
 *
 * Closes every descriptor but its own, enters the namespace, binds its socket, gives up all
 * privileges, says that it is ready, waits for the control page's go, gossips until SIGTERM.
 * Dies with the parent. A failure is left in the slice's counters.failure.
 *
 * Return: the process's exit status.
 */
int gn_gossip_live(void *common, const struct gn_node_job *job);

#endif
