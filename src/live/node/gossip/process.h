/* SPDX-License-Identifier: MIT */
/* The gossip process: runs the protocol of one node in that node's network namespace, or those of many nodes
 * (shared_process.h). parent.c controls it. */
#pragma once

#include "live/node/gossip/loop.h"
#include "live/node/process.h"

#define GN_SIGNAL_ORDERS SIGUSR1 /* tells a shared process that it has new orders */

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

/* ---- the steps that all gossip processes take, in this order; those with @err return 0 or -Exxx ---- */

/* Do the setup that is the same for every node, and create c->loop, unless that exists. */
int gn_gossip_set_up(struct gn_gossip_common *c, uint32_t n_members, struct gn_err *err);

/* Fill in the addresses and the signalfd of @config, and open c->loop with it. */
int gn_gossip_open_loop(struct gn_gossip_common *c, struct gn_loop_config *config, struct gn_err *err);

/* Create the sockets of @m; bind them, which makes the node reachable; close them, also after a failure. */
int gn_member_open(const struct gn_gossip_common *c, struct gn_loop_member *m, struct gn_err *err);
int gn_member_bind(const struct gn_topology *t, struct gn_loop_member *m, struct gn_err *err);
void gn_member_close(struct gn_loop_member *m);

/* Report one ready node on @fd, unless that is -1. */
int gn_gossip_notify_ready(int fd, struct gn_err *err);

/* Wait until the run has a start time, and return that time. A process that was forked in advance for a
 * restart also waits for that restart. */
gn_time gn_gossip_await_go(const struct gn_control *control, const struct gn_loop_member *members,
			   uint32_t n);

void gn_gossip_store_failure(struct gn_slice *slice, const struct gn_err *err);
