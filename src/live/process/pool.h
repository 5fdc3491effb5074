/* SPDX-License-Identifier: MIT */
/*
 * The main process's side of the shared gossip processes (`gossip.processes: shared`), which
 * live/node/gossip/shared_process.h describes. The pool chooses the nodes of each process, starts the
 * processes and their socket server, and turns the signals of faults into orders.
 *
 * A node keeps a process of its own if it runs a program, or if the schedule may limit its CPU time or
 * memory.
 */
#pragma once

#include "live/node/gossip/shared_process.h"

struct gn_gossip_pool;

/* Return the pool of this machine's nodes, or NULL if none shares a process. @common is borrowed. */
struct gn_gossip_pool *gn_gossip_pool_new(struct gn_gossip_common *common,
					  const struct gn_environment *environment);

/* Kill and reap the processes that remain. @pool may be NULL. */
void gn_gossip_pool_free(struct gn_gossip_pool *pool);

/* Return the number of nodes in the shared process of @node, or 0 if it has none. @pool may be NULL. */
uint32_t gn_gossip_pool_size_of(const struct gn_gossip_pool *pool, uint32_t node);

/* Return the PID of the shared process of @node, or 0 if that process has exited. */
pid_t gn_gossip_pool_pid_of(const struct gn_gossip_pool *pool, uint32_t node);

/* Start the processes, and call @on_spawn for each. They report their nodes as ready on @ready_fd. */
int gn_gossip_pool_spawn(struct gn_gossip_pool *pool, int ready_fd,
			 void (*on_spawn)(void *context, pid_t pid), void *context, struct gn_err *err);

/* Start @node for the first time, in the namespace @netns. Call this for the nodes in ascending order.
 * Return: 0; -EAGAIN if the socket server is behind; or another -errno. */
int gn_gossip_pool_add(struct gn_gossip_pool *pool, uint32_t node, int netns);

/* Give @node an order. Repeating its last one has no effect. */
void gn_gossip_pool_order(struct gn_gossip_pool *pool, uint32_t node, uint32_t generation,
			  enum gn_ordered_state state);

/* Return whether @generation of @node has ended, because of an order or a failure. */
bool gn_gossip_pool_has_ended(const struct gn_gossip_pool *pool, uint32_t node, uint32_t generation);

/* Return whether a node may have ended since the last call. */
bool gn_gossip_pool_has_news(struct gn_gossip_pool *pool);

/* Return the node that the shared process of @node is executing, or was when it exited; otherwise its first
 * node. That node is to blame if the process crashes or hangs. */
uint32_t gn_gossip_pool_culprit(const struct gn_gossip_pool *pool, uint32_t node);

/* Record that the child @pid has exited. Return: a node of that process if it is a shared one, or GN_NONE. */
uint32_t gn_gossip_pool_record_exit(struct gn_gossip_pool *pool, pid_t pid);

/* Send @signal to all shared processes. */
void gn_gossip_pool_signal(const struct gn_gossip_pool *pool, int signal);
