/* SPDX-License-Identifier: MIT */
/*
 * System calls dominate the cost in the guest kernel, so the loop minimizes them. An idle node makes none,
 * a round costs ppoll() and sendmmsg(), an incoming batch costs ppoll() and recvmmsg(), and a reply costs
 * one sendmmsg(). The clock is read once per input, right before the protocol step, and the step's
 * datagrams are sent right after it. Where supported, the kernel writes the departure time into each
 * datagram (see live/shaper/cut.h).
 *
 * For this reason the loop does not use util/loop.h, where each deadline would cost a third system call
 * and need file descriptors that a gossip process may not open (see gn_privileges_drop()).
 */
#include <poll.h>
#include <signal.h>
#include <string.h>

#include "live/node/gossip/loop_state.h"
#include "live/node/socket.h"

/* Interval for reading the kernel's count of dropped datagrams. */
#define DROPS_INTERVAL GN_SEC

uint32_t gn_loop_next_local_event(const struct gn_loop *l, uint32_t first)
{
	uint32_t self = l->topology->gossip.members[l->config.member], e = first;

	while (e < l->topology->n_events && l->topology->events[e].node != self)
		e++;
	return e;
}

static gn_time next_publish(const struct gn_loop *l)
{
	return l->next_event < l->topology->n_events ? l->start + l->topology->events[l->next_event].at
						     : GN_NEVER;
}

static void publish(struct gn_loop *l)
{
	uint8_t payload[GN_PAYLOAD_MAX];
	const uint32_t length = gn_large_payload_of(l->topology, l->next_event);
	struct gn_input in = {
		.type = GN_PUBLISH,
		.event = l->next_event,
		.data = payload,
		.size = length ? 0 : l->topology->events[l->next_event].size,
		.length = length,
	};

	/* The payload is arbitrary, but must be the same in every run. */
	for (size_t i = 0; i < sizeof(payload); i++)
		payload[i] = (uint8_t)(l->next_event + i);
	l->next_event = gn_loop_next_local_event(l, l->next_event + 1);
	l->arrived = l->now;
	gn_loop_feed(l, &in);
}

void gn_loop_count_wait(struct gn_loop *l, gn_time since)
{
	const gn_time ended = atomic_load_explicit(&l->config.own->control->ended, memory_order_relaxed);
	const gn_time until = ended ? GN_MIN(ended, l->now) : l->now;
	_Atomic uint64_t *longest = &l->counters->stalled;

	if (since > gn_loop_resumed(l) && until > since &&
	    until - since > atomic_load_explicit(longest, memory_order_relaxed))
		atomic_store_explicit(longest, until - since, memory_order_relaxed);
}

static void count_lateness(struct gn_counters *c, gn_dur late)
{
	_Atomic uint32_t *bucket = &c->lateness[gn_lateness_bucket(late)];

	atomic_store_explicit(bucket, atomic_load_explicit(bucket, memory_order_relaxed) + 1,
			      memory_order_relaxed);
	if (late > atomic_load_explicit(&c->lateness_max, memory_order_relaxed))
		atomic_store_explicit(&c->lateness_max, late, memory_order_relaxed);
	gn_counter_add(&c->timers, 1);
}

/* Handle all due timers and events, and leave the current time in @l->now. */
static void run_due(struct gn_loop *l)
{
	gn_loop_read_clock(l);
	if (l->deadline <= l->now) {
		gn_loop_count_wait(l, l->deadline);
		if (l->deadline > gn_loop_resumed(l))
			count_lateness(l->counters, l->now - l->deadline);
		gn_loop_feed(l, &(struct gn_input){ .type = GN_TIMER });
		gn_loop_read_clock(l);
	}
	while (next_publish(l) <= l->now) {
		gn_loop_count_wait(l, next_publish(l));
		publish(l);
		gn_loop_read_clock(l);
	}
}

/* ---- waiting ---- */

static void poll_drops(struct gn_loop *l)
{
	const uint32_t ipc_drops = l->config.ipc ? gn_socket_drops(l->config.ipc->fd) : 0;

	l->drops_polled = l->now;
	atomic_store_explicit(&l->counters->socket_drops,
			      l->drops_before + gn_socket_drops(l->config.socket) + ipc_drops,
			      memory_order_relaxed);
}

/* Sleep until a timer is due or a datagram arrives. Return: 1 to stop, 0 to continue, or a negative errno. */
static int wait_and_receive(struct gn_loop *l, struct gn_err *err)
{
	enum { SOCKET, STOP, IPC, TCP, STREAMS = TCP }; /* no protocol uses both */
	struct pollfd fds[TCP + GN_TCP_FDS_MAX];
	struct gn_streams *streams = l->config.streams;
	gn_time wake = gn_loop_is_quiet(l) || gn_loop_is_leaving(l) ? GN_NEVER
								    : GN_MIN(l->deadline, next_publish(l));
	const unsigned n_tcp = l->config.tcp ? gn_tcp_prepare_poll(l->config.tcp, fds + TCP, &wake) : 0;
	struct timespec left = gn_timespec(wake > l->now ? wake - l->now : 0);

	fds[SOCKET] = (struct pollfd){ .fd = l->config.socket, .events = POLLIN };
	fds[STOP] = (struct pollfd){ .fd = l->config.stop_fd, .events = POLLIN };
	fds[IPC] = (struct pollfd){ .fd = l->config.ipc ? l->config.ipc->fd : -1, .events = POLLIN };
	if (streams)
		fds[STREAMS] = (struct pollfd){ .fd = gn_streams_fd(streams), .events = POLLIN };
	if (ppoll(fds, streams ? STREAMS + 1 : TCP + n_tcp, wake == GN_NEVER ? NULL : &left, NULL) < 0)
		return errno == EINTR ? 0 : gn_fail(err, -errno, "cannot wait for gossip datagrams: %m");
	if (l->early) { /* handle the timers that are due at the start first */
		gn_loop_await_start(l);
		return 0;
	}
	if (fds[STOP].revents)
		return 1;
	if (n_tcp) {
		gn_loop_read_clock(l);
		gn_tcp_dispatch(l->config.tcp, &l->tcp, fds + TCP, n_tcp, l->now);
	}
	if (streams && fds[STREAMS].revents)
		gn_streams_dispatch(streams, &l->stream_callbacks, l->start);
	if (fds[IPC].revents)
		gn_loop_receive_ipc(l);
	return fds[SOCKET].revents ? gn_loop_receive(l, err) : 0;
}

/* Without a handler, ppoll() restarts after SIGSTOP and SIGCONT with its remaining timeout and wakes up
 * late. With a handler it returns EINTR, and the timeout is computed again. */
static void on_continue(int signal GN_UNUSED)
{
}

/* Start the protocol. After a restart, skip the events that were due before the restart time. The parent
 * sets that time and uses it too, to decide which events are never published. */
static void begin(struct gn_loop *l, gn_time start)
{
	const gn_time born =
		atomic_load_explicit(&l->config.own->slice->orders.restarted_at, memory_order_relaxed);

	l->early = true;
	l->start = l->now = start;
	l->realtime_ahead =
		atomic_load_explicit(&l->config.own->control->realtime_ahead, memory_order_relaxed);
	l->drops_before = atomic_load_explicit(&l->counters->socket_drops, memory_order_relaxed);
	if (l->config.generation) /* even if the process was paused before it first ran */
		l->now = born;
	while (next_publish(l) < born)
		l->next_event = gn_loop_next_local_event(l, l->next_event + 1);
	l->drops_polled = l->now;
	gn_loop_feed(l, &(struct gn_input){ .type = GN_START });
	if (!l->config.generation && l->deadline != GN_NEVER)
		atomic_store_explicit(&l->counters->phase, l->deadline - start, memory_order_relaxed);
}

/* Leave the cluster gracefully. A protocol without membership gets one last, early timer instead of
 * GN_LEAVE. */
static void leave_cluster(struct gn_loop *l)
{
	if (!gn_loop_is_leaving(l) || gn_loop_is_quiet(l) || (l->deadline == GN_NEVER && !l->has_membership))
		return;
	gn_loop_read_clock(l);
	if (l->has_membership) {
		gn_loop_feed(l, &(struct gn_input){ .type = GN_LEAVE });
		return;
	}
	l->deadline = GN_MIN(l->deadline, l->now);
	gn_loop_feed(l, &(struct gn_input){ .type = GN_TIMER });
}

static void close_streams(struct gn_loop *l, bool gracefully)
{
	if (l->config.streams)
		gn_streams_close(gn_steal_ptr(&l->config.streams), gracefully);
}

int gn_loop_run(struct gn_loop *l, gn_time start, struct gn_err *err)
{
	int r = 0;

	signal(SIGCONT, on_continue);
	l->err = err;
	begin(l, start);
	while (!r && !l->violation && !l->failure) {
		if (gn_loop_is_quiet(l)) /* the links must empty */
			close_streams(l, false);
		if (!gn_loop_is_quiet(l) && !gn_loop_is_leaving(l))
			run_due(l);
		if (l->now >= l->drops_polled + DROPS_INTERVAL)
			poll_drops(l);
		if (!l->violation && !l->failure)
			r = wait_and_receive(l, err);
	}
	if (r > 0)
		leave_cluster(l);
	close_streams(l, !gn_loop_is_quiet(l));
	if (gn_loop_is_quiet(l)) { /* count the stall of a process that was blocked until the end */
		gn_loop_read_clock(l);
		gn_loop_count_wait(l, GN_MIN(l->deadline, next_publish(l)));
	}
	poll_drops(l);
	if (l->violation)
		return gn_fail(err, -EPROTO,
			       "protocol %s %s, %.6f s after the start; this "
			       "violates gossipnet-protocol(3)",
			       l->protocol->name, l->violation, (double)(l->now - start) / GN_SEC);
	return r < 0 ? r : l->failure;
}

void gn_loop_exercise(struct gn_loop *l)
{
	const uint32_t other = l->config.member ? 0 : 1;
	struct gn_err err;

	gn_loop_read_clock(l);
	gn_loop_feed(l, &(struct gn_input){ .type = GN_START });
	l->deadline = l->now;
	run_due(l);
	memcpy(l->in.data[0], l->out.data[0], GN_DATAGRAM_MAX);
	if (other < l->cluster.members)
		gn_loop_feed(l, &(struct gn_input){ .type = GN_DATAGRAM,
						    .from = other,
						    .event = l->cluster.streams ? GN_NO_EVENT : 0,
						    .data = l->in.data[0],
						    .size = l->out.part[0].iov_len });
	l->deadline = l->now;
	wait_and_receive(l, &err);
	gn_loop_receive(l, &err);
}
