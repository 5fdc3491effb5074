/* SPDX-License-Identifier: MIT */
/* The state of a gossip process's event loop, shared by the source files that implement loop.h. */
#ifndef GN_LIVE_NODE_GOSSIP_LOOP_STATE_H
#define GN_LIVE_NODE_GOSSIP_LOOP_STATE_H

#include <netinet/in.h>
#include <sys/socket.h>

#include "topo/machines/protocol_clock.h"
#include "live/node/gossip/loop.h"

/* Maximum datagrams per receive call. Timers are checked between batches, so a flood cannot starve them. */
#define RECEIVE_BATCH 32
/* Maximum datagrams per send call. A protocol step that sends more is flushed in several batches. */
#define SEND_BATCH 32

typedef uint8_t room[GN_DATAGRAM_MAX + 1]; /* the extra byte detects oversized datagrams */

struct batch {
	struct mmsghdr message[RECEIVE_BATCH];
	struct iovec part[RECEIVE_BATCH];
	struct sockaddr_in address[RECEIVE_BATCH];
	room *data; /* one buffer per message */
};

/* Buffer for the only control message that is requested: the kernel's receive timestamp. */
union control {
	struct cmsghdr header; /* for alignment */
	uint8_t space[CMSG_SPACE(sizeof(struct timespec))];
};

/* Data from a program that is about to be sent. The protocol's next datagram to the same member is
 * piggybacked on it. */
struct piggyback {
	uint32_t to;
	const uint8_t *data;
	size_t size;
	bool pending; /* the data has not been sent yet */
};

struct gn_loop {
	struct gn_loop_config config;
	const struct gn_topology *topology;
	struct gn_counters *counters;
	const struct gn_protocol *protocol;
	struct gn_cluster cluster;
	void *shared, *state; /* state: the head, then the body at 16-byte alignment */
	void *body;
	size_t state_size;
	struct gn_output output;
	struct gn_tcp_callbacks tcp;
	struct gn_stream_callbacks stream_callbacks;
	const struct gn_stream_frame *frame; /* the stream message that is the current input, or NULL */
	bool over_tcp;			     /* the current input arrived on a TCP connection */
	struct gn_random random;
	/* The current protocol step. The protocol is untrusted, so its outputs are validated before they
	 * are executed. */
	const struct gn_input *input;
	uint32_t n_sent;
	uint64_t n_outputs;
	const char *violation; /* the protocol's first API violation, or NULL */
	int failure;	       /* -Exxx if an output could not be executed, which ends the process */
	struct gn_err *err;    /* receives the message for @failure */
	uint8_t *known;	       /* per event: whether it was delivered */
	bool has_membership;
	uint8_t *beliefs; /* per member: the belief as enum gn_state + 1, or 0 for the initial belief */
	/* Beliefs changed by the current step. The node's program is notified after the datagrams are
	 * sent. */
	struct gn_belief changes[GN_IPC_DATA_MAX / sizeof(struct gn_belief)];
	unsigned n_changes;
	gn_time start, now, deadline, drops_polled;
	bool early;	       /* the start time may still be in the future */
	uint64_t drops_before; /* socket drops before the last restart */
	gn_time arrived;       /* when the current input reached the node's kernel */
	gn_dur realtime_ahead; /* gn_realtime_offset() */
	uint32_t next_event;   /* next event that originates here, or topology->n_events */
	unsigned n_queued;
	struct piggyback piggyback;
	struct batch in, out;
	union control control[RECEIVE_BATCH];
};

_Static_assert(SEND_BATCH <= RECEIVE_BATCH, "both use struct batch");

static inline void gn_loop_read_clock(struct gn_loop *l)
{
	l->now = gn_now();
}

/* Return when the schedule last resumed this node, or 0 if it was never paused. Inputs that arrived or
 * became due during the pause count as arriving at that time. */
static inline gn_time gn_loop_resumed(const struct gn_loop *l)
{
	return atomic_load_explicit(&l->config.own->slice->orders.resumed, memory_order_relaxed);
}

/* After the end of the run, datagrams in flight are still counted, so that sent and received totals can be
 * compared. */
static inline bool gn_loop_is_quiet(const struct gn_loop *l)
{
	return atomic_load_explicit(&l->config.own->control->quiet, memory_order_relaxed);
}

/* Return whether the node was ordered to leave, possibly while paused. It then publishes no more events. */
static inline bool gn_loop_is_leaving(const struct gn_loop *l)
{
	return atomic_load_explicit(&l->config.own->slice->orders.leave, memory_order_relaxed);
}

/* ---- loop.c: timers and waiting ---- */

/* Return the first event from index @first on that originates at this node. */
uint32_t gn_loop_next_local_event(const struct gn_loop *l, uint32_t first);
/* Record how long an input that has been pending since @since waited. The longest wait reveals a stopped
 * or starved process. Scheduled pauses and the time after the end of the run do not count. */
void gn_loop_count_wait(struct gn_loop *l, gn_time since);
/* Exercise each code path of a run once: the start, a round, and a received datagram. */
void gn_loop_exercise(struct gn_loop *l);

/* ---- loop_step.c: a protocol step and its outputs ---- */

void gn_loop_init_output(struct gn_loop *l);
/* Pass @in to the protocol at the time @l->now, and execute its outputs. Return: the result of step(). */
int gn_loop_feed(struct gn_loop *l, struct gn_input *in);
/* Send the messages that the protocol has produced since the last call. */
void gn_loop_flush(struct gn_loop *l);
/* Send the pending program data together with @gossip. Return: false if both do not fit in one datagram. */
bool gn_loop_send_piggyback(struct gn_loop *l, const uint8_t *gossip, size_t size);
/*
 * Sleep until the run starts. A node takes its first protocol step early and usually sleeps through the
 * start, because thousands of simultaneous wakeups would delay the first timers. Call this before any
 * externally visible action.
 */
void gn_loop_await_start(struct gn_loop *l);

/* ---- loop_receive.c: inputs from the network and from programs ---- */

void gn_loop_init_callbacks(struct gn_loop *l);
/* Handle one batch of datagrams from the gossip socket. Return: 0 or -Exxx. */
int gn_loop_receive(struct gn_loop *l, struct gn_err *err);
/* Handle one batch of datagrams from the IPC socket. */
void gn_loop_receive_ipc(struct gn_loop *l);

#endif
