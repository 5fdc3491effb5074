/* SPDX-License-Identifier: MIT */
/*
 * A gossip process that serves many nodes. It has no privileges and lives in an empty network namespace, and
 * the socket server gives it the sockets of its nodes.
 *
 * Signals cannot stop a single node, so the main process writes the state that each node should have into
 * shared memory, and sends GN_SIGNAL_ORDERS. Such an order never blocks the main process. A node takes no
 * step after its order has changed, until the process has brought it into the new state.
 */
#pragma once

#include "live/node/gossip/process.h"

/* An order is GN_ORDER(generation, state). The first is 0. */
enum gn_ordered_state {
	GN_ORDER_KILLED,  /* the node has no sockets */
	GN_ORDER_LEFT,	  /* likewise, after its last step */
	GN_ORDER_STANDBY, /* its sockets are created in advance, but not bound */
	GN_ORDER_RUNNING,
	GN_ORDER_PAUSED,
	GN_ORDER_STATES = 8
};

#define GN_ORDER(generation, state) ((generation)*GN_ORDER_STATES + (state))

/* The memory that a shared process and the main process have in common. */
struct gn_order_table {
	_Atomic uint32_t n_orders; /* counts the changes of all orders */
	/* The shared process writes the next two, and each @ended. Their values are untrusted. */
	_Alignas(64) _Atomic uint32_t n_ended; /* counts the changes of all @ended */
	_Atomic uint32_t current;	       /* see struct gn_loop_config */
	_Alignas(64) struct gn_order_slot {
		_Atomic uint32_t order;
		_Atomic uint32_t ended; /* the number of the node's generations that have ended */
	} slots[];
};

struct gn_shared_process {
	const uint32_t *members; /* ascending; the same index selects the slot in @table */
	uint32_t n;
	struct gn_order_table *table;
	int server;   /* the socket of the socket server */
	int ready_fd; /* as in struct gn_node_job */
	pid_t parent;
	unsigned descriptors;  /* the limit on open files */
	gn_dur batch_interval; /* see struct gn_loop_config */
};

/* The main function of the process, called right after the fork. It runs until SIGTERM. A failure of the
 * whole process is left in gn_counters.failure of the current member, or else of the first.
 * Return: the exit status. */
int gn_shared_process_main(struct gn_gossip_common *c, const struct gn_shared_process *p);
