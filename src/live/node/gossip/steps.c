/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/steps.h"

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

struct gn_steps {
	struct gn_loop_config config;
	const struct gn_topology *topology;
	struct gn_member *member;     /* whose turn it is */
	struct gn_counters *counters; /* of @member */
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
	union control control[RECEIVE_BATCH];
};

_Static_assert(SEND_BATCH <= RECEIVE_BATCH, "both use struct batch");

static inline void read_clock(struct gn_steps *l)
{
	l->now = gn_now();
}

static inline void *body_of(const struct gn_steps *l)
{
	return (uint8_t *)l->member->state + l->head_size;
}

/* Return when the schedule last resumed this node, or 0 if it was never paused. Inputs that arrived or
 * became due during the pause count as arriving at that time. */
static inline gn_time resumed_at(const struct gn_steps *l)
{
	return atomic_load_explicit(&l->member->slice->orders.resumed, memory_order_relaxed);
}

/* After the end of the run, datagrams in flight are still counted, so that sent and received totals can be
 * compared. */
static inline bool is_quiet(const struct gn_steps *l)
{
	return atomic_load_explicit(&l->config.memory->control->quiet, memory_order_relaxed);
}

/* Return whether the node was ordered to leave, possibly while paused. It then publishes no more events. */
static inline bool is_leaving(const struct gn_member *m)
{
	return atomic_load_explicit(&m->slice->orders.leave, memory_order_relaxed);
}

/* ---- protocol steps and their outputs ---- */

/*
 * Sleep until the run starts. A node takes its first protocol step early and usually sleeps through the
 * start, because thousands of simultaneous wakeups would delay the first timers. Call this before any
 * externally visible action.
 */
static void await_start(struct gn_steps *l)
{
	const struct timespec when = gn_timespec(l->start);

	while (l->early && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &when, NULL) == EINTR)
		;
	l->early = false;
}

bool gn_steps_await_start(struct gn_steps *l)
{
	const bool was_early = l->early;

	await_start(l);
	return was_early;
}

static void send_datagrams(struct gn_steps *l)
{
	unsigned done = 0;

	while (done < l->n_queued) {
		int n = sendmmsg(l->member->socket, l->out.message + done, l->n_queued - done, MSG_DONTWAIT);

		if (n < 0) {
			if (errno == EINTR)
				continue;
			gn_counter_add(&l->counters->send_errors, 1);
			done++; /* skip the rejected datagram; it counts as lost */
			continue;
		}
		for (int i = 0; i < n; i++)
			gn_counter_add(&l->counters->bytes_sent, l->out.part[done + (unsigned)i].iov_len);
		gn_counter_add(&l->counters->datagrams_sent, (uint64_t)n);
		done += (unsigned)n;
	}
	l->n_queued = 0;
	l->output.room = l->out.data[0];
}

/* Send the messages that the protocol has produced since the last call. */
static void flush(struct gn_steps *l)
{
	send_datagrams(l);
	if (l->member->tcp)
		gn_tcp_flush(l->member->tcp);
	if (l->member->streams)
		gn_streams_flush(l->member->streams, l->now);
}

/* Record @violation unless one is recorded already. Return: whether the protocol has violated its API. */
static bool is_violation(struct gn_steps *l, const char *violation)
{
	if (violation && !l->violation)
		l->violation = violation;
	return l->violation != NULL;
}

/* Send the pending program data together with @gossip. Return: false if both do not fit in one datagram. */
static bool send_piggyback(struct gn_steps *l, const uint8_t *gossip, size_t size)
{
	struct piggyback *r = &l->piggyback;
	const int sent = gn_ipc_send(l->member->ipc, l->topology, r->to, gossip, size, r->data, r->size);

	if (!sent)
		return false;
	if (sent < 0) {
		gn_counter_add(&l->counters->send_errors, 1);
	} else {
		gn_counter_add(&l->counters->datagrams_sent, 1);
		gn_counter_add(&l->counters->bytes_sent, (uint64_t)sent);
	}
	r->pending = false;
	return true;
}

static void on_send(void *host, uint32_t to, const uint8_t *data, size_t size)
{
	struct gn_steps *l = host;
	unsigned i = l->n_queued;

	await_start(l);
	l->n_outputs++;
	if (is_violation(l, gn_output_check_send(&l->cluster, l->input, to, data, size, l->n_sent++)))
		return;
	if (l->member->tcp && gn_is_tcp_message(data, size)) {
		gn_tcp_send(l->member->tcp, &l->tcp, to, data, size, l->now);
		return;
	}
	if (l->piggyback.pending && to == l->piggyback.to && send_piggyback(l, data, size))
		return;
	l->out.address[i].sin_addr.s_addr = htonl(gn_address_of(l->topology, to));
	l->out.part[i].iov_len = size;
	if (data != l->output.room)
		memcpy(l->out.data[i], data, size);
	l->output.room = l->out.data[++l->n_queued % SEND_BATCH];
	if (l->n_queued == SEND_BATCH)
		send_datagrams(l);
}

/* The warm-up has no streams, so the next three functions must work without them. */
static void on_stream(void *host, const struct gn_stream_message *m)
{
	struct gn_steps *l = host;
	const bool known = m->event < l->cluster.max_events && l->member->known[m->event];

	await_start(l);
	l->n_outputs++;
	if (is_violation(l,
			 gn_output_check_message(l->protocol, &l->cluster, l->input, m, known, l->n_sent++)))
		return;
	if (l->member->streams && !l->failure)
		l->failure = gn_streams_put(l->member->streams, m, l->now, l->err);
}

static struct gn_stream_backlog on_backlog(void *host, uint32_t to)
{
	struct gn_steps *l = host;

	if (is_violation(l, gn_output_check_stream(&l->cluster, l->input, to)) || !l->member->streams)
		return (struct gn_stream_backlog){ 0, 0 };
	return gn_streams_backlog(l->member->streams, to);
}

static uint32_t on_cancel(void *host, uint32_t to, uint32_t event)
{
	struct gn_steps *l = host;

	l->n_outputs++;
	if (is_violation(l, gn_output_check_stream(&l->cluster, l->input, to)) || !l->member->streams)
		return 0;
	return gn_streams_cancel(l->member->streams, to, event);
}

static void on_deliver(void *host, const struct gn_delivery *d)
{
	struct gn_steps *l = host;

	await_start(l);
	l->n_outputs++;
	/* This process cannot tell whether the event has been published yet. */
	if (is_violation(l, gn_output_check_deliver(&l->cluster, l->input, d)) ||
	    is_violation(l, gn_output_check_first(d, true, l->member->known[d->event])))
		return;
	l->member->known[d->event] = 1;

	const struct gn_record r = {
		.type = GN_RECORD_ARRIVAL,
		/* The two clocks are not read at the same instant, so clamp the arrival to the send time. */
		.t = GN_MAX(l->arrived,
			    GN_MIN(d->sent - gn_protocol_clock_shift(l->topology, l->start), l->now)),
		.arrival = { .sent = d->sent,
			     .event = d->event,
			     .via = d->via,
			     .hop = d->hop,
			     .first = d->first != 0,
			     .transport = l->frame	? GN_BY_STREAM
					  : l->over_tcp ? GN_BY_TCP
							: GN_BY_UDP },
	};

	if (d->first)
		gn_counter_add(&l->counters->informed, 1);
	if (d->first && l->member->ipc)
		gn_ipc_notify(l->member->ipc,
			      &(struct gn_ipc_message){ .kind = GN_IPC_EVENT,
							.event = d->event,
							.member = d->via,
							.hop = d->hop,
							.t = r.t },
			      d->payload, d->size);
	if (!d->first && l->topology->log == GN_RECORDS_FIRST)
		return;
	if (l->frame)
		gn_ring_write(
			l->member->slice, l->config.memory->capacity,
			&(struct gn_record){ .type = GN_RECORD_WAIT, .t = r.t, .wait = l->frame->wait });
	gn_ring_write(l->member->slice, l->config.memory->capacity, &r);
}

static void on_call(void *host, uint32_t round, uint32_t peer)
{
	struct gn_steps *l = host;

	if (is_violation(l, gn_output_check_call(&l->cluster, l->input, peer)))
		return;

	const struct gn_record r = { .type = GN_RECORD_CALL,
				     .t = l->now,
				     .call = { .round = round, .peer = peer } };

	await_start(l);
	gn_counter_add(&l->counters->calls, 1);
	/* Call records have low priority, so that they cannot crowd out arrivals. */
	if (l->topology->log == GN_RECORDS_CALLS)
		gn_ring_write_spare(l->member->slice, l->config.memory->capacity, &r);
}

/* Return the current belief about @member as an enum gn_state, or -1 if the member is still unknown. */
static int belief_about(const struct gn_steps *l, uint32_t member)
{
	const int at_start = l->cluster.n_seeds ? -1 : GN_ALIVE;

	return l->member->beliefs[member] ? l->member->beliefs[member] - 1 : at_start;
}

static void notify_changes(struct gn_steps *l)
{
	const struct gn_ipc_message m = { .kind = GN_IPC_BELIEFS, .t = l->now };

	if (l->n_changes && l->member->ipc)
		gn_ipc_notify(l->member->ipc, &m, l->changes, l->n_changes * sizeof(*l->changes));
	l->n_changes = 0;
}

static void on_believe(void *host, const struct gn_belief *b)
{
	struct gn_steps *l = host;

	await_start(l);
	l->n_outputs++;
	if (is_violation(l, gn_output_check_believe(&l->cluster, l->input, l->has_membership, b)) ||
	    is_violation(l, gn_output_check_change(b, belief_about(l, b->subject))))
		return;
	l->member->beliefs[b->subject] = (uint8_t)(b->state + 1);

	const struct gn_record r = { .type = GN_RECORD_BELIEF, .t = l->now, .belief = *b };

	gn_ring_write(l->member->slice, l->config.memory->capacity, &r);
	l->changes[l->n_changes++] = *b;
	if (l->n_changes == GN_ARRAY_LEN(l->changes))
		notify_changes(l);
}

/* Pass @in to the protocol at the time @l->now, and execute its outputs. Return: the result of step(). */
static int feed(struct gn_steps *l, struct gn_input *in)
{
	const gn_dur shift = gn_protocol_clock_shift(l->topology, l->start);
	const gn_time before = l->member->deadline == GN_NEVER ? GN_NEVER : l->member->deadline + shift;
	gn_time deadline = before;

	in->self = l->member->index;
	in->now = l->now + shift;
	in->random = &l->member->random;
	in->life = l->member->generation;
	l->input = in;
	l->n_sent = 0;
	l->n_outputs = 0;
	int r = l->protocol->step(&l->cluster, l->member->state, body_of(l), in, &l->output, &deadline);

	l->member->deadline = deadline > INT64_MAX ? GN_NEVER : deadline - shift;
	flush(l);
	notify_changes(l);
	if (!is_violation(l, gn_output_check_return(in, r, l->n_outputs)))
		is_violation(l, gn_output_check_deadline(in, before, deadline));
	return r;
}

static void init_output(struct gn_steps *l)
{
	l->output = (struct gn_output){ .host = l,
					.send = on_send,
					.deliver = on_deliver,
					.call = on_call,
					.believe = on_believe,
					.stream = on_stream,
					.backlog = on_backlog,
					.cancel = on_cancel,
					.room = l->out.data[0] };
}

/* ---- datagrams from other members ---- */

/* The measured offset between CLOCK_REALTIME and CLOCK_MONOTONIC varies by less than this, unless the
 * system clock was set or the process was preempted between the two readings. */
#define CLOCK_TOLERANCE GN_MSEC

/* Read the clock, and update the offset of CLOCK_REALTIME (used for kernel timestamps) if it was set. */
static void read_clocks(struct gn_steps *l)
{
	struct timespec ts;

	for (int tries = 0; tries < 3; tries++) {
		clock_gettime(CLOCK_REALTIME, &ts);
		read_clock(l);
		const gn_dur ahead = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - l->now;

		if (ahead - l->realtime_ahead + CLOCK_TOLERANCE < 2 * CLOCK_TOLERANCE)
			return;
	}
	l->realtime_ahead = gn_realtime_offset();
}

/* Return when the kernel received a datagram (CLOCK_MONOTONIC), so that the scheduling delay of this
 * process does not count as network delay. */
static gn_time arrival_of(const struct gn_steps *l, struct msghdr *m)
{
	struct cmsghdr *c = CMSG_FIRSTHDR(m);
	struct timespec ts;

	if (!c || c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_TIMESTAMPNS)
		return l->now;
	memcpy(&ts, CMSG_DATA(c), sizeof(ts));
	gn_time t = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - l->realtime_ahead;

	return GN_MIN(GN_MAX(t, resumed_at(l)), l->now);
}

/* Return whether the schedule orders this datagram to be dropped, and count it if so. */
static bool should_drop(struct gn_steps *l)
{
	_Atomic uint32_t *left = &l->member->slice->orders.drop_next;

	if (!atomic_load_explicit(left, memory_order_relaxed))
		return false;
	atomic_fetch_sub_explicit(left, 1, memory_order_relaxed);
	gn_counter_add(&l->counters->ignored, 1);
	return true;
}

/* Check whether a datagram carries an event that has not been published yet, which no node can know. A
 * protocol with its own wire format must check this itself. */
static bool is_forged(const struct gn_steps *l, const struct gn_input *in)
{
	const struct gn_topology *t = l->topology;
	struct gn_wire_datagram d;
	struct gn_wire_record r;
	const uint8_t *own;
	size_t size;

	if (!t->n_events || l->now >= l->start + t->events[t->n_events - 1].at ||
	    gn_wire_read_own(&l->cluster, in->data, in->size, &d, &own, &size))
		return false;
	for (uint32_t k = 0; k < d.n_records; k++) {
		d.records = gn_wire_next(d.records, &r);
		if (r.event < t->n_events &&
		    l->now < l->start + gn_earliest_publication(t, t->events[r.event].at))
			return true;
	}
	return false;
}

static void handle_gossip(struct gn_steps *l, uint32_t ip, const uint8_t *data, size_t size)
{
	struct gn_input in = { .type = GN_DATAGRAM,
			       .event = l->cluster.streams ? GN_NO_EVENT : 0,
			       .data = data,
			       .size = size,
			       .from = gn_addresses_find(l->config.addresses, ip) };

	/* Protocols may rely on never receiving a datagram from their own member. */
	if (in.from == GN_NONE || in.from == l->member->index || is_forged(l, &in) || feed(l, &in))
		gn_counter_add(&l->counters->malformed, 1);
}

/* Record how long an input that has been pending since @since waited. The longest wait reveals a stopped
 * or starved process. Scheduled pauses and the time after the end of the run do not count. If most of the
 * wait was one turn of another member, it counts for that member. */
static void count_wait(struct gn_steps *l, gn_time since)
{
	const gn_time ended = atomic_load_explicit(&l->config.memory->control->ended, memory_order_relaxed);
	const gn_time until = ended ? GN_MIN(ended, l->now) : l->now;

	if (since <= resumed_at(l) || until <= since)
		return;
	const gn_time blocked = GN_MAX(since, l->long_turn.began);
	const bool was_blocked = l->long_turn.ended > blocked + (until - since) / 2;
	_Atomic uint64_t *longest = &(was_blocked ? l->long_turn.counters : l->counters)->stalled;

	if (until - since > atomic_load_explicit(longest, memory_order_relaxed))
		atomic_store_explicit(longest, until - since, memory_order_relaxed);
}

static void receive_one(struct gn_steps *l, unsigned i)
{
	struct mmsghdr *m = &l->in.message[i];
	const struct sockaddr_in *from = &l->in.address[i];

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->bytes_received, m->msg_len);
	if (i) /* the caller has just read the clock for the first datagram */
		read_clock(l);
	l->arrived = arrival_of(l, &m->msg_hdr);
	count_wait(l, l->arrived);
	if (is_quiet(l) || should_drop(l))
		return;
	if (from->sin_port != htons(l->topology->gossip.port) || m->msg_hdr.msg_flags & MSG_TRUNC)
		gn_counter_add(&l->counters->malformed, 1);
	else
		handle_gossip(l, ntohl(from->sin_addr.s_addr), l->in.data[i], m->msg_len);
}

/* Handle one batch of datagrams from the gossip socket. Return: 0 or -Exxx. */
static int receive(struct gn_steps *l, struct gn_err *err)
{
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		struct msghdr *m = &l->in.message[i].msg_hdr;

		m->msg_namelen = sizeof(l->in.address[i]);
		m->msg_control = &l->control[i];
		m->msg_controllen = sizeof(l->control[i]);
	}
	int n = recvmmsg(l->member->socket, l->in.message, RECEIVE_BATCH, MSG_DONTWAIT, NULL);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR
			       ? 0
			       : gn_fail(err, -errno, "cannot receive gossip datagrams: %m");
	read_clocks(l);
	for (unsigned i = 0; i < (unsigned)n; i++)
		receive_one(l, i);
	return 0;
}

/* ---- TCP ---- */

static void on_tcp_sent(void *context, size_t size)
{
	struct gn_steps *l = context;

	gn_counter_add(&l->counters->datagrams_sent, 1);
	gn_counter_add(&l->counters->tcp_sent, 1);
	gn_counter_add(&l->counters->bytes_sent, size);
}

static void on_tcp_received(void *context, uint32_t from, const uint8_t *data, size_t size)
{
	struct gn_steps *l = context;

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->tcp_received, 1);
	gn_counter_add(&l->counters->bytes_received, size);
	read_clock(l);
	l->arrived = l->now;
	if (is_quiet(l) || should_drop(l))
		return;
	l->over_tcp = true;
	handle_gossip(l, gn_address_of(l->topology, from), data, size);
	l->over_tcp = false;
}

static void on_tcp_malformed(void *context)
{
	gn_counter_add(&((struct gn_steps *)context)->counters->malformed, 1);
}

static void on_tcp_failed(void *context)
{
	gn_counter_add(&((struct gn_steps *)context)->counters->send_errors, 1);
}

/* ---- streams ---- */

static void count_message(struct gn_steps *l, const struct gn_stream_frame *f)
{
	struct gn_message_counts *c = &l->counters->messages[f->kind];
	const uint32_t bytes = GN_STREAM_FRAME_HEADER + f->size + f->length;

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->tcp_received, 1);
	gn_counter_add(&l->counters->bytes_received, bytes);
	c->received++;
	c->received_bytes += bytes;
	if (f->event != GN_NO_EVENT && l->member->known[f->event]) {
		c->duplicates++;
		c->duplicate_bytes += bytes;
	}
}

static void on_stream_received(void *context, uint32_t from, const struct gn_stream_frame *f)
{
	struct gn_steps *l = context;
	struct gn_input in = { .type = GN_DATAGRAM,
			       .from = from,
			       .event = f->event,
			       .data = f->data,
			       .size = f->size,
			       .length = f->length };

	if (is_quiet(l))
		return;
	count_message(l, f);
	read_clock(l);
	l->arrived = l->now;
	if (should_drop(l))
		return;
	l->frame = f;
	if (is_forged(l, &in) || feed(l, &in))
		gn_counter_add(&l->counters->malformed, 1);
	l->frame = NULL;
}

static void on_stream_disconnected(void *context, uint32_t to)
{
	struct gn_steps *l = context;

	read_clock(l);
	if (!is_quiet(l))
		feed(l, &(struct gn_input){ .type = GN_DISCONNECTED, .from = to });
}

static void on_stream_waited(void *context, gn_time since)
{
	read_clock(context);
	count_wait(context, since);
}

static void init_callbacks(struct gn_steps *l)
{
	l->stream_callbacks = (struct gn_stream_callbacks){ .context = l,
							    .received = on_stream_received,
							    .disconnected = on_stream_disconnected,
							    .waited = on_stream_waited };
	l->tcp = (struct gn_tcp_callbacks){ .context = l,
					    .sent = on_tcp_sent,
					    .received = on_tcp_received,
					    .malformed = on_tcp_malformed,
					    .failed = on_tcp_failed };
}

/* ---- programs ---- */

/* Publish an event that is not in the topology file. Its number is unique across all nodes. */
static void publish_now(struct gn_steps *l, const struct gn_ipc *d)
{
	const uint32_t event = d->message.event;

	if (event < l->topology->n_events || event >= l->cluster.max_events || l->member->known[event] ||
	    d->size > l->cluster.max_payload)
		return;
	l->arrived = l->now;
	feed(l,
	     &(struct gn_input){ .type = GN_PUBLISH, .event = event, .data = d->payload, .size = d->size });
}

static void send_data(struct gn_steps *l, const struct gn_ipc *d)
{
	const uint32_t to = d->message.member;

	if (to >= l->cluster.members || to == l->member->index)
		return;
	l->piggyback = (struct piggyback){ .to = to, .data = d->payload, .size = d->size, .pending = true };
	l->input = &(struct gn_input){ .type = GN_TIMER,
				       .self = l->member->index,
				       .now = l->now + gn_protocol_clock_shift(l->topology, l->start),
				       .random = &l->member->random,
				       .from = to };
	l->n_sent = 0;
	gn_piggyback(l->protocol, &l->cluster, l->member->state, body_of(l), l->input, &l->output);
	flush(l);
	if (l->piggyback.pending)
		send_piggyback(l, NULL, 0);
}

/* Forward data from another member's program to this node's program. */
static void handle_data(struct gn_steps *l, struct gn_ipc *d)
{
	const uint32_t from = gn_addresses_find(l->config.addresses, d->from);

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->bytes_received, GN_IPC_HEADER_SIZE + d->gossip_size + d->size);
	if (from == GN_NONE || from == l->member->index || is_quiet(l) || should_drop(l))
		return;
	l->arrived = arrival_of(l, &d->header);
	if (d->gossip_size)
		handle_gossip(l, d->from, d->gossip, d->gossip_size);
	gn_ipc_notify(d, &(struct gn_ipc_message){ .kind = GN_IPC_DATA, .member = from, .t = l->now },
		      d->payload, d->size);
}

static void receive_ipc(struct gn_steps *l)
{
	struct gn_ipc *d = l->member->ipc;
	int r;

	for (unsigned i = 0; i < RECEIVE_BATCH && (r = gn_ipc_read(d)) >= 0; i++) {
		read_clocks(l);
		if (r && d->from)
			handle_data(l, d);
		else if (r && !is_quiet(l) && !is_leaving(l->member) && d->message.kind == GN_IPC_PUBLISH)
			publish_now(l, d);
		else if (r && !is_quiet(l) && !is_leaving(l->member) && d->message.kind == GN_IPC_SEND)
			send_data(l, d);
	}
}

/* ---- events and timers ---- */

static uint32_t next_local_event(const struct gn_steps *l, uint32_t first)
{
	uint32_t self = l->topology->gossip.members[l->member->index], e = first;

	while (e < l->topology->n_events && l->topology->events[e].node != self)
		e++;
	return e;
}

static gn_time next_publish(const struct gn_steps *l, const struct gn_member *m)
{
	const struct gn_topology *t = l->topology;

	return m->next_event < t->n_events ? l->start + t->events[m->next_event].at : GN_NEVER;
}

static void publish(struct gn_steps *l)
{
	uint8_t payload[GN_PAYLOAD_MAX];
	const uint32_t length = gn_large_payload_of(l->topology, l->member->next_event);
	struct gn_input in = {
		.type = GN_PUBLISH,
		.event = l->member->next_event,
		.data = payload,
		.size = length ? 0 : l->topology->events[l->member->next_event].size,
		.length = length,
	};

	/* The payload is arbitrary, but must be the same in every run. */
	for (size_t i = 0; i < sizeof(payload); i++)
		payload[i] = (uint8_t)(l->member->next_event + i);
	l->member->next_event = next_local_event(l, l->member->next_event + 1);
	l->arrived = l->now;
	feed(l, &in);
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
static void run_due(struct gn_steps *l)
{
	read_clock(l);
	if (l->member->deadline <= l->now) {
		count_wait(l, l->member->deadline);
		if (l->member->deadline > resumed_at(l))
			count_lateness(l->counters, l->now - l->member->deadline);
		feed(l, &(struct gn_input){ .type = GN_TIMER });
		read_clock(l);
	}
	while (next_publish(l, l->member) <= l->now) {
		count_wait(l, next_publish(l, l->member));
		publish(l);
		read_clock(l);
	}
}

/* ---- turns ---- */

/* Intervals for reading the kernel's count of dropped datagrams, which is lost when a process is killed. A
 * member of a shared process reads it once more at its end. */
#define DROPS_INTERVAL	      GN_SEC
#define SHARED_DROPS_INTERVAL (60 * GN_SEC)
#define LONG_TURN	      (10 * GN_MSEC)

static void poll_drops(struct gn_steps *l)
{
	struct gn_member *m = l->member;
	const uint32_t ipc_drops = m->ipc ? gn_socket_drops(m->ipc->fd) : 0;

	m->drops_polled = l->now;
	atomic_store_explicit(&l->counters->socket_drops,
			      m->drops_before + gn_socket_drops(m->socket) + ipc_drops, memory_order_relaxed);
}

static void close_streams(struct gn_steps *l, bool gracefully)
{
	if (l->member->streams)
		gn_streams_close(gn_steal_ptr(&l->member->streams), gracefully);
}

static void begin_turn(struct gn_steps *l, struct gn_member *m, struct gn_err *err)
{
	l->member = m;
	l->counters = &m->slice->counters;
	l->violation = NULL;
	l->failure = 0;
	l->err = err;
	if (l->config.current)
		atomic_store_explicit(l->config.current, m->index, memory_order_relaxed);
}

/* Return: 0, or -Exxx if the member has failed during its turn. */
static int end_turn(const struct gn_steps *l)
{
	if (!l->violation)
		return l->failure;
	return gn_fail(l->err, -EPROTO,
		       "protocol %s %s, %.6f s after the start; this violates gossipnet-protocol(3)",
		       l->protocol->name, l->violation, (double)(l->now - l->start) / GN_SEC);
}

static void handle_inputs(struct gn_steps *l, enum gn_input_source source)
{
	struct gn_member *m = l->member;

	if (is_quiet(l)) /* the links must empty */
		close_streams(l, false);
	if (source == GN_FROM_SOCKET)
		l->failure = receive(l, l->err) ?: l->failure;
	else if (source == GN_FROM_IPC)
		receive_ipc(l);
	else if (source == GN_FROM_TIMERS && !is_quiet(l) && !is_leaving(m))
		run_due(l);
	else if (source == GN_FROM_CONNECTIONS && m->streams)
		gn_streams_dispatch(m->streams, &l->stream_callbacks, l->start);
	else if (source == GN_FROM_CONNECTIONS && m->tcp)
		gn_tcp_dispatch(m->tcp, &l->tcp, l->now);
}

int gn_steps_take_turn(struct gn_steps *l, struct gn_member *m, enum gn_input_source source,
		       struct gn_err *err)
{
	const gn_time began = l->now = gn_now();

	begin_turn(l, m, err);
	handle_inputs(l, source);
	read_clock(l);
	if (l->now > began + LONG_TURN)
		l->long_turn = (typeof(l->long_turn)){ l->counters, began, l->now };
	if (l->now >= m->drops_polled + l->drops_interval)
		poll_drops(l);
	return end_turn(l);
}

gn_time gn_steps_next_timer(const struct gn_steps *l, struct gn_member *m)
{
	const gn_time expiry = m->tcp ? gn_tcp_update(m->tcp, l->now) : GN_NEVER;

	if (is_quiet(l) || is_leaving(m))
		return expiry;
	return GN_MIN(expiry, GN_MIN(m->deadline, next_publish(l, m)));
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

static void clear_protocol(struct gn_steps *l)
{
	clear(l->member->state, l->state_size, l->config.memory->page_size);
	memset(l->member->known, 0, l->cluster.max_events);
	if (l->has_membership)
		memset(l->member->beliefs, 0, l->cluster.members);
}

static void seed_protocol(struct gn_steps *l)
{
	struct gn_member *m = l->member;

	m->random.state = gn_rand_seed(l->topology->seed, GN_RAND_PROTOCOL,
				       gn_rand_generation_index(m->index, m->generation));
	m->next_event = next_local_event(l, 0);
	m->deadline = GN_NEVER;
}

/* Start the protocol. After a restart, skip the events that were due before the restart time. The parent
 * sets that time and uses it too, to decide which events are never published. */
int gn_steps_begin(struct gn_steps *l, struct gn_member *m, struct gn_err *err)
{
	const gn_time born = atomic_load_explicit(&m->slice->orders.restarted_at, memory_order_relaxed);

	begin_turn(l, m, err);
	seed_protocol(l);
	/* The time of the first step does not depend on when the process gets to it. */
	l->now = m->drops_polled = m->generation ? born : l->start;
	m->drops_before = atomic_load_explicit(&l->counters->socket_drops, memory_order_relaxed);
	while (next_publish(l, m) < born)
		m->next_event = next_local_event(l, m->next_event + 1);
	feed(l, &(struct gn_input){ .type = GN_START });
	if (!m->generation && m->deadline != GN_NEVER)
		atomic_store_explicit(&l->counters->phase, m->deadline - l->start, memory_order_relaxed);
	return end_turn(l);
}

/* Leave the cluster gracefully. A protocol without membership gets one last, early timer instead of
 * GN_LEAVE. */
static void leave_cluster(struct gn_steps *l)
{
	if (!is_leaving(l->member) || is_quiet(l) || (l->member->deadline == GN_NEVER && !l->has_membership))
		return;
	read_clock(l);
	if (l->has_membership) {
		feed(l, &(struct gn_input){ .type = GN_LEAVE });
		return;
	}
	l->member->deadline = GN_MIN(l->member->deadline, l->now);
	feed(l, &(struct gn_input){ .type = GN_TIMER });
}

int gn_steps_end(struct gn_steps *l, struct gn_member *m, bool is_killed, struct gn_err *err)
{
	begin_turn(l, m, err);
	if (!is_killed)
		leave_cluster(l);
	close_streams(l, !is_killed && !is_quiet(l));
	if (is_quiet(l) && !is_killed) { /* count the stall of a process that was blocked until the end */
		read_clock(l);
		count_wait(l, GN_MIN(m->deadline, next_publish(l, m)));
	}
	poll_drops(l);
	if (m->order && !is_quiet(l)) /* the member may restart in this process */
		clear_protocol(l);
	return end_turn(l);
}

/* ---- setup ---- */

/* Exercise each code path of a run once: the start, a round, and a received datagram. */
static void exercise(struct gn_steps *l)
{
	const uint32_t other = l->member->index ? 0 : 1;

	read_clock(l);
	feed(l, &(struct gn_input){ .type = GN_START });
	l->member->deadline = l->now;
	run_due(l);
	memcpy(l->in.data[0], l->out.data[0], GN_DATAGRAM_MAX);
	if (other < l->cluster.members)
		feed(l, &(struct gn_input){ .type = GN_DATAGRAM,
					    .from = other,
					    .event = l->cluster.streams ? GN_NO_EVENT : 0,
					    .data = l->in.data[0],
					    .size = l->out.part[0].iov_len });
	memset(l->control, 0, sizeof(l->control)); /* the kernel writes timestamps here */
	receive(l, NULL);
}

/*
 * The first execution of each code path causes page faults, which cost about 1 ms per node in the guest
 * kernel. With hundreds of nodes, the first rounds would be late by half a period. The warm-up has no
 * external effect: it uses no socket, and counts and logs into scratch memory.
 */
void gn_steps_warm_up(struct gn_steps *l, struct gn_member *m)
{
	enum { RECORDS = 4 };
	const struct gn_node_mapping *real = l->config.memory;
	union {
		struct gn_slice slice;
		char storage[sizeof(struct gn_slice) + RECORDS * sizeof(struct gn_record)];
	} scratch = { .storage = "" };
	const struct gn_node_mapping memory = { .control = real->control, .capacity = RECORDS };
	struct gn_member copy = { .index = m->index,
				  .slice = &scratch.slice,
				  .socket = -1,
				  .state = m->state,
				  .known = m->known,
				  .beliefs = m->beliefs };

	if (m->tcp)
		gn_set_tcp_mode(&l->cluster, l->shared, GN_TCP_REAL);
	l->config.memory = &memory;
	begin_turn(l, &copy, NULL);
	seed_protocol(l);
	exercise(l);
	l->config.memory = real;
	begin_turn(l, m, NULL);
	clear_protocol(l);
}

static int make_protocol(struct gn_steps *l, struct gn_member *members, uint32_t n, struct gn_err *err)
{
	const struct gn_topology *t = l->topology;
	struct gn_sizes sizes = { 0 };

	l->protocol = t->gossip.protocol;
	l->cluster = gn_live_cluster_of(t);
	l->has_membership = gn_tracks_membership(l->protocol, &l->cluster);
	l->protocol->sizes(&l->cluster, &sizes);
	l->head_size = (sizes.head + 15) / 16 * 16;
	l->state_size = l->head_size + sizes.body;
	const size_t stride = l->state_size / 16 * 16 + 16;
	const size_t flags = (size_t)l->cluster.max_events + (l->has_membership ? l->cluster.members : 0);

	l->states = calloc(n, stride);
	l->flags = calloc(n, flags);
	l->shared = calloc(1, sizes.shared + 1);
	if (!l->states || !l->flags || !l->shared)
		return gn_fail(err, -ENOMEM, "out of memory for the protocol state");
	for (uint32_t i = 0; i < n; i++) {
		members[i].state = l->states + i * stride;
		members[i].known = l->flags + i * flags;
		members[i].beliefs = members[i].known + l->cluster.max_events;
	}
	const char *error = l->protocol->prepare ? l->protocol->prepare(&l->cluster, l->shared) : NULL;

	l->cluster.shared = l->shared;
	return error ? gn_fail(err, -EINVAL, "%s: %s", l->protocol->name, error) : 0;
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

int gn_steps_new(const struct gn_topology *t, struct gn_member *members, uint32_t n, struct gn_steps **ret,
		 struct gn_err *err)
{
	struct gn_steps *l = gn_alloc(1, sizeof(*l));

	l->topology = t;
	l->drops_interval = n > 1 ? SHARED_DROPS_INTERVAL : DROPS_INTERVAL;
	prepare(&l->in, t->gossip.port);
	prepare(&l->out, t->gossip.port);
	init_output(l);
	init_callbacks(l);
	const int r = make_protocol(l, members, n, err);

	if (r)
		gn_steps_free(l);
	else
		*ret = l;
	return r;
}

void gn_steps_configure(struct gn_steps *l, const struct gn_loop_config *config)
{
	l->config = *config;
}

void gn_steps_set_start(struct gn_steps *l, gn_time start)
{
	l->early = true;
	l->start = start;
	l->realtime_ahead =
		atomic_load_explicit(&l->config.memory->control->realtime_ahead, memory_order_relaxed);
}

void gn_steps_free(struct gn_steps *l)
{
	if (!l)
		return;
	free(l->states);
	free(l->flags);
	free(l->shared);
	free(l->in.data);
	free(l->out.data);
	free(l);
}
