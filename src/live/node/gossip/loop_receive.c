/* SPDX-License-Identifier: MIT */
/* Turns what arrives from other members and from the node's program into inputs of the protocol. */
#include <arpa/inet.h>
#include <string.h>

#include "live/node/gossip/loop_state.h"
#include "proto/membership/piggyback.h"

/* The measured offset between CLOCK_REALTIME and CLOCK_MONOTONIC varies by less than this, unless the
 * system clock was set or the process was preempted between the two readings. */
#define CLOCK_TOLERANCE GN_MSEC

/* Read the clock, and update the offset of CLOCK_REALTIME (used for kernel timestamps) if it was set. */
static void read_clocks(struct gn_loop *l)
{
	struct timespec ts;

	for (int tries = 0; tries < 3; tries++) {
		clock_gettime(CLOCK_REALTIME, &ts);
		gn_loop_read_clock(l);
		const gn_dur ahead = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - l->now;

		if (ahead - l->realtime_ahead + CLOCK_TOLERANCE < 2 * CLOCK_TOLERANCE)
			return;
	}
	l->realtime_ahead = gn_realtime_offset();
}

/* Return when the kernel received a datagram (CLOCK_MONOTONIC), so that the scheduling delay of this
 * process does not count as network delay. */
static gn_time arrival_of(const struct gn_loop *l, struct msghdr *m)
{
	struct cmsghdr *c = CMSG_FIRSTHDR(m);
	struct timespec ts;

	if (!c || c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_TIMESTAMPNS)
		return l->now;
	memcpy(&ts, CMSG_DATA(c), sizeof(ts));
	gn_time t = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - l->realtime_ahead;

	return GN_MIN(GN_MAX(t, gn_loop_resumed(l)), l->now);
}

/* Return whether the schedule orders this datagram to be dropped, and count it if so. */
static bool should_drop(struct gn_loop *l)
{
	_Atomic uint32_t *left = &l->config.own->slice->orders.drop_next;

	if (!atomic_load_explicit(left, memory_order_relaxed))
		return false;
	atomic_fetch_sub_explicit(left, 1, memory_order_relaxed);
	gn_counter_add(&l->counters->ignored, 1);
	return true;
}

/* Check whether a datagram carries an event that has not been published yet, which no node can know. A
 * protocol with its own wire format must check this itself. */
static bool is_forged(const struct gn_loop *l, const struct gn_input *in)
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

/* Pass a gossip datagram from the address @ip to the protocol. */
static void handle_gossip(struct gn_loop *l, uint32_t ip, const uint8_t *data, size_t size)
{
	struct gn_input in = { .type = GN_DATAGRAM,
			       .event = l->cluster.streams ? GN_NO_EVENT : 0,
			       .data = data,
			       .size = size,
			       .from = gn_addresses_find(l->config.addresses, ip) };

	/* Protocols may rely on never receiving a datagram from their own member. */
	if (in.from == GN_NONE || in.from == l->config.member || is_forged(l, &in) || gn_loop_feed(l, &in))
		gn_counter_add(&l->counters->malformed, 1);
}

static void receive_one(struct gn_loop *l, unsigned i)
{
	struct mmsghdr *m = &l->in.message[i];
	const struct sockaddr_in *from = &l->in.address[i];

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->bytes_received, m->msg_len);
	if (i) /* the caller has just read the clock for the first datagram */
		gn_loop_read_clock(l);
	l->arrived = arrival_of(l, &m->msg_hdr);
	gn_loop_count_wait(l, l->arrived);
	if (gn_loop_is_quiet(l) || should_drop(l))
		return;
	if (from->sin_port != htons(l->config.topology->gossip.port) || m->msg_hdr.msg_flags & MSG_TRUNC)
		gn_counter_add(&l->counters->malformed, 1);
	else
		handle_gossip(l, ntohl(from->sin_addr.s_addr), l->in.data[i], m->msg_len);
}

int gn_loop_receive(struct gn_loop *l, struct gn_err *err)
{
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		struct msghdr *m = &l->in.message[i].msg_hdr;

		m->msg_namelen = sizeof(l->in.address[i]);
		m->msg_control = &l->control[i];
		m->msg_controllen = sizeof(l->control[i]);
	}
	int n = recvmmsg(l->config.socket, l->in.message, RECEIVE_BATCH, MSG_DONTWAIT, NULL);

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
	struct gn_loop *l = context;

	gn_counter_add(&l->counters->datagrams_sent, 1);
	gn_counter_add(&l->counters->tcp_sent, 1);
	gn_counter_add(&l->counters->bytes_sent, size);
}

static void on_tcp_received(void *context, uint32_t from, const uint8_t *data, size_t size)
{
	struct gn_loop *l = context;

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->tcp_received, 1);
	gn_counter_add(&l->counters->bytes_received, size);
	gn_loop_read_clock(l);
	l->arrived = l->now;
	if (gn_loop_is_quiet(l) || should_drop(l))
		return;
	l->over_tcp = true;
	handle_gossip(l, gn_address_of(l->topology, from), data, size);
	l->over_tcp = false;
}

static void on_tcp_malformed(void *context)
{
	gn_counter_add(&((struct gn_loop *)context)->counters->malformed, 1);
}

static void on_tcp_failed(void *context)
{
	gn_counter_add(&((struct gn_loop *)context)->counters->send_errors, 1);
}

/* ---- streams ---- */

static void count_message(struct gn_loop *l, const struct gn_stream_frame *f)
{
	struct gn_message_counts *c = &l->counters->messages[f->kind];
	const uint32_t bytes = GN_STREAM_FRAME_HEADER + f->size + f->length;

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->tcp_received, 1);
	gn_counter_add(&l->counters->bytes_received, bytes);
	c->received++;
	c->received_bytes += bytes;
	if (f->event != GN_NO_EVENT && l->known[f->event]) {
		c->duplicates++;
		c->duplicate_bytes += bytes;
	}
}

static void on_stream_received(void *context, uint32_t from, const struct gn_stream_frame *f)
{
	struct gn_loop *l = context;
	struct gn_input in = { .type = GN_DATAGRAM,
			       .from = from,
			       .event = f->event,
			       .data = f->data,
			       .size = f->size,
			       .length = f->length };

	if (gn_loop_is_quiet(l))
		return;
	count_message(l, f);
	gn_loop_read_clock(l);
	l->arrived = l->now;
	if (should_drop(l))
		return;
	l->frame = f;
	if (is_forged(l, &in) || gn_loop_feed(l, &in))
		gn_counter_add(&l->counters->malformed, 1);
	l->frame = NULL;
}

static void on_stream_disconnected(void *context, uint32_t to)
{
	struct gn_loop *l = context;

	gn_loop_read_clock(l);
	if (!gn_loop_is_quiet(l))
		gn_loop_feed(l, &(struct gn_input){ .type = GN_DISCONNECTED, .from = to });
}

static void on_stream_waited(void *context, gn_time since)
{
	gn_loop_read_clock(context);
	gn_loop_count_wait(context, since);
}

void gn_loop_init_callbacks(struct gn_loop *l)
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
static void publish_now(struct gn_loop *l, const struct gn_ipc *d)
{
	const uint32_t event = d->message.event;

	if (event < l->topology->n_events || event >= l->cluster.max_events || l->known[event] ||
	    d->size > l->cluster.max_payload)
		return;
	l->arrived = l->now;
	gn_loop_feed(l, &(struct gn_input){
				.type = GN_PUBLISH, .event = event, .data = d->payload, .size = d->size });
}

static void send_data(struct gn_loop *l, const struct gn_ipc *d)
{
	const uint32_t to = d->message.member;

	if (to >= l->cluster.members || to == l->config.member)
		return;
	l->piggyback = (struct piggyback){ .to = to, .data = d->payload, .size = d->size, .pending = true };
	l->input = &(struct gn_input){ .type = GN_TIMER,
				       .self = l->config.member,
				       .now = l->now + gn_protocol_clock_shift(l->topology, l->start),
				       .random = &l->random,
				       .from = to };
	l->n_sent = 0;
	gn_piggyback(l->protocol, &l->cluster, l->state, l->body, l->input, &l->output);
	gn_loop_flush(l);
	if (l->piggyback.pending)
		gn_loop_send_piggyback(l, NULL, 0);
}

/* Forward data from another member's program to this node's program. */
static void handle_data(struct gn_loop *l, struct gn_ipc *d)
{
	const uint32_t from = gn_addresses_find(l->config.addresses, d->from);

	gn_counter_add(&l->counters->datagrams_received, 1);
	gn_counter_add(&l->counters->bytes_received, GN_IPC_HEADER_SIZE + d->gossip_size + d->size);
	if (from == GN_NONE || from == l->config.member || gn_loop_is_quiet(l) || should_drop(l))
		return;
	l->arrived = arrival_of(l, &d->header);
	if (d->gossip_size)
		handle_gossip(l, d->from, d->gossip, d->gossip_size);
	gn_ipc_notify(d, &(struct gn_ipc_message){ .kind = GN_IPC_DATA, .member = from, .t = l->now },
		      d->payload, d->size);
}

void gn_loop_receive_ipc(struct gn_loop *l)
{
	struct gn_ipc *d = l->config.ipc;
	int r;

	for (unsigned i = 0; i < RECEIVE_BATCH && (r = gn_ipc_read(d)) >= 0; i++) {
		read_clocks(l);
		if (r && d->from)
			handle_data(l, d);
		else if (r && !gn_loop_is_quiet(l) && !gn_loop_is_leaving(l) &&
			 d->message.kind == GN_IPC_PUBLISH)
			publish_now(l, d);
		else if (r && !gn_loop_is_quiet(l) && !gn_loop_is_leaving(l) &&
			 d->message.kind == GN_IPC_SEND)
			send_data(l, d);
	}
}
