/* SPDX-License-Identifier: MIT */
/* The sending end of a simulated TCP connection, with the defaults of Linux. It includes the congestion
 * control and the loss detection. */
#include "sim/tcp.h"

enum { BETA = 717, BETA_SCALE = 1024 }; /* CUBIC's multiplicative decrease */
/* 1 / C, in cubic milliseconds per segment. */
#define CUBE_PER_SEGMENT INT64_C(2500000000)
#define CUBE_SIDE_MAX	 (INT64_C(1) << 20) /* ms; keeps the cube within 63 bits */

enum { HYSTART_WINDOW_MIN = 16, HYSTART_SAMPLES = 8 };
#define HYSTART_ACK_GAP	  (2 * GN_MSEC)
#define HYSTART_DELAY_MIN (4 * GN_MSEC)
#define HYSTART_DELAY_MAX (16 * GN_MSEC)

/* A train of acknowledgments, the last of which arrives at @now. */
struct ack_sample {
	gn_time now;
	gn_dur spread;		/* time since the first of them would have arrived */
	gn_dur rtt;		/* of the first of them */
	uint32_t acks;		/* packets in the train */
	uint32_t delivered;	/* segments that they acknowledge for the first time */
	uint32_t unacked, next; /* SND.UNA and SND.NXT */
};

/* ---- HyStart ---- */

/* Return true if closely spaced acknowledgments have filled half of the round trip. */
static bool is_pipe_full(struct gn_hystart *h, gn_dur min_rtt, const struct ack_sample *a)
{
	if (a->now - a->spread > h->last_ack + HYSTART_ACK_GAP || a->spread > a->acks * HYSTART_ACK_GAP)
		return false;
	h->last_ack = a->now;
	return a->now - h->round_began > (min_rtt + GN_MSEC) / 2;
}

/* Return true if even the fastest round trip of this round shows a queue. */
static bool is_queue_growing(struct gn_hystart *h, gn_dur min_rtt, const struct ack_sample *a)
{
	h->round_rtt = GN_MIN(h->round_rtt, a->rtt);
	h->samples += a->acks;
	return h->samples > HYSTART_SAMPLES &&
	       h->round_rtt > min_rtt + GN_MIN(GN_MAX(min_rtt / 8, HYSTART_DELAY_MIN), HYSTART_DELAY_MAX);
}

/* Track the round-trip time, and let HyStart end slow start. Call this for every sample. */
static void congestion_observe(struct gn_congestion *c, const struct ack_sample *a)
{
	struct gn_hystart *h = &c->hystart;

	c->min_rtt = c->min_rtt ? GN_MIN(c->min_rtt, a->rtt) : a->rtt;
	if (!c->is_cubic || h->has_ended || c->window >= c->threshold)
		return;
	if (a->unacked > h->round_end)
		*h = (struct gn_hystart){ .round_began = a->now - a->spread,
					  .last_ack = a->now - a->spread,
					  .round_rtt = GN_NEVER,
					  .round_end = a->next };
	if (c->window < HYSTART_WINDOW_MIN ||
	    !(is_pipe_full(h, c->min_rtt, a) || is_queue_growing(h, c->min_rtt, a)))
		return;
	h->has_ended = true;
	c->threshold = c->window;
}

/* ---- CUBIC ---- */

static uint32_t cube_root(int64_t cube)
{
	int64_t root = 0;

	for (int64_t bit = CUBE_SIDE_MAX / 2; bit; bit /= 2) {
		if ((root + bit) * (root + bit) * (root + bit) <= cube)
			root += bit;
	}
	return (uint32_t)root;
}

static void begin_epoch(struct gn_cubic *u, uint32_t window, gn_time now)
{
	u->epoch = GN_MAX(now, (gn_time)1);
	u->origin = GN_MAX(u->last_max, window);
	u->plateau_ms = cube_root((u->origin - window) * CUBE_PER_SEGMENT);
	u->reno_window = window;
	u->reno_credit = 0;
}

/* Return the number of acknowledged segments for which CUBIC adds one segment to @window. */
static uint32_t cubic_cost(struct gn_cubic *u, uint32_t window, gn_time now, gn_dur min_rtt)
{
	if (!u->epoch)
		begin_epoch(u, window, now);
	const int64_t elapsed = (int64_t)(now + min_rtt - u->epoch) / (int64_t)GN_MSEC;
	const int64_t t = GN_MIN(elapsed - u->plateau_ms, CUBE_SIDE_MAX);
	const int64_t target = u->origin + t * t * t / CUBE_PER_SEGMENT;
	/* With CUBIC's smaller decrease, 8/15 segments per round trip match Reno (RFC 9438, section 4.3). */
	const uint32_t reno_cost = window * 15 / 8;
	uint32_t cost = target > window ? (uint32_t)(window / (target - window)) : 100 * window;

	if (!u->last_max) /* grow by at least 5 % per round trip until the first loss */
		cost = GN_MIN(cost, 20u);
	u->reno_window += u->reno_credit / reno_cost;
	u->reno_credit %= reno_cost;
	if (u->reno_window > window)
		cost = GN_MIN(cost, window / (u->reno_window - window));
	return GN_MAX(cost, 2u);
}

/* ---- both algorithms ---- */

/* Increase the window. Call this outside of fast recovery, if the window has limited the sender. */
static void congestion_grow(struct gn_congestion *c, const struct ack_sample *a)
{
	const uint32_t slow = c->window < c->threshold ? GN_MIN(a->delivered, c->threshold - c->window) : 0;

	c->window += slow;
	/* CUBIC's rate depends on the window, so it is computed again after each increase. */
	for (uint32_t left = a->delivered - slow; left;) {
		const uint32_t cost =
			c->is_cubic ? cubic_cost(&c->cubic, c->window, a->now, c->min_rtt) : c->window;
		const uint32_t used = GN_MIN(left, cost - GN_MIN(c->credit, cost - 1));

		c->cubic.reno_credit += used;
		c->credit += used;
		left -= used;
		if (c->credit >= cost) {
			c->credit = 0;
			c->window++;
		}
	}
}

/* Lower the threshold after a loss. The caller reduces the window. */
static void congestion_loss(struct gn_congestion *c)
{
	struct gn_cubic *u = &c->cubic;

	c->threshold = GN_MAX(c->is_cubic ? c->window * BETA / BETA_SCALE : c->window / 2, 2u);
	c->credit = 0;
	u->epoch = 0;
	/* Fast convergence: RFC 9438, section 4.7. */
	u->last_max =
		c->window < u->last_max ? c->window * (BETA_SCALE + BETA) / (2 * BETA_SCALE) : c->window;
}

/* Return to slow start with one segment after a retransmission timeout. */
static void congestion_timeout(struct gn_congestion *c)
{
	*c = (struct gn_congestion){ .window = 1, .threshold = c->threshold, .is_cubic = c->is_cubic };
}

/* Return the threshold that lets slow start regain most of the current window (RFC 2861). */
static uint32_t congestion_memory(const struct gn_congestion *c)
{
	return GN_MAX(c->threshold, c->window / 2 + c->window / 4);
}

/* Prepare for sending at @now after nothing was sent for the time @idle (RFC 2861). */
static void congestion_restart(struct gn_congestion *c, gn_time now, gn_dur idle, gn_dur rto)
{
	if (c->cubic.epoch) /* the curve does not advance while the connection is idle */
		c->cubic.epoch = GN_MIN(c->cubic.epoch + idle, GN_MAX(now, (gn_time)1));
	if (idle <= rto)
		return;
	c->threshold = congestion_memory(c);
	for (; idle > rto && c->window > GN_TCP_INITIAL_WINDOW; idle -= rto)
		c->window = GN_MAX(c->window / 2, (uint32_t)GN_TCP_INITIAL_WINDOW);
}

/* ---- the scoreboard ---- */

static uint32_t *counter_of(struct gn_scoreboard *b, const struct gn_span *span)
{
	return span->is_lost ? &b->lost : &b->in_flight;
}

static void mark(struct gn_scoreboard *b, struct gn_span *span, bool is_lost)
{
	*counter_of(b, span) -= span->end - span->first;
	span->is_lost = is_lost;
	*counter_of(b, span) += span->end - span->first;
}

/* Make @span end before the segment @at, if that lies within it. */
static void split(struct gn_scoreboard *b, struct gn_pool *pool, struct gn_span *span, uint32_t at)
{
	if (at <= span->first || at >= span->end)
		return;
	struct gn_span *rest = gn_pool_alloc(pool, sizeof(*rest));

	*rest = *span;
	rest->first = span->end = at;
	span->missing = 0;
	span->next = rest;
	if (b->last == span)
		b->last = rest;
}

/* Append a copy of @span, which is in flight. */
static void scoreboard_add(struct gn_scoreboard *b, struct gn_pool *pool, const struct gn_span *span)
{
	struct gn_span *copy = gn_pool_alloc(pool, sizeof(*copy));

	*copy = *span;
	*(b->last ? &b->last->next : &b->first) = copy;
	b->last = copy;
	b->in_flight += span->end - span->first;
}

static bool is_before_newest(const struct gn_scoreboard *b, gn_time sent, uint32_t end)
{
	return sent < b->newest_sent || (sent == b->newest_sent && end <= b->newest_end);
}

/* RFC 8985, section 6.2, steps 2 and 3, for the segments of @span below @end. */
static void note_delivery(struct gn_scoreboard *b, const struct gn_span *span, uint32_t end, gn_time stamp,
			  gn_time now)
{
	b->has_seen_reordering |= end < b->highest && !span->is_repeated;
	b->highest = GN_MAX(b->highest, end);
	if (span->is_repeated && stamp < span->sent) /* an earlier transmission has arrived */
		return;
	b->newest_rtt = now - span->sent;
	if (is_before_newest(b, span->sent, end))
		return;
	b->newest_sent = span->sent;
	b->newest_end = end;
}

/* Remove the acknowledged segments @acked. @stamp is the timestamp that the acknowledgment echoes. */
static void scoreboard_acknowledge(struct gn_scoreboard *b, struct gn_pool *pool,
				   struct gn_segment_range acked, gn_time stamp, gn_time now)
{
	struct gn_span *previous = NULL, **at = &b->first;

	for (struct gn_span *span; (span = *at) && span->first < acked.end;) {
		if (span->first < acked.first) {
			split(b, pool, span, acked.first);
			previous = span;
			at = &span->next;
			continue;
		}
		const uint32_t end = GN_MIN(span->end, acked.end);

		note_delivery(b, span, end, stamp, now);
		*counter_of(b, span) -= end - span->first;
		span->first = end;
		if (end < span->end)
			break;
		*at = span->next;
		if (b->last == span)
			b->last = previous;
		gn_pool_release(pool, span, sizeof(*span));
	}
}

/* Mark the segments as lost that a later segment has overtaken by more than @window. Return: when the next
 * one will be overdue, or GN_NEVER. */
static gn_time scoreboard_detect(struct gn_scoreboard *b, gn_time now, gn_dur window)
{
	gn_time next = GN_NEVER;

	for (struct gn_span *span = b->first; span; span = span->next) {
		const gn_time due = span->sent + b->newest_rtt + window;

		if (!is_before_newest(b, span->sent, span->end)) {
			if (!span->is_repeated) /* all further segments were sent even later */
				break;
		} else if (due <= now) {
			mark(b, span, true);
		} else if (!span->is_lost) {
			next = GN_MIN(next, due);
		}
	}
	return next;
}

/* Mark all segments as lost, or all as in flight. */
static void scoreboard_mark_all(struct gn_scoreboard *b, bool is_lost)
{
	for (struct gn_span *span = b->first; span; span = span->next)
		mark(b, span, is_lost);
}

static const struct gn_span *repeat(struct gn_scoreboard *b, struct gn_span *span, gn_time now)
{
	mark(b, span, false);
	span->is_repeated = true;
	span->sent = now;
	return span;
}

/* Record the retransmission of the first lost segments, at most @most. There must be one. Return: their
 * span. */
static const struct gn_span *scoreboard_repeat_lost(struct gn_scoreboard *b, struct gn_pool *pool,
						    uint32_t most, gn_time now)
{
	struct gn_span *span = b->first;

	while (!span->is_lost)
		span = span->next;
	split(b, pool, span, span->first + most);
	return repeat(b, span, now);
}

/* The same for the last segment, which must be in flight. */
static const struct gn_span *scoreboard_repeat_last(struct gn_scoreboard *b, struct gn_pool *pool,
						    gn_time now)
{
	split(b, pool, b->last, b->last->end - 1);
	return repeat(b, b->last, now);
}

void gn_spans_free(struct gn_span **list, struct gn_pool *pool)
{
	for (struct gn_span *span; (span = *list);) {
		*list = span->next;
		gn_pool_release(pool, span, sizeof(*span));
	}
}

#define RTO_MIN		    (200 * GN_MSEC)
#define RTO_MAX		    (120 * GN_SEC)
#define SYN_RTO		    GN_SEC
#define SYN_GIVE_UP	    (127 * GN_SEC) /* tcp_syn_retries */
#define GIVE_UP		    (924 * GN_SEC) /* tcp_retries2 */
#define SEND_BUFFER	    (4u << 20)	   /* the default maximum of tcp_wmem */
#define WRITE_AHEAD	    (128u << 10)   /* untransmitted bytes that the kernel accepts from a process */
#define DUPLICATE_THRESHOLD 3
#define TRAIN_MAX	    256 /* segments */
#define TRAINS_PER_RTT	    32	/* a train occupies a link for at most this fraction of the round trip */

static gn_time now_of(const struct gn_sim_streams *all)
{
	return all->s->in.now;
}

/* ---- the timer ---- */

static void set_timer(struct gn_sim_streams *all, struct gn_connection *c, enum gn_tcp_timer timer, gn_time t)
{
	struct gn_tcp_sender *x = &c->sender;

	x->timer = timer;
	x->deadline = t;
	if (t >= x->wakes)
		return;
	x->wakes = t;
	c->references++;
	gn_sim_events_schedule_connection(all->s, t, c);
}

static gn_dur rto_of(const struct gn_tcp_sender *x)
{
	const gn_dur rto = x->srtt + GN_MAX(4 * x->rtt_deviation, RTO_MIN);

	return GN_MIN(GN_MIN(rto, RTO_MAX) << GN_MIN(x->backoff, 10u), RTO_MAX);
}

static uint32_t selectively_acked(const struct gn_tcp_sender *x)
{
	return x->next - x->unacked - x->scoreboard.in_flight - x->scoreboard.lost;
}

/* RFC 6298, section 5, and RFC 8985, section 7.2. */
static void restart_timer(struct gn_sim_streams *all, struct gn_connection *c)
{
	const struct gn_tcp_sender *x = &c->sender;
	const gn_dur probe = 2 * x->srtt + (x->next - x->unacked == 1 ? RTO_MIN : 2 * GN_MSEC);

	if (x->next == x->unacked)
		set_timer(all, c, GN_TCP_PERSIST, x->unsent ? now_of(all) + rto_of(x) : GN_NEVER);
	else if (x->state == GN_TCP_OPEN && !x->probe_end && !selectively_acked(x))
		set_timer(all, c, GN_TCP_TAIL_PROBE, now_of(all) + GN_MIN(probe, rto_of(x)));
	else
		set_timer(all, c, GN_TCP_RETRANSMIT, now_of(all) + rto_of(x));
}

void gn_tcp_fail(struct gn_sim_streams *all, struct gn_connection *c)
{
	c->sender.state = GN_TCP_FAILED;
	/* Time must pass even without delays, because a protocol may answer each failure with a message. */
	set_timer(all, c, GN_TCP_RETRANSMIT, GN_MAX(now_of(all), c->opened + GN_MSEC));
	if (c->opposite && !c->opposite->is_orphan) /* a member that has left still delivers its last bytes */
		gn_tcp_close_receiver(all, c->opposite);
}

/* ---- sending ---- */

static void send_span(struct gn_sim_streams *all, struct gn_connection *c, const struct gn_span *span)
{
	struct gn_tcp_sender *x = &c->sender;

	const struct gn_tcp_packet p = {
		.connection = c,
		.type = GN_TCP_DATA,
		.rtt_us = (uint32_t)(GN_MIN(x->srtt, RTO_MAX) / GN_USEC),
		.stamp = span->sent,
		.train = { .first = span->first,
			   .count = (uint16_t)(span->end - span->first),
			   .size = (uint16_t)(GN_TCP_FRAME_BYTES + c->mss),
			   .last_size = (uint16_t)(GN_TCP_FRAME_BYTES + c->mss - span->missing),
			   .longest = (uint32_t)(GN_MIN(x->min_rtt, RTO_MAX) / TRAINS_PER_RTT) },
	};

	x->last_sent = span->sent;
	x->recovery.sent += p.train.count;
	x->recovery.repeated += span->is_repeated ? p.train.count : 0;
	gn_tcp_emit(all, &p);
}

/* Return how many bytes of the current message the process, the receiver and the send buffer allow. */
static uint32_t sendable_bytes(const struct gn_sim_streams *all, const struct gn_connection *c)
{
	const struct gn_tcp_sender *x = &c->sender;
	const uint64_t buffered = GN_MIN((uint64_t)(x->next - x->unacked) * c->mss, (uint64_t)x->buffer);
	const uint32_t room = (uint32_t)GN_MIN(x->window_end - x->sent_bytes, x->buffer - buffered);

	if (x->unsent > WRITE_AHEAD && (c->is_orphan || !gn_streams_runs(all, c->from)))
		return 0;
	return x->unsent <= room ? x->unsent : room - room % c->mss;
}

/* Send at most @most new segments. Return: false if there was nothing to send. */
static bool send_new(struct gn_sim_streams *all, struct gn_connection *c, uint32_t most)
{
	struct gn_tcp_sender *x = &c->sender;
	const uint32_t bytes = GN_MIN(sendable_bytes(all, c), most * c->mss),
		       n = (bytes + c->mss - 1) / c->mss;
	const struct gn_span span = {
		.sent = now_of(all), .first = x->next, .end = x->next + n, .missing = n * c->mss - bytes
	};

	if (!n)
		return false;
	x->next += n;
	x->sent_bytes += bytes;
	x->unsent -= bytes;
	scoreboard_add(&x->scoreboard, &all->pool, &span);
	send_span(all, c, &span);
	if (!x->unsent)
		x->unsent = gn_connection_take(all, c);
	return true;
}

/* A window that the sender does not fill must not grow. */
static bool may_grow(const struct gn_tcp_sender *x)
{
	const struct gn_congestion *w = &x->congestion;

	return x->use.is_limited || (w->window < w->threshold && w->window < 2 * x->use.most);
}

/* Record how much of the window is in use, and let an unused window decay (RFC 2861). */
static void validate_window(struct gn_tcp_sender *x, gn_time now)
{
	struct gn_window_use *u = &x->use;
	struct gn_congestion *w = &x->congestion;
	const uint32_t outstanding = x->next - x->unacked;
	const bool is_full = x->scoreboard.in_flight >= w->window;

	if (x->unacked >= u->until || is_full || (!u->is_limited && outstanding > u->most)) {
		u->is_limited = is_full;
		u->most = outstanding;
		u->until = x->next;
	}
	u->used = GN_MAX(u->used, outstanding);
	if (!may_grow(x)) {
		const uint32_t used = GN_MAX(u->used, (uint32_t)GN_TCP_INITIAL_WINDOW);

		if (now - u->since < rto_of(x))
			return;
		if (!x->keeps_window && x->state == GN_TCP_OPEN && used < w->window) {
			w->threshold = congestion_memory(w);
			w->window = (w->window + used) / 2;
		}
	}
	u->used = 0;
	u->since = now;
}

/* Fill the congestion window with retransmissions and then with new segments. */
static void fill_window(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_sender *x = &c->sender;
	struct gn_scoreboard *b = &x->scoreboard;
	const uint32_t before = x->next;

	while (b->in_flight < x->congestion.window && !all->s->failed) {
		const uint32_t most = GN_MIN(x->congestion.window - b->in_flight, (uint32_t)TRAIN_MAX);

		if (b->lost)
			send_span(all, c, scoreboard_repeat_lost(b, &all->pool, most, now_of(all)));
		else if (!send_new(all, c, most))
			break;
	}
	if (x->next != before || b->in_flight >= x->congestion.window)
		validate_window(x, now_of(all));
}

void gn_tcp_transmit(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_sender *x = &c->sender;
	const uint32_t before = x->next;
	const bool is_idle = x->next == x->unacked;

	if (x->state == GN_TCP_CONNECTING || x->state == GN_TCP_FAILED)
		return;
	if (!x->unsent)
		x->unsent = gn_connection_take(all, c);
	if (is_idle && sendable_bytes(all, c)) {
		const gn_dur idle = now_of(all) - x->last_sent;

		x->backoff = 0;
		congestion_restart(&x->congestion, now_of(all), idle, x->keeps_window ? GN_NEVER : rto_of(x));
		if (idle > rto_of(x))
			x->use = (struct gn_window_use){ .since = now_of(all) };
	}
	fill_window(all, c);
	if (x->next != before ? is_idle || x->timer == GN_TCP_TAIL_PROBE : x->deadline == GN_NEVER)
		restart_timer(all, c);
}

/* ---- loss recovery ---- */

static void begin_recovery(struct gn_tcp_sender *x, gn_time now)
{
	x->recovery = (struct gn_recovery){ .began = now,
					    .end = x->next,
					    .window = x->congestion.window,
					    .threshold = congestion_memory(&x->congestion) };
	x->probe_end = 0;
	x->state = GN_TCP_RECOVERY;
	congestion_loss(&x->congestion);
}

/* Proportional rate reduction (RFC 6937). @is_safe: the acknowledgment shows progress and no new loss. */
static void reduce_window(struct gn_tcp_sender *x, uint32_t delivered, bool is_safe)
{
	struct gn_recovery *r = &x->recovery;
	const int64_t threshold = x->congestion.threshold, in_flight = x->scoreboard.in_flight;
	int64_t allowed;

	r->delivered += delivered;
	if (in_flight > threshold)
		allowed = (threshold * r->delivered + r->window - 1) / r->window - r->sent;
	else
		allowed = GN_MIN(GN_MAX((int64_t)r->delivered - r->sent, (int64_t)delivered) + is_safe,
				 threshold - in_flight);
	x->congestion.window = (uint32_t)GN_MAX(in_flight + GN_MAX(allowed, (int64_t)!r->sent), (int64_t)1);
}

/* Run RACK, and begin fast recovery if it finds a loss. Return: when to run it again, or GN_NEVER. */
static gn_time detect_losses(struct gn_tcp_sender *x, gn_time now)
{
	struct gn_scoreboard *b = &x->scoreboard;
	const bool is_strict = !b->has_seen_reordering &&
			       (x->state != GN_TCP_OPEN || selectively_acked(x) >= DUPLICATE_THRESHOLD);
	const gn_time again = scoreboard_detect(
		b, now, is_strict ? 0 : GN_MIN(x->min_rtt / 4 * (1 + b->extra_windows), x->srtt));

	if (b->lost && x->state == GN_TCP_OPEN)
		begin_recovery(x, now);
	return again;
}

/* Restore the window if timestamps (RFC 3522) or D-SACKs (RFC 3708) show that nothing was lost. */
static void undo_if_spurious(struct gn_tcp_sender *x, const struct gn_tcp_packet *p, bool has_advanced)
{
	struct gn_recovery *r = &x->recovery;
	const bool was_delayed = x->state != GN_TCP_OPEN && has_advanced && p->stamp < r->began;
	const bool were_all_needless = r->repeated && p->ack.duplicates >= r->repeated;

	r->repeated -= GN_MIN(r->repeated, p->ack.duplicates);
	if (!r->window || !(was_delayed || were_all_needless))
		return;
	if (x->state != GN_TCP_LOSS) {
		x->scoreboard.has_seen_reordering = true;
		x->scoreboard.extra_windows += x->scoreboard.extra_windows < UINT8_MAX;
	}
	x->congestion.window = GN_MAX(x->congestion.window, r->window);
	x->congestion.threshold = GN_MAX(x->congestion.threshold, r->threshold);
	r->window = 0;
	x->state = GN_TCP_OPEN;
	scoreboard_mark_all(&x->scoreboard, false);
}

/* End the recovery or the tail loss probe if the acknowledgment @p completes it. Return: true if that has
 * set the window. */
static bool end_recovery(struct gn_tcp_sender *x, const struct gn_tcp_packet *p)
{
	bool reduces = false;

	if (x->probe_end && x->unacked >= x->probe_end) {
		/* A probe that has repaired a loss is a sign of congestion (RFC 8985, section 7.4). */
		reduces = x->probe_repeats && !p->ack.duplicates && p->stamp >= x->recovery.began;
		x->probe_end = 0;
		if (reduces)
			congestion_loss(&x->congestion);
	} else if (x->state != GN_TCP_OPEN && x->unacked >= x->recovery.end) {
		reduces = x->state == GN_TCP_RECOVERY;
		x->state = GN_TCP_OPEN;
	}
	if (reduces)
		x->congestion.window = x->congestion.threshold;
	return reduces;
}

/* ---- acknowledgments ---- */

/* RFC 6298, section 2, with the weight of @acks equal samples. */
static void measure_rtt(struct gn_tcp_sender *x, gn_dur rtt, uint32_t acks)
{
	const gn_dur error = rtt > x->srtt ? rtt - x->srtt : x->srtt - rtt;

	x->rtt_deviation = (3 * x->rtt_deviation + acks * error) / (3 + acks);
	x->srtt = (7 * x->srtt + acks * rtt) / (7 + acks);
}

/* Apply @p to the scoreboard and to the estimates of the round-trip time. */
static struct ack_sample read_ack(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	struct gn_tcp_sender *x = &p->connection->sender;
	struct gn_scoreboard *b = &x->scoreboard;
	const uint32_t before = b->in_flight + b->lost;
	struct ack_sample a = { .now = now_of(all), .spread = p->ack.spread, .acks = p->train.count };

	scoreboard_acknowledge(b, &all->pool, (struct gn_segment_range){ 0, p->ack.next }, p->stamp, a.now);
	for (int i = GN_TCP_SACK_BLOCKS - 1; i >= 0; i--)
		scoreboard_acknowledge(b, &all->pool, p->ack.blocks[i], p->stamp, a.now);
	x->window_end = GN_MAX(x->window_end, p->ack.window_end);
	a.unacked = x->unacked = GN_MAX(x->unacked, p->ack.next);
	a.next = x->next;
	a.delivered = before - b->in_flight - b->lost;
	if (a.delivered && p->stamp != GN_NEVER) {
		a.rtt = a.now - p->stamp - a.spread;
		x->min_rtt = GN_MIN(x->min_rtt, a.rtt);
		measure_rtt(x, a.rtt + a.spread / 2, a.acks);
		congestion_observe(&x->congestion, &a);
	}
	return a;
}

static void on_ack(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	struct gn_connection *c = p->connection;
	struct gn_tcp_sender *x = &c->sender;
	const bool has_advanced = p->ack.next > x->unacked;
	const struct ack_sample a = read_ack(all, p);

	x->last_ack = p->ack.number;
	if (x->next == x->unacked || has_advanced)
		x->stalled = GN_NEVER;
	if (has_advanced)
		x->backoff = 0;
	undo_if_spurious(x, p, has_advanced);
	const bool is_reduced = end_recovery(x, p);
	const uint32_t lost = x->scoreboard.lost;
	const gn_time again = detect_losses(x, a.now);

	if (x->state == GN_TCP_RECOVERY)
		reduce_window(x, a.delivered, has_advanced && x->scoreboard.lost == lost);
	else if (!is_reduced && may_grow(x))
		congestion_grow(&x->congestion, &a);
	const bool repeats_first = x->scoreboard.lost && x->scoreboard.first->is_lost;

	gn_tcp_transmit(all, c);
	if (again != GN_NEVER)
		set_timer(all, c, GN_TCP_REORDERING, again);
	else if (has_advanced || repeats_first || x->timer == GN_TCP_REORDERING ||
		 x->timer == GN_TCP_TAIL_PROBE)
		restart_timer(all, c);
}

/* ---- the handshake ---- */

/* The timeout doubles from the first retry on, because nodes have tcp_syn_linear_timeouts = 0. */
static void send_syn(struct gn_sim_streams *all, struct gn_connection *c)
{
	const struct gn_tcp_packet syn = gn_tcp_control(c, GN_TCP_SYN, now_of(all));

	gn_tcp_emit(all, &syn);
	set_timer(all, c, GN_TCP_RETRANSMIT, now_of(all) + (SYN_RTO << c->sender.backoff));
}

static void apply_sysctls(const struct gn_topology *t, struct gn_connection *c)
{
	const struct gn_sysctl *list = t->nodes ? t->nodes[gn_node_of(t, c->from)].sysctls : NULL;
	const uint64_t buffer = gn_sysctl_number(list, GN_SYSCTL_TCP_WMEM, 2, SEND_BUFFER);

	c->sender.buffer = (uint32_t)GN_MAX(GN_MIN(buffer, (uint64_t)INT32_MAX), (uint64_t)c->mss);
	c->sender.keeps_window = !gn_sysctl_number(list, GN_SYSCTL_SLOW_START_AFTER_IDLE, 0, 1);
}

void gn_tcp_connect(struct gn_sim_streams *all, struct gn_connection *c)
{
	apply_sysctls(all->s->t, c);
	c->opened = c->sender.stalled = now_of(all);
	c->sender.wakes = GN_NEVER;
	c->sender.congestion =
		(struct gn_congestion){ .window = GN_TCP_INITIAL_WINDOW,
					.threshold = UINT32_MAX,
					.is_cubic = all->s->t->gossip.congestion_control == GN_CUBIC };
	if (!c->is_return)
		send_syn(all, c);
}

void gn_tcp_establish(struct gn_sim_streams *all, struct gn_connection *c, gn_dur rtt)
{
	struct gn_tcp_sender *x = &c->sender;

	x->state = GN_TCP_OPEN;
	x->srtt = x->min_rtt = rtt;
	x->rtt_deviation = x->srtt / 2;
	x->window_end = GN_TCP_FIRST_WINDOW;
	x->last_sent = x->use.since = now_of(all);
	x->deadline = x->stalled = GN_NEVER;
	x->backoff = 0;
	gn_tcp_transmit(all, c);
}

static void on_syn_ack(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	struct gn_tcp_sender *x = &p->connection->sender;

	if (x->backoff > 1 && p->stamp > p->connection->opened) /* RFC 6928, section 2 */
		x->congestion.window = 1;
	gn_tcp_establish(all, p->connection, now_of(all) - p->stamp);
}

void gn_tcp_sender_input(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	const struct gn_tcp_sender *x = &p->connection->sender;

	if (x->state == GN_TCP_FAILED)
		return;
	if (p->type == GN_TCP_RESET)
		gn_tcp_fail(all, p->connection);
	else if (x->state == GN_TCP_CONNECTING && p->type == GN_TCP_SYN_ACK)
		on_syn_ack(all, p);
	else if (x->state != GN_TCP_CONNECTING && p->type == GN_TCP_ACK && p->ack.number != x->last_ack)
		on_ack(all, p);
}

/* ---- timeouts ---- */

/* RFC 8985, section 7.3. */
static void probe_tail(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_sender *x = &c->sender;

	x->probe_repeats = !send_new(all, c, 1);
	x->probe_end = x->next;
	x->recovery = (struct gn_recovery){ .began = now_of(all) };
	if (x->probe_repeats)
		send_span(all, c, scoreboard_repeat_last(&x->scoreboard, &all->pool, now_of(all)));
}

static void retransmit(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_sender *x = &c->sender;

	if (x->state == GN_TCP_OPEN)
		begin_recovery(x, now_of(all));
	x->state = GN_TCP_LOSS;
	x->recovery.end = x->next;
	congestion_timeout(&x->congestion);
	scoreboard_mark_all(&x->scoreboard, true);
	fill_window(all, c);
}

/* Handle a timeout that backs off: of the SYN, of data, or of a closed window. */
static void on_timeout(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_sender *x = &c->sender;
	const struct gn_tcp_packet probe = gn_tcp_control(c, GN_TCP_WINDOW_PROBE, GN_NEVER);
	const bool is_connecting = x->state == GN_TCP_CONNECTING;

	x->backoff++;
	x->stalled = GN_MIN(x->stalled, now_of(all));
	if (now_of(all) - x->stalled >= (is_connecting ? SYN_GIVE_UP : GIVE_UP) ||
	    (c->is_orphan && x->next == x->unacked)) {
		gn_tcp_fail(all, c);
	} else if (is_connecting) {
		send_syn(all, c);
	} else {
		if (x->next == x->unacked)
			gn_tcp_emit(all, &probe);
		else
			retransmit(all, c);
		restart_timer(all, c);
	}
}

static void on_reordering_timeout(struct gn_sim_streams *all, struct gn_connection *c)
{
	const gn_time again = detect_losses(&c->sender, now_of(all));

	if (c->sender.state == GN_TCP_RECOVERY)
		reduce_window(&c->sender, 0, false);
	fill_window(all, c);
	if (again != GN_NEVER)
		set_timer(all, c, GN_TCP_REORDERING, again);
	else
		restart_timer(all, c);
}

void gn_tcp_wake(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_tcp_sender *x = &c->sender;

	if (x->wakes != now_of(all)) /* an earlier entry has replaced this one */
		return;
	x->wakes = GN_NEVER;
	if (x->deadline > now_of(all)) {
		set_timer(all, c, x->timer, x->deadline);
	} else if (x->state == GN_TCP_FAILED) {
		gn_connection_report_failure(all, c);
	} else if (x->timer == GN_TCP_REORDERING) {
		on_reordering_timeout(all, c);
	} else if (x->timer == GN_TCP_TAIL_PROBE) {
		probe_tail(all, c);
		restart_timer(all, c);
	} else {
		on_timeout(all, c);
	}
}
