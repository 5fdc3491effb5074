/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/stepper.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/mman.h>

#include "plugin/check_output.h"
#include "proto/membership/transport.h"
#include "proto/proto.h"
#include "topo/machines/protocol_clock.h"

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

/* Data from a program that is about to be sent. The protocol's next datagram to the same member is
 * piggybacked on it. */
struct piggyback {
	uint32_t to;
	const uint8_t *data;
	size_t size;
	bool pending; /* the data has not been sent yet */
};

struct gn_stepper {
	struct gn_loop_config config;
	const struct gn_topology *topology;
	struct gn_loop_member *member; /* whose turn it is */
	struct gn_counters *counters;  /* of @member */
	const struct gn_protocol *protocol;
	struct gn_cluster cluster;
	void *shared;
	uint8_t *states, *flags; /* the memory of all members: their states; their events and beliefs */
	size_t head_size, state_size;
	gn_dur drops_interval;
	/* The last turn that was long enough to stall the other members. */
	struct {
		struct gn_counters *counters;
		gn_time began, ended;
	} long_turn;
	struct gn_output output;
	struct gn_tcp_callbacks tcp;
	struct gn_stream_callbacks stream_callbacks;
	const struct gn_stream_frame *frame; /* the stream message that is the current input, or NULL */
	bool over_tcp;			     /* the current input arrived on a TCP connection */
	/* The current protocol step. The protocol is untrusted, so its outputs are validated before they
	 * are executed. */
	const struct gn_input *input;
	uint32_t n_sent;
	uint64_t n_outputs;
	const char *violation; /* the protocol's first API violation, or NULL */
	int failure;	       /* -Exxx if an output could not be executed, which ends the member */
	struct gn_err *err;    /* receives the message for @failure */
	bool has_membership;
	/* Beliefs changed by the current step. The node's program is notified after the datagrams are
	 * sent. */
	struct gn_belief changes[GN_IPC_DATA_MAX / sizeof(struct gn_belief)];
	unsigned n_changes;
	gn_time start, now;
	bool early;	       /* the start time may still be in the future */
	gn_time arrived;       /* when the current input reached the node's kernel */
	gn_dur realtime_ahead; /* gn_realtime_offset() */
	unsigned n_queued;
	struct piggyback piggyback;
	struct batch in, out;
	struct gn_timestamp_control control[RECEIVE_BATCH];
};

_Static_assert(SEND_BATCH <= RECEIVE_BATCH, "both use struct batch");

static inline void read_clock(struct gn_stepper *s)
{
	s->now = gn_now();
}

static inline void *body_of(const struct gn_stepper *s)
{
	return (uint8_t *)s->member->state + s->head_size;
}

/* Return when the schedule last resumed this node, or 0 if it was never paused. Inputs that arrived or
 * became due during the pause count as arriving at that time. */
static inline gn_time resumed_at(const struct gn_stepper *s)
{
	return atomic_load_explicit(&s->member->slice->orders.resumed, memory_order_relaxed);
}

/* After the end of the run, datagrams in flight are still counted, so that sent and received totals can be
 * compared. */
static inline bool is_quiet(const struct gn_stepper *s)
{
	return atomic_load_explicit(&s->config.memory->control->quiet, memory_order_relaxed);
}

/* Return whether the node was ordered to leave, possibly while paused. It then publishes no more events. */
static inline bool is_leaving(const struct gn_loop_member *m)
{
	return atomic_load_explicit(&m->slice->orders.leave, memory_order_relaxed);
}

/* ---- protocol steps and their outputs ---- */

/*
 * Sleep until the run starts. A node takes its first protocol step early and usually sleeps through the
 * start, because thousands of simultaneous wakeups would delay the first timers. Call this before any
 * externally visible action.
 */
bool gn_stepper_await_start(struct gn_stepper *s)
{
	if (!s->early)
		return false;
	const struct timespec when = gn_timespec(s->start);

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &when, NULL) == EINTR)
		;
	s->early = false;
	return true;
}

static void send_datagrams(struct gn_stepper *s)
{
	unsigned done = 0;

	while (done < s->n_queued) {
		int n = sendmmsg(s->member->socket, s->out.message + done, s->n_queued - done, MSG_DONTWAIT);

		if (n < 0) {
			if (errno == EINTR)
				continue;
			gn_counter_add(&s->counters->send_errors, 1);
			done++; /* skip the rejected datagram; it counts as lost */
			continue;
		}
		for (int i = 0; i < n; i++)
			gn_counter_add(&s->counters->bytes_sent, s->out.part[done + (unsigned)i].iov_len);
		gn_counter_add(&s->counters->datagrams_sent, (uint64_t)n);
		done += (unsigned)n;
	}
	s->n_queued = 0;
	s->output.room = s->out.data[0];
}

/* Send the messages that the protocol has produced since the last call. */
static void flush(struct gn_stepper *s)
{
	send_datagrams(s);
	if (s->member->tcp)
		gn_tcp_flush(s->member->tcp);
	if (s->member->streams)
		gn_streams_flush(s->member->streams, s->now);
}

/* Record @violation unless one is recorded already. Return: whether the protocol has violated its API. */
static bool is_violation(struct gn_stepper *s, const char *violation)
{
	if (violation && !s->violation)
		s->violation = violation;
	return s->violation != NULL;
}

/* Send the pending program data together with @gossip. Return: false if both do not fit in one datagram. */
static bool send_piggyback(struct gn_stepper *s, const uint8_t *gossip, size_t size)
{
	struct piggyback *r = &s->piggyback;
	const int sent = gn_ipc_send(s->member->ipc, s->topology, r->to, gossip, size, r->data, r->size);

	if (!sent)
		return false;
	if (sent < 0) {
		gn_counter_add(&s->counters->send_errors, 1);
	} else {
		gn_counter_add(&s->counters->datagrams_sent, 1);
		gn_counter_add(&s->counters->bytes_sent, (uint64_t)sent);
	}
	r->pending = false;
	return true;
}

static void on_send(void *host, uint32_t to, const uint8_t *data, size_t size)
{
	struct gn_stepper *s = host;
	unsigned i = s->n_queued;

	gn_stepper_await_start(s);
	s->n_outputs++;
	if (is_violation(s, gn_output_check_send(&s->cluster, s->input, to, data, size, s->n_sent++)))
		return;
	if (s->member->tcp && gn_is_tcp_message(data, size)) {
		gn_tcp_send(s->member->tcp, &s->tcp, to, data, size, s->now);
		return;
	}
	if (s->piggyback.pending && to == s->piggyback.to && send_piggyback(s, data, size))
		return;
	s->out.address[i].sin_addr.s_addr = htonl(gn_address_of(s->topology, to));
	s->out.part[i].iov_len = size;
	if (data != s->output.room)
		memcpy(s->out.data[i], data, size);
	s->output.room = s->out.data[++s->n_queued % SEND_BATCH];
	if (s->n_queued == SEND_BATCH)
		send_datagrams(s);
}

/* The warm-up has no streams, so the next three functions must work without them. */
static void on_stream(void *host, const struct gn_stream_message *m)
{
	struct gn_stepper *s = host;
	const bool known = m->event < s->cluster.max_events && s->member->known[m->event];

	gn_stepper_await_start(s);
	s->n_outputs++;
	if (is_violation(s,
			 gn_output_check_message(s->protocol, &s->cluster, s->input, m, known, s->n_sent++)))
		return;
	if (s->member->streams && !s->failure)
		s->failure = gn_streams_put(s->member->streams, m, s->now, s->err);
}

static struct gn_stream_backlog on_backlog(void *host, uint32_t to)
{
	struct gn_stepper *s = host;

	if (is_violation(s, gn_output_check_stream(&s->cluster, s->input, to)) || !s->member->streams)
		return (struct gn_stream_backlog){ 0, 0 };
	return gn_streams_backlog(s->member->streams, to);
}

static uint32_t on_cancel(void *host, uint32_t to, uint32_t event)
{
	struct gn_stepper *s = host;

	s->n_outputs++;
	if (is_violation(s, gn_output_check_stream(&s->cluster, s->input, to)) || !s->member->streams)
		return 0;
	return gn_streams_cancel(s->member->streams, to, event);
}

static void on_deliver(void *host, const struct gn_delivery *d)
{
	struct gn_stepper *s = host;

	gn_stepper_await_start(s);
	s->n_outputs++;
	/* This process cannot tell whether the event has been published yet. */
	if (is_violation(s, gn_output_check_deliver(&s->cluster, s->input, d)) ||
	    is_violation(s, gn_output_check_first(d, true, s->member->known[d->event])))
		return;
	s->member->known[d->event] = 1;

	const struct gn_record r = {
		.type = GN_RECORD_ARRIVAL,
		/* The two clocks are not read at the same instant, so clamp the arrival to the send time. */
		.t = GN_MAX(s->arrived,
			    GN_MIN(d->sent - gn_protocol_clock_shift(s->topology, s->start), s->now)),
		.arrival = { .sent = d->sent,
			     .event = d->event,
			     .via = d->via,
			     .hop = d->hop,
			     .first = d->first != 0,
			     .transport = s->frame	? GN_BY_STREAM
					  : s->over_tcp ? GN_BY_TCP
							: GN_BY_UDP },
	};

	if (d->first)
		gn_counter_add(&s->counters->informed, 1);
	if (d->first && s->member->ipc)
		gn_ipc_notify(s->member->ipc,
			      &(struct gn_ipc_message){ .kind = GN_IPC_EVENT,
							.event = d->event,
							.member = d->via,
							.hop = d->hop,
							.t = r.t },
			      d->payload, d->size);
	if (!d->first && s->topology->log == GN_RECORDS_FIRST)
		return;
	if (s->frame)
		gn_ring_write(
			s->member->slice, s->config.memory->capacity,
			&(struct gn_record){ .type = GN_RECORD_WAIT, .t = r.t, .wait = s->frame->wait });
	gn_ring_write(s->member->slice, s->config.memory->capacity, &r);
}

static void on_call(void *host, uint32_t round, uint32_t peer)
{
	struct gn_stepper *s = host;

	if (is_violation(s, gn_output_check_call(&s->cluster, s->input, peer)))
		return;

	const struct gn_record r = { .type = GN_RECORD_CALL,
				     .t = s->now,
				     .call = { .round = round, .peer = peer } };

	gn_stepper_await_start(s);
	gn_counter_add(&s->counters->calls, 1);
	/* Call records have low priority, so that they cannot crowd out arrivals. */
	if (s->topology->log == GN_RECORDS_CALLS)
		gn_ring_write_spare(s->member->slice, s->config.memory->capacity, &r);
}

/* Return the current belief about @member as an enum gn_state, or -1 if the member is still unknown. */
static int belief_about(const struct gn_stepper *s, uint32_t member)
{
	const int at_start = s->cluster.n_seeds ? -1 : GN_ALIVE;

	return s->member->beliefs[member] ? s->member->beliefs[member] - 1 : at_start;
}

static void notify_changes(struct gn_stepper *s)
{
	const struct gn_ipc_message m = { .kind = GN_IPC_BELIEFS, .t = s->now };

	if (s->n_changes && s->member->ipc)
		gn_ipc_notify(s->member->ipc, &m, s->changes, s->n_changes * sizeof(*s->changes));
	s->n_changes = 0;
}

static void on_believe(void *host, const struct gn_belief *b)
{
	struct gn_stepper *s = host;

	gn_stepper_await_start(s);
	s->n_outputs++;
	if (is_violation(s, gn_output_check_believe(&s->cluster, s->input, s->has_membership, b)) ||
	    is_violation(s, gn_output_check_change(b, belief_about(s, b->subject))))
		return;
	s->member->beliefs[b->subject] = (uint8_t)(b->state + 1);

	const struct gn_record r = { .type = GN_RECORD_BELIEF, .t = s->now, .belief = *b };

	gn_ring_write(s->member->slice, s->config.memory->capacity, &r);
	s->changes[s->n_changes++] = *b;
	if (s->n_changes == GN_ARRAY_LEN(s->changes))
		notify_changes(s);
}

/* Pass @in to the protocol at the time @s->now, and execute its outputs. Return: the result of step(). */
static int feed(struct gn_stepper *s, struct gn_input *in)
{
	const gn_dur shift = gn_protocol_clock_shift(s->topology, s->start);
	const gn_time before = s->member->deadline == GN_NEVER ? GN_NEVER : s->member->deadline + shift;
	gn_time deadline = before;

	in->self = s->member->index;
	in->now = s->now + shift;
	in->random = &s->member->random;
	in->life = s->member->generation;
	s->input = in;
	s->n_sent = 0;
	s->n_outputs = 0;
	int r = s->protocol->step(&s->cluster, s->member->state, body_of(s), in, &s->output, &deadline);

	s->member->deadline = deadline > INT64_MAX ? GN_NEVER : deadline - shift;
	flush(s);
	notify_changes(s);
	if (!is_violation(s, gn_output_check_return(in, r, s->n_outputs)))
		is_violation(s, gn_output_check_deadline(in, before, deadline));
	return r;
}

/* ---- datagrams from other members ---- */

/* The measured offset between CLOCK_REALTIME and CLOCK_MONOTONIC varies by less than this, unless the
 * system clock was set or the process was preempted between the two readings. */
#define CLOCK_TOLERANCE GN_MSEC

/* Read the clock, and update the offset of CLOCK_REALTIME (used for kernel timestamps) if it was set. */
static void read_clocks(struct gn_stepper *s)
{
	for (int tries = 0; tries < 3; tries++) {
		const gn_time wall = gn_wall_now();

		read_clock(s);
		const gn_dur ahead = wall - s->now;

		if (ahead - s->realtime_ahead + CLOCK_TOLERANCE < 2 * CLOCK_TOLERANCE)
			return;
	}
	s->realtime_ahead = gn_realtime_offset();
}

/* Return when the kernel received a datagram (CLOCK_MONOTONIC), so that the scheduling delay of this
 * process does not count as network delay. */
static gn_time arrival_of(const struct gn_stepper *s, struct msghdr *m)
{
	const gn_time stamp = gn_socket_timestamp(m);

	return stamp ? GN_MIN(GN_MAX(stamp - s->realtime_ahead, resumed_at(s)), s->now) : s->now;
}

/* Return whether the schedule orders this datagram to be dropped, and count it if so. */
static bool should_drop(struct gn_stepper *s)
{
	_Atomic uint32_t *left = &s->member->slice->orders.drop_next;

	if (!atomic_load_explicit(left, memory_order_relaxed))
		return false;
	atomic_fetch_sub_explicit(left, 1, memory_order_relaxed);
	gn_counter_add(&s->counters->ignored, 1);
	return true;
}

/* Check whether a datagram carries an event that has not been published yet, which no node can know. A
 * protocol with its own wire format must check this itself. */
static bool is_forged(const struct gn_stepper *s, const struct gn_input *in)
{
	const struct gn_topology *t = s->topology;
	struct gn_wire_datagram d;
	struct gn_wire_record r;
	const uint8_t *own;
	size_t size;

	if (!t->n_events || s->now >= s->start + t->events[t->n_events - 1].at ||
	    gn_wire_read_own(&s->cluster, in->data, in->size, &d, &own, &size))
		return false;
	for (uint32_t k = 0; k < d.n_records; k++) {
		d.records = gn_wire_next(d.records, &r);
		if (r.event < t->n_events &&
		    s->now < s->start + gn_earliest_publication(t, t->events[r.event].at))
			return true;
	}
	return false;
}

static void handle_gossip(struct gn_stepper *s, uint32_t ip, const uint8_t *data, size_t size)
{
	struct gn_input in = { .type = GN_DATAGRAM,
			       .event = s->cluster.streams ? GN_NO_EVENT : 0,
			       .data = data,
			       .size = size,
			       .from = gn_addresses_find(s->config.addresses, ip) };

	/* Protocols may rely on never receiving a datagram from their own member. */
	if (in.from == GN_NONE || in.from == s->member->index || is_forged(s, &in) || feed(s, &in))
		gn_counter_add(&s->counters->malformed, 1);
}

/* Record how long an input that has been pending since @since waited. The longest wait reveals a stopped
 * or starved process. Scheduled pauses and the time after the end of the run do not count. If most of the
 * wait was one turn of another member, it counts for that member. */
static void count_wait(struct gn_stepper *s, gn_time since)
{
	const gn_time ended = atomic_load_explicit(&s->config.memory->control->ended, memory_order_relaxed);
	const gn_time until = ended ? GN_MIN(ended, s->now) : s->now;

	if (since <= resumed_at(s) || until <= since)
		return;
	const gn_time blocked = GN_MAX(since, s->long_turn.began);
	const bool was_blocked = s->long_turn.ended > blocked + (until - since) / 2;
	_Atomic uint64_t *longest = &(was_blocked ? s->long_turn.counters : s->counters)->stalled;

	if (until - since > atomic_load_explicit(longest, memory_order_relaxed))
		atomic_store_explicit(longest, until - since, memory_order_relaxed);
}

static void receive_one(struct gn_stepper *s, unsigned i)
{
	struct mmsghdr *m = &s->in.message[i];
	const struct sockaddr_in *from = &s->in.address[i];

	gn_counter_add(&s->counters->datagrams_received, 1);
	gn_counter_add(&s->counters->bytes_received, m->msg_len);
	if (i) /* the caller has just read the clock for the first datagram */
		read_clock(s);
	s->arrived = arrival_of(s, &m->msg_hdr);
	count_wait(s, s->arrived);
	if (is_quiet(s) || should_drop(s))
		return;
	if (from->sin_port != htons(s->topology->gossip.port) || m->msg_hdr.msg_flags & MSG_TRUNC)
		gn_counter_add(&s->counters->malformed, 1);
	else
		handle_gossip(s, ntohl(from->sin_addr.s_addr), s->in.data[i], m->msg_len);
}

/* Handle one batch of datagrams from the gossip socket. Return: 0 or -Exxx. */
static int receive(struct gn_stepper *s, struct gn_err *err)
{
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		struct msghdr *m = &s->in.message[i].msg_hdr;

		m->msg_namelen = sizeof(s->in.address[i]);
		m->msg_control = &s->control[i];
		m->msg_controllen = sizeof(s->control[i]);
	}
	int n = recvmmsg(s->member->socket, s->in.message, RECEIVE_BATCH, MSG_DONTWAIT, NULL);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR
			       ? 0
			       : gn_fail(err, -errno, "cannot receive gossip datagrams: %m");
	read_clocks(s);
	for (unsigned i = 0; i < (unsigned)n; i++)
		receive_one(s, i);
	return 0;
}

/* ---- TCP ---- */

static void on_tcp_sent(void *context, size_t size)
{
	struct gn_stepper *s = context;

	gn_counter_add(&s->counters->datagrams_sent, 1);
	gn_counter_add(&s->counters->tcp_sent, 1);
	gn_counter_add(&s->counters->bytes_sent, size);
}

static void on_tcp_received(void *context, uint32_t from, const uint8_t *data, size_t size)
{
	struct gn_stepper *s = context;

	gn_counter_add(&s->counters->datagrams_received, 1);
	gn_counter_add(&s->counters->tcp_received, 1);
	gn_counter_add(&s->counters->bytes_received, size);
	read_clock(s);
	s->arrived = s->now;
	if (is_quiet(s) || should_drop(s))
		return;
	s->over_tcp = true;
	handle_gossip(s, gn_address_of(s->topology, from), data, size);
	s->over_tcp = false;
}

static void on_tcp_malformed(void *context)
{
	gn_counter_add(&((struct gn_stepper *)context)->counters->malformed, 1);
}

static void on_tcp_failed(void *context)
{
	gn_counter_add(&((struct gn_stepper *)context)->counters->send_errors, 1);
}

/* ---- streams ---- */

static void count_message(struct gn_stepper *s, const struct gn_stream_frame *f)
{
	struct gn_message_counts *c = &s->counters->messages[f->kind];
	const uint32_t bytes = GN_STREAM_FRAME_HEADER + f->size + f->length;

	gn_counter_add(&s->counters->datagrams_received, 1);
	gn_counter_add(&s->counters->tcp_received, 1);
	gn_counter_add(&s->counters->bytes_received, bytes);
	c->received++;
	c->received_bytes += bytes;
	if (f->event != GN_NO_EVENT && s->member->known[f->event]) {
		c->duplicates++;
		c->duplicate_bytes += bytes;
	}
}

static void on_stream_received(void *context, uint32_t from, const struct gn_stream_frame *f)
{
	struct gn_stepper *s = context;
	struct gn_input in = { .type = GN_DATAGRAM,
			       .from = from,
			       .event = f->event,
			       .data = f->data,
			       .size = f->size,
			       .length = f->length };

	if (is_quiet(s))
		return;
	count_message(s, f);
	read_clock(s);
	s->arrived = s->now;
	if (should_drop(s))
		return;
	s->frame = f;
	if (is_forged(s, &in) || feed(s, &in))
		gn_counter_add(&s->counters->malformed, 1);
	s->frame = NULL;
}

static void on_stream_disconnected(void *context, uint32_t to)
{
	struct gn_stepper *s = context;

	read_clock(s);
	if (!is_quiet(s))
		feed(s, &(struct gn_input){ .type = GN_DISCONNECTED, .from = to });
}

static void on_stream_waited(void *context, gn_time since)
{
	read_clock(context);
	count_wait(context, since);
}

/* ---- programs ---- */

/* Publish an event that is not in the topology file. Its number is unique across all nodes. */
static void publish_now(struct gn_stepper *s, const struct gn_ipc *d)
{
	const uint32_t event = d->message.event;

	if (event < s->topology->n_events || event >= s->cluster.max_events || s->member->known[event] ||
	    d->size > s->cluster.max_payload)
		return;
	s->arrived = s->now;
	feed(s,
	     &(struct gn_input){ .type = GN_PUBLISH, .event = event, .data = d->payload, .size = d->size });
}

static void send_data(struct gn_stepper *s, const struct gn_ipc *d)
{
	const uint32_t to = d->message.member;

	if (to >= s->cluster.members || to == s->member->index)
		return;
	s->piggyback = (struct piggyback){ .to = to, .data = d->payload, .size = d->size, .pending = true };
	s->input = &(struct gn_input){ .type = GN_TIMER,
				       .self = s->member->index,
				       .now = s->now + gn_protocol_clock_shift(s->topology, s->start),
				       .random = &s->member->random,
				       .from = to };
	s->n_sent = 0;
	gn_piggyback(s->protocol, &s->cluster, s->member->state, body_of(s), s->input, &s->output);
	flush(s);
	if (s->piggyback.pending)
		send_piggyback(s, NULL, 0);
}

/* Forward data from another member's program to this node's program. */
static void handle_data(struct gn_stepper *s, struct gn_ipc *d)
{
	const uint32_t from = gn_addresses_find(s->config.addresses, d->from);

	gn_counter_add(&s->counters->datagrams_received, 1);
	gn_counter_add(&s->counters->bytes_received, GN_IPC_HEADER_SIZE + d->gossip_size + d->size);
	if (from == GN_NONE || from == s->member->index || is_quiet(s) || should_drop(s))
		return;
	s->arrived = arrival_of(s, &d->header);
	if (d->gossip_size)
		handle_gossip(s, d->from, d->gossip, d->gossip_size);
	gn_ipc_notify(d, &(struct gn_ipc_message){ .kind = GN_IPC_DATA, .member = from, .t = s->now },
		      d->payload, d->size);
}

static void receive_ipc(struct gn_stepper *s)
{
	struct gn_ipc *d = s->member->ipc;
	int r;

	for (unsigned i = 0; i < RECEIVE_BATCH && (r = gn_ipc_read(d)) >= 0; i++) {
		read_clocks(s);
		if (r && d->from)
			handle_data(s, d);
		else if (r && !is_quiet(s) && !is_leaving(s->member) && d->message.kind == GN_IPC_PUBLISH)
			publish_now(s, d);
		else if (r && !is_quiet(s) && !is_leaving(s->member) && d->message.kind == GN_IPC_SEND)
			send_data(s, d);
	}
}

/* ---- events and timers ---- */

static uint32_t next_local_event(const struct gn_stepper *s, uint32_t first)
{
	uint32_t self = s->topology->gossip.members[s->member->index], e = first;

	while (e < s->topology->n_events && s->topology->events[e].node != self)
		e++;
	return e;
}

static gn_time next_publish(const struct gn_stepper *s, const struct gn_loop_member *m)
{
	const struct gn_topology *t = s->topology;

	return m->next_event < t->n_events ? s->start + t->events[m->next_event].at : GN_NEVER;
}

static void publish(struct gn_stepper *s)
{
	uint8_t payload[GN_PAYLOAD_MAX];
	const uint32_t length = gn_large_payload_of(s->topology, s->member->next_event);
	struct gn_input in = {
		.type = GN_PUBLISH,
		.event = s->member->next_event,
		.data = payload,
		.size = length ? 0 : s->topology->events[s->member->next_event].size,
		.length = length,
	};

	/* The payload is arbitrary, but must be the same in every run. */
	for (size_t i = 0; i < sizeof(payload); i++)
		payload[i] = (uint8_t)(s->member->next_event + i);
	s->member->next_event = next_local_event(s, s->member->next_event + 1);
	s->arrived = s->now;
	feed(s, &in);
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

/* Handle all due timers and events, and leave the current time in @s->now. */
static void run_due(struct gn_stepper *s)
{
	read_clock(s);
	if (s->member->deadline <= s->now) {
		count_wait(s, s->member->deadline);
		if (s->member->deadline > resumed_at(s))
			count_lateness(s->counters, s->now - s->member->deadline);
		feed(s, &(struct gn_input){ .type = GN_TIMER });
		read_clock(s);
	}
	while (next_publish(s, s->member) <= s->now) {
		count_wait(s, next_publish(s, s->member));
		publish(s);
		read_clock(s);
	}
}

/* ---- turns ---- */

/* Intervals for reading the kernel's count of dropped datagrams, which is lost when a process is killed. A
 * member of a shared process reads it once more at its end. */
#define DROPS_INTERVAL	      GN_SEC
#define SHARED_DROPS_INTERVAL (60 * GN_SEC)
#define LONG_TURN	      (10 * GN_MSEC)

static void poll_drops(struct gn_stepper *s)
{
	struct gn_loop_member *m = s->member;
	const uint32_t ipc_drops = m->ipc ? gn_socket_drops(m->ipc->fd) : 0;

	m->drops_polled = s->now;
	atomic_store_explicit(&s->counters->socket_drops,
			      m->drops_before + gn_socket_drops(m->socket) + ipc_drops, memory_order_relaxed);
}

static void close_streams(struct gn_stepper *s, bool gracefully)
{
	if (s->member->streams)
		gn_streams_close(gn_steal_ptr(&s->member->streams), gracefully);
}

static void begin_turn(struct gn_stepper *s, struct gn_loop_member *m, struct gn_err *err)
{
	s->member = m;
	s->counters = &m->slice->counters;
	s->violation = NULL;
	s->failure = 0;
	s->err = err;
	if (s->config.current)
		atomic_store_explicit(s->config.current, m->index, memory_order_relaxed);
}

/* Return: 0, or -Exxx if the member has failed during its turn. */
static int end_turn(const struct gn_stepper *s)
{
	if (!s->violation)
		return s->failure;
	return gn_fail(s->err, -EPROTO,
		       "protocol %s %s, %.6f s after the start; this violates gossipnet-protocol(3)",
		       s->protocol->name, s->violation, (double)(s->now - s->start) / GN_SEC);
}

static void handle_inputs(struct gn_stepper *s, enum gn_input_source source)
{
	struct gn_loop_member *m = s->member;

	if (is_quiet(s)) /* the links must empty */
		close_streams(s, false);
	if (source == GN_FROM_SOCKET)
		s->failure = receive(s, s->err) ?: s->failure;
	else if (source == GN_FROM_IPC)
		receive_ipc(s);
	else if (source == GN_FROM_TIMERS && !is_quiet(s) && !is_leaving(m))
		run_due(s);
	else if (source == GN_FROM_CONNECTIONS && m->streams)
		gn_streams_dispatch(m->streams, &s->stream_callbacks, s->start);
	else if (source == GN_FROM_CONNECTIONS && m->tcp)
		gn_tcp_dispatch(m->tcp, &s->tcp, s->now);
}

int gn_stepper_take_turn(struct gn_stepper *s, struct gn_loop_member *m, enum gn_input_source source,
			 struct gn_err *err)
{
	const gn_time began = s->now = gn_now();

	begin_turn(s, m, err);
	if (began < atomic_load_explicit(&s->counters->due, memory_order_relaxed))
		atomic_store_explicit(&s->counters->due, began, memory_order_relaxed);
	handle_inputs(s, source);
	read_clock(s);
	if (s->now > began + LONG_TURN)
		s->long_turn = (typeof(s->long_turn)){ s->counters, began, s->now };
	if (s->now >= m->drops_polled + s->drops_interval)
		poll_drops(s);
	return end_turn(s);
}

gn_time gn_stepper_next_timer(const struct gn_stepper *s, struct gn_loop_member *m)
{
	const gn_time expiry = m->tcp ? gn_tcp_update(m->tcp, s->now) : GN_NEVER;

	if (is_quiet(s) || is_leaving(m))
		return expiry;
	return GN_MIN(expiry, GN_MIN(m->deadline, next_publish(s, m)));
}

/* ---- the beginning and the end of a member ---- */

/* Zero @data without changing which pages are resident. Most of the protocol state is reserved for events
 * that may never be published, and those pages must not start to use memory. */
static void clear(uint8_t *data, size_t size, size_t page)
{
	enum { PAGES = 256 };
	const size_t head = GN_MIN(size, -(uintptr_t)data % page);
	uint8_t *at = data + head, *const end = at + (size - head) / page * page;
	unsigned char resident[PAGES];

	memset(data, 0, head);
	memset(end, 0, (size_t)(data + size - end));
	for (size_t n; at < end; at += n * page) {
		n = GN_MIN((size_t)(end - at) / page, (size_t)PAGES);
		if (mincore(at, n * page, resident) < 0)
			memset(resident, 1, sizeof(resident));
		for (size_t i = 0, span; i < n; i += span) {
			for (span = 1; i + span < n && !((resident[i + span] ^ resident[i]) & 1); span++)
				;
			if (resident[i] & 1 || madvise(at + i * page, span * page, MADV_DONTNEED) < 0)
				memset(at + i * page, 0, span * page);
		}
	}
}

static void clear_protocol(struct gn_stepper *s)
{
	clear(s->member->state, s->state_size, s->config.memory->page_size);
	memset(s->member->known, 0, s->cluster.max_events);
	if (s->has_membership)
		memset(s->member->beliefs, 0, s->cluster.members);
}

static void seed_protocol(struct gn_stepper *s)
{
	struct gn_loop_member *m = s->member;

	m->random.state = gn_rand_seed(s->topology->seed, GN_RAND_PROTOCOL,
				       gn_rand_generation_index(m->index, m->generation));
	m->next_event = next_local_event(s, 0);
	m->deadline = GN_NEVER;
}

/* Start the protocol. After a restart, skip the events that were due before the restart time. The parent
 * sets that time and uses it too, to decide which events are never published. */
int gn_stepper_begin(struct gn_stepper *s, struct gn_loop_member *m, struct gn_err *err)
{
	const gn_time born = atomic_load_explicit(&m->slice->orders.restarted_at, memory_order_relaxed);

	begin_turn(s, m, err);
	seed_protocol(s);
	/* The time of the first step does not depend on when the process gets to it. */
	s->now = m->drops_polled = m->generation ? born : s->start;
	m->drops_before = atomic_load_explicit(&s->counters->socket_drops, memory_order_relaxed);
	while (next_publish(s, m) < born)
		m->next_event = next_local_event(s, m->next_event + 1);
	feed(s, &(struct gn_input){ .type = GN_START });
	if (!m->generation && m->deadline != GN_NEVER)
		atomic_store_explicit(&s->counters->phase, m->deadline - s->start, memory_order_relaxed);
	return end_turn(s);
}

/* Leave the cluster gracefully. A protocol without membership gets one last, early timer instead of
 * GN_LEAVE. */
static void leave_cluster(struct gn_stepper *s)
{
	if (!is_leaving(s->member) || is_quiet(s) || (s->member->deadline == GN_NEVER && !s->has_membership))
		return;
	read_clock(s);
	if (s->has_membership) {
		feed(s, &(struct gn_input){ .type = GN_LEAVE });
		return;
	}
	s->member->deadline = GN_MIN(s->member->deadline, s->now);
	feed(s, &(struct gn_input){ .type = GN_TIMER });
}

int gn_stepper_end(struct gn_stepper *s, struct gn_loop_member *m, bool is_killed, struct gn_err *err)
{
	begin_turn(s, m, err);
	if (!is_killed)
		leave_cluster(s);
	close_streams(s, !is_killed && !is_quiet(s));
	if (is_quiet(s) && !is_killed) { /* count the stall of a process that was blocked until the end */
		read_clock(s);
		count_wait(s, GN_MIN(m->deadline, next_publish(s, m)));
	}
	poll_drops(s);
	if (m->order && !is_quiet(s)) /* the member may restart in this process */
		clear_protocol(s);
	return end_turn(s);
}

/* ---- setup ---- */

/* Exercise each code path of a run once: the start, a round, and a received datagram. */
static void exercise(struct gn_stepper *s)
{
	const uint32_t other = s->member->index ? 0 : 1;

	read_clock(s);
	feed(s, &(struct gn_input){ .type = GN_START });
	s->member->deadline = s->now;
	run_due(s);
	memcpy(s->in.data[0], s->out.data[0], GN_DATAGRAM_MAX);
	if (other < s->cluster.members)
		feed(s, &(struct gn_input){ .type = GN_DATAGRAM,
					    .from = other,
					    .event = s->cluster.streams ? GN_NO_EVENT : 0,
					    .data = s->in.data[0],
					    .size = s->out.part[0].iov_len });
	memset(s->control, 0, sizeof(s->control)); /* the kernel writes timestamps here */
	receive(s, NULL);
}

/*
 * The first execution of each code path causes page faults, which cost about 1 ms per node in the guest
 * kernel. With hundreds of nodes, the first rounds would be late by half a period. The warm-up has no
 * external effect: it uses no socket, and counts and logs into scratch memory.
 */
void gn_stepper_warm_up(struct gn_stepper *s, struct gn_loop_member *m)
{
	enum { RECORDS = 4 };
	const struct gn_node_mapping *real = s->config.memory;
	union {
		struct gn_slice slice;
		char storage[sizeof(struct gn_slice) + RECORDS * sizeof(struct gn_record)];
	} scratch = { .storage = "" };
	const struct gn_node_mapping memory = { .control = real->control, .capacity = RECORDS };
	struct gn_loop_member copy = { .index = m->index,
				       .slice = &scratch.slice,
				       .socket = -1,
				       .state = m->state,
				       .known = m->known,
				       .beliefs = m->beliefs };

	if (m->tcp)
		gn_set_tcp_mode(&s->cluster, s->shared, GN_TCP_REAL);
	s->config.memory = &memory;
	begin_turn(s, &copy, NULL);
	seed_protocol(s);
	exercise(s);
	s->config.memory = real;
	begin_turn(s, m, NULL);
	clear_protocol(s);
}

static int make_protocol(struct gn_stepper *s, struct gn_loop_member *members, uint32_t n, struct gn_err *err)
{
	const struct gn_topology *t = s->topology;
	struct gn_sizes sizes = { 0 };

	s->protocol = t->gossip.protocol;
	s->cluster = gn_live_cluster_of(t);
	s->has_membership = gn_tracks_membership(s->protocol, &s->cluster);
	s->protocol->sizes(&s->cluster, &sizes);
	s->head_size = (sizes.head + 15) / 16 * 16;
	s->state_size = s->head_size + sizes.body;
	const size_t stride = s->state_size / 16 * 16 + 16;
	const size_t flags = (size_t)s->cluster.max_events + (s->has_membership ? s->cluster.members : 0);

	s->states = calloc(n, stride);
	s->flags = calloc(n, flags);
	s->shared = calloc(1, sizes.shared + 1);
	if (!s->states || !s->flags || !s->shared)
		return gn_fail(err, -ENOMEM, "out of memory for the protocol state");
	for (uint32_t i = 0; i < n; i++) {
		members[i].state = s->states + i * stride;
		members[i].known = s->flags + i * flags;
		members[i].beliefs = members[i].known + s->cluster.max_events;
	}
	const char *error = s->protocol->prepare ? s->protocol->prepare(&s->cluster, s->shared) : NULL;

	s->cluster.shared = s->shared;
	return error ? gn_fail(err, -EINVAL, "%s: %s", s->protocol->name, error) : 0;
}

static void prepare(struct batch *b, uint16_t port)
{
	/* Not zeroed, because most nodes never touch more than one page of it. */
	b->data = gn_resize(NULL, RECEIVE_BATCH, sizeof(*b->data));
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		b->address[i].sin_family = AF_INET;
		b->address[i].sin_port = htons(port);
		b->part[i] = (struct iovec){ .iov_base = b->data[i], .iov_len = sizeof(b->data[i]) };
		b->message[i].msg_hdr = (struct msghdr){
			.msg_name = &b->address[i],
			.msg_namelen = sizeof(b->address[i]),
			.msg_iov = &b->part[i],
			.msg_iovlen = 1,
		};
	}
}

static void init_callbacks(struct gn_stepper *s)
{
	s->output = (struct gn_output){ .host = s,
					.send = on_send,
					.deliver = on_deliver,
					.call = on_call,
					.believe = on_believe,
					.stream = on_stream,
					.backlog = on_backlog,
					.cancel = on_cancel,
					.room = s->out.data[0] };
	s->stream_callbacks = (struct gn_stream_callbacks){ .context = s,
							    .received = on_stream_received,
							    .disconnected = on_stream_disconnected,
							    .waited = on_stream_waited };
	s->tcp = (struct gn_tcp_callbacks){ .context = s,
					    .sent = on_tcp_sent,
					    .received = on_tcp_received,
					    .malformed = on_tcp_malformed,
					    .failed = on_tcp_failed };
}

int gn_stepper_new(const struct gn_topology *t, struct gn_loop_member *members, uint32_t n,
		   struct gn_stepper **ret, struct gn_err *err)
{
	struct gn_stepper *s = gn_alloc(1, sizeof(*s));

	s->topology = t;
	s->drops_interval = n > 1 ? SHARED_DROPS_INTERVAL : DROPS_INTERVAL;
	prepare(&s->in, t->gossip.port);
	prepare(&s->out, t->gossip.port);
	init_callbacks(s);
	const int r = make_protocol(s, members, n, err);

	if (r)
		gn_stepper_free(s);
	else
		*ret = s;
	return r;
}

void gn_stepper_configure(struct gn_stepper *s, const struct gn_loop_config *config)
{
	s->config = *config;
}

void gn_stepper_set_start(struct gn_stepper *s, gn_time start)
{
	s->early = true;
	s->start = start;
	s->realtime_ahead =
		atomic_load_explicit(&s->config.memory->control->realtime_ahead, memory_order_relaxed);
}

void gn_stepper_free(struct gn_stepper *s)
{
	if (!s)
		return;
	free(s->states);
	free(s->flags);
	free(s->shared);
	free(s->in.data);
	free(s->out.data);
	free(s);
}
