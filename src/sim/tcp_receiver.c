/* SPDX-License-Identifier: MIT */
/* The receiving end of a simulated TCP connection: its window, reassembly, acknowledgments and delivery. */
#include <string.h>

#include "sim/tcp.h"

/* The default and the maximum of tcp_rmem, without the kernel's overhead for full-size frames. */
#define BUFFER_FIRST (UINT64_C(131072) * 164 / 256)
#define BUFFER_MAX   ((UINT64_C(32) << 20) * 164 / 256)
#define FIRST_FLIGHT 14480	/* the initial congestion window */
#define READ_BATCH   (16 << 10) /* the gossip process wakes up for this much of a payload */

struct receive_state {
	gn_time now;
	gn_dur rtt;
	uint64_t received; /* the offset up to which the stream has arrived */
	uint64_t early;	   /* how far beyond that the latest segment ends */
	uint32_t bytes;	   /* of the train that has just arrived */
	bool ends_message; /* the unread bytes complete a message */
};

static void grow_buffer(struct gn_receive_window *w, uint64_t bytes)
{
	w->buffer = GN_MAX(w->buffer, (uint32_t)GN_MIN(bytes, BUFFER_MAX));
}

/* Once per round trip, make room for twice what was read, and for further growth at the same pace. Bytes that
 * are waiting to be read count against the process. */
static void measure(struct gn_receive_window *w, const struct receive_state *s)
{
	const uint64_t read = w->read - w->measured,
		       waiting = GN_MIN(w->received - w->read, (uint64_t)READ_BATCH);

	if (s->now - w->measured_at < s->rtt)
		return;
	if (read > waiting + w->per_rtt) {
		const uint64_t n = GN_MIN(read - waiting, BUFFER_MAX);

		grow_buffer(w, 2 * n + 4 * n * (n - w->per_rtt) / w->per_rtt);
		w->per_rtt = (uint32_t)n;
	}
	w->measured = w->read;
	w->measured_at = s->now;
}

/* Move the window after bytes have arrived for a process that is not paused. */
static void receive_window_update(struct gn_receive_window *w, const struct receive_state *s)
{
	const uint64_t threshold = w->threshold + 2 * (uint64_t)s->bytes;

	w->received = s->received;
	if (s->ends_message || w->received - w->read >= READ_BATCH) {
		measure(w, s);
		w->read = w->received;
	}
	if (s->early)
		grow_buffer(w, 2 * (uint64_t)w->per_rtt + s->early);
	w->threshold = (uint32_t)GN_MIN(threshold, (uint64_t)w->buffer);
	w->end = GN_MAX(w->end, GN_MIN(w->read + w->buffer, w->received + w->threshold));
}

#define ACK_DELAY  (40 * GN_MSEC)
#define QUICK_ACKS 16 /* segments that are acknowledged at once after a start or an idle period */
#define IDLE_MIN   (200 * GN_MSEC) /* the receiver's RTO exceeds the round-trip time by this much */

static void answer(struct gn_sim_streams *all, struct gn_connection *c, int type, gn_time stamp)
{
	const struct gn_tcp_packet p = gn_tcp_control(c, type, stamp);

	if (!all->s->faults || gn_sim_faults_has_power(all->s, c->to))
		gn_tcp_emit(all, &p);
}

/* Acknowledge the train @p, with one packet for every two segments. Each of the packets has the full
 * information. Without @p, only announce the window. */
static void acknowledge(struct gn_sim_streams *all, struct gn_connection *c, const struct gn_tcp_packet *p,
			uint32_t duplicates)
{
	struct gn_tcp_receiver *r = &c->receiver;
	struct gn_tcp_packet ack = gn_tcp_control(c, GN_TCP_ACK, p ? p->stamp : GN_NEVER);

	ack.ack = (struct gn_tcp_ack){
		.window_end = r->window.end, .number = ++r->acks, .next = r->next, .duplicates = duplicates
	};
	ack.ack.next -= r->delayed.is_owed;
	if (r->early)
		memcpy(ack.ack.blocks, r->blocks, sizeof(r->blocks));
	if (p) {
		ack.ack.spread = p->train.spread;
		ack.train.count = (uint16_t)((p->train.count + 1) / 2);
		ack.train.longest = p->train.longest;
	}
	gn_tcp_emit(all, &ack);
}

/* Make @block the first SACK block. It replaces the blocks that it contains (RFC 2018, section 4). */
static void report_block(struct gn_tcp_receiver *r, struct gn_segment_range block)
{
	struct gn_segment_range blocks[GN_TCP_SACK_BLOCKS] = { block };

	for (int i = 0, n = 1; i < GN_TCP_SACK_BLOCKS && n < GN_TCP_SACK_BLOCKS; i++) {
		if (r->blocks[i].end > r->next &&
		    (r->blocks[i].first < block.first || r->blocks[i].end > block.end))
			blocks[n++] = r->blocks[i];
	}
	memcpy(r->blocks, blocks, sizeof(blocks));
}

/* Record the arrival of the segments @got. Return: how many of them had arrived before. */
static uint32_t reassemble(struct gn_sim_streams *all, struct gn_tcp_receiver *r, struct gn_segment_range got)
{
	uint32_t duplicates = GN_MIN(got.end, r->next) - GN_MIN(got.first, r->next);
	struct gn_segment_range block = got;
	struct gn_span **at = &r->early, *span;

	while (*at && (*at)->end < got.first)
		at = &(*at)->next;
	while ((span = *at) && span->first <= got.end) {
		duplicates += GN_MIN(got.end, span->end) - GN_MAX(got.first, span->first);
		block = (struct gn_segment_range){ GN_MIN(block.first, span->first),
						   GN_MAX(block.end, span->end) };
		*at = span->next;
		gn_pool_release(&all->pool, span, sizeof(*span));
	}
	if (block.first <= r->next) {
		r->next = GN_MAX(r->next, block.end);
	} else {
		span = gn_pool_alloc(&all->pool, sizeof(*span));
		*span = (struct gn_span){ .next = *at, .first = block.first, .end = block.end };
		*at = span;
		report_block(r, block);
	}
	return duplicates;
}

static void set_unread(struct gn_sim_streams *all, struct gn_connection *c, bool holds_unread)
{
	if (c->receiver.holds_unread == holds_unread)
		return;
	c->receiver.holds_unread = holds_unread;
	if (holds_unread)
		c->references++;
	else
		gn_connection_release(all, c);
}

static uint32_t segments_of(const struct gn_connection *c, const struct gn_queued_message *m)
{
	return (gn_queued_bytes(m) + c->mss - 1) / c->mss;
}

static void read_messages(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_receiver *r = &c->receiver;

	if (c->offers_return)
		gn_connection_accept(all, c);
	for (struct gn_queued_message *m; (m = c->first) && r->next - r->read >= segments_of(c, m);) {
		r->read += segments_of(c, m);
		r->read_bytes += gn_queued_bytes(m);
		c->first = m->next;
		gn_connection_deliver(all, c, m);
		free(m);
	}
}

/* Account for the arrival of the segments @got. */
static void update_window(const struct gn_sim_streams *all, struct gn_connection *c,
			  struct gn_segment_range got, gn_dur rtt)
{
	struct gn_tcp_receiver *r = &c->receiver;
	struct receive_state now = { .now = all->s->in.now,
				     .rtt = rtt,
				     .received = r->read_bytes,
				     .early = (uint64_t)(GN_MAX(got.end, r->next) - r->next) * c->mss,
				     .bytes = (got.end - got.first) * c->mss };
	uint32_t segments = r->next - r->read;

	for (const struct gn_queued_message *m = c->first; m && segments >= segments_of(c, m); m = m->next) {
		segments -= segments_of(c, m);
		now.received += gn_queued_bytes(m);
		now.ends_message = true;
	}
	now.received += (uint64_t)segments * c->mss;
	receive_window_update(&r->window, &now);
}

/* Return true if the last segment of @p, which is in order, waits for a second one (RFC 5681, section 4.2).
 */
static bool is_odd_one_out(struct gn_delayed_ack *d, const struct gn_tcp_packet *p, gn_time now)
{
	if (!d->last_data || now - d->last_data > p->rtt_us * GN_USEC + IDLE_MIN)
		d->quick = QUICK_ACKS;
	const uint32_t quick = GN_MIN((uint32_t)d->quick, (uint32_t)p->train.count);
	const uint32_t waiting = p->train.count - quick + (d->is_owed && !quick);

	d->quick = (uint8_t)(d->quick - quick);
	/* The process reads the end of a message at once, which releases the acknowledgment. */
	return waiting % 2 && p->train.last_size == p->train.size;
}

static void on_ack_timer(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_delayed_ack *d = &c->receiver.delayed;
	const struct gn_tcp_packet segment = gn_tcp_control(c, GN_TCP_DATA, d->stamp);

	d->is_set = d->is_owed && d->last_data + ACK_DELAY > all->s->in.now;
	if (d->is_set) {
		gn_tcp_set_ack_timer(all, c, d->last_data + ACK_DELAY);
	} else if (d->is_owed && c->receiver.state == GN_TCP_ACCEPTED) {
		d->is_owed = false;
		acknowledge(all, c, &segment, 0);
	}
}

static void on_data(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	struct gn_connection *c = p->connection;
	struct gn_tcp_receiver *r = &c->receiver;
	const struct gn_segment_range got = { p->train.first, p->train.first + p->train.count };
	const bool is_in_order = got.first == r->next && !r->early;
	const uint32_t duplicates = reassemble(all, r, got);
	struct gn_delayed_ack *d = &r->delayed;

	d->is_owed = is_in_order && is_odd_one_out(d, p, all->s->in.now);
	d->last_data = all->s->in.now;
	d->stamp = p->stamp;
	if (d->is_owed && !d->is_set)
		on_ack_timer(all, c);
	if (gn_streams_runs(all, c->to))
		update_window(all, c, got, p->rtt_us * GN_USEC);
	if (!d->is_owed || p->train.count > 1)
		acknowledge(all, c, p, duplicates);
	if (gn_streams_runs(all, c->to))
		read_messages(all, c);
	else
		set_unread(all, c, true);
}

void gn_tcp_open_receiver(const struct gn_sim_streams *all, struct gn_connection *c)
{
	c->receiver = (struct gn_tcp_receiver){ .state = GN_TCP_ACCEPTED,
						.window = { .end = GN_TCP_FIRST_WINDOW,
							    .measured_at = all->s->in.now,
							    .buffer = BUFFER_FIRST,
							    .threshold = GN_TCP_FIRST_WINDOW,
							    .per_rtt = FIRST_FLIGHT } };
}

void gn_tcp_receiver_input(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	struct gn_connection *c = p->connection;
	const struct gn_tcp_receiver *r = &c->receiver;

	if (r->state == GN_TCP_LISTENING && (!all->s->faults || gn_sim_faults_exists(all->s, c->to)))
		gn_tcp_open_receiver(all, c);
	if (p->type == GN_TCP_ACK_TIMER)
		on_ack_timer(all, c);
	else if (r->state != GN_TCP_ACCEPTED)
		answer(all, c, GN_TCP_RESET, p->stamp);
	else if (p->type == GN_TCP_SYN)
		answer(all, c, GN_TCP_SYN_ACK, p->stamp);
	else if (p->type == GN_TCP_DATA)
		on_data(all, p);
	else
		acknowledge(all, c, NULL, 0);
}

void gn_tcp_resume_reading(struct gn_sim_streams *all, struct gn_connection *c)
{
	if (!c->receiver.holds_unread)
		return;
	update_window(all, c, (struct gn_segment_range){ 0, 0 }, GN_NEVER);
	acknowledge(all, c, NULL, 0);
	read_messages(all, c);
	set_unread(all, c, false);
}

void gn_tcp_close_receiver(struct gn_sim_streams *all, struct gn_connection *c)
{
	if (c->receiver.state != GN_TCP_ACCEPTED)
		return;
	c->receiver.state = GN_TCP_CLOSED;
	answer(all, c, GN_TCP_RESET, GN_NEVER);
	set_unread(all, c, false);
}
