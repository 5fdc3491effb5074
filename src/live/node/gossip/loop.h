/* SPDX-License-Identifier: MIT */
/*
 * The event loop of a gossip process. It drives the protocol instances of one or many members with messages
 * and timers. Each member has its own sockets, state, random numbers and records, and the members take turns.
 *
 * System calls dominate the cost, so the loop minimizes them. An idle loop makes none, a round costs
 * sendmmsg(), an incoming batch costs recvmmsg(), and one wait serves all members that are ready. For this
 * reason the loop does not use util/loop.h, where each deadline would cost a further system call.
 */
#pragma once

#include "live/node/gossip/streams.h"
#include "live/node/gossip/tcp.h"
#include "live/node/ipc_socket.h"

struct gn_loop;

struct gn_loop_member {
	/* The owner sets these. It opens the sockets before gn_loop_begin(), and closes them after
	 * gn_loop_end(), which closes the streams. */
	uint32_t index, generation; /* among the gossip members; the number of restarts */
	struct gn_slice *slice;
	int socket;
	struct gn_ipc *ipc;	    /* IPC socket for programs, or NULL */
	struct gn_tcp *tcp;	    /* NULL: all messages are sent as datagrams */
	struct gn_streams *streams; /* NULL unless gn_cluster.streams is set */
	/* Unless @order is NULL, the loop suspends the member when *@order differs from @obeyed. It then sets
	 * @obeyed to GN_NONE. */
	const _Atomic uint32_t *order;
	uint32_t obeyed;

	/* The loop sets the rest. */
	uint32_t position; /* in the heap of timers, or GN_NONE while the member gets no turns */
	void *state;	   /* the head, then the body at 16-byte alignment */
	uint8_t *known;	   /* per event: whether it was delivered */
	uint8_t *beliefs;  /* per member: the belief as enum gn_state + 1, or 0 for the initial belief */
	struct gn_random random;
	uint32_t next_event; /* next event that originates here, or topology->n_events */
	gn_time deadline, drops_polled;
	uint64_t drops_before; /* socket drops before the last restart */
};

/* What the loop needs from its process. The pointers are borrowed. */
struct gn_loop_config {
	const struct gn_addresses *addresses;
	const struct gn_node_mapping *memory; /* its slice is not used */
	int signals;			      /* the loop returns when this descriptor is readable */
	/* Unless NULL, this names the member whose protocol is executing, and is GN_NONE during a wait. */
	_Atomic uint32_t *current;
	/* Waking a process costs as much CPU time as several datagrams do. A loop that has more than one turn
	 * per this interval therefore sleeps for the interval instead of until its next input. The recorded
	 * arrival of a datagram is the kernel's timestamp, which that wait does not change. 0: never. */
	gn_dur batch_interval;
};

/* Create the event loop for @n members of @t, and allocate all the memory that it needs. A process can
 * inherit a copy across fork(). Return: 0; -EINVAL if the protocol rejects its configuration; -ENOMEM. */
int gn_loop_new(const struct gn_topology *t, uint32_t n, struct gn_loop **ret, struct gn_err *err);
void gn_loop_free(struct gn_loop *l);

/* Return the array of the members. */
struct gn_loop_member *gn_loop_members(struct gn_loop *l);

/* Call this once, in the process that runs the loop and before it drops its privileges. */
int gn_loop_open(struct gn_loop *l, const struct gn_loop_config *config, struct gn_err *err);

/* Prepare the first start of @m, whose index and slice are set, so that its first steps are on time. */
void gn_loop_warm_up(struct gn_loop *l, struct gn_loop_member *m);

/* Set time zero (CLOCK_MONOTONIC), which may be in the future, before the first member begins. */
void gn_loop_set_start(struct gn_loop *l, gn_time start);

/* Start the protocol of @m with an empty state. Return: 0, or -Exxx if the member has failed. */
int gn_loop_begin(struct gn_loop *l, struct gn_loop_member *m, struct gn_err *err);

/* Stop and resume the turns of @m, whose sockets keep receiving. Repeating a call has no effect. */
void gn_loop_suspend(struct gn_loop *l, struct gn_loop_member *m);
int gn_loop_resume(struct gn_loop *l, struct gn_loop_member *m, struct gn_err *err);

/* End the protocol of @m. Unless @is_killed, it leaves the cluster if the main process has ordered that.
 * Return: 0, or -Exxx if the member has failed in that last step. */
int gn_loop_end(struct gn_loop *l, struct gn_loop_member *m, bool is_killed, struct gn_err *err);

/**
 * gn_loop_iterate() - handle a batch of due timers, then wait for inputs, and handle a batch of them.
 * @may_sleep: if false, handle only the inputs that are pending.
 * @ret_failed: receives the member that has failed, or NULL. The other members can continue.
 *
 * Return: 1 if gn_loop_config.signals is readable; otherwise 0 or -Exxx.
 */
int gn_loop_iterate(struct gn_loop *l, bool may_sleep, struct gn_loop_member **ret_failed,
		    struct gn_err *err);

/* Run the only member from its beginning to its end, which comes when gn_loop_config.signals is readable. */
int gn_loop_run(struct gn_loop *l, gn_time start, struct gn_err *err);
