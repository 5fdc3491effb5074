/* SPDX-License-Identifier: MIT */
/* The event loop of a gossip process. It drives one protocol instance with messages and timers. */
#pragma once

#include "live/node/gossip/streams.h"
#include "live/node/gossip/tcp.h"
#include "live/node/ipc_socket.h"

struct gn_loop;

/* What distinguishes one gossip process from the others. The pointers are borrowed. */
struct gn_loop_config {
	/* The node's index among the gossip members, and the number of times that it has been restarted. */
	uint32_t member, generation;
	const struct gn_addresses *addresses;
	const struct gn_node_mapping *own;
	int socket;
	int stop_fd;	    /* the loop ends when this becomes readable */
	struct gn_ipc *ipc; /* IPC socket for programs, or NULL */
	struct gn_tcp *tcp; /* NULL: all messages are sent as datagrams */
	/* NULL unless gn_cluster.streams is set. gn_loop_run() closes the streams when the run ends. */
	struct gn_streams *streams;
};

/* Create the event loop for the gossip processes of @t, and allocate all the memory that it needs. Each
 * process can inherit a copy across fork(). Return: 0; -EINVAL if the gossip protocol rejects its
 * configuration; -ENOMEM. */
int gn_loop_new(const struct gn_topology *t, struct gn_loop **ret, struct gn_err *err);

/* Make @l the event loop of one member. Call this once, before gn_loop_run(). */
void gn_loop_attach(struct gn_loop *l, const struct gn_loop_config *config);
struct gn_loop *gn_loop_free(struct gn_loop *l);

static inline void gn_loop_free_p(struct gn_loop **l)
{
	gn_loop_free(*l);
}

/* Run the gossip protocol from the time @start (CLOCK_MONOTONIC, may be in the future) until the
 * descriptor gn_loop_config.stop_fd becomes readable. */
int gn_loop_run(struct gn_loop *l, gn_time start, struct gn_err *err);
