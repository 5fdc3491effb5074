/* SPDX-License-Identifier: MIT */
/* The gossip process: runs one protocol instance in its node's network namespace. parent.c controls it. */
#pragma once

#include "live/node/addresses.h"
#include "live/node/process.h"
#include "live/node/shared.h"

extern const struct gn_process_type gn_gossip_process;

/* State that all gossip processes inherit from their parent. */
struct gn_gossip_common {
	const struct gn_topology *topology; /* borrowed */
	/* Shared memory, owned by the caller. The gossip members' regions come first in it. */
	struct gn_shared shared;
	gn_dur realtime_ahead; /* offset of CLOCK_REALTIME from CLOCK_MONOTONIC */
	/* The fork server sets the next four members, or a restarted process does so itself. The loop is
	 * set last, and is never freed, because exiting is faster. */
	bool uses_tcp, has_streams;
	struct gn_addresses addresses;
	struct gn_loop *loop;
	struct gn_tcp *tcp; /* only in a gossip process; NULL if the protocol uses only UDP */
};

/**
 * gn_gossip_main() - main function of a gossip process, called in the child right after fork().
 * @common: a struct gn_gossip_common.
 *
 * Close all unneeded file descriptors, enter the network namespace, bind the sockets, drop all privileges
 * and report readiness. Then wait for the parent's start signal in shared memory, and run the protocol
 * until SIGTERM. The process dies with its parent. On failure, the error message is left in shared memory
 * (gn_counters.failure).
 *
 * Return: the exit status of the process.
 */
int gn_gossip_main(void *common, const struct gn_node_job *job);

/* Do the setup that all gossip processes can inherit across fork(), because each page that a new
 * process touches costs a page fault. After a failure, each process tries again and reports the error.
 * @common is a struct gn_gossip_common. */
void gn_gossip_prepare(void *common);
