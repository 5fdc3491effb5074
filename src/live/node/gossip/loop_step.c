/* SPDX-License-Identifier: MIT */
/* Runs one protocol step, and validates and executes its outputs. */
#include <arpa/inet.h>
#include <string.h>

#include "live/node/gossip/loop_state.h"
#include "plugin/check_output.h"
#include "proto/membership/transport.h"

void gn_loop_await_start(struct gn_loop *l)
{
	const struct timespec when = gn_timespec(l->start);

	while (l->early && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &when, NULL) == EINTR)
		;
	l->early = false;
}

static void send_datagrams(struct gn_loop *l)
{
	unsigned done = 0;

	while (done < l->n_queued) {
		int n = sendmmsg(l->config.socket, l->out.message + done, l->n_queued - done, MSG_DONTWAIT);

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

void gn_loop_flush(struct gn_loop *l)
{
	send_datagrams(l);
	if (l->config.tcp)
		gn_tcp_flush(l->config.tcp);
	if (l->config.streams)
		gn_streams_flush(l->config.streams, l->now);
}

/* Record @violation unless one is recorded already. Return: whether the protocol has violated its API. */
static bool is_violation(struct gn_loop *l, const char *violation)
{
	if (violation && !l->violation)
		l->violation = violation;
	return l->violation != NULL;
}

bool gn_loop_send_piggyback(struct gn_loop *l, const uint8_t *gossip, size_t size)
{
	struct piggyback *r = &l->piggyback;
	const int sent = gn_ipc_send(l->config.ipc, l->topology, r->to, gossip, size, r->data, r->size);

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
	struct gn_loop *l = host;
	unsigned i = l->n_queued;

	gn_loop_await_start(l);
	l->n_outputs++;
	if (is_violation(l, gn_output_check_send(&l->cluster, l->input, to, data, size, l->n_sent++)))
		return;
	if (l->config.tcp && gn_is_tcp_message(data, size)) {
		gn_tcp_send(l->config.tcp, &l->tcp, to, data, size, l->now);
		return;
	}
	if (l->piggyback.pending && to == l->piggyback.to && gn_loop_send_piggyback(l, data, size))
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
	struct gn_loop *l = host;
	const bool known = m->event < l->cluster.max_events && l->known[m->event];

	gn_loop_await_start(l);
	l->n_outputs++;
	if (is_violation(l,
			 gn_output_check_message(l->protocol, &l->cluster, l->input, m, known, l->n_sent++)))
		return;
	if (l->config.streams && !l->failure)
		l->failure = gn_streams_put(l->config.streams, m, l->now, l->err);
}

static struct gn_stream_backlog on_backlog(void *host, uint32_t to)
{
	struct gn_loop *l = host;

	if (is_violation(l, gn_output_check_stream(&l->cluster, l->input, to)) || !l->config.streams)
		return (struct gn_stream_backlog){ 0, 0 };
	return gn_streams_backlog(l->config.streams, to);
}

static uint32_t on_cancel(void *host, uint32_t to, uint32_t event)
{
	struct gn_loop *l = host;

	l->n_outputs++;
	if (is_violation(l, gn_output_check_stream(&l->cluster, l->input, to)) || !l->config.streams)
		return 0;
	return gn_streams_cancel(l->config.streams, to, event);
}

static void on_deliver(void *host, const struct gn_delivery *d)
{
	struct gn_loop *l = host;

	gn_loop_await_start(l);
	l->n_outputs++;
	/* This process cannot tell whether the event has been published yet. */
	if (is_violation(l, gn_output_check_deliver(&l->cluster, l->input, d)) ||
	    is_violation(l, gn_output_check_first(d, true, l->known[d->event])))
		return;
	l->known[d->event] = 1;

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
	if (d->first && l->config.ipc)
		gn_ipc_notify(l->config.ipc,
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
			l->config.own->slice, l->config.own->capacity,
			&(struct gn_record){ .type = GN_RECORD_WAIT, .t = r.t, .wait = l->frame->wait });
	gn_ring_write(l->config.own->slice, l->config.own->capacity, &r);
}

static void on_call(void *host, uint32_t round, uint32_t peer)
{
	struct gn_loop *l = host;

	if (is_violation(l, gn_output_check_call(&l->cluster, l->input, peer)))
		return;

	const struct gn_record r = { .type = GN_RECORD_CALL,
				     .t = l->now,
				     .call = { .round = round, .peer = peer } };

	gn_loop_await_start(l);
	gn_counter_add(&l->counters->calls, 1);
	/* Call records have low priority, so that they cannot crowd out arrivals. */
	if (l->topology->log == GN_RECORDS_CALLS)
		gn_ring_write_spare(l->config.own->slice, l->config.own->capacity, &r);
}

/* Return the current belief about @member as an enum gn_state, or -1 if the member is still unknown. */
static int belief_about(const struct gn_loop *l, uint32_t member)
{
	const int at_start = l->cluster.n_seeds ? -1 : GN_ALIVE;

	return l->beliefs[member] ? l->beliefs[member] - 1 : at_start;
}

static void notify_changes(struct gn_loop *l)
{
	const struct gn_ipc_message m = { .kind = GN_IPC_BELIEFS, .t = l->now };

	if (l->n_changes && l->config.ipc)
		gn_ipc_notify(l->config.ipc, &m, l->changes, l->n_changes * sizeof(*l->changes));
	l->n_changes = 0;
}

static void on_believe(void *host, const struct gn_belief *b)
{
	struct gn_loop *l = host;

	gn_loop_await_start(l);
	l->n_outputs++;
	if (is_violation(l, gn_output_check_believe(&l->cluster, l->input, l->has_membership, b)) ||
	    is_violation(l, gn_output_check_change(b, belief_about(l, b->subject))))
		return;
	l->beliefs[b->subject] = (uint8_t)(b->state + 1);

	const struct gn_record r = { .type = GN_RECORD_BELIEF, .t = l->now, .belief = *b };

	gn_ring_write(l->config.own->slice, l->config.own->capacity, &r);
	l->changes[l->n_changes++] = *b;
	if (l->n_changes == GN_ARRAY_LEN(l->changes))
		notify_changes(l);
}

int gn_loop_feed(struct gn_loop *l, struct gn_input *in)
{
	const gn_dur shift = gn_protocol_clock_shift(l->topology, l->start);
	const gn_time before = l->deadline == GN_NEVER ? GN_NEVER : l->deadline + shift;
	gn_time deadline = before;

	in->self = l->config.member;
	in->now = l->now + shift;
	in->random = &l->random;
	in->life = l->config.generation;
	l->input = in;
	l->n_sent = 0;
	l->n_outputs = 0;
	int r = l->protocol->step(&l->cluster, l->state, l->body, in, &l->output, &deadline);

	l->deadline = deadline > INT64_MAX ? GN_NEVER : deadline - shift;
	gn_loop_flush(l);
	notify_changes(l);
	if (!is_violation(l, gn_output_check_return(in, r, l->n_outputs)))
		is_violation(l, gn_output_check_deadline(in, before, deadline));
	return r;
}

void gn_loop_init_output(struct gn_loop *l)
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
